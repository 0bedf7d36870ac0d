using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>Writes frames to a socket's output buffer. Not thread-safe.</summary>
internal sealed class FrameWriter
{
    // The size limit of the output buffer. Response bodies wait in separate per-stream queues, so only a client that
    // keeps sending requests without reading the responses reaches it.
    private const int BytesMax = 16 << 20;

    // A connection trims its buffer every second. Without a pool, its next long response would allocate on the large
    // object heap again, which causes full garbage collections.
    private static readonly ArrayPool<byte> Pool = OutputBuffer.CreatePool();

    public OutputBuffer Buffer { get; } = new(BytesMax, Pool);

    /// <summary>Whether a write has exceeded the buffer's limit. All later writes are dropped.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Whether the next header block must start with an HPACK table size update.</summary>
    public bool IsTableSizeDue { get; set; }

    public void Write(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        if (TryBegin(type, flags, stream, payload.Length, out var target))
        {
            payload.CopyTo(target);
        }
    }

    /// <summary>Writes a frame whose payload is one 32-bit integer.</summary>
    public void Write(FrameType type, int stream, int number)
    {
        if (TryBegin(type, FrameFlags.None, stream, sizeof(int), out var target))
        {
            BinaryPrimitives.WriteInt32BigEndian(target, number);
        }
    }

    /// <summary>Writes a DATA frame, and removes its payload from the front of <paramref name="bytes"/>.</summary>
    public void WriteData(int stream, ByteChain bytes, int length)
    {
        var fits = TryBegin(FrameType.Data, FrameFlags.None, stream, length, out var target);
        for (var at = 0; at < length;)
        {
            var piece = bytes.Front[..Math.Min(length - at, bytes.Front.Length)];
            if (fits)
            {
                piece.CopyTo(target[at..]);
            }

            bytes.Skip(piece.Length);
            at += piece.Length;
        }
    }

    /// <summary>Writes a header block, with CONTINUATION frames if necessary.</summary>
    public void WriteHeaders(int stream, ReadOnlySpan<byte> block, bool endsStream)
    {
        if (IsTableSizeDue)
        {
            IsTableSizeDue = false;
            block = (byte[])[.. HeaderEncoder.NoTable, .. block];
        }

        var (type, flags) = (FrameType.Headers, endsStream ? FrameFlags.EndStream : FrameFlags.None);
        for (; block.Length > Frame.PayloadBytesMax; block = block[Frame.PayloadBytesMax..])
        {
            Write(type, flags, stream, block[..Frame.PayloadBytesMax]);
            (type, flags) = (FrameType.Continuation, FrameFlags.None);
        }

        Write(type, flags | FrameFlags.EndHeaders, stream, block);
    }

    public void WriteSettings(params ReadOnlySpan<(Setting Name, int Value)> settings)
    {
        if (TryBegin(FrameType.Settings, FrameFlags.None, 0, settings.Length * Frame.SettingBytes, out var target))
        {
            foreach (var (name, value) in settings)
            {
                BinaryPrimitives.WriteUInt16BigEndian(target, (ushort)name);
                BinaryPrimitives.WriteInt32BigEndian(target[sizeof(ushort)..], value);
                target = target[Frame.SettingBytes..];
            }
        }
    }

    public void WriteGoAway(int lastStream, Http2Error error, string why)
    {
        var words = Encoding.UTF8.GetBytes(why);
        if (TryBegin(FrameType.GoAway, FrameFlags.None, 0, (2 * sizeof(int)) + words.Length, out var target))
        {
            BinaryPrimitives.WriteInt32BigEndian(target, lastStream);
            BinaryPrimitives.WriteInt32BigEndian(target[sizeof(int)..], (int)error);
            words.CopyTo(target[(2 * sizeof(int))..]);
        }
    }

    // Appends a frame. The caller must then fill in its payload.
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private bool TryBegin(FrameType type, FrameFlags flags, int stream, int length, out Span<byte> payload)
    {
        if (HasOverflowed || !Buffer.TryExtend(Frame.HeadBytes + length, out var frame))
        {
            HasOverflowed = true;
            payload = default;
            return false;
        }

        payload = frame[Frame.HeadBytes..];
        BinaryPrimitives.WriteInt32BigEndian(frame, (length << 8) | (byte)type);
        frame[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(frame[5..], stream);
        return true;
    }
}
