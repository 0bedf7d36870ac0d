using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Ends long-running calls (streams and blocking requests) on every API when this member can no longer serve them; see
/// docs/concepts/streams.md.
/// </summary>
internal sealed class LongCalls : IDisposable
{
    private readonly CancellationToken _stopping;
    private readonly StatusTimer _timer;

    /// <param name="monitor">Decides when calls end.</param>
    /// <param name="time">The clock for the monitor's timer.</param>
    /// <param name="stopping">Cancelled when the node stops or fails.</param>
    public LongCalls(StreamMonitor monitor, TimeProvider time, CancellationToken stopping)
    {
        Monitor = monitor;
        _stopping = stopping;
        _timer = monitor.StartTimer(time);
    }

    /// <summary>Decides when this member can no longer serve a long-running call.</summary>
    public StreamMonitor Monitor { get; }

    /// <summary>
    /// Starts tracking a call until the result is disposed. A call that this member cannot serve fails immediately.
    /// </summary>
    public LongCall Begin(StreamNeeds needs, CancellationToken callerGone) =>
        new(Monitor.Open(needs), _stopping, callerGone);

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();
}

/// <summary>An open stream or a blocking request in progress.</summary>
internal sealed class LongCall(List<StreamSignal> signals, CancellationToken stopping, CancellationToken callerGone)
    : IDisposable
{
    private readonly CancellationTokenSource _ends = CancellationTokenSource.CreateLinkedTokenSource(
        [callerGone, stopping, .. signals.Select(static signal => signal.Token)]);

    /// <summary>Cancelled when the caller has gone or the call has an <see cref="Error"/>.</summary>
    public CancellationToken Token => _ends.Token;

    /// <summary>Why the member cannot serve the call; null while it can.</summary>
    public Failure? Error =>
        stopping.IsCancellationRequested ? Failures.Of(RefusalReason.ShuttingDown)
        : signals.Find(static one => one.Token.IsCancellationRequested) is { } raised ? ErrorOf(raised.Reason)
        : null;

    /// <summary>
    /// The error for a call that ends because the member restarts inside the running process, to join a cluster or to
    /// be repaired.
    /// </summary>
    public static Failure Replaced { get; } = new(
        FailureCode.NoLeader, "this member restarted to join a cluster or to be repaired; retry the call")
    {
        LacksLeaderOrQuorum = true,
    };

    /// <inheritdoc/>
    public void Dispose() => _ends.Dispose();

    // Returns only the basic error. Outages.Explain later adds the details and the suggested remedy.
    private static Failure ErrorOf(StreamEnd reason) => reason switch
    {
        StreamEnd.Replaced => Replaced,
        StreamEnd.Removed => Failures.Of(RefusalReason.Removed),
        StreamEnd.Unconfigured => Failures.Of(RefusalReason.Unconfigured),
        StreamEnd.DiskStalled => ServingGate.DiskStalled,
        StreamEnd.LinkStalled => ServingGate.LinkStalled,
        // The member has no leader, or no longer takes part in its cluster. Another member may serve the call.
        _ => Failures.Of(RefusalReason.NoLeader),
    };
}
