using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// Starts second processes on copies of running members' directories. One that a peer has rejected as a twin must never
/// be accepted later, whatever happens to its original or to that peer. A copy that is accepted first looks like a
/// moved member, which is outside the guarantee, so it is killed before it completes the handshake.
/// </summary>
internal sealed class DirectoryCopies(SimCluster cluster, SimRandom random) : IDisposable
{
    private readonly List<Copy> _copies = [];

    public void Begin()
    {
        if (!cluster.Plan.Has(FaultKind.DirectoryCopied) || cluster.Plan is { Voters: 1 } or { Spares: > 0 })
        {
            return;
        }

        for (var left = cluster.Plan.Voters - 1; left > 0; left--)
        {
            cluster.Events.After(random.Between(0, cluster.Plan.FaultUs / 2), StartCopy);
        }
    }

    public void Dispose() => _copies.ForEach(static copy => copy.Dispose());

    private void StartCopy()
    {
        if (cluster.IsFaulty && random.Pick(cluster.Nodes) is { IsUp: true, IsDamaged: false } node)
        {
            cluster.Table.Count(FaultKind.DirectoryCopied);
            _copies.Add(new Copy(cluster, node, random.Fork($"copy {_copies.Count}")));
        }
    }

    // A copy shares the network faults of its original's machine. No peer knows its address, so it only dials.
    private sealed class Copy : IPeerTransport, IDisposable
    {
        private readonly SimProcess _process = new();
        private readonly SimCluster _cluster;
        private readonly SimNode _original;
        private readonly Member _member;
        private bool _wasRejected;

        public Copy(SimCluster cluster, SimNode original, SimRandom random)
        {
            _cluster = cluster;
            _original = original;
            var options = new MemberOptions
            {
                Name = $"n{original.Number + 1}",
                DataDirectory = "/data",
                InitialCluster = [],
                AdvertisePeerUrls = ["http://copy:2380"],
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
            Tick();
        }

        public void Listen(Func<IPeerConnection, IPeerConnectionHandler?> accept)
        {
        }

        public void Dial(string peerUrl, IPeerConnectionHandler handler) =>
            new SimTransport(_cluster.Network, _original.Host, _process).Dial(peerUrl, new Observer(this, handler));

        public void Dispose()
        {
            _process.Kill();
            _member.Dispose();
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

        private sealed class Observer(Copy copy, IPeerConnectionHandler session) : IPeerConnectionHandler
        {
            private readonly bool _followsRejection = copy._wasRejected;

            public void Connected(IPeerConnection connection) => session.Connected(connection);

            public void Closed(bool refused, string why) => session.Closed(refused, why);

            public int Received(ReadOnlySpan<byte> bytes)
            {
                _ = PeerFrame.Read(bytes, PeerFrame.HandshakeBytesMax, out var body, out _);
                if (body.IsEmpty || !copy._process.IsAlive)
                {
                    return 0;
                }

                if (PeerFrame.KindOf(body) == PeerFrameKind.Refuse && HandshakeRejection.TryRead(body, out var reason))
                {
                    if (reason.Because == RefusedBecause.Twin)
                    {
                        copy._wasRejected = true;
                        copy._cluster.Table.Count(FaultKind.TwinRejected);
                    }

                    return session.Received(bytes);
                }

                if (_followsRejection)
                {
                    throw new CheckerException("Twin", $"a rejected copy of node {copy._original.Number} is accepted");
                }

                copy._process.Kill();
                copy._cluster.Network.ProcessEnded(copy._process, isTold: true);
                return 0;
            }
        }
    }
}
