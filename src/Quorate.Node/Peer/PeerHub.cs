using Microsoft.Extensions.Logging;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Handles all peer communication. It dials peers, validates handshakes, and keeps one link, of up to two connections,
/// per peer. Incoming messages go to a registered receiver (sink). All I/O goes through <c>IPeerTransport</c>, so the
/// simulator can run this class unchanged.
/// </summary>
/// <remarks>
/// It measures time only by <see cref="Tick"/>, and is deterministic on a single thread. It never holds its lock while
/// calling the sink or the transport, except to send, which never calls back.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class PeerHub
{
    private readonly Lock _gate = new();
    private readonly PeerHubOptions _options;
    private readonly IPeerTransport _transport;
    private readonly IRandomSource _random;
    private readonly ILogger _logger;
    private readonly LinkNotifier _linkEvents = new();
    private readonly RejectionHistory _rejections = new();

    // The terms and indexes that this process has reported as durable to any peer, or found on disk at startup.
    private readonly Promises _own = new();
    private readonly List<PeerSession> _sessions = [];
    private readonly List<PeerSession> _ticking = [];
    private PeerLink[] _links = [];
    private GroupPeers[] _groups = [];
    private IPeerSink? _sink;
    private IReadOnlyList<NodeId> _removed = [];
    private bool _closed;
    private long _ticks;
    private ulong _twinReported;

    // Set once this process is rejected as a twin. It then neither dials nor accepts a peer until it is restarted.
    private volatile TwinRejection? _twin;

    /// <summary>Creates an instance, which accepts no connections until <see cref="Listen"/> is called.</summary>
    public PeerHub(
        PeerHubOptions options, IPeerTransport transport, IRandomSource random, ILogger logger, PeerMetrics metrics)
    {
        var faults = options.Validate();
        if (faults.Count > 0)
        {
            throw new ArgumentException(string.Join("; ", faults), nameof(options));
        }

        _options = options;
        _transport = transport;
        _random = random;
        _logger = logger;
        Metrics = metrics;
    }

    /// <summary>The peer traffic metrics.</summary>
    public PeerMetrics Metrics { get; }

    /// <inheritdoc cref="IdentityConflict"/>
    internal IdentityConflict? Conflict => _twin?.Conflict ?? _options.WipedNodeGuard?.Conflict;

    private IPeerSink Sink => _sink ?? throw new InvalidOperationException("Call Listen before using the hub.");

    /// <summary>Registers a group. Call it before <see cref="Listen"/>.</summary>
    /// <param name="group">The group.</param>
    /// <param name="sink">Receives the group's messages.</param>
    /// <param name="durable">The group's term and last log index, as recovered from disk.</param>
    public void Open(GroupId group, IGroupSink sink, EntryId durable = default)
    {
        _groups = [.. _groups, new GroupPeers(group, sink)];
        _own.Note(new Promise(group, durable));
    }

    /// <summary>Creates the object through which a Raft group sends messages to its peers.</summary>
    public GroupLink LinkOf(GroupId group) => new(this, group, _options.Self);

    /// <summary>
    /// Starts accepting connections. Events that are not specific to one Raft group are reported to <paramref
    /// name="sink"/>.
    /// </summary>
    public void Listen(IPeerSink sink)
    {
        _sink = sink;
        _transport.Listen(Accept);
    }

    /// <summary>
    /// Adds addresses to dial for a disconnected member, besides those in the configuration. The handshake still
    /// verifies that the node at such an address is that member.
    /// </summary>
    public void Hint(NodeId member, IReadOnlyList<string> urls)
    {
        string[] dialable = [.. urls.Where(static url => MemberRules.FindUrlFault(url) is null)];
        lock (_gate)
        {
            if (Find(member) is { IsUp: false } link)
            {
                link.AddHints(dialable);
            }
        }
    }

    /// <summary>
    /// Connects to an address to find out which node is there. The result is reported once, to the sink that was passed
    /// to <c>Listen</c>.
    /// </summary>
    /// <param name="url">The address.</param>
    /// <param name="token">A nonzero id for the probe.</param>
    public void Inquire(string url, ulong token)
    {
        var session = PeerSession.ForInquiry(this, _options, url, token);
        lock (_gate)
        {
            if (_closed)
            {
                return;
            }

            _sessions.Add(session);
        }

        _transport.Dial(url, session);
    }

    /// <summary>Whether a link with this peer is up.</summary>
    public bool IsUp(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer) is { IsUp: true };
        }
    }

    /// <summary>
    /// Whether the round-trip time to this peer exceeds <c>NearLine</c>, as it does between data centers. A peer that
    /// has not been measured counts as far: appends to it are then pipelined instead of batched, which costs extra work
    /// but adds no latency.
    /// </summary>
    public bool IsFar(NodeId peer)
    {
        PeerSession? session;
        lock (_gate)
        {
            session = Find(peer) is { } link ? link.Control ?? link.Current : null;
        }

        return session?.IsFar ?? true;
    }

    /// <summary>Whether a frame from this peer has partly arrived, so that a response may still follow.</summary>
    internal bool IsReceivingFrom(NodeId peer) => SessionsWith(peer).Any(static session => session.IsMidFrame);

    /// <inheritdoc cref="LinkFailures"/>
    internal LinkFailures FailuresOf(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer)?.Failures ?? default;
        }
    }

    /// <inheritdoc cref="PeerLink.HasRestarted"/>
    internal bool HasRestarted(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer) is { HasRestarted: true };
        }
    }

    /// <summary>The remote ends of the established connections with members.</summary>
    internal IReadOnlyList<string> FindRemoteEnds()
    {
        lock (_gate)
        {
            return
            [
                .. from link in _links
                   where link.Info is not null
                   from session in new[] { link.Current, link.Control }.OfType<PeerSession>()
                   select session.Remote,
            ];
        }
    }

    /// <summary>The handshake of a connected peer, or null.</summary>
    internal PeerHello? HelloOf(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer)?.Current?.Hello;
        }
    }

    /// <summary>The statistics of each other member.</summary>
    public IReadOnlyList<PeerFigures> MeasurePeers()
    {
        (PeerOutput Output, PeerSession? Session)[] peers;
        lock (_gate)
        {
            peers = [.. from link in _links where link.Info is not null select (link.Output, link.Current)];
        }

        return Array.ConvertAll(peers, static peer => peer.Output.Figures.Measure(peer.Session));
    }

    /// <summary>The members whose link is up.</summary>
    internal IReadOnlyList<NodeId> FindConnected()
    {
        lock (_gate)
        {
            return [.. from link in _links where link.Info is not null && link.IsUp select link.Id];
        }
    }

    /// <summary>Returns the peers that this member cannot connect to, with the reasons.</summary>
    public IReadOnlyList<PeerAway> FindAway()
    {
        List<PeerAway>? found = null;
        lock (_gate)
        {
            foreach (var link in _links)
            {
                if (link.Away is { } away)
                {
                    (found ??= []).Add(away);
                }
            }
        }

        return found ?? (IReadOnlyList<PeerAway>)[];
    }

    /// <summary>
    /// The feature level that a peer supports; 0 if it is not connected. After the peer restarts, the link to its old
    /// process may still appear to be up, so the lowest level of all its links is used.
    /// </summary>
    public uint FeatureLevelOf(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer)?.FeatureLevel ?? 0;
        }
    }

    /// <summary>The highest feature level that a peer both supports and allows; 0 if it is not connected.</summary>
    internal uint AllowedLevelOf(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer) is { } link ? Math.Min(link.FeatureLevel, link.FeatureLevelMax) : 0;
        }
    }

    /// <summary>Whether a connected peer is configured to allow no feature level above the given one.</summary>
    internal bool HoldsLevel(NodeId peer, uint level)
    {
        lock (_gate)
        {
            return Find(peer)?.FeatureLevelMax <= level;
        }
    }

    /// <summary>Whether a peer ran another build than this one when it was last connected.</summary>
    internal bool RunsOtherBuild(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer)?.Build is { } build && build != _options.Build;
        }
    }

    /// <inheritdoc cref="PeerLink.NeedsSmallFrames"/>
    internal bool NeedsSmallFrames(NodeId peer)
    {
        lock (_gate)
        {
            return Find(peer) is { NeedsSmallFrames: true };
        }
    }

    /// <summary>Advances time by one tick: redials peers, closes timed-out links and sends keep-alives.</summary>
    public void Tick()
    {
        long unreported;
        lock (_gate)
        {
            _ticks++;
            _ticking.AddRange(_sessions);
            unreported = _rejections.TickGarbage();
        }

        foreach (var session in _ticking)
        {
            session.Tick();
        }

        _ticking.Clear();
        _options.WipedNodeGuard?.Tick();
        DisconnectRemovedMembers();
        DialThoseDue();
        if (_ticks % _options.RedialTicksMax == 0)
        {
            SendAddressHints();
        }

        if (unreported > 0)
        {
            _logger.GarbageNotLogged(unreported);
        }
    }

    /// <summary>Closes every connection, and stops dialing and accepting.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _closed = true;
        }

        EndSessions("this member is stopping");
    }

    // If too many handshakes are pending, the oldest is evicted, so that stalled connections cannot lock a member out.
    private PeerSession? Accept(IPeerConnection connection)
    {
        var session = PeerSession.ForAccepted(this, _options, connection);
        PeerSession? evicted = null;
        lock (_gate)
        {
            if (_closed)
            {
                return null;
            }

            var pending = _sessions.FindAll(static other => other is { IsDialed: false, IsUp: false });
            if (pending.Count >= _options.StrangersMax)
            {
                evicted = pending.Find(static other => other.Hello is null) ?? pending[0];
                _sessions.Remove(evicted);
            }

            _sessions.Add(session);
        }

        evicted?.End("too many connections are waiting for their handshake");
        return session;
    }

    /// <summary>
    /// Closes every peer connection after this node's state has changed. Peers learn the new state from the handshake
    /// when they reconnect.
    /// </summary>
    internal void MeetAgain() => EndSessions("this member's state changed; reconnecting");

    private void EndSessions(string why)
    {
        PeerSession[] sessions;
        lock (_gate)
        {
            sessions = [.. _sessions];
        }

        foreach (var session in sessions)
        {
            session.End(why);
        }
    }

    // Closes the connections to removed members after a grace period, which gives the leader time to notify them of
    // their removal.
    private void DisconnectRemovedMembers()
    {
        foreach (var link in Volatile.Read(ref _links))
        {
            PeerSession?[] sessions = [];
            lock (_gate)
            {
                var isRemoved = link.Info is null && _removed.Contains(link.Id);
                if (!isRemoved)
                {
                    continue;
                }

                link.RemovedTicks++;
                if (link.RemovedTicks > _options.FarewellTicks)
                {
                    sessions = [link.Dialed, link.Accepted];
                }
            }

            foreach (var session in sessions)
            {
                session?.End("the peer was removed from the cluster");
            }
        }
    }

    // If a peer's address has changed, sends the new address to the other members. A frame can be lost and a member can
    // connect later, so this repeats until the cluster configuration has the new address.
    private void SendAddressHints()
    {
        (PeerSession Session, AddressHint AddressHint)[] due;
        lock (_gate)
        {
            due =
            [
                .. from moved in _links
                   where moved.AddressHint is not null
                   from other in _links
                   where other != moved && other is { Info: not null, IsUp: true }
                   select (other.Current!, moved.AddressHint!.Value),
            ];
        }

        foreach (var (session, hint) in due)
        {
            var buffer = new PeerBuffer();
            hint.Write(buffer);
            session.TrySend(buffer.Written);
        }
    }

    private void DialThoseDue()
    {
        foreach (var link in Volatile.Read(ref _links))
        {
            if (DialIfDue(link) is { } session)
            {
                _transport.Dial(session.Url, session);
            }
        }
    }

    // Advances a peer's redial timer, and returns a session for the caller to connect if one is due. Each failure moves
    // on to the peer's next address.
    private PeerSession? DialIfDue(PeerLink link)
    {
        lock (_gate)
        {
            if (!link.IsUp)
            {
                link.DialFailures.Tick();
            }

            // A peer needs only one outgoing connection, and none if it is not in the configuration (Info).
            if (_closed || _twin is not null || link.Dialed is not null || link.Info is null)
            {
                return null;
            }

            var isDue = link.Redial.TickIsDue();
            if (!isDue || link.AddressesToTry(_options.SaidAddresses) is not { Count: > 0 } urls)
            {
                return null;
            }

            var url = urls[link.Redial.Failures % urls.Count];
            var session = PeerSession.ForDial(this, _options, link.Id, url);
            link.Dial(session);
            _sessions.Add(session);
            return session;
        }
    }

    /// <summary>Updates a group's member lists.</summary>
    internal void Follow(GroupId group, Action<GroupPeers> change)
    {
        lock (_gate)
        {
            change(Array.Find(_groups, known => known.Group == group)
                ?? throw new InvariantViolationException($"cannot set the members of {group}, which is not open"));
            MergeGroupMembers();
        }
    }

    /// <summary>
    /// Called on every Raft group's tick. Only the first registered group advances the hub's clock, so that timeouts do
    /// not depend on the number of groups.
    /// </summary>
    internal void TickWith(GroupId group)
    {
        if (_groups[0].Group == group)
        {
            Tick();
        }
    }

    /// <summary>
    /// If an outgoing message reports that this node has persisted a term and log index, records them. Call this before
    /// sending the message.
    /// </summary>
    internal void Promise(GroupId group, Message message)
    {
        if (Promises.Of(message) is { } durable)
        {
            Promise(new Promise(group, durable));
        }
    }

    /// <summary>Records a term and index that this node is about to report as durable.</summary>
    internal void Promise(in Promise promise) => _own.Note(promise);

    internal PeerOutput? OutputOf(NodeId to)
    {
        var output = Find(to)?.Output;
        if (output is null)
        {
            Metrics.OutboundDropped(1);
        }

        return output;
    }

    /// <summary>Sends the buffered messages, with one write per connection, in member id order.</summary>
    internal void Flush()
    {
        foreach (var link in Volatile.Read(ref _links))
        {
            link.Output.Flush();
        }
    }

    // Combines the member lists of all Raft groups. A member is dialed while it belongs to any group. It counts as
    // removed if a group has removed it and it no longer belongs to any group.
    private void MergeGroupMembers()
    {
        foreach (var link in _links)
        {
            link.Info = null;
        }

        foreach (var peer in _groups.SelectMany(static group => group.Peers).Where(peer => peer.Id != _options.Self))
        {
            var link = FindOrAdd(peer.Id);
            link.Info ??= peer;
            link.RemovedTicks = 0;
        }

        foreach (var link in _links)
        {
            link.IsInvited = Array.Exists(_groups, group => group.Invited.Contains(link.Id));
        }

        _removed =
        [
            .. _groups.SelectMany(static group => group.Removed).Where(id => Find(id)?.Info is null),
        ];
        Volatile.Write(ref _links, Array.FindAll(_links, link => !link.IsForgettable(_removed)));
    }

    // Needs no lock, because the _links array (sorted by id) is only ever replaced as a whole.
    private PeerLink? Find(NodeId id)
    {
        foreach (var link in Volatile.Read(ref _links))
        {
            if (link.Id == id)
            {
                return link;
            }
        }

        return null;
    }

    private PeerLink FindOrAdd(NodeId id)
    {
        if (Find(id) is { } known)
        {
            return known;
        }

        var link = new PeerLink(
            id, new PeerOutput(_options.TurnBytesMax, new PeerFigures(id, Metrics)),
            new RedialTimer(_options.RedialTicksMax, _random), new DialFailures(_options.PatienceTicks));
        PeerLink[] links = [.. _links, link];
        Array.Sort(links, static (left, right) => left.Id.CompareTo(right.Id));
        Volatile.Write(ref _links, links);
        return link;
    }

    private sealed record TwinRejection(NodeId By, IdentityConflict Conflict);
}
