using System.Buffers.Binary;

namespace Quorate.Mvcc;

/// <summary>
/// Reads a put in place, without allocating, for the hot path of apply.
/// <code>| flags | lease | key length | value length | key | value |  little endian; see docs/format/commands.md</code>
/// </summary>
internal readonly ref struct PutReader
{
    private readonly byte _flags;

    private PutReader(byte flags, long lease, ReadOnlySpan<byte> key, ReadOnlySpan<byte> value)
    {
        _flags = flags;
        Lease = lease;
        Key = key;
        Value = value;
    }

    public ReadOnlySpan<byte> Key { get; }

    public ReadOnlySpan<byte> Value { get; }

    public long Lease { get; }

    public bool IgnoreValue => (_flags & CommandFormat.IgnoreValueFlag) != 0;

    public bool IgnoreLease => (_flags & CommandFormat.IgnoreLeaseFlag) != 0;

    public bool PrevKv => (_flags & CommandFormat.PrevKvFlag) != 0;

    /// <summary>
    /// Detects the most common command: a put without a request id, in a known format version. Returns the offset of
    /// its body in the payload, or 0 for any other command. The body is not validated.
    /// </summary>
    public static int FindPlainBody(ReadOnlySpan<byte> payload) => payload switch
    {
        // A header without flags has no optional fields to skip.
        [CommandFormat.Version, CommandFormat.Put, 0, ..] => CommandFormat.HeadBytes,
        [CommandFormat.Version, CommandFormat.Put, var flags, ..] when CommandHead.AreKnownWithoutRequestId(flags) =>
            CommandHead.TryRead(payload, out _, out _, out _),
        _ => 0,
    };

    /// <summary>Wraps a put that is already decoded, such as one in a transaction.</summary>
    public static PutReader Of(PutCommand put) => new(
        (byte)((put.IgnoreValue ? CommandFormat.IgnoreValueFlag : 0)
            | (put.IgnoreLease ? CommandFormat.IgnoreLeaseFlag : 0)
            | (put.PrevKv ? CommandFormat.PrevKvFlag : 0)),
        put.Lease,
        put.Key.Span,
        put.Value.Span);

    /// <summary>
    /// Parses a put from the bytes after the command header. Returns false if they are malformed or have trailing data.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out PutReader put)
    {
        put = default;
        if (body.Length < CommandFormat.PutFixedBytes)
        {
            return false;
        }

        var flags = body[0];
        var lease = BinaryPrimitives.ReadInt64LittleEndian(body[1..]);
        var keyLength = BinaryPrimitives.ReadUInt32LittleEndian(body[9..]);
        var valueLength = BinaryPrimitives.ReadUInt32LittleEndian(body[13..]);
        var bytes = body[CommandFormat.PutFixedBytes..];
        if ((flags & ~CommandFormat.PutFlags) != 0 || (ulong)keyLength + valueLength != (ulong)bytes.Length)
        {
            return false;
        }

        put = new PutReader(flags, lease, bytes[..(int)keyLength], bytes[(int)keyLength..]);
        return true;
    }
}
