namespace Quorate.Raft;

/// <summary>
/// The sequence number of a log write, counted from 1 within the process; 0 is none. (Term, index) identifies an entry,
/// not a write: an entry may be written, replaced and written again, and the acknowledgement of the first write says
/// nothing about the third.
/// </summary>
public readonly record struct WriteId(ulong Value) : IComparable<WriteId>
{
    /// <summary>No write.</summary>
    public static readonly WriteId None;

    /// <summary>The number of the write after this one.</summary>
    public WriteId Next => new(Value + 1);

    /// <inheritdoc/>
    public int CompareTo(WriteId other) => Value.CompareTo(other.Value);

    /// <summary>Whether write <paramref name="left"/> was issued before write <paramref name="right"/>.</summary>
    public static bool operator <(WriteId left, WriteId right) => left.Value < right.Value;

    /// <summary>Whether write <paramref name="left"/> was issued after write <paramref name="right"/>.</summary>
    public static bool operator >(WriteId left, WriteId right) => left.Value > right.Value;

    /// <summary>
    /// Whether write <paramref name="left"/> was issued no later than write <paramref name="right"/>.
    /// </summary>
    public static bool operator <=(WriteId left, WriteId right) => left.Value <= right.Value;

    /// <summary>
    /// Whether write <paramref name="left"/> was issued no earlier than write <paramref name="right"/>.
    /// </summary>
    public static bool operator >=(WriteId left, WriteId right) => left.Value >= right.Value;

    /// <summary>Formats the write's sequence number, such as <c>w7</c>.</summary>
    public override string ToString() => $"w{Value}";
}
