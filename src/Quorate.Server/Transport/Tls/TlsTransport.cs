using System.Net;
using System.Net.Security;
using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>
/// The stream under an <see cref="SslStream"/>. TLS processing resumes on whichever thread completes a read or write,
/// so during the handshake this stream completes them on the <see cref="HandshakeThreads"/>. After the handshake, reads
/// and writes pass through, and show which buffers the <see cref="SslStream"/> holds.
/// </summary>
internal sealed class TlsTransport(Stream inner, HandshakeThreads threads, IPAddress address) : Stream
{
    private const byte AlertRecord = 21;
    private const byte HandshakeRecord = 22;

    // Enough for a ClientHello with a post-quantum key share.
    private const int HelloBytes = 2048;

    // SslStream rents this buffer for a read, and returns it when it is empty.
    private const int ReadBufferBytes = 32 << 10;

    private ReadOnlyMemory<byte> _unread;
    private TlsRecords _records;
    private int _chargedBytes;
    private bool _isEstablished;

    /// <summary>The first byte from the other side; null if it has sent none.</summary>
    public byte? FirstByte { get; private set; }

    /// <summary>Whether the other side has sent something that is not TLS.</summary>
    public bool IsPlaintext => FirstByte is not (null or AlertRecord or HandshakeRecord);

    /// <summary>Where the buffers are charged; null on a connection that is not a client's.</summary>
    public ConnectionBuffers? Buffers { get; set; }

    /// <summary>
    /// Whether to perform the zero-byte read that SslStream makes before each real one. It costs a system call.
    /// </summary>
    public bool WaitsWithoutBuffer { get; set; }

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    /// <summary>Whether a connection that begins with this byte is a TLS client.</summary>
    public static bool BeginsHandshake(byte first) => first == HandshakeRecord;

    /// <summary>Waits for the first bytes, and keeps them for the next read. Empty if the stream has ended.</summary>
    public async Task<ReadOnlyMemory<byte>> PeekAsync(CancellationToken cancellationToken)
    {
        var first = new byte[HelloBytes];
        var count = await inner.ReadAsync(first, cancellationToken);
        FirstByte = count > 0 ? first[0] : null;
        return _unread = first.AsMemory(0, count);
    }

    /// <summary>Ends the handshake. From now on, disposing this stream disposes the inner one.</summary>
    public void Establish() => (_isEstablished, _unread) = (true, default);

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
        !_isEstablished ? ReadHandshakeAsync(buffer, cancellationToken)
        : buffer.IsEmpty && !WaitsWithoutBuffer ? default
        : Buffers is null ? inner.ReadAsync(buffer, cancellationToken)
        : ReadChargedAsync(Buffers, buffer, cancellationToken);

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        !_isEstablished ? WriteHandshakeAsync(buffer, cancellationToken)
        : Buffers is null ? inner.WriteAsync(buffer, cancellationToken)

        // The bytes are in a pooled array, which may be twice as long.
        : Buffers.HoldAsync(2L * buffer.Length, inner.WriteAsync(buffer, cancellationToken));

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

    public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

    // There is nothing to flush, because the inner streams are not buffered.
    public override void Flush()
    {
    }

    public override Task FlushAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing && _isEstablished)
        {
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private async ValueTask<int> ReadChargedAsync(
        ConnectionBuffers buffers, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var bytes = TlsStream.QueueBytesFor(_records.LongestBytes)
            + (buffer.IsEmpty && !_records.IsWithinRecord ? 0 : ReadBufferBytes);
        buffers.Add(bytes - _chargedBytes);
        _chargedBytes = bytes;
        var reading = inner.ReadAsync(buffer, cancellationToken);
        if (!reading.IsCompleted)
        {
            buffers.OnWaiting();
        }

        var count = await reading;
        await (buffer.IsEmpty ? buffers.WaitToReadAsync(cancellationToken) : default);
        _records.Advance(buffer.Span[..count]);
        return count;
    }

    private async ValueTask<int> ReadHandshakeAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        HandshakeThreads.CheckNotInline();
        var count = Math.Min(buffer.Length, _unread.Length);
        if (!_unread.IsEmpty)
        {
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            _records.Advance(buffer.Span[..count]);
            return count;
        }

        count = await inner.ReadAsync(buffer, cancellationToken);
        FirstByte ??= count > 0 ? buffer.Span[0] : null;
        if (IsPlaintext)
        {
            throw new IOException("The other side does not use TLS.");
        }

        _records.Advance(buffer.Span[..count]);
        await threads.EnterAsync(address, isUnderway: true);
        cancellationToken.ThrowIfCancellationRequested();
        return count;
    }

    private async ValueTask WriteHandshakeAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken)
    {
        HandshakeThreads.CheckNotInline();
        await inner.WriteAsync(buffer, cancellationToken);
        await threads.EnterAsync(address, isUnderway: true);
    }
}
