using System.Buffers.Binary;
using System.Text;

namespace Quorate.Server.Transport.Http2;

/// <summary>Writes frames to a socket's output buffer. Not thread-safe.</summary>
internal sealed class FrameWriter
{
    // The size limit of the output buffer. Response bodies wait in separate per-stream queues, so only a client that
    // keeps sending requests without reading the responses reaches it.
    private const int BytesMax = 16 << 20;

    public OutputBuffer Buffer { get; } = new(BytesMax);

    /// <summary>Whether a write has exceeded the buffer's limit. All later writes are dropped.</summary>
    public bool HasOverflowed { get; private set; }

    /// <summary>Whether the next header block must start with an HPACK table size update.</summary>
    public bool IsTableSizeDue { get; set; }

    public void Write(FrameType type, FrameFlags flags, int stream, ReadOnlySpan<byte> payload)
    {
        WriteHead(type, flags, stream, payload.Length);
        Add(payload);
    }

    /// <summary>Writes a frame whose payload is one 32-bit integer.</summary>
    public void Write(FrameType type, int stream, int number)
    {
        WriteHead(type, FrameFlags.None, stream, sizeof(int));
        Add(number);
    }

    /// <summary>Writes a DATA frame, and removes its payload from the front of <paramref name="bytes"/>.</summary>
    public void WriteData(int stream, ByteChain bytes, int length)
    {
        WriteHead(FrameType.Data, FrameFlags.None, stream, length);
        while (length > 0)
        {
            var count = Math.Min(length, bytes.Front.Length);
            Add(bytes.Front[..count]);
            bytes.Skip(count);
            length -= count;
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
        WriteHead(FrameType.Settings, FrameFlags.None, 0, settings.Length * Frame.SettingBytes);
        foreach (var (name, value) in settings)
        {
            Add([0, (byte)name]);
            Add(value);
        }
    }

    public void WriteGoAway(int lastStream, Http2Error error, string why)
    {
        var words = Encoding.UTF8.GetBytes(why);
        WriteHead(FrameType.GoAway, FrameFlags.None, 0, (2 * sizeof(int)) + words.Length);
        Add(lastStream);
        Add((int)error);
        Add(words);
    }

    private void WriteHead(FrameType type, FrameFlags flags, int stream, int length)
    {
        Span<byte> head = stackalloc byte[Frame.HeadBytes];
        BinaryPrimitives.WriteInt32BigEndian(head, (length << 8) | (byte)type);
        head[4] = (byte)flags;
        BinaryPrimitives.WriteInt32BigEndian(head[5..], stream);
        Add(head);
    }

    private void Add(int number) =>
        Add([(byte)(number >> 24), (byte)(number >> 16), (byte)(number >> 8), (byte)number]);

    private void Add(ReadOnlySpan<byte> bytes) => HasOverflowed = HasOverflowed || !Buffer.TryAdd(bytes);
}
