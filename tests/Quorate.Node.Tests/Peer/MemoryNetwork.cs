using System.Runtime.InteropServices;

namespace Quorate.Node.Tests.Peer;

/// <summary>A single-threaded network. Events are queued until <see cref="Run"/> processes them.</summary>
internal sealed class MemoryNetwork
{
    private readonly SortedDictionary<string, Func<IPeerConnection, IPeerConnectionHandler?>> _listeners = new(
        StringComparer.Ordinal);

    private readonly Queue<Action> _steps = new();
    private readonly List<string> _silent = [];

    // The events that wait for a paused process, by its listener.
    private readonly Dictionary<object, Queue<Action>> _paused = [];

    /// <summary>While set, data is dropped and dials hang.</summary>
    public bool IsCut { get; set; }

    /// <summary>While set, data arrives only through <see cref="Trickle"/>.</summary>
    public bool IsSlow { get; set; }

    /// <summary>The number of connection attempts so far.</summary>
    public int Dials { get; private set; }

    /// <summary>Every connection made, the dialer's end first.</summary>
    public List<(End Dialer, End Listener)> Connections { get; } = [];

    public IPeerTransport TransportOf(string url) => new Transport(this, url);

    public void StopListening(string url) => _listeners.Remove(url);

    /// <summary>Makes further dials to an address hang.</summary>
    public void Silence(string url) => _silent.Add(url);

    /// <summary>Pauses the process at an address. It still accepts connections, but receives nothing.</summary>
    public void Pause(string url) => _paused.Add(_listeners[url], []);

    public void Resume(string url)
    {
        _paused.Remove(_listeners[url], out var waiting);
        foreach (var step in waiting!)
        {
            Post(step);
        }
    }

    /// <summary>Delivers up to this many waiting bytes in each direction of each connection.</summary>
    public void Trickle(int bytes) => Connections.ForEach(connection =>
    {
        connection.Dialer.Deliver(bytes);
        connection.Listener.Deliver(bytes);
    });

    public void Post(Action step) => _steps.Enqueue(step);

    /// <summary>Processes events until the queue is empty.</summary>
    public void Run()
    {
        while (_steps.TryDequeue(out var step))
        {
            step();
        }
    }

    /// <summary>
    /// Ticks each member's <c>PeerHub</c>, and processes the resulting network events after each tick.
    /// </summary>
    public void Tick(int count, params HubMember[] members)
    {
        for (var tick = 0; tick < count; tick++)
        {
            Run();
            foreach (var member in members)
            {
                member.Hub.Tick();
            }
        }

        Run();
    }

    private void Dial(string from, string to, IPeerConnectionHandler handler)
    {
        Dials++;
        if (IsCut || _silent.Contains(to))
        {
            return;
        }

        Post(() => Connect(from, to, handler));
    }

    private void Connect(string from, string to, IPeerConnectionHandler handler)
    {
        if (!_listeners.TryGetValue(to, out var accept))
        {
            handler.Closed(refused: true, "nobody listens");
            return;
        }

        var dialer = new End(this, to, _listeners.GetValueOrDefault(from));
        var listener = new End(this, from, accept);
        (dialer.Other, listener.Other) = (listener, dialer);
        dialer.Handler = handler;
        listener.Handler = accept(listener);
        Connections.Add((dialer, listener));
        handler.Connected(dialer);
        if (listener.Handler is null)
        {
            dialer.Close();
        }
    }

    private void PostTo(object? process, Action step) => Post(() =>
    {
        if (process is not null && _paused.TryGetValue(process, out var waiting))
        {
            waiting.Enqueue(step);
        }
        else
        {
            step();
        }
    });

    private sealed class Transport(MemoryNetwork network, string url) : IPeerTransport
    {
        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => network._listeners[url] = accept;

        public void Dial(string peerUrl, IPeerConnectionHandler handler) => network.Dial(url, peerUrl, handler);
    }

    /// <summary>One end of a connection.</summary>
    public sealed class End(MemoryNetwork network, string remote, object? process) : IPeerConnection
    {
        private readonly List<byte> _arrived = [];
        private readonly List<byte> _unsent = [];
        private bool _isClosed;

        public string Remote { get; } = remote;

        public object? Process => process;

        public TimeSpan? RoundTrip => TimeSpan.Zero;

        public End Other { get; set; } = null!;

        public IPeerConnectionHandler? Handler { get; set; }

        /// <summary>The number of sends so far.</summary>
        public int Sends { get; private set; }

        /// <summary>Rejects sends, as if its output buffer were full.</summary>
        public bool IsFull { get; set; }

        public bool TrySend(ReadOnlySpan<byte> bytes)
        {
            if (_isClosed || IsFull)
            {
                return false;
            }

            Sends++;
            if (!network.IsCut)
            {
                _unsent.AddRange(bytes);
                Deliver(network.IsSlow ? 0 : int.MaxValue);
            }

            return true;
        }

        public void Deliver(int bytesMax)
        {
            var copy = _unsent.Take(bytesMax).ToArray();
            _unsent.RemoveRange(0, copy.Length);
            network.PostTo(Other.Process, () => Other.Arrive(copy));
        }

        public bool TrySendRequest(ReadOnlySpan<byte> bytes) => TrySend(bytes);

        public void Close()
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            network.Post(() => Handler?.Closed(refused: false, "closed here"));
            if (!network.IsCut)
            {
                network.PostTo(Other.Process, Other.OnClosedByOther);
            }
        }

        private void OnClosedByOther()
        {
            if (!_isClosed)
            {
                _isClosed = true;
                Handler?.Closed(refused: false, "closed there");
            }
        }

        private void Arrive(byte[] bytes)
        {
            if (_isClosed || Handler is null)
            {
                return;
            }

            // Deliver in pieces, because a frame may be split anywhere.
            foreach (var piece in bytes.Chunk(7))
            {
                _arrived.AddRange(piece);
                _arrived.RemoveRange(0, Handler.Received(CollectionsMarshal.AsSpan(_arrived)));
            }
        }
    }
}
