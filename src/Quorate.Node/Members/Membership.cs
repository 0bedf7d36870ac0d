using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tracks the cluster's members and this node's membership state. It follows the configuration, drives membership
/// changes and leadership transfers, and lets an empty node join another cluster. Owned by the node loop.
/// </summary>
internal sealed class Membership
{
    private const string LeavingWords = "this node is joining a different cluster";
    private const string WentBackMessage = "this node has lost writes that it had acknowledged; use another member";
    private const string CorruptMessage = "this node's state is corrupt; use another member";
    private const string MissingMessage = "this node's files were deleted or replaced; use another member";
    private const string StoppingWords = "this node is stopping";
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly MembershipState _membership;
    private readonly StatusPublisher _status;
    private readonly BootstrapBarrier _bootstrap;
    private readonly GroupLink _link;
    private readonly ChangeQueue _queue;
    private readonly MemberReconciler _reconciler;
    private readonly LeaderTransfers _transfers;
    private readonly IdentityChangeGuard _identityChange;
    private ConfigEntry? _followed;
    private ConfigEntry? _followedCommitted;
    private bool _isReportedRemoved;
    private bool _isRemoved;
    private bool _isRemovedAndDisconnected;
    private bool _hasReplayedLog;
    private bool _hasLostWrites;
    private bool _isCorrupt;
    private bool _isOutOfService;

    public Membership(
        GroupContext context, CoreView core, MembershipState membership, StatusPublisher status,
        BootstrapBarrier bootstrap, GroupLink link, ChangeQueue queue, MemberReconciler reconciler)
    {
        _context = context;
        _core = core;
        _membership = membership;
        _status = status;
        _bootstrap = bootstrap;
        _link = link;
        _queue = queue;
        _reconciler = reconciler;
        _transfers = new LeaderTransfers(context, core);
        _identityChange = new IdentityChangeGuard(context, core);
        Begin();
    }

    /// <summary>
    /// Called once when this node must join another cluster. The code that hosts the node then restarts it.
    /// </summary>
    public Action<Invitation>? TakenOver { get; set; }

    /// <summary>
    /// Whether this node participates in Raft. During bootstrap it first waits for the other members.
    /// </summary>
    /// <remarks>A node that is corrupt, or has lost its files or acknowledged entries, does not participate.</remarks>
    public bool ParticipatesInRaft => _bootstrap.IsOver && !_hasLostWrites && !_isOutOfService;

    /// <summary>The reason to reject proposals, or null if they are accepted.</summary>
    public RefusalReason? ProposalRejection =>
        !ParticipatesInRaft ? RefusalReason.NoLeader
        : _identityChange.IsUnderWay ? RefusalReason.Joining
        : _isRemovedAndDisconnected ? RefusalReason.Removed
        : null;

    /// <summary>The reason to reject reads, or null if they are accepted.</summary>
    public RefusalReason? ReadRejection =>
        _isRemovedAndDisconnected ? RefusalReason.Removed
        : !ParticipatesInRaft ? RefusalReason.NoLeader
        : null;

    /// <summary>Whether this node was removed and has applied all entries up to its final commit index.</summary>
    public bool HasLeft => _isRemovedAndDisconnected && _core.AppliedIndex >= _core.Commit;

    /// <summary>Whether this node participates in Raft and no membership change is pending.</summary>
    public bool IsIdle => ProposalRejection is null && _queue.IsEmpty && !_core.IsChanging;

    private string OutOfServiceMessage => _isCorrupt ? CorruptMessage : MissingMessage;

    // Whether the node has no data, still has its initial configuration, and is not adding a member.
    private bool IsEmpty => _core.Config.Index <= LogIndex.Zero.Next && !_queue.IsInviting && !_membership.HoldsData;

    /// <summary>
    /// Changes the rejection reason "no leader" to "removed" if this member is known to have been removed. The Raft
    /// core cannot tell: a configuration without this member may simply be from before it joined.
    /// </summary>
    public RefusalReason Explain(RefusalReason reason) =>
        reason == RefusalReason.NoLeader && ComputeState() == NodeState.Removed ? RefusalReason.Removed : reason;

    /// <summary>
    /// Called once this node has persisted the id of a peer's data directory. Cluster bootstrap tracks these peers.
    /// </summary>
    public void Met(NodeId peer) => _bootstrap.Met(peer);

    /// <summary>Handles a local caller's request for a membership change.</summary>
    public void Asked(NodeInput.ChangeAsked asked)
    {
        if (_identityChange.IsUnderWay)
        {
            _context.Completions.Add(asked.Waiter, ChangeOutcome.NotDone(ChangeRefusal.Busy, LeavingWords));
        }
        else if (_hasLostWrites || _isOutOfService)
        {
            var words = _hasLostWrites ? WentBackMessage : OutOfServiceMessage;
            _context.Completions.Add(asked.Waiter, ChangeOutcome.NotDone(ChangeRefusal.NoLeader, words));
        }
        else
        {
            _queue.Ask(asked.Change, asked.Force, asked.DeadlineTick, asked.Waiter);
        }
    }

    /// <summary>Queues a change that a peer forwarded. Duplicates are already filtered out.</summary>
    public void Requested(NodeInput.ChangeRequested requested) => _queue.Requested(requested.From, requested.Request);

    /// <summary>Handles the leader's response to a forwarded change.</summary>
    public void OnChangeResponse(ChangeAnswer response) => _queue.OnResponse(response);

    /// <summary>
    /// Called when a quorum confirms that this member was still the leader after a change was requested.
    /// </summary>
    public void LeadConfirmed(ProposalId change) => _queue.Confirmed(change);

    /// <summary>Called when an entry that this member proposed appears in its log.</summary>
    public void Placed(in EntryHeader entry) => _queue.Placed(entry);

    /// <summary>
    /// Called when a probe of a node's address ends. Passes the result to the change queue or the reconciler, whichever
    /// started the probe.
    /// </summary>
    public void InquiryEnded(NodeInput.InquiryEnded ended)
    {
        if (!_queue.InquiryEnded(ended.Token, ended.Result))
        {
            _reconciler.InquiryEnded(ended.Token, ended.Result);
        }
    }

    /// <summary>Accepts an invitation to join another cluster, if this node has no data.</summary>
    public void Invited(Invitation invitation) => LeaveIfEmpty(hasLeft =>
    {
        if (hasLeft)
        {
            _context.Facts.Joins(invitation);
            TakenOver?.Invoke(invitation);
        }
    });

    /// <summary>
    /// Handles the host's request to leave the cluster and take a new identity. The callback gets true if the node has
    /// left.
    /// </summary>
    public void LeaveAsked(Action<bool> callback) =>
        LeaveIfEmpty(hasLeft => _context.Completions.Add(callback, hasLeft));

    /// <summary>
    /// Tracks a requested leadership transfer. <paramref name="rejected"/> is the reason why the Raft core rejected it,
    /// or null if it has started.
    /// </summary>
    public void TransferAsked(Action<TransferRefusal?> callback, TransferRefusal? rejected) =>
        _transfers.Asked(callback, rejected);

    /// <summary>Handles a peer's report that this member was removed.</summary>
    public void ReportedRemoved()
    {
        // A node that has lost its disk bootstraps with its initial id, which an earlier replacement may have removed.
        // It has never taken part in Raft, so the cluster can still add it under a new id.
        if (!_isReportedRemoved && _bootstrap.IsOver)
        {
            _isReportedRemoved = true;
            _context.Facts.WasRemoved(_context.Identity.Name, _context.Identity.ClusterId, _context.Options);
        }
    }

    /// <summary>
    /// Handles a peer's report that this member has lost acknowledged state. It must stop participating, or it could
    /// vote twice in a term or cause the loss of a committed entry.
    /// </summary>
    public void ReportedWentBack()
    {
        if (_hasLostWrites)
        {
            return;
        }

        _hasLostWrites = true;
        _context.Facts.WentBack(_context.Identity.Name, _context.Self, _context.Options);
        _queue.RejectAll(ChangeRefusal.NoLeader, WentBackMessage);
        PublishStatus();
        _link.MeetAgain();
    }

    /// <summary>
    /// Stops participating in Raft because this member's state is corrupt or its files are gone. To its peers it then
    /// appears to be down.
    /// </summary>
    public void TakeOutOfService(bool isCorrupt)
    {
        _isOutOfService = true;
        _isCorrupt = _isCorrupt || isCorrupt;
        _queue.RejectAll(ChangeRefusal.NoLeader, OutOfServiceMessage);
        _transfers.Stop();
    }

    /// <summary>
    /// Returns the next configuration to propose now, or null. Report the core's result to <see cref="Proposed"/>
    /// before the next call.
    /// </summary>
    public ConfigProposal? NextProposal() =>
        _hasLostWrites || _isOutOfService ? null : _reconciler.NextProposal() ?? _queue.NextProposal();

    /// <summary>
    /// Notifies the component that planned a configuration change of whether the Raft core accepted it.
    /// </summary>
    public void Proposed(in ConfigProposal proposal, in ConfigOutcome outcome)
    {
        // Automatic changes have no proposal id, because no caller waits for them.
        if (proposal.Proposal == ProposalId.None)
        {
            _reconciler.Proposed(outcome);
        }
        else
        {
            _queue.Proposed(outcome);
        }
    }

    /// <summary>Reacts to the configuration and leadership changes of this node loop iteration.</summary>
    public void EndTurn()
    {
        FollowConfig();
        DisconnectIfRemoved();
        _transfers.Step();
        if (_identityChange.IsUndecided)
        {
            _identityChange.Step(IsEmpty);
        }
    }

    /// <summary>Publishes the current membership state and Raft status.</summary>
    public void PublishStatus()
    {
        NoteApplied();
        _membership.State = ComputeState();

        // The Raft core of a member that is out of service no longer runs, so its role is stale. Report it as a
        // follower without a leader, so that clients do not mistake it for the leader.
        var status = _core.Status();
        _status.Publish(
            _isOutOfService ? status with { Role = RaftRole.Follower, Leader = NodeId.None, Followers = [] } : status);
    }

    /// <summary>Rejects a queued request, because the node has stopped or does not participate in Raft.</summary>
    public void Reject(NodeInput input)
    {
        switch (input)
        {
            case NodeInput.ChangeAsked asked:
                _context.Completions.Add(
                    asked.Waiter, ChangeOutcome.NotDone(ChangeRefusal.ShuttingDown, StoppingWords));
                break;
            case NodeInput.TransferAsked asked:
                _context.Completions.Add(asked.Callback, TransferRefusal.NotLeader);
                break;
            case NodeInput.ElectionAsked asked:
                _context.Completions.Add(asked.Callback, TransferRefusal.NotAVoter);
                break;
            case NodeInput.LeaveAsked asked:
                _context.Completions.Add(asked.Callback, false);
                break;
        }
    }

    /// <summary>Completes all pending requests, because the node is stopping.</summary>
    public void Stop()
    {
        _queue.RejectAll(ChangeRefusal.ShuttingDown, StoppingWords);
        _transfers.Stop();
        _identityChange.Stop();
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{_membership.State}; {_queue}; {_reconciler}; {_transfers}; {_identityChange}";

    // Publishes the initial membership state. The only member of a cluster begins in the Starting state: until it has
    // applied its log, it cannot tell whether it is empty and so may join another cluster.
    private void Begin()
    {
        var roster = Roster.Of(_core.Config.Config);
        _membership.Roster = roster;
        _membership.State = ComputeInitialState(roster);
        SetPeersToDial(roster);
    }

    private NodeState ComputeInitialState(Roster roster)
    {
        if (_context.Identity.ClusterId == UInt128.Zero)
        {
            return NodeState.Unconfigured;
        }

        if (!ParticipatesInRaft)
        {
            return NodeState.FirstStart;
        }

        return roster.Members.Count == 1 ? NodeState.Starting : NodeState.Member;
    }

    // Sets the peers to dial, except for members that are registered but have not started yet (IsAnnounced).
    private void SetPeersToDial(Roster roster) =>
        _link.SetPeers([.. roster.Members.Where(static member => !member.IsAnnounced)]);

    // Leaves the current cluster if this node is empty, and reports to the callback whether it has left. To decide
    // whether the node is empty, it blocks new log entries and waits for those in flight.
    private void LeaveIfEmpty(Action<bool> callback)
    {
        NoteApplied();
        var state = ComputeState();
        var mayBeEmpty = state is NodeState.Unconfigured or NodeState.Alone or NodeState.FirstStart;
        if (_identityChange.IsUnderWay || !mayBeEmpty)
        {
            callback(false);
            return;
        }

        if (state == NodeState.FirstStart)
        {
            // This node is leaving, so cancel its bootstrap. Otherwise it could still form the old cluster if the
            // remaining initial members connected now.
            _bootstrap.GiveUp();
            _queue.RejectAll(ChangeRefusal.Busy, LeavingWords);
            _identityChange.LeaveAtOnce(callback);
            return;
        }

        _identityChange.Begin(callback);
        _queue.RejectAll(ChangeRefusal.Busy, LeavingWords);
    }

    // Dials the peers in the latest configuration, but treats peers as invited or removed only once that configuration
    // is committed.
    private void FollowConfig()
    {
        var config = _core.Config;
        var committed = _core.CommittedConfig is { } newest && newest.Index <= _core.Commit ? newest : null;
        if (ReferenceEquals(config, _followed) && ReferenceEquals(committed, _followedCommitted))
        {
            return;
        }

        if (committed is not null && !ReferenceEquals(committed, _followedCommitted))
        {
            _context.Facts.Committed(committed);
        }

        _followed = config;
        _followedCommitted = committed;
        var roster = Roster.Of(config.Config);
        _membership.Roster = roster;
        _context.Facts.Members = roster.Members;

        if (!_isRemovedAndDisconnected)
        {
            SetPeersToDial(roster);
        }

        var membership = committed is null ? Roster.Empty : Roster.Of(committed.Config);
        _isRemoved = membership.Removed.Contains(_context.Self);
        var invited = membership.Members.Where(member => !member.IsAnnounced).Select(member => member.Id);
        _link.SetStanding([.. invited], membership.Removed);
        PublishStatus();
    }

    // Disconnects this member once it is removed; a leader transfers leadership first. The member never reconnects,
    // because member ids are never reused.
    private void DisconnectIfRemoved()
    {
        if (!_isRemovedAndDisconnected && _isRemoved && _core.Leader != _context.Self)
        {
            _isRemovedAndDisconnected = true;
            _link.SetPeers([]);
            ReportedRemoved();
        }
    }

    // Sets _hasReplayedLog once enough of the log is applied to tell whether the node has data. There is nothing to
    // wait for if the log holds only the initial configuration.
    private void NoteApplied() => _hasReplayedLog |= _core.IsIdle || _core.Last.Index <= LogIndex.Zero.Next;

    // Computes the state that peers see in the handshake, which decides whether another cluster may add this node.
    private NodeState ComputeState()
    {
        if (_context.Identity.ClusterId == UInt128.Zero)
        {
            return NodeState.Unconfigured;
        }

        if (_hasLostWrites)
        {
            return NodeState.WentBack;
        }

        if (_isRemoved || (_isReportedRemoved && _core.Leader == NodeId.None))
        {
            return NodeState.Removed;
        }

        if (!_bootstrap.IsOver)
        {
            return NodeState.FirstStart;
        }

        var isOnlyMember = _membership.Roster.Members is [var only] && only.Id == _context.Self;
        if (!isOnlyMember)
        {
            return NodeState.Member;
        }

        if (!_hasReplayedLog)
        {
            return NodeState.Starting;
        }

        if (!IsEmpty)
        {
            return NodeState.AloneWithData;
        }

        return _identityChange.IsUnderWay ? NodeState.Starting : NodeState.Alone;
    }
}
