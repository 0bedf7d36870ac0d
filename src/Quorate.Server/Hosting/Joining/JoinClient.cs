using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Api.Http;

namespace Quorate.Server;

/// <summary>
/// Sends join requests to the configured targets in turn until this node is a member. Each distinct failure, and the
/// success, is logged once. A restarted member that finds no leader also contacts the targets, so that members can find
/// each other after all their addresses have changed.
/// </summary>
internal sealed class JoinClient(
    JoinOptions options, IHostedMember member, OutgoingConnections outgoing, IRandomSource random, TimeProvider time,
    ILogger logger)
{
    private const int LoggedMax = 16;
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);
    private readonly string[] _targets = [.. options.Targets.Select(JoinOptions.UrlOf)];
    private readonly List<string> _reported = [];
    private int _address;
    private volatile string _response = "";

    /// <summary>The latest response, such as <c>127.0.0.1:2379 says: ...</c>; empty before the first one.</summary>
    public string LastResponse => _response;

    private NodeState State => member.Status.NodeState;

    /// <summary>Runs until the node is a member and knows a leader, or until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        var call = new JoinCall(outgoing, options);
        try
        {
            // A restarted node is already a member, and sends join requests only if it finds no leader.
            await (IsSettled() ? FindLeaderAsync(call, stopping) : JoinAsync(call, stopping));
        }
        catch (OperationCanceledException) when (stopping.IsCancellationRequested)
        {
            // The node is shutting down.
        }
    }

    private bool IsSettled() => State is NodeState.Member or NodeState.Removed;

    private bool IsLed() => State != NodeState.Member || member.Raft.Leader != NodeId.None;

    private async Task JoinAsync(JoinCall call, CancellationToken stopping)
    {
        await AskUntilAsync(IsSettled, call, stopping);
        if (State == NodeState.Member)
        {
            logger.Joined(member.Status.Name);
        }
    }

    // If no leader appears in time, sends join requests although this node is already a member. A peer that receives
    // one dials this member at its current address.
    private async Task FindLeaderAsync(JoinCall call, CancellationToken stopping)
    {
        if (!await HoldsWithinAsync(IsLed, options.LeaderTimeout, stopping))
        {
            logger.AsksToBeFound(string.Join(", ", _targets.Select(NodeUrl.ToAddress)));
            await AskUntilAsync(IsLed, call, stopping);
        }
    }

    private async Task AskUntilAsync(Func<bool> isDone, JoinCall call, CancellationToken stopping)
    {
        var pause = options.PauseMin;
        while (!isDone())
        {
            var worst = await AskAllAsync(isDone, call, stopping);
            if (worst == JoinResponseKind.Accepted)
            {
                continue;
            }

            await WaitAsync(worst == JoinResponseKind.Rejected ? options.PauseWhenRefused : pause, stopping);
            pause = pause * 2 < options.PauseMax ? pause * 2 : options.PauseMax;
        }
    }

    // Tries each target once. The result is Refused only if every target has rejected the request.
    private async Task<JoinResponseKind> AskAllAsync(Func<bool> isDone, JoinCall call, CancellationToken stopping)
    {
        var best = JoinResponseKind.Rejected;
        foreach (var target in _targets)
        {
            var address = options.Addresses[_address % options.Addresses.Count];
            var response = await call.AskAsync(target, member.Status.Name, address, stopping);
            if (response.Kind == JoinResponseKind.Accepted)
            {
                if (await HoldsWithinAsync(isDone, options.SettleTimeout, stopping))
                {
                    return JoinResponseKind.Accepted;
                }

                response = new JoinResponse(
                    JoinResponseKind.NotYet, "the request was accepted, but this node has not been added yet");
            }

            _address += response.Kind == JoinResponseKind.Unreachable ? 1 : 0;
            best = response.Kind < best ? response.Kind : best;
            LogResponse(NodeUrl.ToAddress(target), response);
        }

        return best;
    }

    private async Task<bool> HoldsWithinAsync(Func<bool> holds, TimeSpan limit, CancellationToken stopping)
    {
        var since = time.GetTimestamp();
        while (!holds())
        {
            if (time.GetElapsedTime(since) >= limit)
            {
                return false;
            }

            await Task.Delay(LookAgain, time, stopping);
        }

        return true;
    }

    private void LogResponse(string target, JoinResponse response)
    {
        var line = $"{target}: {response.Words}";
        _response = response.IsSilent ? line : $"{target} responded: {response.Words}";
        if (_reported.Count >= LoggedMax || _reported.Contains(line))
        {
            return;
        }

        _reported.Add(line);
        if (!IsSettled())
        {
            logger.CannotJoin(target, response.Words);
        }
        else if (response.Kind == JoinResponseKind.Rejected)
        {
            // This node is already a member and is looking for a leader. Log only rejections, not responses that merely
            // say that the other node has no leader either.
            logger.CannotBeFound(target, response.Words);
        }
    }

    // Waits for 50 to 100% of the delay, so that nodes that start together do not retry in lockstep.
    private Task WaitAsync(TimeSpan pause, CancellationToken stopping)
    {
        var half = pause.Ticks / 2;
        var ticks = pause.Ticks - (long)(random.Next() % (ulong)(half + 1));
        return Task.Delay(TimeSpan.FromTicks(ticks), time, stopping);
    }
}
