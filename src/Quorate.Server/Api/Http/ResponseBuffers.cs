using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Encodings.Web;
using System.Text.Json;

namespace Quorate.Server.Api.Http;

/// <summary>A pool of buffers for JSON responses, which are buffered so that their Content-Length is known.</summary>
internal sealed class ResponseBuffers
{
    private const int KeptMax = 256;
    private const int KeptBytesMax = 64 * 1024;
    private readonly ConcurrentQueue<ResponseBuffer> _free = new();

    public ResponseBuffer Rent() => _free.TryDequeue(out var buffer) ? buffer : new ResponseBuffer();

    /// <summary>Returns a buffer to the pool, unless it is too large or the pool is full.</summary>
    public void Return(ResponseBuffer buffer)
    {
        if (buffer.Capacity <= KeptBytesMax && _free.Count < KeptMax)
        {
            buffer.Reset();
            _free.Enqueue(buffer);
        }
    }
}

/// <summary>A buffer in which one JSON response is built.</summary>
internal sealed class ResponseBuffer
{
    // Responses are never embedded in HTML, so apostrophes and non-ASCII characters need no escaping.
    public static readonly JsonWriterOptions Options = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };
    private readonly ArrayBufferWriter<byte> _bytes = new(512);

    public ResponseBuffer() => Json = new Utf8JsonWriter(_bytes, Options);

    /// <summary>Writes into this buffer.</summary>
    public Utf8JsonWriter Json { get; }

    /// <summary>The length of the response so far, including the parts already sent.</summary>
    public long Length => Json.BytesCommitted + Json.BytesPending;

    /// <summary>The allocated size of the buffer.</summary>
    public int Capacity => _bytes.Capacity;

    /// <summary>Flushes the writer and returns the buffered bytes.</summary>
    public ReadOnlyMemory<byte> Finish()
    {
        Json.Flush();
        return _bytes.WrittenMemory;
    }

    /// <summary>Discards the bytes that were sent, but keeps the JSON writer's state.</summary>
    public void Clear() => _bytes.ResetWrittenCount();

    /// <summary>Resets the buffer for a new response.</summary>
    public void Reset()
    {
        _bytes.ResetWrittenCount();
        Json.Reset();
    }
}
