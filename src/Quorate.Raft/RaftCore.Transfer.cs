namespace Quorate.Raft;

/// <summary>Leadership transfer (thesis 3.10) and requested elections.</summary>
public sealed partial class RaftCore
{
    /// <summary>
    /// Transfers leadership to a voter: waits until it has our whole log, then tells it to campaign. Proposals are
    /// rejected meanwhile. After an election timeout the transfer is aborted and normal operation resumes.
    /// </summary>
    /// <param name="target">The voter, or none for the most advanced one that is connected.</param>
    /// <returns>Null if the transfer started, otherwise the reason.</returns>
    public TransferRefusal? TransferLeadership(NodeId target)
    {
        if (_role is not RoleState.Leader leader)
        {
            return TransferRefusal.NotLeader;
        }

        if (target == _self)
        {
            return TransferRefusal.LeadsAlready;
        }

        // A leader whose disk is stalled starts a transfer by itself, which is tracked separately.
        if (leader.Transfer is not null || leader.StallTransferStartedAt != 0)
        {
            return TransferRefusal.UnderWay;
        }

        var peer = target == NodeId.None ? MostAdvancedConnected(leader) : leader.Peers.Find(target);
        if (peer is null || !_log.Config.IsVoter(peer.Id))
        {
            return TransferRefusal.NoSuchVoter;
        }

        leader.Transfer = new LeadershipTransfer(peer.Id, _tick);
        Report(new RaftFact.TransferStarted(peer.Id, peer.Match, _log.LastIndex));
        return null;
    }

    /// <summary>
    /// Starts an election now. If a leader is known, it is asked to transfer leadership to this member. Otherwise this
    /// is a normal campaign, including the pre-vote.
    /// </summary>
    /// <returns>Null if the election was started or requested, otherwise the reason.</returns>
    public TransferRefusal? ForceElection()
    {
        if (_role is RoleState.Leader)
        {
            return TransferRefusal.LeadsAlready;
        }

        // This also covers a voter that was reported removed, or whose lost log is not restored yet.
        if (!MayCampaign)
        {
            return TransferRefusal.NotAVoter;
        }

        if (LeaderId != NodeId.None)
        {
            SendNow(new Message.TransferRequest(_self, LeaderId, _hard.Term));
            return null;
        }

        // No campaign starts while a term or vote is being written, so that a slow disk cannot queue up several.
        if (_writes.DurableHardState != _hard)
        {
            return TransferRefusal.NotDurable;
        }

        StartPreVote(ElectionCause.Asked);
        return null;
    }

    // The sender asks to become leader. Its term is not checked, because a duplicate or stale request causes at most
    // one unnecessary election.
    private void OnTransferRequest(Message.TransferRequest request) => TransferLeadership(request.From);

    private Progress? MostAdvancedConnected(RoleState.Leader leader)
    {
        Progress? best = null;
        foreach (var peer in leader.Peers.Peers)
        {
            if (_log.Config.Voters.BinarySearch(peer.Id) >= 0 && IsConnected(peer)
                && (best is null || peer.Match > best.Match))
            {
                best = peer;
            }
        }

        return best;
    }

    /// <summary>
    /// Sends TimeoutNow to the target of a leadership transfer once it has the whole log, and again with each
    /// heartbeat.
    /// </summary>
    private void AdvanceTransfer(RoleState.Leader leader)
    {
        if (leader.Transfer is not { } transfer)
        {
            return;
        }

        var isDue = !transfer.IsTimeoutNowSent || leader.IsHeartbeatDue;
        if (!isDue)
        {
            return;
        }

        var hasWholeLog = leader.Peers.Find(transfer.Target) is { } peer && peer.Match >= _log.LastIndex;
        if (!hasWholeLog)
        {
            return;
        }

        transfer.IsTimeoutNowSent = true;
        SendNow(new Message.TimeoutNow(_self, transfer.Target, _hard.Term));
    }

    private void TickTransfer(RoleState.Leader leader)
    {
        if (leader.Transfer is { } transfer && _tick - transfer.StartedAt >= (ulong)_options.ElectionTicks)
        {
            EndTransfer(leader, "it did not take over within an election timeout");
        }
    }

    private void EndTransfer(RoleState.Leader leader, string because)
    {
        Report(new RaftFact.TransferAbandoned(leader.Transfer!.Target, because));
        leader.Transfer = null;
    }
}
