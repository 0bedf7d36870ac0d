using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Client.Calls;

/// <summary>
/// Fails over from a member that keeps its connections open but sends nothing, such as a frozen process. Keepalive
/// pings alone take too long for that, and etcd disconnects clients that send them more often.
/// </summary>
/// <remarks>
/// A member counts as stalled only if it also ignores a status request; a slow call is not enough. The client fails
/// over only after another member completes a linearizable read, because until a new leader is elected, that member
/// would forward writes to the frozen one. That member may be at another endpoint, or on a new connection to the same
/// address. The detector only closes connections; <see cref="RetryPolicy"/> decides which interrupted calls to retry.
/// </remarks>
internal sealed class StallDetector(
    Endpoint endpoint, ReconnectingChannel channel, EndpointPool endpoints, QuorateClientOptions options)
{
    // Silence is measured in timer ticks, not elapsed time, so that a long pause of the client process counts as one
    // tick and is not mistaken for a stalled member.
    private const int TicksBeforeProbe = 2;
    private const int TicksBeforeFailover = 6;
    private const string TaskName = "stall detection";

    // A load balancer may send a new connection to the frozen member too. This allows four tries within a 10 s lease.
    private static readonly TimeSpan SpareIntervalMin = TimeSpan.FromSeconds(1);

    private readonly ReconnectSchedule _spareSchedule = new(TimeProvider.System) { IntervalMin = SpareIntervalMin };
    private readonly CancellationToken _closed = endpoints.Closed;
    private int _calls;
    private int _unrepeatableWrites;
    private int _stalls;
    private int _failovers;
    private bool _isWatching;

    /// <summary>
    /// Whether the channel carries only lease renewals. They can be sent twice, so a failover closes no connection.
    /// </summary>
    public bool IsForRenewals { get; init; }

    /// <summary>How often the detector has failed over to another endpoint or connection.</summary>
    public int Failovers => Volatile.Read(ref _failovers);

    /// <summary>
    /// Whether the client has failed over from this endpoint, and the endpoint has not responded since.
    /// </summary>
    public bool IsStalled => Volatile.Read(ref _stalls) > 0;

    private TimeSpan Tick => options.StallTimeout / TicksBeforeFailover;

    private bool HasCalls => Volatile.Read(ref _calls) > 0 && !_closed.IsCancellationRequested;

    private bool HasUnrepeatableWrites => HasCalls && Volatile.Read(ref _unrepeatableWrites) > 0;

    private long ReadAt => Math.Max(channel.Sockets.ReadAt, IsForRenewals ? 0 : endpoint.HttpReadAt);

    public void OnCallStarted()
    {
        Interlocked.Increment(ref _calls);
        if (!Volatile.Read(ref _isWatching) && !Interlocked.Exchange(ref _isWatching, true))
        {
            _ = WatchAsync();
        }
    }

    /// <summary>Records that a call is a write without an id, which cannot be retried.</summary>
    public void OnUnrepeatableWriteSent() => Interlocked.Increment(ref _unrepeatableWrites);

    public void OnCallEnded(bool wasUnrepeatableWrite = false)
    {
        Interlocked.Decrement(ref _calls);
        if (wasUnrepeatableWrite)
        {
            Interlocked.Decrement(ref _unrepeatableWrites);
        }
    }

    // Only the task that sets _isWatching runs this loop. It checks for calls after clearing the flag, because a call
    // that started just before then has not started a loop of its own.
    private async Task WatchAsync()
    {
        do
        {
            await endpoints.Supervisor.RunAsync(TaskName, WatchSilenceAsync, _closed).ConfigureAwait(false);
            Interlocked.Exchange(ref _isWatching, false);
        }
        while (HasCalls && !Interlocked.Exchange(ref _isWatching, true));
    }

    // Probes a silent endpoint, and fails over if it stays silent. Returns early if data arrives or no call is waiting.
    private async Task WatchSilenceAsync()
    {
        var startedAt = Stopwatch.GetTimestamp();
        using var spares = new SpareConnections(endpoint, channel, options.CallTimeout, Tick);
        var others = endpoints.All.Where(other => other != endpoint).ToArray();
        var probes = new Task<bool>?[others.Length];
        for (var ticks = 1; ; ticks++)
        {
            await Task.Delay(Tick, _closed).ConfigureAwait(false);
            if (!HasCalls || ReadAt > startedAt)
            {
                return;
            }

            // A member that is only slow responds to this request, which counts as a read and ends the loop.
            if (ticks == TicksBeforeProbe)
            {
                _ = endpoints.Supervisor.ObserveAsync(TaskName, RequestStatusAsync());
            }

            // Start probing the other endpoints one tick before the failover is due, so that their responses arrive in
            // time.
            if (ticks < TicksBeforeFailover - 1)
            {
                continue;
            }

            for (var i = 0; i < others.Length; i++)
            {
                var isServing = probes[i] is { IsCompleted: true } probe && await probe.ConfigureAwait(false);
                if (isServing)
                {
                    FailOver(others[i]);
                    return;
                }

                // Start the first probe of this endpoint, or repeat one that has failed.
                if (probes[i] is null or { IsCompleted: true })
                {
                    probes[i] = IsServingAsync(others[i]);
                }
            }

            if (spares.Found is { } spare)
            {
                FailOver(spare);
                return;
            }

            // A connection that is still being opened has its own time limit, after which the next one is tried.
            var isEstablished = !channel.Sockets.IsEmpty;
            if (isEstablished && _spareSchedule.OnFailed(TimeSpan.Zero, isUrgent: true))
            {
                _ = endpoints.Supervisor.ObserveAsync(TaskName, spares.AddAsync());
            }
        }
    }

    private void FailOver(Endpoint to)
    {
        _ = AvoidUntilRecoveredAsync();
        endpoints.Replace(endpoint, to);
        if (!IsForRenewals)
        {
            endpoint.Abort();
        }

        Interlocked.Increment(ref _failovers);
        endpoints.Logger.EndpointStalled(endpoint.Name, to.Name);
    }

    // If both connections may lead to the same member, it is only busy with the old one, whose calls then continue.
    private void FailOver(SpareConnections.Serving spare)
    {
        var hasNeverResponded = channel.Sockets.ReadAt == 0;
        var isAnotherMember = hasNeverResponded || AreDifferent(endpoint.LastMemberId, spare.MemberId);
        channel.Adopt(spare.Connection);
        if (isAnotherMember && !IsForRenewals)
        {
            _ = AvoidUntilRecoveredAsync();
            _ = AbortAfterWritesAsync(channel.FindSockets(except: spare.Connection));
        }

        Interlocked.Increment(ref _failovers);
        endpoints.Logger.ConnectionStalled(endpoint.Name);
    }

    // The member may resume in time to complete a write that cannot be retried, so that write keeps its whole timeout.
    private async Task AbortAfterWritesAsync(OpenSockets[] silent)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (HasUnrepeatableWrites && Stopwatch.GetElapsedTime(startedAt) < options.CallTimeout)
        {
            await Task.Delay(Tick, _closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        Array.ForEach(silent, static sockets => sockets.Abort());
    }

    private static bool AreDifferent(ulong memberId, ulong otherId) =>
        memberId != 0 && otherId != 0 && memberId != otherId;

    // Marks the endpoint as stalled, and sends it a status request. Clears the mark when that request succeeds, fails
    // or times out.
    private async Task AvoidUntilRecoveredAsync()
    {
        Interlocked.Increment(ref _stalls);
        await Task.Delay(Tick, _closed).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await endpoints.Supervisor.ObserveAsync(TaskName, RequestStatusAsync()).ConfigureAwait(false);
        Interlocked.Decrement(ref _stalls);
    }

    private async Task RequestStatusAsync()
    {
        try
        {
            var limits = new CallOptions(deadline: DateTime.UtcNow + options.CallTimeout, cancellationToken: _closed);
            var maintenance = new Maintenance.MaintenanceClient(endpoint.Wrap(channel));
            await maintenance.StatusAsync(new StatusRequest(), limits).ResponseAsync.ConfigureAwait(false);
        }
        catch (Exception error) when (error is RpcException or ObjectDisposedException)
        {
            // The result does not matter: even an error response shows that the member is not frozen.
        }
    }

    // Checks whether another endpoint can complete a linearizable read. It reads the member list, because that needs no
    // key permissions.
    private async Task<bool> IsServingAsync(Endpoint other)
    {
        try
        {
            var deadline = DateTime.UtcNow + other.AllowForDistance(options.ConnectTimeout);
            await other.Cluster.MemberListAsync(
                new MemberListRequest { Linearizable = true }, new CallOptions(Caller.LeaderNeeded, deadline, _closed))
                .ResponseAsync.ConfigureAwait(false);
            return true;
        }
        catch (Exception error) when (error is RpcException or ObjectDisposedException)
        {
            // An "unauthenticated" error does not rule out this endpoint. The client may lack a token only because its
            // login request is stuck at the stalled member.
            return error is RpcException cause && CallFault.Of(cause).Reason == QuorateErrorReason.Unauthenticated;
        }
    }
}
