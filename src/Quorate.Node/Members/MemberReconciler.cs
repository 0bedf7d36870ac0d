using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Makes automatic membership changes, at most one per heartbeat. The leader promotes learners that have caught up,
/// adds announced members (registered but not yet reached) when they respond, and records the ids of members' data
/// directories. Every member keeps its own address up to date. Owned by the node loop.
/// </summary>
internal sealed class MemberReconciler
{
    // How many election timeouts this member waits before it asks the cluster again to record its new address. Such a
    // request fails if the address cannot be verified.
    private const int MoveRetryTimeouts = 5;

    // The most heartbeat intervals between probes of a member that is registered but has not been reached yet. Without
    // this limit, a long election timeout would delay adding the member.
    private const int ContactBeats = 10;
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly ChangeQueue _queue;
    private readonly PeerHub _hub;
    private readonly PeerNotes _notes;
    private readonly MembershipState _membership;
    private readonly bool _wasMember;
    private readonly List<(ulong Token, NodeId Member, string Url)> _probes = [];
    private readonly Queue<(NodeId Member, string Url, PeerHello Found)> _responses = new();
    private readonly List<(NodeId Member, string Words)> _rejectedContacts = [];
    private readonly Queue<ClusterConfig> _plannedConfigs = new();
    private bool _mayProbe;
    private bool _isTlsMismatchLogged;
    private long _nextRoundTick;
    private long _nextContact;
    private int _contactRound;
    private long _nextAddressUpdateTick;

    /// <param name="context">The group's shared context.</param>
    /// <param name="core">A read-only view of the Raft core.</param>
    /// <param name="queue">Receives requests to update this member's address.</param>
    /// <param name="hub">Probes addresses.</param>
    /// <param name="notes">The known directory ids of the peers.</param>
    /// <param name="membership">Provides the current members.</param>
    /// <param name="wasMember">Whether the node was already a member at startup, rather than newly added.</param>
    public MemberReconciler(
        GroupContext context, CoreView core, ChangeQueue queue, PeerHub hub, PeerNotes notes,
        MembershipState membership, bool wasMember)
    {
        _context = context;
        _core = core;
        _queue = queue;
        _hub = hub;
        _notes = notes;
        _membership = membership;
        _wasMember = wasMember;
    }

    private bool Leads => _core.Leader == _context.Self;

    private long Now => _context.Clock.Now;

    private MemberChanger Changer => new(_context.Identity.ClusterId, _core.Config.Config)
    {
        LevelInForce = _membership.FeatureLevel,
    };

    /// <summary>
    /// Returns the next configuration to propose, or null. Within one heartbeat interval, it returns another one only
    /// if the Raft core rejected the previous one, or a node has responded to a probe.
    /// </summary>
    public ConfigProposal? NextProposal()
    {
        // An announced member that has responded to a probe becomes a learner without waiting for the next round.
        while (_responses.TryDequeue(out var response))
        {
            if (PlanContact(response.Member, response.Url, response.Found) is { } target)
            {
                return new ConfigProposal(ProposalId.None, target, Force: false);
            }
        }

        if (Now >= _nextRoundTick)
        {
            PlanRound();
        }

        if (_plannedConfigs.TryDequeue(out var wanted))
        {
            return new ConfigProposal(ProposalId.None, wanted, Force: false);
        }

        // The leader probes once per round, and only if no membership change or transfer is in progress.
        if (_mayProbe)
        {
            _mayProbe = false;
            ProbeAnnouncedMembers();
        }

        return null;
    }

    /// <summary>Handles the core's result for the last proposal from <see cref="NextProposal"/>.</summary>
    public void Proposed(in ConfigOutcome outcome)
    {
        if (outcome.Refused is null)
        {
            _plannedConfigs.Clear();
            _mayProbe = false;
        }
    }

    /// <summary>Handles the result of an address probe.</summary>
    public void InquiryEnded(ulong token, in InquiryResult result)
    {
        var at = _probes.FindIndex(contact => contact.Token == token);
        if (at < 0)
        {
            return;
        }

        var (_, id, url) = _probes[at];
        _probes.RemoveAt(at);
        if (result.Found is { } found)
        {
            _responses.Enqueue((id, url, found));
        }
    }

    /// <inheritdoc/>
    public override string ToString() => $"{_probes.Count} announced members asked, next beat at {_nextRoundTick}";

    private void PlanRound()
    {
        _nextRoundTick = Now + _context.Options.HeartbeatTicks;
        UpdateOwnAddressIfMoved();
        _plannedConfigs.Clear();
        _mayProbe = Leads && !_core.IsChanging && _core.TransferTarget == NodeId.None;
        if (_mayProbe)
        {
            QueuePromotions();
            QueueDirectoryIds();
        }
    }

    private void QueuePromotions()
    {
        foreach (var member in _membership.Roster.Members)
        {
            if (member is { IsAnnounced: false, StaysLearner: false } && _core.Config.Config.IsLearner(member.Id)
                && Changer.Plan(new MemberChange.Promote(member.Id), found: null, NodeId.None).Target is { } target)
            {
                _plannedConfigs.Enqueue(target);
            }
        }
    }

    private void QueueDirectoryIds()
    {
        if (_membership.Roster.Members.Any(static member => !member.IsAnnounced && member.Directory == UInt128.Zero)
            && Changer.PlanDirectories(DirectoryOf) is { } target)
        {
            _plannedConfigs.Enqueue(target);
        }
    }

    private UInt128? DirectoryOf(NodeId id) =>
        id == _context.Self ? _context.Identity.DirectoryId : _notes.Find(id);

    private void ProbeAnnouncedMembers()
    {
        if (Now < _nextContact)
        {
            return;
        }

        _nextContact = Now + Math.Min(_context.Options.ElectionTicks, ContactBeats * _context.Options.HeartbeatTicks);
        _contactRound++;
        foreach (var member in _membership.Roster.Members)
        {
            if (member.IsAnnounced && !_probes.Exists(contact => contact.Member == member.Id))
            {
                var token = _queue.NextToken();
                var url = member.PeerUrls[_contactRound % member.PeerUrls.Count];
                _probes.Add((token, member.Id, url));
                _hub.Inquire(url, token);
            }
        }
    }

    private ClusterConfig? PlanContact(NodeId id, string url, PeerHello found)
    {
        if (!Leads || Roster.Of(_core.Config.Config).Find(id) is not { IsAnnounced: true } announced
            || !announced.PeerUrls.Contains(url))
        {
            // The member was added meanwhile, or its address has changed.
            return null;
        }

        var plan = Changer.PlanContact(announced, found);

        // The node cannot be added. It is probed repeatedly, so log each reason only once.
        if (plan.Target is null && !_rejectedContacts.Contains((id, plan.Words)))
        {
            _rejectedContacts.Add((id, plan.Words));
            _context.Facts.CannotTakeIn(announced.PeerUrls, plan.Words);
        }

        return plan.Target;
    }

    // Asks the cluster to record this member's address if it restarted at a new one. The member must ask for this
    // itself, because the others cannot dial it, but it can still dial them.
    private void UpdateOwnAddressIfMoved()
    {
        var urls = _context.Options.AdvertisePeerUrls;

        // A new member was just reached at its recorded URLs, and default (assumed) URLs must not replace those.
        var mayHaveMoved = _wasMember && urls.Count > 0 && !_context.Options.AdvertisedIsAssumed;
        if (!mayHaveMoved || _core.Leader == NodeId.None || _membership.Roster.Find(_context.Self) is not { } self)
        {
            return;
        }

        var later = Now + (MoveRetryTimeouts * _context.Options.ElectionTicks);
        if (self.PeerUrls.Order(StringComparer.Ordinal).SequenceEqual(urls.Order(StringComparer.Ordinal)))
        {
            // The recorded address is correct. An operator may record a new one before moving this member, and this
            // member would automatically change it back. Restart the delay before that automatic change, so that the
            // operator has time to stop the member.
            _nextAddressUpdateTick = later;
        }
        else if (MemberRules.DropsTls(self.PeerUrls, urls))
        {
            // Do not replace a recorded TLS URL with a plaintext one. Usually `member update` has recorded the TLS URL,
            // and this member has not been restarted with it yet.
            if (!_isTlsMismatchLogged)
            {
                _isTlsMismatchLogged = true;
                _context.Facts.RecordedWithTls(self.PeerUrls, urls);
            }
        }
        else if (Now >= _nextAddressUpdateTick)
        {
            _nextAddressUpdateTick = later;
            _queue.Ask(new MemberChange.Update(self.Id, urls), force: false, later, new MoveWaiter(_context.Facts));
        }
    }

    private sealed class MoveWaiter(GroupLogger facts) : IChangeWaiter
    {
        public void Completed(in ChangeOutcome outcome)
        {
            if (outcome.Kind == OutcomeKind.NotDone)
            {
                facts.CannotMove(outcome.Words);
            }
        }
    }
}
