using System.Globalization;
using System.IO.Pipelines;
using System.Text;

namespace Quorate.Server;

/// <summary>
/// Adds an error body to the empty responses with which Kestrel rejects malformed requests, such as a target with
/// <c>%00</c> or an oversized request line or header.
/// </summary>
/// <remarks>
/// While the API is responding (<see cref="IsOurs"/>), all output passes through unchanged, even values that look like
/// HTTP. Any other output is Kestrel's rejection, which comes in one write before the connection closes.
/// </remarks>
internal sealed class RejectionWriter(PipeWriter inner, Func<int, byte[]> bodyOf) : PipeWriter
{
    // Large enough for all headers of Kestrel's error response, so that they are never split across two writes.
    private const int HeadBytesMax = 512;
    private const int StatusAt = 9;
    private Memory<byte> _memory;

    /// <summary>Whether the current output is a response from our API, rather than a rejection from Kestrel.</summary>
    public bool IsOurs { get; set; }

    /// <summary>Whether Kestrel has rejected a request. The rest of that request is unread.</summary>
    public bool HasRejected { get; private set; }

    /// <summary>How often the output was flushed. This stops growing while a client does not read.</summary>
    public int Flushes { get; private set; }

    /// <summary>
    /// The bytes to send instead of Kestrel's rejection if the client does not speak HTTP; otherwise null.
    /// </summary>
    public byte[]? InOtherWords { get; set; }

    /// <inheritdoc/>
    public override bool CanGetUnflushedBytes => inner.CanGetUnflushedBytes;

    /// <inheritdoc/>
    public override long UnflushedBytes => inner.UnflushedBytes;

    /// <inheritdoc/>
    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (IsOurs)
        {
            return inner.GetMemory(sizeHint);
        }

        _memory = inner.GetMemory(Math.Max(sizeHint, HeadBytesMax));
        return _memory;
    }

    /// <inheritdoc/>
    public override Span<byte> GetSpan(int sizeHint = 0) =>
        IsOurs ? inner.GetSpan(sizeHint) : GetMemory(sizeHint).Span;

    /// <inheritdoc/>
    public override void Advance(int bytes)
    {
        if (IsOurs)
        {
            inner.Advance(bytes);
        }
        else if (!HasRejected && TryStatus(_memory.Span[..bytes], out var status))
        {
            HasRejected = true;
            Reject(status, ReasonOf(_memory.Span[..bytes]));
        }
        else if (!HasRejected)
        {
            inner.Advance(bytes);
        }
    }

    /// <inheritdoc/>
    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default)
    {
        Flushes++;
        return inner.FlushAsync(cancellationToken);
    }

    /// <inheritdoc/>
    public override void CancelPendingFlush() => inner.CancelPendingFlush();

    /// <inheritdoc/>
    public override void Complete(Exception? exception = null) => inner.Complete(exception);

    /// <inheritdoc/>
    public override ValueTask CompleteAsync(Exception? exception = null) => inner.CompleteAsync(exception);

    private static bool TryStatus(ReadOnlySpan<byte> head, out int status)
    {
        status = 0;
        return head.Length > StatusAt + 3
            && head.StartsWith("HTTP/1.1 "u8)
            && int.TryParse(head.Slice(StatusAt, 3), NumberStyles.None, CultureInfo.InvariantCulture, out status)
            && status >= 400;
    }

    private static string ReasonOf(ReadOnlySpan<byte> head)
    {
        var line = head[StatusAt..];
        var end = line.IndexOf((byte)'\r');
        return Encoding.ASCII.GetString(end < 0 ? line : line[..end]);
    }

    private void Reject(int status, string reason)
    {
        if (InOtherWords is { } other)
        {
            other.CopyTo(inner.GetSpan(other.Length));
            inner.Advance(other.Length);
            return;
        }

        var body = bodyOf(status);
        var head = $"HTTP/1.1 {reason}\r\nContent-Type: application/json\r\n"
            + $"Content-Length: {body.Length}\r\nConnection: close\r\n\r\n";
        var length = Encoding.ASCII.GetByteCount(head) + body.Length;
        var target = inner.GetSpan(length);
        var written = Encoding.ASCII.GetBytes(head, target);
        body.CopyTo(target[written..]);
        inner.Advance(length);
    }
}

/// <summary>A connection whose writes go through a <see cref="RejectionWriter"/>.</summary>
internal sealed class RejectingTransport(PipeReader input, PipeWriter output) : IDuplexPipe
{
    /// <inheritdoc/>
    public PipeReader Input => input;

    /// <inheritdoc/>
    public PipeWriter Output => output;
}
