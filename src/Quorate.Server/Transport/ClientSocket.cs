using System.IO.Pipelines;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>An accepted client connection from which nothing has been read yet.</summary>
internal sealed class ClientSocket : DefaultConnectionContext
{
    // Enough bytes to distinguish the HTTP/2 preface from every HTTP/1.1 method.
    private const int SniffBytes = 4;
    private const int LastReadsMax = 64;

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    // All connections discard their last input into this buffer, because thousands may close at once.
    private static readonly byte[] Unwanted = new byte[Frame.PayloadBytesMax];

    /// <summary>Takes ownership of an accepted socket.</summary>
    public ClientSocket(Socket socket)
    {
        if (socket.AddressFamily != AddressFamily.Unix)
        {
            socket.NoDelay = true;
        }

        (Socket, LocalEndPoint, RemoteEndPoint) = (socket, socket.LocalEndPoint, socket.RemoteEndPoint);
        Caller = RemoteEndPoint as IPEndPoint ?? new IPEndPoint(IPAddress.Loopback, 0);
    }

    public Socket Socket { get; }

    /// <summary>The address that requests are attributed to. A unix socket counts as loopback.</summary>
    public IPEndPoint Caller { get; }

    /// <summary>The port that accepted the connection.</summary>
    public ClientPort? Port { get; init; }

    /// <summary>The decrypted stream, after a TLS handshake. It is disposed with the connection.</summary>
    public SslStream? Tls { get; set; }

    /// <summary>The identity from the client's verified certificate, if any.</summary>
    public VerifiedCertificate? Certificate { get; set; }

    /// <summary>
    /// Detects the protocol from the first bytes, without consuming them. Null if the client sends nothing in time.
    /// </summary>
    public async Task<ClientProtocol?> PeekAsync(TimeSpan timeout, CancellationToken stopping)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        var first = new byte[SniffBytes];
        try
        {
            while (await Socket.ReceiveAsync(first, SocketFlags.Peek, limit.Token) is var count and > 0)
            {
                if (!Http2Connection.Preface.StartsWith(first.AsSpan(0, count)))
                {
                    return TlsTransport.BeginsHandshake(first[0]) ? ClientProtocol.Tls : ClientProtocol.Http1;
                }

                if (count == first.Length)
                {
                    return ClientProtocol.Http2;
                }

                await Task.Delay(Moment, limit.Token);
            }
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // Treat this as a closed connection.
        }

        return null;
    }

    /// <summary>
    /// Detects the protocol inside TLS. Without ALPN this consumes the first bytes, which are returned too. Returns
    /// null if the client sends nothing in time.
    /// </summary>
    public async Task<(ClientProtocol Protocol, byte[] First)?> DetectInTlsAsync(
        TimeSpan timeout, CancellationToken stopping)
    {
        var agreed = Tls!.NegotiatedApplicationProtocol;
        if (!agreed.Protocol.IsEmpty)
        {
            return (agreed == SslApplicationProtocol.Http2 ? ClientProtocol.Http2 : ClientProtocol.Http1, []);
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        limit.CancelAfter(timeout);
        try
        {
            var first = new byte[SniffBytes];
            await Tls.ReadExactlyAsync(first, limit.Token);
            return (Http2Connection.Preface.StartsWith(first) ? ClientProtocol.Http2 : ClientProtocol.Http1, first);
        }
        catch (Exception fault) when (IsGone(fault))
        {
            return null;
        }
    }

    /// <summary>Sends a short response to a client that uses the wrong protocol, and closes the connection.</summary>
    public async Task RejectAsync(byte[] response)
    {
        try
        {
            await Socket.SendAsync(response);
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // The client has already disconnected.
        }

        await CloseAsync();
    }

    /// <summary>
    /// Waits briefly for the client to close the connection. If the server closes it right after sending the status of
    /// a stream whose request is still being sent, the .NET client can report a closed connection instead of that
    /// status.
    /// </summary>
    public async Task WaitForClientCloseAsync()
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(250) + MeasureRoundTrip());
        try
        {
            for (int reads = 0, count = 1; count > 0 && reads < LastReadsMax; reads++)
            {
                count = await Socket.ReceiveAsync(Unwanted, limit.Token);
            }
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // The wait has timed out or the client has disconnected. The caller closes the socket next.
        }
    }

    /// <summary>
    /// Closes the connection gracefully. With unread input the OS would send a reset, and the client might lose the end
    /// of the response.
    /// </summary>
    public async Task CloseAsync()
    {
        if (IsReset())
        {
            // Writing would only throw, which takes a tenth as long as a TLS handshake.
            Socket.Dispose();
            return;
        }

        var roundTrip = MeasureRoundTrip();
        using var atLast = new CancellationTokenSource(LingerMax(roundTrip));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(atLast.Token);
        try
        {
            // Without TLS's close_notify, OpenSSL clients report a truncated stream.
            await NotifyCloseAsync().WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            Socket.Shutdown(SocketShutdown.Send);
            for (int reads = 0, count = 1; count > 0 && reads < LastReadsMax; reads++)
            {
                // Keep the socket open while the client is sending, because it may not have read the whole response
                // yet. Each read therefore restarts the timeout.
                limit.CancelAfter(Moment + roundTrip);
                count = await Socket.ReceiveAsync(Unwanted, limit.Token);
            }
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // The grace period is over, or the client has disconnected.
        }

        Socket.Dispose();
    }

    /// <summary>
    /// Discards input until the client stops sending, like <see cref="CloseAsync"/>, for a socket that Kestrel reads
    /// and closes.
    /// </summary>
    public async Task DiscardAsync(PipeReader input)
    {
        var roundTrip = MeasureRoundTrip();
        using var atLast = new CancellationTokenSource(LingerMax(roundTrip));
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(atLast.Token);
        try
        {
            ReadResult read;
            do
            {
                limit.CancelAfter(Moment + roundTrip);
                read = await input.ReadAsync(limit.Token);
                input.AdvanceTo(read.Buffer.End);
            }
            while (!read.IsCompleted);
        }
        catch (Exception fault) when (IsGone(fault))
        {
            // The grace period is over, or the client has disconnected.
        }
    }

    /// <inheritdoc/>
    public override void Abort(ConnectionAbortedException abortReason) => Socket.Dispose();

    /// <inheritdoc/>
    public override ValueTask DisposeAsync()
    {
        Socket.Dispose();
        Tls?.Dispose();
        return base.DisposeAsync();
    }

    private bool IsReset()
    {
        try
        {
            return !Socket.Connected || Socket.Poll(0, SelectMode.SelectError);
        }
        catch (Exception fault) when (IsGone(fault))
        {
            return true;
        }
    }

    // A distant client needs a round trip to react to the end of a response.
    private TimeSpan MeasureRoundTrip() =>
        TcpRoundTrip.Of(Socket) is { TotalSeconds: < 1 } measured ? measured : TimeSpan.Zero;

    // Sends TLS close_notify. On some platforms ShutdownAsync may throw instead of returning a failed task. This async
    // wrapper turns both cases into a failed task.
    private async Task NotifyCloseAsync() => await (Tls?.ShutdownAsync() ?? Task.CompletedTask);

    private static TimeSpan LingerMax(TimeSpan roundTrip) => (10 * Moment) + (4 * roundTrip);

    private static bool IsGone(Exception fault) =>
        fault is OperationCanceledException or SocketException or ObjectDisposedException or IOException;
}

/// <summary>The protocol that a client's first bytes indicate.</summary>
internal enum ClientProtocol
{
    Http1,
    Http2,
    Tls,
}
