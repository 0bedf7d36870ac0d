namespace Quorate.Raft;

/// <summary>Appends sent to one follower and not acknowledged: a ring of (last index, bytes), oldest first.</summary>
/// <remarks>Invariants: the last indexes increase, and at most <c>messagesMax</c> appends are in flight.</remarks>
internal sealed class Inflights(int messagesMax)
{
    private (LogIndex Last, long Bytes)[] _ring = new (LogIndex, long)[Math.Min(8, messagesMax)];
    private int _head;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public bool IsFull => Count == messagesMax;

    public void Add(LogIndex last, long bytes)
    {
        if (IsFull)
        {
            throw Full(Count);
        }

        if (Count == _ring.Length)
        {
            Grow();
        }

        _ring[(_head + Count) % _ring.Length] = (last, bytes);
        Count++;
        Bytes += bytes;

        static InvariantViolationException Full(int count) =>
            new($"an append is sent although the limit of {count} appends in flight is reached");
    }

    /// <summary>Removes the appends that end at or before <paramref name="acknowledged"/>.</summary>
    public void FreeTo(LogIndex acknowledged)
    {
        while (Count > 0 && _ring[_head].Last <= acknowledged)
        {
            Bytes -= _ring[_head].Bytes;
            _head = (_head + 1) % _ring.Length;
            Count--;
        }
    }

    public void Clear()
    {
        _head = 0;
        Count = 0;
        Bytes = 0;
    }

    private void Grow()
    {
        var ring = new (LogIndex, long)[Math.Min(_ring.Length * 2, messagesMax)];
        for (var i = 0; i < Count; i++)
        {
            ring[i] = _ring[(_head + i) % _ring.Length];
        }

        _ring = ring;
        _head = 0;
    }
}
