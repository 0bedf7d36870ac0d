using System.Buffers.Binary;
using System.Text;

namespace Quorate.Simulator;

/// <summary>How a transaction ended. Clients repeat a commit under its request id until its outcome is known.</summary>
public enum TxnEnd
{
    /// <summary>
    /// The transaction wrote nothing: it was read-only, the client gave up, or the revision that it read was compacted.
    /// </summary>
    Read,

    /// <summary>The commit was acknowledged.</summary>
    Committed,

    /// <summary>The commit was rejected because of a conflict.</summary>
    Conflict,
}

/// <summary>A half-open key range.</summary>
public readonly record struct TxnSpan(string Low, string High)
{
    public static TxnSpan Key(string key) => new(key, key + "\0");

    public static TxnSpan Prefix(string prefix) => new(prefix, prefix + "~");

    public bool Contains(string key) => string.CompareOrdinal(key, Low) >= 0 && string.CompareOrdinal(key, High) < 0;
}

/// <summary>A key as it was read. Every value is a counter.</summary>
public readonly record struct TxnRow(string Key, long Value, long ModRevision)
{
    public static TxnRow Of(ReadOnlySpan<byte> key, ReadOnlySpan<byte> value, long modRevision) =>
        new(Encoding.ASCII.GetString(key), BinaryPrimitives.ReadInt64BigEndian(value), modRevision);

    public static byte[] Encode(long value)
    {
        var bytes = new byte[sizeof(long)];
        BinaryPrimitives.WriteInt64BigEndian(bytes, value);
        return bytes;
    }
}

/// <summary>One transaction, as its client saw it.</summary>
public sealed class TxnRecord
{
    public string Label { get; init; } = "";

    /// <summary>When the transaction began, on a clock that all clients share.</summary>
    public long Invoked { get; init; }

    public long Returned { get; set; }

    /// <summary>Whether the transaction's reads must see every write acknowledged before it began.</summary>
    public bool IsFresh { get; set; }

    public long Base { get; set; }

    public List<(TxnSpan Span, TxnRow[] Rows)> Reads { get; } = [];

    public List<TxnSpan> Removes { get; } = [];

    public List<(string Key, long Value)> Puts { get; } = [];

    public List<(string Key, long Delta)> Adjusts { get; } = [];

    public TxnEnd End { get; set; }

    /// <summary>The revision that the transaction created, or the revision reported in its conflict error.</summary>
    public long Revision { get; set; }

    /// <summary>
    /// Whether the transaction has writes. Checking puts and counter adjustments is enough: simulated clients add one
    /// of those to every delete, so that the commit always creates a revision.
    /// </summary>
    public bool Writes => Puts.Count + Adjusts.Count > 0;

    public IEnumerable<TxnRow> Seen => Reads.SelectMany(static read => read.Rows);

    public override string ToString() => $"{Label} [{Invoked}, {Returned}] base {Base}: {End} {Revision}";
}
