using System.Buffers.Binary;

namespace Quorate.Server.Transport.Http2;

/// <summary>The HTTP/2 frame types (RFC 9113, 6).</summary>
internal enum FrameType : byte
{
    Data,
    Headers,
    Priority,
    Reset,
    Settings,
    PushPromise,
    Ping,
    GoAway,
    WindowUpdate,
    Continuation,
}

/// <summary>What a bit means depends on the type of its frame.</summary>
[Flags]
internal enum FrameFlags : byte
{
    None = 0,
    EndStream = 0x1,
    Acknowledged = EndStream,
    EndHeaders = 0x4,
    Padded = 0x8,
    Priority = 0x20,
}

/// <summary>The identifiers of HTTP/2 settings (RFC 9113, 6.5.2).</summary>
internal enum Setting : ushort
{
    HeaderTableSize = 1,
    EnablePush,
    MaxConcurrentStreams,
    InitialWindowSize,
    MaxFrameSize,
    MaxHeaderListSize,
}

/// <summary>A frame in the receive buffer, with the checks that need no connection state (RFC 9113, 4.1).</summary>
internal readonly ref struct Frame(ReadOnlySpan<byte> whole)
{
    /// <summary>The size of the frame header: length, type, flags and stream id.</summary>
    public const int HeadBytes = 9;

    /// <summary>The payload size that every peer must accept. Larger frames are neither accepted nor sent.</summary>
    public const int PayloadBytesMax = 16 << 10;

    /// <summary>The default initial flow-control window of connections and streams.</summary>
    public const int FirstWindow = 65_535;

    /// <summary>The encoded size of one setting: its identifier and its value.</summary>
    public const int SettingBytes = 6;

    private const int PriorityBytes = 5;

    public FrameType Type { get; } = (FrameType)whole[3];

    public FrameFlags Flags { get; } = (FrameFlags)whole[4];

    /// <summary>The stream id; 0 for a frame that applies to the connection.</summary>
    public int StreamId { get; } = ReadNumber(whole[5..]);

    public ReadOnlySpan<byte> Payload { get; } = whole[HeadBytes..];

    /// <summary>Reads the first frame in a buffer. Returns false if it is incomplete.</summary>
    /// <exception cref="Http2Exception">The frame is malformed.</exception>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out Frame frame)
    {
        frame = default;
        var length = bytes.Length < HeadBytes ? 0 : BinaryPrimitives.ReadInt32BigEndian(bytes) >>> 8;
        Http2Exception.ThrowUnless(length <= PayloadBytesMax, Http2Error.FrameSize, "frame is larger than 16 KiB");
        if (bytes.Length < HeadBytes + length)
        {
            return false;
        }

        frame = new Frame(bytes[..(HeadBytes + length)]);
        Http2Exception.ThrowUnless(
            frame.FitsItsStream(), Http2Error.Protocol, "frame type is not valid for this stream id");
        Http2Exception.ThrowUnless(frame.HasItsLength(), Http2Error.FrameSize, "invalid frame length");
        return true;
    }

    /// <summary>Reads a 31-bit integer, ignoring the reserved high bit.</summary>
    public static int ReadNumber(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadInt32BigEndian(bytes) & int.MaxValue;

    public bool Has(FrameFlags flag) => (Flags & flag) != 0;

    /// <summary>The payload of DATA or HEADERS without padding and priority.</summary>
    /// <exception cref="Http2Exception">The payload is shorter than its padding and priority fields.</exception>
    public ReadOnlySpan<byte> ReadContent() => Has(FrameFlags.Padded | FrameFlags.Priority) ? Unwrap() : Payload;

    private ReadOnlySpan<byte> Unwrap()
    {
        var (before, behind) = Has(FrameFlags.Padded) ? (1, Payload.IsEmpty ? 0 : Payload[0]) : (0, 0);
        before += Type == FrameType.Headers && Has(FrameFlags.Priority) ? PriorityBytes : 0;
        Http2Exception.ThrowUnless(
            before + behind <= Payload.Length, Http2Error.Protocol, "frame is shorter than its padding");
        return Payload[before..^behind];
    }

    private bool FitsItsStream() => Type switch
    {
        FrameType.Data or FrameType.Headers or FrameType.Reset or FrameType.Continuation => StreamId % 2 == 1,
        FrameType.WindowUpdate => StreamId == 0 || StreamId % 2 == 1,
        FrameType.Priority => StreamId != 0,
        FrameType.Settings or FrameType.Ping or FrameType.GoAway => StreamId == 0,
        _ => Type != FrameType.PushPromise,
    };

    private bool HasItsLength() => Type switch
    {
        FrameType.Priority => Payload.Length == PriorityBytes,
        FrameType.Reset or FrameType.WindowUpdate => Payload.Length == 4,
        FrameType.Settings => Has(FrameFlags.Acknowledged) ? Payload.IsEmpty : Payload.Length % SettingBytes == 0,
        FrameType.Ping => Payload.Length == 8,
        FrameType.GoAway => Payload.Length >= 8,
        _ => true,
    };
}
