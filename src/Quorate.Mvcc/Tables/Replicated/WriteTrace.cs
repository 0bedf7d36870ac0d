namespace Quorate.Mvcc;

/// <summary>
/// Records the parts of a write's result that cannot be derived from its command: which branch each transaction took,
/// and how many keys each delete removed. They are stored as LEB128 numbers, in execution order.
/// </summary>
internal sealed class WriteTrace
{
    /// <summary>
    /// The maximum size of a stored trace; a longer one is discarded. This limit is part of the on-disk format.
    /// </summary>
    public const int BytesMax = 256;

    private readonly List<byte> _bytes = [];

    /// <summary>Reads the next number, or returns null at the end of the trace.</summary>
    public static long? Read(byte[] trace, ref int at)
    {
        var number = 0L;
        for (var shift = 0; at < trace.Length; shift += 7)
        {
            number |= (trace[at] & 0x7FL) << shift;
            if (trace[at++] < 0x80)
            {
                return number;
            }
        }

        return null;
    }

    public void Clear() => _bytes.Clear();

    public void Add(long number)
    {
        for (; number >= 0x80; number >>= 7)
        {
            _bytes.Add((byte)((number & 0x7F) | 0x80));
        }

        _bytes.Add((byte)number);
    }

    public byte[] ToArray() => _bytes.Count <= BytesMax ? [.. _bytes] : [];
}
