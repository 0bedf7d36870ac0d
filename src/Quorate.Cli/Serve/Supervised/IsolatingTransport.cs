using Quorate.Node;

namespace Quorate.Cli.Serve.Supervised;

/// <summary>
/// A peer transport that can be cut off from all peers. The peer port stays open, so the other nodes see a failed
/// network rather than a dead process, and have to wait for their election timeout.
/// </summary>
internal sealed class IsolatingTransport : IPeerTransport
{
    private readonly Lock _gate = new();
    private readonly HashSet<IPeerConnection> _open = [];
    private volatile bool _isIsolated;
    private IPeerTransport? _inner;

    public IPeerTransport Wrap(IPeerTransport inner)
    {
        _inner = inner;
        return this;
    }

    public void SetIsolated(bool isIsolated)
    {
        IPeerConnection[] cut;
        lock (_gate)
        {
            _isIsolated = isIsolated;
            cut = isIsolated ? [.. _open] : [];
        }

        foreach (var connection in cut)
        {
            connection.Close();
        }
    }

    public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => _inner!.Listen(connection =>
        !_isIsolated && accept(connection) is { } handler ? new Link(this, handler).Track(connection) : null);

    public void Dial(string peerUrl, IPeerConnectionHandler handler)
    {
        if (_isIsolated)
        {
            // Report the failure on another thread, because a transport must not call the handler from inside Dial.
            _ = Task.Run(() => handler.Closed(refused: false, Link.Reason));
        }
        else
        {
            _inner!.Dial(peerUrl, new Link(this, handler));
        }
    }

    private sealed class Link(IsolatingTransport transport, IPeerConnectionHandler handler) : IPeerConnectionHandler
    {
        public const string Reason = "this node is isolated by quorate dev";
        private IPeerConnection? _connection;

        public Link Track(IPeerConnection connection)
        {
            lock (transport._gate)
            {
                transport._open.Add(_connection = connection);
            }

            // The isolation may have begun while the connection was being set up.
            if (transport._isIsolated)
            {
                connection.Close();
            }

            return this;
        }

        public void Connected(IPeerConnection connection)
        {
            Track(connection);
            handler.Connected(connection);
        }

        public int Received(ReadOnlySpan<byte> bytes) => handler.Received(bytes);

        public void Closed(bool refused, string why)
        {
            lock (transport._gate)
            {
                transport._open.Remove(_connection!);
            }

            handler.Closed(refused, transport._isIsolated ? Reason : why);
        }

        void IPeerConnectionHandler.TlsFailed(string why) => handler.TlsFailed(why);

        void IPeerConnectionHandler.Reached() => handler.Reached();
    }
}
