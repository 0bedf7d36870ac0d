using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// The connections to one peer, and what <c>PeerHub</c> knows about that peer. Guarded by the <c>PeerHub</c> lock,
/// except for <see cref="Output"/>.
/// </summary>
/// <remarks>
/// Two members have up to two connections, one dialed by each. Both are read. Data is sent on the first that came up,
/// until it closes, so it stays in order. Heartbeats, votes and read confirmations are sent on the other.
/// </remarks>
internal sealed class PeerLink(NodeId id, PeerOutput output, RedialTimer redial, DialFailures dialFailures)
{
    private const int RejectedFramesMax = 16;
    private const int HintsMax = 8;

    // The frame kinds and Raft groups that the peer has rejected as unknown, recorded so that each is logged only once.
    // The list stays short, because a peer on another release still knows most of them.
    private readonly List<FrameRefusal> _rejectedFrames = [];
    private string[] _hints = [];
    private PeerSession? _current;
    private ulong _lastBootNonce;

    public NodeId Id { get; } = id;

    public PeerOutput Output { get; } = output;

    public RedialTimer Redial { get; } = redial;

    /// <summary>The peer's entry in the configuration; null if it has none.</summary>
    public MemberInfo? Info { get; set; }

    /// <summary>The connection that we dialed or are dialing.</summary>
    public PeerSession? Dialed { get; private set; }

    /// <summary>The newest incoming connection from the peer.</summary>
    public PeerSession? Accepted { get; private set; }

    /// <summary>The id of the peer's data directory, as reported in its first handshake with this process.</summary>
    public UInt128? FirstDirectoryId { get; private set; }

    /// <summary>The terms and indexes that the peer has reported to this process as durable.</summary>
    public Promises Promises { get; } = new();

    public ProcessArbiter Arbiter { get; } = new();

    /// <summary>Tracks which dial failures have been logged.</summary>
    public DialFailures DialFailures { get; } = dialFailures;

    /// <summary>The result of the last failed dial; null if none has failed yet.</summary>
    public PeerAway? FailedDial { get; set; }

    /// <summary>Why dialing fails; null if the link is up or the reason is unknown.</summary>
    public PeerAway? Away => Info is null || IsUp ? null : FailedDial;

    /// <summary>The peer's advertised URLs, if they differ from those in the configuration.</summary>
    public AddressHint? AddressHint =>
        Info is { } info && _current?.Hello is { } hello && !hello.PeerUrls.All(info.PeerUrls.Contains)
            ? new AddressHint(Id, hello.PeerUrls)
            : null;

    public bool TimingWasCompared { get; set; }

    /// <summary>
    /// Records that the peer rejected a frame of an unknown kind or Raft group. Returns false if this rejection is
    /// already recorded, or the list is full.
    /// </summary>
    public bool IsNewRejection(in FrameRefusal rejection)
    {
        var isNews = _rejectedFrames.Count < RejectedFramesMax && !_rejectedFrames.Contains(rejection);
        if (isNews)
        {
            _rejectedFrames.Add(rejection);
        }

        return isNews;
    }

    /// <summary>
    /// Whether our handshake may invite the peer to join this cluster. True once a committed configuration lists the
    /// peer.
    /// </summary>
    public bool IsInvited { get; set; }

    /// <summary>
    /// Ticks since the peer was removed. Its links stay up for a while, so that it learns of its removal.
    /// </summary>
    public int RemovedTicks { get; set; }

    /// <summary>
    /// Whether the next "connection refused" should be reported as an exit of the peer's process. Set when the peer
    /// connects and cleared after the report, so that each exit is reported once.
    /// </summary>
    public bool MayReportExit { get; set; }

    /// <summary>
    /// Whether the process that was connected last may be paused: it fell silent, and since then no dial has shown that
    /// it has left the member's address.
    /// </summary>
    public bool HasSilentProcess { get; set; }

    /// <summary>Whether more than one process of the peer has connected to this process.</summary>
    public bool HasRestarted { get; private set; }

    public bool IsUp => _current is not null;

    /// <summary>The connection that we send data on; null if the peer is not connected.</summary>
    public PeerSession? Current => _current;

    /// <summary>The connection that we keep free of bulk data; null unless two are up.</summary>
    public PeerSession? Control { get; private set; }

    /// <summary>The lowest feature level that the peer reports on its open connections; 0 if it has none.</summary>
    public uint FeatureLevel => (LevelOf(Dialed), LevelOf(Accepted)) switch
    {
        ({ } one, { } two) => Math.Min(one, two),
        var (one, two) => one ?? two ?? 0,
    };

    /// <summary>The lowest limit that the peer sets for the cluster's feature level on its open connections.</summary>
    public uint FeatureLevelMax => Math.Min(LimitOf(Dialed), LimitOf(Accepted));

    /// <summary>Whether the peer ran a release that cannot receive large frames when it was last connected.</summary>
    public bool NeedsSmallFrames { get; private set; }

    public LinkFailures Failures { get; private set; }

    /// <summary>The build that the peer ran when it was last connected; null if it never was.</summary>
    public string? Build { get; private set; }

    /// <summary>
    /// Whether this record can be dropped: the peer is neither configured nor connected, and no promise of it matters.
    /// It may be a member although our configuration lacks it, because we may be behind or have lost our log. Its
    /// promises are then the only proof against an old copy of it.
    /// </summary>
    /// <param name="removed">The members that are known to have been removed.</param>
    public bool IsForgettable(IReadOnlyList<NodeId> removed) =>
        Info is null && Dialed is null && Accepted is null && (Promises.ToArray() is [] || removed.Contains(Id));

    /// <summary>
    /// The URLs to dial, in order: those in the configuration, the fallback URLs from <c>AddHints</c>, and those in the
    /// initial member list. If the configuration has a TLS URL for the peer, plaintext URLs from the other two sources
    /// are skipped.
    /// </summary>
    /// <param name="start">The initial member list from this process's settings.</param>
    public IReadOnlyList<string> AddressesToTry(IReadOnlyList<StartMember> start)
    {
        var initialUrls = start.Where(member => member.Name == Info!.Name).SelectMany(static member => member.PeerUrls);
        var others = _hints.Concat(initialUrls).Where(url => !MemberRules.DropsTls(Info!.PeerUrls, [url]));
        return [.. Info!.PeerUrls.Concat(others).Distinct(StringComparer.Ordinal)];
    }

    /// <summary>Adds fallback URLs at which to dial the peer. The newest are tried first.</summary>
    public void AddHints(IReadOnlyList<string> urls)
    {
        if (!urls.All(_hints.Contains))
        {
            _hints = [.. urls.Concat(_hints).Distinct(StringComparer.Ordinal).Take(HintsMax)];
        }
    }

    public void Dial(PeerSession session) => Dialed = session;

    /// <summary>Whether a Hello comes from another process than the one that was connected last.</summary>
    public bool IsOtherProcess(PeerHello hello) => hello.BootNonce != _lastBootNonce;

    /// <summary>The peer's open sessions that belong to a different process than the sender of this Hello.</summary>
    public IEnumerable<PeerSession> WithOtherProcess(PeerHello hello) =>
        new[] { Dialed, Accepted }.OfType<PeerSession>().Where(session =>
            session is { IsUp: true, Hello.BootNonce: not 0 } && hello.BootNonce != 0
            && session.Hello.BootNonce != hello.BootNonce);

    /// <summary>
    /// Registers an established session. Returns the older session in the same direction that it replaces.
    /// </summary>
    public PeerSession? Enter(PeerSession session, PeerHello hello)
    {
        NeedsSmallFrames = !hello.AcceptsLargeFrames;
        Build = hello.Build;
        FirstDirectoryId ??= hello.DirectoryId;
        HasSilentProcess = false;

        // Reset the reconnect backoff if the peer has restarted. We detect a peer's exit when reconnecting to it is
        // refused. If this peer later exits as the leader, a long backoff would delay that detection, and thus the
        // election.
        if (IsOtherProcess(hello))
        {
            HasRestarted = _lastBootNonce != 0;
            _lastBootNonce = hello.BootNonce;
            Redial.Reset();
        }

        var older = session.IsDialed ? Dialed : Accepted;
        if (session.IsDialed)
        {
            Dialed = session;
        }
        else
        {
            Accepted = session;
        }

        SendOn(_current ?? session);
        return older == session ? null : older;
    }

    /// <summary>
    /// Removes a closed session. If we were sending on it, switches to the peer's remaining session, if any.
    /// </summary>
    public void Leave(PeerSession session)
    {
        if (Dialed == session)
        {
            Dialed = null;
        }

        if (Accepted == session)
        {
            Accepted = null;
        }

        var next = _current;
        if (next == session)
        {
            next = Dialed is { IsUp: true } ? Dialed : Accepted;
        }

        SendOn(next);
    }

    /// <summary>Counts a closed session in <see cref="Failures"/>. Call it before <see cref="Leave"/>.</summary>
    public void CountFailure(PeerSession session, int silenceTicksMax)
    {
        if (session != _current && session != Control)
        {
            return;
        }

        // A failure counts only while the other connection works, that is, has received data within half the timeout.
        // Otherwise the peer may simply be down.
        var other = session == _current ? Control : _current;
        var isOtherWorking = other is not null && 2 * other.SilentTicks < silenceTicksMax;
        if (isOtherWorking)
        {
            // Lost counts only the connection that carries our data, but the peer's data can stop on either one.
            Failures = new LinkFailures(
                Failures.Lost + (session == _current ? 1 : 0),
                Failures.TimedOut + (session.SilentTicks > silenceTicksMax ? 1 : 0));
        }
    }

    private static uint LimitOf(PeerSession? session) =>
        session is { IsUp: true, Hello.FeatureLevelMax: { } limit } ? limit : uint.MaxValue;

    private static uint? LevelOf(PeerSession? session) =>
        session is { IsUp: true } ? session.Hello?.FeatureLevel : null;

    private PeerSession? FindControlFor(PeerSession? session)
    {
        if (session is null)
        {
            return null;
        }

        var other = session.IsDialed ? Accepted : Dialed;
        return other is { IsUp: true } ? other : null;
    }

    private void SendOn(PeerSession? session)
    {
        _current = session;
        Control = FindControlFor(session);
        session?.HasControlSession = Control is not null;
        Output.Attach(session, Control);
    }
}
