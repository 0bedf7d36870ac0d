namespace Quorate.Raft;

/// <summary>
/// Tracks, in order, the log writes that were submitted to the disk but are not durable yet, and the state that is
/// already durable; see docs/raft/writes-in-flight.md.
/// </summary>
/// <remarks>
/// Invariants: write ids are consecutive; <c>Persisted &lt;= Handed</c>, unless an installed snapshot lies between
/// them; a write covers only entries of the current log. A truncation lowers the last index of pending writes, so
/// that acknowledging an old write never marks a rewritten entry as durable, even one with the same index and term.
/// </remarks>
internal sealed class WritesInFlight(HardState hardState, LogIndex persisted)
{
    private readonly Queue<Write> _unacknowledged = new();
    private Write[] _kept = [];

    /// <summary>The newest write issued.</summary>
    public WriteId Newest { get; private set; }

    /// <summary>The newest write acknowledged.</summary>
    public WriteId Acknowledged { get; private set; }

    /// <summary>The term and vote in the newest write, which may not be durable yet.</summary>
    public HardState HandedHardState { get; private set; } = hardState;

    /// <summary>The term and vote that are known to be durable.</summary>
    public HardState DurableHardState { get; private set; } = hardState;

    /// <summary>The highest index of the current log that was submitted to the disk.</summary>
    public LogIndex Handed { get; private set; } = persisted;

    /// <summary>The highest index of the current log that is durable.</summary>
    public LogIndex Persisted { get; private set; } = persisted;

    /// <summary>The entry bytes in unacknowledged writes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Whether a write that records a snapshot installation is still in flight.</summary>
    public bool IsInstalling { get; private set; }

    public bool IsIdle => _unacknowledged.Count == 0;

    /// <summary>
    /// Called at startup if the end of the log was read from disk but could not be fsynced. The recovered state then
    /// counts as durable only after the next write completes.
    /// </summary>
    public void AwaitSync(PendingSync pending)
    {
        HandedHardState = default;
        Persisted = LogIndex.Min(Persisted, pending.DurableUpTo ?? Persisted);
    }

    /// <summary>Gets the issue tick and the size of the oldest unacknowledged write; false if there is none.</summary>
    public bool TryOldest(out ulong tick, out long bytes)
    {
        var any = _unacknowledged.TryPeek(out var oldest);
        tick = oldest.Tick;
        bytes = oldest.Bytes;
        return any;
    }

    /// <summary>Issues a write that makes the log durable up to <paramref name="last"/>.</summary>
    public WriteId HandOut(HardState hardState, LogIndex last, long bytes, ulong tick, bool installs)
    {
        Newest = Newest.Next;
        HandedHardState = hardState;
        Handed = LogIndex.Max(Handed, last);
        Bytes += bytes;
        IsInstalling |= installs;
        _unacknowledged.Enqueue(new Write(Newest, hardState, last, bytes, tick, installs));
        return Newest;
    }

    /// <summary>
    /// Acknowledges every write up to <paramref name="upTo"/>. Returns false if all were already acknowledged.
    /// </summary>
    public bool TryAcknowledge(WriteId upTo)
    {
        if (upTo > Newest)
        {
            throw NotSubmitted(upTo, Newest);
        }

        if (upTo <= Acknowledged)
        {
            return false;
        }

        while (_unacknowledged.TryPeek(out var write) && write.Id <= upTo)
        {
            _unacknowledged.Dequeue();
            Acknowledged = write.Id;
            DurableHardState = write.HardState;
            Persisted = LogIndex.Max(Persisted, write.Last);
            Bytes -= write.Bytes;
            if (write.Installs && !AnyInstalls())
            {
                IsInstalling = false;
            }
        }

        return true;

        static InvariantViolationException NotSubmitted(WriteId write, WriteId newest) =>
            new($"write {write} is acknowledged, but the last one submitted is {newest}");
    }

    /// <summary>
    /// Records that the log was truncated from <paramref name="first"/> on. Writes that were issued before the
    /// truncation no longer count as making those indexes durable.
    /// </summary>
    public void TruncateFrom(LogIndex first)
    {
        var last = first.Previous;
        Persisted = LogIndex.Min(Persisted, last);
        Handed = LogIndex.Min(Handed, last);
        _kept = _kept.Length >= _unacknowledged.Count ? _kept : new Write[_unacknowledged.Count * 2];
        _unacknowledged.CopyTo(_kept, 0);
        var count = _unacknowledged.Count;
        _unacknowledged.Clear();
        for (var i = 0; i < count; i++)
        {
            var write = _kept[i];
            _unacknowledged.Enqueue(write with { Last = LogIndex.Min(write.Last, last) });
        }
    }

    private bool AnyInstalls()
    {
        foreach (var write in _unacknowledged)
        {
            if (write.Installs)
            {
                return true;
            }
        }

        return false;
    }

    private readonly record struct Write(
        WriteId Id, HardState HardState, LogIndex Last, long Bytes, ulong Tick, bool Installs);
}
