using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// Freezes a member's process, restarts the member under the same address, and later resumes the frozen process for a
/// while. Whichever of the two each peer has accepted, the member must return without another restart.
/// </summary>
internal sealed class ResumedMachines(SimCluster cluster, SimRandom random) : IDisposable
{
    private const long ReturnUs = 20_000_000;

    // How long the member is left alone after a stale process has exited.
    private const long RestUs = 3_000_000;
    private StaleProcess? _stale;

    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.MachineResumed))
        {
            After(RestUs, Freeze);
        }
    }

    /// <summary>Stops the stale process, and requires that no member stays rejected.</summary>
    public void End()
    {
        if (cluster.Plan.Has(FaultKind.MachineResumed))
        {
            StopStale();
            cluster.RunFor(RestUs);
            cluster.RunUntil(() => !cluster.Nodes.Exists(IsRejected), ReturnUs, "return of the rejected member");
        }
    }

    public void Dispose() => _stale?.Dispose();

    private static bool IsRejected(SimNode node) => node is { IsUp: true, Member.HasLeft: true };

    private void Freeze()
    {
        // Restarting a rejected member would hide that it does not return by itself.
        if (cluster.Nodes.Exists(static node => !node.IsUp || IsRejected(node)))
        {
            After(RestUs, Freeze);
            return;
        }

        var node = random.Pick(cluster.Nodes);
        _stale = new StaleProcess(cluster, node, random.Fork($"stale {cluster.Events.Now}"));
        Restart(node);
        After(random.Between(1_000_000L, 4_000_000L), () => Resume(node));
    }

    private void Resume(SimNode node)
    {
        cluster.Table.Count(FaultKind.MachineResumed);

        // The peers disagree if the stale process reaches some of them while the member is down, and the others later.
        var latePeer = random.Pick(cluster.Nodes);
        _stale!.Resume(latePeer.Url, cluster.Events.Now + random.Between(0L, 5_000_000L));
        if (random.Chance(0.5))
        {
            Restart(node);
        }

        After(random.Between(2_000_000L, 8_000_000L), () =>
        {
            StopStale();
            After(RestUs, Freeze);
        });
    }

    private void Restart(SimNode node)
    {
        node.Kill(withPower: true);
        cluster.Events.After(random.Between(0L, 2 * cluster.Plan.ElectionTimeoutUs), node.Start);
    }

    private void StopStale()
    {
        _stale?.Stop(isTold: random.Chance(0.5));
        _stale = null;
    }

    private void After(long delayUs, Action step) => cluster.Events.After(delayUs, () =>
    {
        if (cluster.IsFaulty)
        {
            step();
        }
    });

    // It has lost its address, so it only dials. It exchanges handshakes and keep-alives but no Raft messages, because
    // the votes of a rollback that goes undetected are outside the guarantee.
    private sealed class StaleProcess : IPeerTransport, IDisposable
    {
        // Enough to have run longer than the process that replaces it.
        private const int TicksBeforeFreeze = 2000;

        private readonly SimProcess _process = new();
        private readonly SimCluster _cluster;
        private readonly SimNode _node;
        private readonly Member _member;
        private Func<string, bool> _canReach = static _ => false;

        public StaleProcess(SimCluster cluster, SimNode node, SimRandom random)
        {
            _cluster = cluster;
            _node = node;
            _member = Member.Start(cluster.OptionsOf(node.Number), new MemberSeams
            {
                Files = new SimFileSystem(node.Disk.Copy(), _process, new DiskFaults(random, new FaultTable())),
                LogDisk = _ => new UnusedDisk(),
                Transport = this,
                Random = random,
                Loggers = NullLoggerFactory.Instance,
            });
            for (var left = TicksBeforeFreeze; left > 0; left--)
            {
                Step();
            }
        }

        public void Resume(string lateUrl, long reachedAtUs)
        {
            _canReach = url => url != lateUrl || _cluster.Events.Now >= reachedAtUs;
            Tick();
        }

        public void Stop(bool isTold)
        {
            Dispose();
            _cluster.Network.ProcessEnded(_process, isTold);
        }

        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
        {
        }

        public void Dial(string peerUrl, IPeerConnectionHandler handler)
        {
            if (_canReach(peerUrl))
            {
                new SimTransport(_cluster.Network, _node.Host, _process).Dial(peerUrl, new RaftFilter(handler));
            }
            else
            {
                handler.Closed(refused: false, "no route to the host");
            }
        }

        public void Dispose()
        {
            _process.Kill();
            _member.Dispose();
        }

        private void Tick()
        {
            if (_process.IsAlive)
            {
                Step();
                _cluster.Events.After(_cluster.TickUs, Tick);
            }
        }

        private void Step()
        {
            _member.Tick();
            _member.PumpNode(max: 4);
        }
    }

    // Passes only handshakes and keep-alives between a session and its connection.
    private sealed class RaftFilter(IPeerConnectionHandler session) : IPeerConnectionHandler, IPeerConnection
    {
        private IPeerConnection? _connection;

        public string Remote => _connection!.Remote;

        public TimeSpan? RoundTrip => _connection!.RoundTrip;

        public void Connected(IPeerConnection connection)
        {
            _connection = connection;
            session.Connected(this);
        }

        public void Closed(bool refused, string why) => session.Closed(refused, why);

        public int Received(ReadOnlySpan<byte> bytes)
        {
            var done = 0;
            while (ReadFrame(bytes[done..], out var passes) is > 0 and var length)
            {
                if (passes)
                {
                    session.Received(bytes.Slice(done, length));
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

        // Returns the length of the first frame, or 0 if it is incomplete.
        private static int ReadFrame(ReadOnlySpan<byte> bytes, out bool passes)
        {
            _ = PeerFrame.Read(bytes, PeerFrame.BodyBytesMax, out var body, out var length);
            passes = length > 0 && PeerFrame.KindOf(body) <= PeerFrameKind.KeepAlive;
            return length;
        }
    }
}
