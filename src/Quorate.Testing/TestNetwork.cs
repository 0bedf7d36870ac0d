using Quorate.Node;

namespace Quorate.Testing;

/// <summary>
/// Decides which nodes can reach each other. Nodes are identified by their peer URLs. Every peer connection is dialed
/// by one of the nodes, so filtering the dials covers both directions.
/// </summary>
internal sealed class TestNetwork
{
    private readonly Lock _gate = new();
    private readonly HashSet<Link> _open = [];
    private readonly HashSet<string> _unplugged = [];
    private readonly Dictionary<string, int> _sides = [];
    private int _partitions;

    /// <summary>Wraps the transport of the node with the specified URL.</summary>
    public IPeerTransport Attach(string url, IPeerTransport transport)
    {
        Change(() => _unplugged.Remove(url));
        return new Transport(this, url, transport);
    }

    /// <summary>Closes all connections of a node until it is attached again.</summary>
    public void Unplug(string url) => Change(() => _unplugged.Add(url));

    /// <summary>Partitions the given nodes from the rest, so that they can reach only each other.</summary>
    public void Partition(IEnumerable<string> urls) => Change(() =>
    {
        _partitions++;
        foreach (var url in urls)
        {
            _sides[url] = _partitions;
        }
    });

    public void Heal() => Change(_sides.Clear);

    public bool Connects(string from, string to)
    {
        lock (_gate)
        {
            return !_unplugged.Contains(from) && !_unplugged.Contains(to)
                && _sides.GetValueOrDefault(from) == _sides.GetValueOrDefault(to);
        }
    }

    private void Change(Action change)
    {
        Link[] cut;
        lock (_gate)
        {
            change();
            cut = [.. _open.Where(link => !Connects(link.From, link.To))];
            _open.ExceptWith(cut);
        }

        foreach (var link in cut)
        {
            link.Cut();
        }
    }

    private sealed class Transport(TestNetwork network, string url, IPeerTransport inner) : IPeerTransport
    {
        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => inner.Listen(accept);

        public void Dial(string peerUrl, IPeerConnectionHandler handler)
        {
            if (network.Connects(url, peerUrl))
            {
                inner.Dial(peerUrl, new Link(network, url, peerUrl, handler));
            }
            else
            {
                // Report the failure from another thread, because Dial must never call the handler directly.
                _ = Task.Run(() => handler.Closed(refused: false, "the test cluster is partitioned"));
            }
        }
    }

    private sealed class Link(TestNetwork network, string from, string to, IPeerConnectionHandler handler)
        : IPeerConnectionHandler
    {
        private IPeerConnection? _connection;
        private volatile bool _isCut;

        public string From => from;

        public string To => to;

        public void Cut()
        {
            _isCut = true;
            _connection!.Close();
        }

        // A partition may have begun while dialing. If so, Change closes this connection before the handler can send
        // its handshake.
        public void Connected(IPeerConnection connection)
        {
            _connection = connection;
            network.Change(() => network._open.Add(this));
            handler.Connected(connection);
        }

        public int Received(ReadOnlySpan<byte> bytes) => _isCut ? bytes.Length : handler.Received(bytes);

        public void Closed(bool refused, string why)
        {
            network.Change(() => network._open.Remove(this));
            handler.Closed(refused, why);
        }
    }
}
