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
    private const int ToldMax = 16;
    private static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(50);
    private readonly string[] _targets = [.. options.Targets.Select(JoinOptions.UrlOf)];
    private readonly List<string> _told = [];
    private int _address;
    private volatile string _answer = "";

    /// <summary>The latest response, such as <c>127.0.0.1:2379 says: ...</c>; empty before the first one.</summary>
    public string Answer => _answer;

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
            if (worst == JoinAnswerKind.Accepted)
            {
                continue;
            }

            await WaitAsync(worst == JoinAnswerKind.Refused ? options.PauseWhenRefused : pause, stopping);
            pause = pause * 2 < options.PauseMax ? pause * 2 : options.PauseMax;
        }
    }

    // Tries each target once. The result is Refused only if every target has rejected the request.
    private async Task<JoinAnswerKind> AskAllAsync(Func<bool> isDone, JoinCall call, CancellationToken stopping)
    {
        var best = JoinAnswerKind.Refused;
        foreach (var target in _targets)
        {
            var address = options.Addresses[_address % options.Addresses.Count];
            var answer = await call.AskAsync(target, member.Status.Name, address, stopping);
            if (answer.Kind == JoinAnswerKind.Accepted)
            {
                if (await HoldsWithinAsync(isDone, options.SettleTimeout, stopping))
                {
                    return JoinAnswerKind.Accepted;
                }

                answer = new JoinAnswer(
                    JoinAnswerKind.NotYet, "the request was accepted, but this node has not been added yet");
            }

            _address += answer.Kind == JoinAnswerKind.Unreachable ? 1 : 0;
            best = answer.Kind < best ? answer.Kind : best;
            Tell(NodeUrl.ToAddress(target), answer);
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

    private void Tell(string target, JoinAnswer answer)
    {
        var line = $"{target}: {answer.Words}";
        _answer = answer.IsSilent ? line : $"{target} responded: {answer.Words}";
        if (_told.Count >= ToldMax || _told.Contains(line))
        {
            return;
        }

        _told.Add(line);
        if (!IsSettled())
        {
            logger.CannotJoin(target, answer.Words);
        }
        else if (answer.Kind == JoinAnswerKind.Refused)
        {
            // This node is already a member and is looking for a leader. Log only rejections, not responses that merely
            // say that the other node has no leader either.
            logger.CannotBeFound(target, answer.Words);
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
