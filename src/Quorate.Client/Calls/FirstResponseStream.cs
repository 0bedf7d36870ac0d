using System.Diagnostics;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>
/// Wraps a connection and invokes a callback when the first response arrives. An error that only says that the server
/// expects TLS does not count as a response.
/// </summary>
/// <param name="inner">The connection, after any TLS handshake.</param>
/// <param name="isHttp2">Whether the client speaks HTTP/2 on it.</param>
/// <param name="address">The address of the remote endpoint.</param>
/// <param name="traffic">Records its round trip and its loss.</param>
/// <param name="sockets">Records its reads, and can close it.</param>
/// <param name="onResponse">Called at the first response.</param>
/// <param name="onClosed">Called when it is closed, if there was a response.</param>
internal sealed class FirstResponseStream(
    Stream inner, bool isHttp2, EndpointAddress address, Traffic traffic, OpenSockets sockets, Action onResponse,
    Action onClosed) : Stream
{
    private const byte TlsAlert = 21;

    private readonly long _openedAt = Stopwatch.GetTimestamp();
    private volatile bool _hasResponse;
    private bool _isClosed;

    public override bool CanRead => true;

    public override bool CanWrite => true;

    public override bool CanSeek => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => Seek(value, SeekOrigin.Begin); }

    /// <summary>
    /// Whether the response to a plaintext request shows that the server expects TLS: it is a TLS alert or an HTTPS
    /// server's error message.
    /// </summary>
    public static bool AsksForTls(ReadOnlySpan<byte> response)
    {
        const byte TlsMajorVersion = 3;
        if (response is [TlsAlert, TlsMajorVersion, ..])
        {
            return true;
        }

        var isBadRequest = response.StartsWith("HTTP/1."u8) && response.IndexOf(" 400"u8) == "HTTP/1.1".Length;
        return isBadRequest && (response.IndexOf("HTTPS"u8) >= 0 || response.IndexOf("https://"u8) >= 0);
    }

    public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_hasResponse)
        {
            return ReadFirstAsync(buffer, cancellationToken);
        }

        // A new read implies that the previous one received data, so record activity on the connection now.
        sockets.OnRead();
        return inner.ReadAsync(buffer, cancellationToken);
    }

    public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
        inner.WriteAsync(buffer, cancellationToken);

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void Flush() => inner.Flush();

    public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            sockets.Remove(inner);
            inner.Dispose();

            // Report the close only once, and only for a connection whose first response was reported.
            if (_hasResponse && !Interlocked.Exchange(ref _isClosed, true))
            {
                onClosed();

                // HTTP/2 connections are long-lived. After one is lost, TlsDiagnosis does not blame resets on TLS for a
                // while.
                if (isHttp2)
                {
                    traffic.OnConnectionLost();
                }
            }
        }

        base.Dispose(disposing);
    }

    // Reads the first bytes, which show whether the server speaks the expected protocol.
    private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellationToken)
    {
        var count = await inner.ReadAsync(buffer, cancellationToken).ConfigureAwait(false);
        if (count > 0)
        {
            // An HTTP/1 response to an HTTP/2 request gets a generic error. The server's own error message is not
            // available, because the HTTP/2 handler's first read is too short to contain it.
            if (isHttp2 && buffer.Span[..count].StartsWith("HTTP/"u8))
            {
                throw new IOException("the server responded with HTTP/1, but gRPC needs HTTP/2");
            }

            if (!address.IsTls && AsksForTls(buffer.Span[..count]))
            {
                throw TlsFailure.WrongScheme(address);
            }

            _hasResponse = true;
            sockets.OnRead();
            onResponse();

            // An HTTP/2 server sends SETTINGS before it handles a request, so this wait measures the network.
            if (isHttp2)
            {
                traffic.OnHandshake(_openedAt);
            }
        }

        return count;
    }
}
