using System.Buffers.Binary;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The envelope of everything on a peer connection; see docs/format/peer.md.
/// <code>| length u32 | crc32c u32 | version u8 | kind u8 | 0 u16 | group u32 | rest ... |</code>
/// Little endian; the checksum covers length and body.
/// </summary>
internal static class PeerFrame
{
    /// <summary>The size of the length and checksum fields that precede a frame's body.</summary>
    public const int EnvelopeBytes = 8;

    /// <summary>The size of the header that starts every body: version, kind, reserved bytes and group.</summary>
    public const int BodyHeadBytes = 8;

    private const int GroupOffset = 4;

    /// <summary>The version of handshake frames, which must never change.</summary>
    public const byte HandshakeVersion = 0;

    /// <summary>The version of non-handshake frames that this build writes and reads.</summary>
    public const byte ProtocolVersion = 1;

    /// <summary>The maximum body length until the handshake is complete.</summary>
    public const int HandshakeBytesMax = 8 * 1024;

    /// <summary>The maximum body length: an append of many entries, or the largest command with its headers.</summary>
    public const int BodyBytesMax = CommandBytesMax + (1024 * 1024);

    /// <summary>The largest command that fits in a frame.</summary>
    public const int CommandBytesMax = 64 * 1024 * 1024;

    /// <summary>
    /// The largest command that can be sent to an older member, which accepts frames only up to 8 MiB.
    /// </summary>
    public const int SmallFrameCommandBytesMax = 7 * 1024 * 1024;

    // The first four bytes of each HTTP method and of the HTTP/2 preface.
    private static readonly byte[][] HttpBeginnings =
    [
        "GET "u8.ToArray(), "HEAD"u8.ToArray(), "POST"u8.ToArray(), "PUT "u8.ToArray(), "DELE"u8.ToArray(),
        "OPTI"u8.ToArray(), "PATC"u8.ToArray(), "TRAC"u8.ToArray(), "CONN"u8.ToArray(), "PRI "u8.ToArray(),
    ];

    /// <summary>Writes the head of a frame; returns where it starts, for <see cref="End"/>.</summary>
    public static int Begin(PeerBuffer target, PeerFrameKind kind)
    {
        var start = target.Length;
        target.Take(EnvelopeBytes).Clear();
        target.U8(kind <= PeerFrameKind.Refuse ? HandshakeVersion : ProtocolVersion);
        target.U8((byte)kind);
        target.U16(0);
        target.U32(target.Group.Value);
        return start;
    }

    /// <summary>Fills in length and checksum. False, and nothing written, when the body is too long.</summary>
    public static bool End(PeerBuffer target, int start)
    {
        var length = target.Length - start - EnvelopeBytes;
        if (length > BodyBytesMax)
        {
            target.CutTo(start);
            return false;
        }

        var frame = target.At(start, EnvelopeBytes + length);
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[sizeof(uint)..], Checksum(frame));
        return true;
    }

    /// <summary>Looks for one whole frame at the start of <paramref name="source"/>.</summary>
    /// <param name="source">The bytes received so far.</param>
    /// <param name="bodyBytesMax">The maximum body length, which is lower during the handshake.</param>
    /// <param name="body">The frame's body; empty if the frame is incomplete.</param>
    /// <param name="used">The length of the frame in <paramref name="source"/>; 0 if it is incomplete.</param>
    /// <returns>Null, or an error after which the connection must be closed.</returns>
    public static string? Read(ReadOnlySpan<byte> source, int bodyBytesMax, out ReadOnlySpan<byte> body, out int used)
    {
        body = default;
        used = 0;
        if (source.Length < sizeof(uint))
        {
            return null;
        }

        var length = BinaryPrimitives.ReadUInt32LittleEndian(source);
        if (length < BodyHeadBytes || length > (uint)bodyBytesMax)
        {
            return source.StartsWith("HTTP"u8) ? "an HTTP response, so this is probably a client port; use the peer "
                + "port"
                : IsHttpRequest(source) ? "an HTTP request; clients must use the client port"
                : IsTlsHandshake(source) ? "a TLS handshake, but this port is plaintext; check the peer URL's scheme"
                : $"a frame of {length} bytes";
        }

        var whole = EnvelopeBytes + (int)length;
        if (source.Length < whole)
        {
            return null;
        }

        var frame = source[..whole];
        if (BinaryPrimitives.ReadUInt32LittleEndian(frame[sizeof(uint)..]) != Checksum(frame))
        {
            return "a frame with a bad checksum";
        }

        body = frame[EnvelopeBytes..];
        used = whole;
        return ValidateHead(body);
    }

    /// <summary>
    /// Whether the bytes start a TLS handshake record. No valid peer handshake frame starts that way.
    /// </summary>
    public static bool IsTlsHandshake(ReadOnlySpan<byte> source) => source is [0x16, 0x03, >= 0x01 and <= 0x04, ..];

    /// <summary>
    /// Whether the bytes start an HTTP request. No valid frame starts like one, because its length would exceed the
    /// limit.
    /// </summary>
    public static bool IsHttpRequest(ReadOnlySpan<byte> source)
    {
        foreach (var beginning in HttpBeginnings)
        {
            if (source.StartsWith(beginning))
            {
                return true;
            }
        }

        return false;
    }

    public static PeerFrameKind KindOf(ReadOnlySpan<byte> body) => (PeerFrameKind)body[1];

    public static GroupId GroupOf(ReadOnlySpan<byte> body) =>
        new(BinaryPrimitives.ReadUInt32LittleEndian(body[GroupOffset..]));

    // Validates the header except for the frame kind and group. Those are checked on delivery, because a newer member
    // may use kinds and groups that this one does not know.
    private static string? ValidateHead(ReadOnlySpan<byte> body)
    {
        var isHandshake = KindOf(body) is >= PeerFrameKind.Hello and <= PeerFrameKind.Refuse;
        var version = isHandshake ? HandshakeVersion : ProtocolVersion;
        if (body[0] != version)
        {
            return $"a frame with unsupported version {body[0]}";
        }

        return BinaryPrimitives.ReadUInt16LittleEndian(body[2..]) != 0 ? "a frame with reserved bytes set" : null;
    }

    // Computes the CRC-32C of the length field and the body, skipping the checksum field between them.
    private static uint Checksum(ReadOnlySpan<byte> frame) =>
        Crc32C.Finish(Crc32C.Append(Crc32C.Append(Crc32C.Start, frame[..sizeof(uint)]), frame[EnvelopeBytes..]));
}
