using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// One socket to a peer, with or without TLS. At most one send is in flight, as <see cref="SslStream"/> requires; bytes
/// queued meanwhile go out in the next send. Input is parsed in place by the handler. Without TLS, nothing is allocated
/// per send or receive.
/// </summary>
internal sealed class TcpPeerConnection : IPeerConnection
{
    private const int LargeBytes = PeerFrame.SmallFrameCommandBytesMax;

    private readonly Lock _gate = new();
    private readonly Socket _socket;
    private readonly SslStream? _tls;
    private readonly bool _isUnix;
    private readonly TcpPeerOptions _options;
    private readonly OutputBuffer _output;
    private readonly SocketAsyncEventArgs _send = new();
    private ITimer? _linger;
    private int _exemptBytes;
    private bool _isSending;
    private bool _isClosed;
    private bool _isReleased;

    /// <summary>Takes ownership of a connected socket and, with TLS, of its stream after the handshake.</summary>
    /// <exception cref="SocketException">It is no longer connected.</exception>
    public TcpPeerConnection(Socket socket, SslStream? tls, TcpPeerOptions options)
    {
        _socket = socket;
        _tls = tls;
        _isUnix = socket.AddressFamily == AddressFamily.Unix;
        _options = options;
        _output = new OutputBuffer(Array.MaxLength);
        _send.Completed += (_, _) => OnSendCompleted();
        Remote = PeerSockets.RemoteOf(socket);
    }

    /// <inheritdoc/>
    public string Remote { get; }

    /// <inheritdoc/>
    public TimeSpan? RoundTrip => _isUnix ? TimeSpan.Zero : TcpRoundTrip.Of(_socket);

    /// <summary>Whether the other side ended the connection without sending a byte. Valid once it has ended.</summary>
    public bool WasDroppedInSilence { get; private set; } = true;

    /// <inheritdoc/>
    public bool TrySend(ReadOnlySpan<byte> bytes) => TrySend(bytes, _options.OutputBytesMax);

    /// <inheritdoc/>
    public bool TrySendRequest(ReadOnlySpan<byte> bytes) => TrySend(bytes, _options.OutputBytesMax / 2);

    private bool TrySend(ReadOnlySpan<byte> bytes, int waitingBytesMax)
    {
        lock (_gate)
        {
            // One large message at a time is exempt from the send buffer limit, because it alone may exceed the limit.
            _exemptBytes = Math.Min(_exemptBytes, _output.Length);
            var isExempt = bytes.Length > LargeBytes && _exemptBytes <= LargeBytes;
            var counted = isExempt ? _output.Length : (long)_output.Length - _exemptBytes + bytes.Length;
            if (_isClosed || counted > waitingBytesMax || !_output.TryAdd(bytes))
            {
                return false;
            }

            _exemptBytes = isExempt ? bytes.Length : _exemptBytes;
            if (_isSending)
            {
                return true;
            }

            _isSending = true;
        }

        if (_tls is null)
        {
            SendAll();
        }
        else
        {
            _ = SendAllAsync(_tls);
        }

        return true;
    }

    /// <inheritdoc/>
    public void Close()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;

            // If the peer does not close its side in time, this timer closes the socket to end the receive loop.
            _linger = _options.Time.CreateTimer(
                static socket => ((Socket)socket!).Dispose(), _socket, _options.LingerTime, Timeout.InfiniteTimeSpan);
        }

        Shutdown();
    }

    /// <summary>Reads until the connection ends, and returns why it did. Run once.</summary>
    public async Task<string> ReceiveAsync(IPeerConnectionHandler handler)
    {
        try
        {
            return await ReceiveAllAsync(handler);
        }
        catch (SocketException exception)
        {
            return exception.Message;
        }
        catch (Exception exception) when (exception is IOException or AuthenticationException)
        {
            return exception.GetBaseException().Message;
        }
        catch (ObjectDisposedException)
        {
            return "closed";
        }
        finally
        {
            WasDroppedInSilence &= !Volatile.Read(ref _isClosed);
            Close();
            Release();
        }
    }

    private async Task<string> ReceiveAllAsync(IPeerConnectionHandler handler)
    {
        var input = new InputBuffer(_options.InputBytesMax);
        while (true)
        {
            var space = input.Free();
            if (space.IsEmpty)
            {
                return "the receive buffer limit was exceeded";
            }

            var count = await (_tls?.ReadAsync(space) ?? _socket.ReceiveAsync(space, SocketFlags.None));
            if (count == 0)
            {
                return "connection closed by the peer";
            }

            WasDroppedInSilence = false;
            input.Came(count);
            using var burst = Burst.Begin();
            input.Used(handler.Received(input.Filled));
        }
    }

    // Runs on the thread that queued the bytes, or on the thread that completed the previous send.
    private void SendAll()
    {
        while (PrepareSend())
        {
            try
            {
                if (_socket.SendAsync(_send))
                {
                    return;
                }
            }
            catch (ObjectDisposedException)
            {
                StopSending();
                return;
            }

            if (!FinishSend())
            {
                return;
            }
        }
    }

    // The TLS version of SendAll. It also stays on the caller's thread as long as writes complete synchronously.
    private async Task SendAllAsync(SslStream tls)
    {
        for (var next = NextForTls(sent: 0); !next.IsEmpty; next = NextForTls(next.Length))
        {
            try
            {
                await tls.WriteAsync(next);
            }
            catch (Exception)
            {
                // Any write error leaves the TLS stream unusable. Close it; the receive loop then reports the
                // disconnection.
                Close();
            }
        }
    }

    private ReadOnlyMemory<byte> NextForTls(int sent)
    {
        lock (_gate)
        {
            _output.Sent(sent);
            var next = _isClosed ? default : _output.Next();
            _isSending = !next.IsEmpty;
            if (_isReleased)
            {
                _tls!.Dispose();
            }

            return next;
        }
    }

    private void OnSendCompleted()
    {
        if (FinishSend())
        {
            SendAll();
        }
    }

    private bool PrepareSend()
    {
        lock (_gate)
        {
            var next = _output.Next();
            _isSending = !_isClosed && !next.IsEmpty;
            if (_isSending)
            {
                _send.SetBuffer(next);
            }

            return _isSending;
        }
    }

    private bool FinishSend()
    {
        if (_send.SocketError != SocketError.Success)
        {
            StopSending();
            return false;
        }

        lock (_gate)
        {
            _output.Sent(_send.BytesTransferred);
        }

        return true;
    }

    private void StopSending()
    {
        lock (_gate)
        {
            _isSending = false;
        }

        Close();
    }

    // Ends the receive loop, which then notifies the handler. Bytes that the OS has accepted are still sent.
    private void Shutdown()
    {
        try
        {
            _socket.Shutdown(SocketShutdown.Both);
        }
        catch (SocketException)
        {
            _socket.Dispose();
        }
        catch (ObjectDisposedException)
        {
            // The socket has already been disposed.
            return;
        }
    }

    /// <summary>
    /// Frees the socket. Call this only if <see cref="ReceiveAsync"/>, which also frees it, is never run.
    /// </summary>
    public void Release()
    {
        lock (_gate)
        {
            _linger?.Dispose();

            // The TLS stream must not be disposed during a write. If the send loop is running, it disposes the stream
            // instead.
            _isReleased = true;
            if (!_isSending)
            {
                _tls?.Dispose();
            }
        }

        // Disposing the socket cancels any send in flight, after which its event args are released.
        _socket.Dispose();
        _send.Dispose();
    }
}
