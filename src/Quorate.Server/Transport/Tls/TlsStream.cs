using System.Net.Security;

namespace Quorate.Server;

/// <summary>
/// An <see cref="SslStream"/> that holds no buffer during a zero-byte read, and can charge its buffers to a connection.
/// </summary>
internal sealed class TlsStream(TlsTransport transport) : SslStream(transport)
{
    // The managed and native state of an established connection, and the TLS library's two record buffers. A client's
    // certificate is not charged: it is native memory, which the limit on resident memory covers.
    private const int StateBytes = 24 << 10;
    private const int RecordBuffersBytes = 34 << 10;

    // A write of this size fits in the memory that the handshake has left behind.
    private const int PieceBytesMin = 2 << 10;

    // SslStream itself splits longer writes.
    private const int PieceBytesMax = 32 << 10;

    private int _pieceBytes = PieceBytesMax;

    /// <summary>The number of bytes by which OpenSSL's queue grows to hold this much data. It never shrinks.</summary>
    public static int QueueBytesFor(int bytes) => Math.Max(0, bytes - PieceBytesMin) / 3 * 4;

    /// <summary>
    /// Reduces the memory that the stream holds while it is idle, and returns its size. Call it before the first read
    /// or write.
    /// </summary>
    public int Shrink() => StateBytes + (OpenSslBuffers.TryReleaseWhenEmpty(this) ? 0 : RecordBuffersBytes);

    /// <summary>Charges this stream's buffers from now on. Call it before the first read or write.</summary>
    public void ChargeTo(ConnectionBuffers buffers) => (transport.Buffers, _pieceBytes) = (buffers, PieceBytesMin);

    /// <inheritdoc/>
    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        transport.WaitsWithoutBuffer = buffer.IsEmpty;
        return base.ReadAsync(buffer, cancellationToken);
    }

    /// <summary>Encrypts and sends bytes, in small records if there is no memory to spare for large ones.</summary>
    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        var wanted = Math.Min(buffer.Length, PieceBytesMax);
        if (wanted > _pieceBytes)
        {
            var more = QueueBytesFor(wanted) - QueueBytesFor(_pieceBytes);
            if (!transport.Buffers!.CanSpare(more))
            {
                return WritePiecesAsync(buffer, cancellationToken);
            }

            transport.Buffers.Add(more);
            _pieceBytes = wanted;
        }

        return base.WriteAsync(buffer, cancellationToken);
    }

    private async ValueTask WritePiecesAsync(ReadOnlyMemory<byte> rest, CancellationToken cancellationToken)
    {
        while (Math.Min(rest.Length, _pieceBytes) is var count and > 0)
        {
            await base.WriteAsync(rest[..count], cancellationToken);
            rest = rest[count..];
        }
    }
}
