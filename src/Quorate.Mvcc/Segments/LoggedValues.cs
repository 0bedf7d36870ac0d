namespace Quorate.Mvcc;

/// <summary>Records the location in the Raft log of each large value written since the last checkpoint.</summary>
internal sealed class LoggedValues(StateMachineOptions options)
{
    // Only values of at least SegmentBytes / LargeShare bytes are tracked. That is 16 KiB by default.
    private const int LargeShare = 1024;

    private readonly int _bytesMin = options.LinksAllValues ? 1 : options.SegmentBytes / LargeShare;
    private readonly Queue<LoggedValue> _values = new();

    /// <summary>The log entry that is being applied.</summary>
    public (ulong Index, ReadOnlyMemory<byte> Payload) Entry { get; set; }

    /// <summary>The total length of the tracked values.</summary>
    public long Bytes { get; private set; }

    /// <summary>
    /// Tracks a new value if it is large and its bytes lie in the current log entry. A value that was computed during
    /// apply is not in the log, so it is ignored.
    /// </summary>
    public void Add(long row, ReadOnlySpan<byte> value)
    {
        if (value.Length >= _bytesMin && Entry.Payload.Span.Overlaps(value, out var offset))
        {
            _values.Enqueue(new LoggedValue(row, Entry.Index, offset, value.Length));
            Bytes += value.Length;
        }
    }

    public void RemoveBefore(long row)
    {
        while (_values.TryPeek(out var oldest) && oldest.Row < row)
        {
            Bytes -= _values.Dequeue().Length;
        }
    }

    public LoggedValue[] ToArray() => [.. _values];
}
