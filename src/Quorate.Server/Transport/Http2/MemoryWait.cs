namespace Quorate.Server.Transport.Http2;

/// <summary>
/// Decides whether a connection stops reading when its next frame does not fit in the memory budget, instead of
/// rejecting that request. Only the connection's reader uses it.
/// </summary>
/// <remarks>
/// Throttled puts keep their charge. Flow control cannot hold back the requests behind them, because a client may open
/// a stream and send its first <see cref="RequestPipe.NarrowBytes"/> without asking. Not reading the socket can.
/// </remarks>
/// <param name="expectsMemory">Returns whether memory will be freed even if this connection reads nothing.</param>
/// <param name="time">Limits the wait.</param>
internal sealed class MemoryWait(Func<bool> expectsMemory, TimeProvider time)
{
    private long? _beganAt;
    private long? _gaveUpAt;

    /// <summary>Whether the next frame may wait if it does not fit.</summary>
    public bool IsAllowed => expectsMemory() && !IsRecent(_gaveUpAt);

    /// <summary>Whether the next frame is waiting for memory.</summary>
    public bool IsWaiting => _beganAt is not null;

    /// <summary>Reports that the next frame still does not fit.</summary>
    public void OnPostponed()
    {
        _beganAt ??= time.GetTimestamp();
        if (!IsRecent(_beganAt))
        {
            // The connection's own unfinished requests or unread responses may hold its share, and only reading frees
            // those. So it now reads for as long as it has waited.
            _gaveUpAt = time.GetTimestamp();
        }
    }

    /// <summary>Reports that a frame was processed.</summary>
    public void OnTaken() => _beganAt = null;

    private bool IsRecent(long? timestamp) =>
        timestamp is { } at && time.GetElapsedTime(at) < MemoryReservation.MaxWait;
}
