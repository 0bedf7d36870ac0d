using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Simulator;

/// <summary>
/// A second process of a member, on a copy of its disk. It shares the network faults of the original machine.
/// </summary>
/// <remarks>
/// It exchanges handshakes and keep-alives but no Raft messages, because a copy that no peer can recognize is outside
/// the guarantee. <see cref="CopyChecker"/> checks which peers accept it.
/// </remarks>
internal sealed class CopiedMachine : ISimHost, IPeerTransport, IDisposable
{
    private readonly SimProcess _process = new();
    private readonly SimCluster _cluster;
    private readonly SimTransport _transport;
    private readonly Member _member;
    private bool _isRunning;

    /// <summary>Copies the disk now. The process stays frozen until <see cref="Run"/>.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="original">The machine to copy.</param>
    /// <param name="random">The copy's own generator.</param>
    /// <param name="url">The peer URL that the copy advertises.</param>
    public CopiedMachine(SimCluster cluster, SimNode original, SimRandom random, string url)
    {
        _cluster = cluster;
        _transport = new SimTransport(cluster.Network, original.Host, _process, copy: this);
        Original = original;
        var options = new MemberOptions
        {
            Name = $"n{original.Number + 1}",
            DataDirectory = "/data",
            InitialCluster = [],
            AdvertisePeerUrls = [url],
            SegmentBytes = cluster.Plan.SegmentBytes,
        };
        _member = Member.Start(options, new MemberSeams
        {
            Files = new SimFileSystem(original.Disk.Copy(), _process, new DiskFaults(random, new FaultTable())),
            LogDisk = _ => new UnusedDisk(),
            Transport = this,
            Random = random,
            Loggers = NullLoggerFactory.Instance,
        });
        Position = new EntryId(_member.Core.Term, _member.Core.Last.Index);
    }

    public SimNode Original { get; }

    /// <summary>The term and the last index on the copied disk.</summary>
    public EntryId Position { get; }

    /// <summary>Whether a peer that it dialed has rejected it as a twin.</summary>
    public bool WasTwin { get; private set; }

    /// <summary>Called when a peer accepts it as the member.</summary>
    public Action? Accepted { get; set; }

    /// <summary>Whether it has a route to a URL.</summary>
    public Func<string, bool> CanReach { get; set; } = static _ => true;

    public SimProcess Process => _process;

    public bool IsPaused => !_isRunning;

    public bool IsDark => false;

    public void Run()
    {
        _isRunning = true;
        Tick();
    }

    /// <summary>Moves the member's address to this machine, until it stops.</summary>
    public void TakeAddress() => _cluster.Network.Divert(_transport);

    /// <summary>Kills the process. It may be called from within that process.</summary>
    public void Stop(bool isTold)
    {
        if (_process.IsAlive)
        {
            _process.Kill();
            _cluster.Events.After(0, () => _cluster.Network.ProcessEnded(_process, isTold));
        }
    }

    public void Dispose()
    {
        _process.Kill();
        _member.Dispose();
    }

    public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept) => _transport.Listen(connection =>
    {
        var filter = new RaftFilter(connection);
        filter.Session = accept(filter);
        return filter.Session is null ? null : filter;
    });

    public void Dial(string peerUrl, IPeerConnectionHandler handler)
    {
        if (CanReach(peerUrl))
        {
            _transport.Dial(peerUrl, new RaftFilter(connection: null) { Session = handler, Rejected = OnRejected });
        }
        else
        {
            handler.Closed(refused: false, "no route to the host");
        }
    }

    public void Enter(SimProcess life, Action action) => action();

    public void Hears(int host)
    {
    }

    public void FrameLeaves(ReadOnlySpan<byte> body)
    {
    }

    private void OnRejected(RefusedBecause because)
    {
        if (because == RefusedBecause.Twin)
        {
            WasTwin = true;
            _cluster.Table.Count(FaultKind.TwinRejected);
        }
    }

    private void Tick()
    {
        if (_process.IsAlive)
        {
            _member.Tick();
            _member.PumpNode(max: 4);
            _cluster.Events.After(_cluster.TickUs, Tick);
        }
    }

    // Passes only handshakes and keep-alives between a session and its connection.
    private sealed class RaftFilter(IPeerConnection? connection) : IPeerConnectionHandler, IPeerConnection
    {
        private IPeerConnection? _connection = connection;

        public IPeerConnectionHandler? Session { get; set; }

        public Action<RefusedBecause>? Rejected { get; init; }

        public string Remote => _connection!.Remote;

        public TimeSpan? RoundTrip => _connection!.RoundTrip;

        public void Connected(IPeerConnection dialed)
        {
            _connection = dialed;
            Session!.Connected(this);
        }

        public void Closed(bool refused, string why) => Session!.Closed(refused, why);

        public int Received(ReadOnlySpan<byte> bytes)
        {
            var done = 0;
            while (ReadFrame(bytes[done..], out var passes) is > 0 and var length)
            {
                if (passes)
                {
                    NoteRejection(bytes.Slice(done, length)[PeerFrame.EnvelopeBytes..]);
                    Session!.Received(bytes.Slice(done, length));
                }

                done += length;
            }

            return done;
        }

        // A session sends each handshake frame and keep-alive by itself.
        public bool TrySend(ReadOnlySpan<byte> bytes)
        {
            ReadFrame(bytes, out var passes);
            return !passes || _connection!.TrySend(bytes);
        }

        public bool TrySendRequest(ReadOnlySpan<byte> bytes) => TrySend(bytes);

        public void Close() => _connection!.Close();

        private void NoteRejection(ReadOnlySpan<byte> body)
        {
            if (PeerFrame.KindOf(body) == PeerFrameKind.Refuse && HandshakeRejection.TryRead(body, out var rejection))
            {
                Rejected?.Invoke(rejection.Because);
            }
        }

        // Returns the length of the first frame, or 0 if it is incomplete.
        private static int ReadFrame(ReadOnlySpan<byte> bytes, out bool passes)
        {
            _ = PeerFrame.Read(bytes, PeerFrame.BodyBytesMax, out var body, out var length);
            passes = length > 0 && PeerFrame.KindOf(body) <= PeerFrameKind.KeepAlive;
            return length;
        }
    }
}
