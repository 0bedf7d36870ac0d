namespace Quorate.Raft;

/// <summary>
/// Changes of the configuration by joint consensus (thesis 4.3); see docs/raft/joint.md. A configuration holds from the
/// moment its entry is in the log; one change is in progress at a time.
/// </summary>
public sealed partial class RaftCore
{
    // For how many election timeouts a leader keeps sending to a removed member, so that the member learns of its
    // removal.
    private const int RemovalNoticeTimeouts = 10;

    /// <summary>
    /// Proposes a change to a target configuration. If the voters differ, the core first enters a joint configuration
    /// and later leaves it automatically, even if the leader changes.
    /// </summary>
    /// <param name="proposal">The proposal's id, which the entry carries.</param>
    /// <param name="target">
    /// The final configuration, not a joint one. Its new voters must be learners that have caught up.
    /// </param>
    /// <param name="force">Accepts the change even if too few of its voters are connected.</param>
    public ConfigOutcome ProposeConfig(ProposalId proposal, ClusterConfig target, bool force = false)
    {
        ArgumentNullException.ThrowIfNull(target);
        if (_role is not RoleState.Leader leader)
        {
            return Reject(ConfigRefusal.NotLeader);
        }

        var rejected = CheckCanChangeConfig(leader)
            ?? ConfigChanger.Validate(_log.Config, target)
            ?? ValidateMembers(leader, target, force);
        return rejected is { } why
            ? Reject(why)
            : new ConfigOutcome(null, AppendConfig(leader, proposal, ConfigChanger.Enter(_log.Config, target)));

        static ConfigOutcome Reject(ConfigRefusal why) => new(why, EntryId.Zero);
    }

    /// <summary>
    /// Detects duplicates of forwarded membership changes. Returns true for a new change, and false for a duplicate,
    /// which the caller drops silently. This relies on each member sending its changes in sequence order.
    /// </summary>
    public bool TryJudgeForward(ProposalId proposal) =>
        _forwardedChanges.CountSeenAndRecord([new ProposalHeader(proposal, EntryKind.ConfigChange, 0)]) == 0;

    private ConfigRefusal? CheckCanChangeConfig(RoleState.Leader leader)
    {
        RecomputeCommit(leader);

        // Reject membership changes until an entry of our term is committed. Until then, another leader's change could
        // still be committed without our knowledge. This is the known bug in Raft's single-server changes.
        if (_commit < leader.Noop)
        {
            return ConfigRefusal.NotReady;
        }

        // Joint consensus is safe only for one change at a time, so the last one must be complete and committed.
        if (_log.Config.IsJoint || _log.Configs[^1].Index > _commit)
        {
            return ConfigRefusal.ChangeUnderWay;
        }

        // A change is a log entry, so a leadership transfer or a full backlog blocks it like any proposal.
        return CheckCanAppend(leader) switch
        {
            null => null,
            RefusalReason.Transferring => ConfigRefusal.Transferring,
            _ => ConfigRefusal.Overloaded,
        };
    }

    // Returns why the new voters are not ready, or null. A promoted learner must have caught up. Unless the change is
    // forced, a majority of the new voters must be connected, or the cluster could not commit any more.
    private ConfigRefusal? ValidateMembers(RoleState.Leader leader, ClusterConfig target, bool force)
    {
        var connected = 0;
        foreach (var voter in target.Voters)
        {
            var peer = leader.Peers.Find(voter);
            var isPromoted = !_log.Config.IsVoter(voter);
            if (isPromoted && !IsCaughtUp(peer!))
            {
                return ConfigRefusal.NotCaughtUp;
            }

            if (voter == _self || IsConnected(peer!))
            {
                connected++;
            }
        }

        return force || connected >= MajorityQuorum.Size(target.Voters.Length) ? null : ConfigRefusal.WouldLoseQuorum;
    }

    private bool IsConnected(Progress peer) =>
        peer is { WasHeard: true, IsStalled: false } && _tick - peer.HeardAt < (ulong)_options.ElectionTicks;

    // Thesis 4.2.1: the last catch-up round took less than an election timeout, and ended less than one timeout ago.
    private bool IsCaughtUp(Progress peer) =>
        peer.State == ProgressState.Replicate && IsConnected(peer)
        && peer.CaughtUpAt != 0 && _tick - peer.CaughtUpAt < (ulong)_options.ElectionTicks;

    private EntryId AppendConfig(RoleState.Leader leader, ProposalId proposal, ClusterConfig config)
    {
        var id = new EntryId(_hard.Term, _log.LastIndex.Next);
        AppendToLog(new EntryHeader(
            id, EntryKind.ConfigChange, proposal, _options.NoopBytes + config.EncodedLength));
        PutInForce(new ConfigEntry(id.Index, config));
        leader.Peers.Reconfigure(config, id.Index, _commit, _tick);
        if (leader.Transfer is { } transfer && !config.IsVoter(transfer.Target))
        {
            EndTransfer(leader, "this member is no longer a voter");
        }

        // Check for a quorum again: the responses received so far may already form one in the new configuration.
        leader.HasNewAcknowledgements = true;
        leader.HasNewEchoes = true;
        return id;
    }

    /// <summary>Takes the next step of a membership change, once the previous step is committed.</summary>
    private void AdvanceConfig(RoleState.Leader leader)
    {
        // Wait until the newest configuration and an entry of our own term are both committed.
        if (_log.Configs[^1].Index > _commit || _commit < leader.Noop)
        {
            return;
        }

        if (_log.Config.IsJoint)
        {
            AppendConfig(leader, ProposalId.None, ConfigChanger.Leave(_log.Config));
            RecomputeCommit(leader);
        }

        leader.IsRemoved = !_log.Config.Contains(_self) && _log.Configs[^1].Index <= _commit;
    }

    // Thesis 4.2.2: a leader that is being removed keeps leading until its removal is committed.
    private void LeaveAsRemoved(RoleState.Leader leader)
    {
        if (leader.Peers.MostAdvancedVoter() is { } heir)
        {
            Report(new RaftFact.TransferStarted(heir.Id, heir.Match, _log.LastIndex));
            SendNow(new Message.TimeoutNow(_self, heir.Id, _hard.Term));
        }

        BecomeFollower(_hard.Term, NodeId.None, "it is no longer in the configuration");
    }

    private void ForgetRemovedPeers(RoleState.Leader leader) =>
        leader.Peers.ForgetRemoved(_tick, (ulong)(_options.ElectionTicks * RemovalNoticeTimeouts));
}
