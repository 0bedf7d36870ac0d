using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// The simulated peer network. Connections deliver bytes in order, late or never, and links can be cut in one
/// direction. Frames are also lost, duplicated and reordered, because Raft must tolerate that.
/// </summary>
/// <remarks>
/// A cut or clogged link delivers its data later, as TCP retransmission would. Handshakes and commit reports are
/// subject to connection faults, but not to frame faults.
/// </remarks>
internal sealed class SimNetwork(EventQueue events, SimRandom random, FaultTable table)
{
    private const long DialTimeoutUs = 1_000_000;
    private readonly Dictionary<string, int> _hostOf = new(StringComparer.Ordinal);
    private readonly List<SimTransport?> _listeners = [];
    private readonly Dictionary<int, SimTransport> _diverted = [];
    private readonly List<ISimHost> _hosts = [];
    private readonly List<SimConnection> _open = [];
    private readonly Dictionary<(int From, int To), long> _busyUntilUs = [];
    private Func<int, int, int>? _packetBytesMax;
    private bool[,] _cut = new bool[0, 0];
    private long[,] _cloggedUntilUs = new long[0, 0];

    public NetworkFaults Faults { get; } = new();

    /// <summary>
    /// Whether connections to unused addresses are refused, as after a port change, instead of timing out.
    /// </summary>
    public bool RefusesAtEmptyAddresses { get; set; }

    /// <summary>
    /// Whether a paused machine still accepts connections, as the kernel does for a stopped process. Otherwise the dial
    /// times out, as with a frozen virtual machine.
    /// </summary>
    public bool AcceptsWhilePaused { get; set; }

    /// <summary>Sees the frames on all connections.</summary>
    public IFrameObserver? Observer { get; set; }

    /// <summary>Returns the path from one machine to another; null while all machines are in one rack.</summary>
    public Func<int, int, SimLink>? Links { get; set; }

    public IReadOnlyList<SimConnection> Connections => _open;

    public EventQueue Events => events;

    public SimRandom Random => random;

    public void Count(FaultKind kind) => table.Count(kind);

    /// <summary>Adds a machine and returns its sequential number.</summary>
    public int Join(ISimHost host, string url)
    {
        _hosts.Add(host);
        _listeners.Add(null);
        _hostOf[url] = _hosts.Count - 1;
        _cut = new bool[_hosts.Count, _hosts.Count];
        _cloggedUntilUs = new long[_hosts.Count, _hosts.Count];
        return _hosts.Count - 1;
    }

    /// <summary>Changes a machine's address and frees the old one.</summary>
    public void Move(int host, string from, string to)
    {
        _hostOf.Remove(from);
        _hostOf[to] = host;
    }

    /// <summary>Makes a machine's address lead to a copy of it, for as long as that runs.</summary>
    public void Divert(SimTransport copy) => _diverted[copy.Host] = copy;

    public ISimHost HostAt(int host) => _hosts[host];

    /// <summary>Whether nothing passes from one machine to another now.</summary>
    public bool IsBlocked(int from, int to) => _cut[from, to] || _cloggedUntilUs[from, to] > events.Now;

    /// <summary>Sets the state of all links at once. The predicate returns true for those to cut.</summary>
    public void SetCuts(Func<int, int, bool> isCut)
    {
        for (var from = 0; from < _hosts.Count; from++)
        {
            for (var to = 0; to < _hosts.Count; to++)
            {
                _cut[from, to] = from != to && isCut(from, to);
            }
        }

        ResumeAll();
    }

    /// <summary>
    /// Drops large packets, as a wrong MTU does. The first one stalls its connection until the limit is lifted.
    /// </summary>
    /// <param name="bytesMax">Returns the limit from one machine to another; null for no limits.</param>
    public void LimitPackets(Func<int, int, int>? bytesMax)
    {
        _packetBytesMax = bytesMax;
        ResumeAll();
    }

    public bool Drops(int from, int to, int bytes) => bytes > _packetBytesMax?.Invoke(from, to);

    /// <summary>Queues a packet on a shared link, and returns when it will have been sent.</summary>
    public long Transmit(int from, int to, int bytes) => _busyUntilUs[(from, to)] =
        Math.Max(events.Now, _busyUntilUs.GetValueOrDefault((from, to))) + LinkOf(from, to).TransmitUs(bytes);

    /// <summary>Temporarily blocks one direction of a link.</summary>
    public void Clog(int from, int to, long forUs)
    {
        _cloggedUntilUs[from, to] = events.Now + forUs;
        table.Count(FaultKind.LinkClogged);
        events.After(forUs + 1, ResumeAll);
    }

    /// <summary>Restores all cut and clogged links.</summary>
    public void Heal()
    {
        Faults.Heal();
        Array.Clear(_cloggedUntilUs);
        _packetBytesMax = null;
        _open.ForEach(static connection => connection.IsStalled = false);
        SetCuts((_, _) => false);
    }

    /// <summary>Resumes delivery of messages that were held for a blocked link or a paused machine.</summary>
    public void ResumeAll()
    {
        foreach (var connection in _open.ToArray())
        {
            connection.Resume();
        }
    }

    /// <summary>Resets a random connection. Messages in flight are lost.</summary>
    public void ResetAny()
    {
        if (_open.Count > 0)
        {
            table.Count(FaultKind.ConnectionReset);
            random.Pick(_open).Reset("connection reset (simulated)");
        }
    }

    public void Listen(int host, SimTransport transport) => _listeners[host] = transport;

    /// <summary>
    /// Handles a process exit. Its peers see their connections close, unless the machine has lost power.
    /// </summary>
    public void ProcessEnded(SimProcess process, bool isTold)
    {
        foreach (var connection in _open.ToArray())
        {
            connection.ProcessEnded(process, isTold);
        }
    }

    /// <summary>
    /// Called when a machine regains power. Drops the half-open connections that peers still have to its old process.
    /// </summary>
    public void PowerIsBack()
    {
        foreach (var connection in _open.ToArray())
        {
            connection.DropIfHalfOpen();
        }
    }

    public void Dial(SimTransport dialer, string url, IPeerConnectionHandler handler)
    {
        var target = _hostOf.GetValueOrDefault(url, -1);
        var distanceUs = target < 0 ? 0 : RoundTripUs(dialer.Host, target);
        events.After(distanceUs + DrawDelay() + DrawDelay(), () => Connect(dialer, target, handler));
    }

    public SimLink LinkOf(int from, int to) => Links?.Invoke(from, to) ?? default;

    public long RoundTripUs(int from, int to) => LinkOf(from, to).DelayUs + LinkOf(to, from).DelayUs;

    public long DrawDelay() => Faults.DelayMinUs + random.Exponential(Faults.DelayMeanUs);

    public void Forget(SimConnection connection) => _open.Remove(connection);

    private void Connect(SimTransport dialer, int target, IPeerConnectionHandler handler)
    {
        if (!dialer.Process.IsAlive)
        {
            return;
        }

        if (target < 0 && RefusesAtEmptyAddresses)
        {
            dialer.Tell(() => handler.Closed(refused: true, "connection refused"));
            return;
        }

        var listener = target >= 0 ? FindListener(dialer, target) : null;
        var host = listener?.Machine ?? (target >= 0 ? _hosts[target] : null);
        if (host is null || host.IsDark || (host.IsPaused && !AcceptsWhilePaused)
            || IsBlocked(dialer.Host, target) || IsBlocked(target, dialer.Host))
        {
            events.After(DialTimeoutUs, () => dialer.Tell(() => handler.Closed(refused: false, "no answer")));
        }
        else if (host.Process is not { IsAlive: true } process || listener?.Process != process)
        {
            dialer.Tell(() => handler.Closed(refused: true, "connection refused"));
        }
        else
        {
            Establish(dialer, listener, handler);
        }
    }

    // Copies do not reach each other. Together they would be a second cluster, which can reject the original members.
    private SimTransport? FindListener(SimTransport dialer, int target) =>
        !dialer.IsCopy && _diverted.GetValueOrDefault(target) is { Process.IsAlive: true } copy
            ? copy
            : _listeners[target];

    private void Establish(SimTransport dialer, SimTransport listener, IPeerConnectionHandler handler)
    {
        var connection = new SimConnection(this, dialer, listener);
        _open.Add(connection);
        listener.Tell(() =>
        {
            if (listener.Accept!(connection.Accepted) is { } accepted)
            {
                connection.Accepted.Handler = accepted;
            }
            else
            {
                connection.Reset("not accepted");
            }
        });
        connection.Dialed.Handler = handler;
        dialer.Tell(() => handler.Connected(connection.Dialed));
    }
}
