namespace Quorate.Raft;

/// <summary>
/// Builds the leader's messages for each Ready: heartbeats, appends, commit notifications and snapshot offers.
/// </summary>
public sealed partial class RaftCore
{
    private void SendAsLeader(RoleState.Leader leader)
    {
        RecomputeCommit(leader);
        AdvanceConfig(leader);
        AdvanceReadRounds(leader);
        foreach (var peer in leader.Peers.Peers)
        {
            if (leader.IsHeartbeatDue)
            {
                SendHeartbeat(leader, peer);
            }

            SendAppends(peer);
            SendCommitNews(peer);
        }

        AdvanceTransfer(leader);
        leader.IsHeartbeatDue = false;
        if (leader.IsRemoved)
        {
            LeaveAsRemoved(leader);
        }
    }

    // Whether the next Ready has messages to send or responses to count. Rounds and echoes are the heartbeats and
    // responses that confirm linearizable reads, and an offer asks a peer whether it wants a snapshot.
    private bool HasLeaderWork(RoleState.Leader leader)
    {
        if (leader.IsHeartbeatDue || leader.HasNewAcknowledgements || leader.HasNewEchoes || CanStartRound(leader))
        {
            return true;
        }

        var isTimeoutNowDue = leader.Transfer is { IsTimeoutNowSent: false } transfer
            && leader.Peers.Find(transfer.Target) is { } target
            && target.Match >= _log.LastIndex;
        if (isTimeoutNowDue)
        {
            return true;
        }

        foreach (var peer in leader.Peers.Peers)
        {
            if (CanSend(peer) || peer.IsOfferDue || peer.IsEmptyAppendDue || CommitToSend(peer) > peer.CommitSent)
            {
                return true;
            }
        }

        return false;
    }

    private void SendHeartbeat(RoleState.Leader leader, Progress peer)
    {
        var commit = CommitToSend(peer);
        peer.CommitSent = peer.IsFar ? LogIndex.Max(peer.CommitSent, commit) : commit;
        SendNow(new Message.HeartbeatRequest(
            _self, peer.Id, _hard.Term, commit, leader.Reads.Round, peer.Next.Previous));
    }

    private void SendAppends(Progress peer)
    {
        while (CanSend(peer))
        {
            if (!_log.TryTermAt(peer.Next.Previous, out var term))
            {
                // The entries that the peer needs were trimmed from our log.
                OfferSnapshot(peer);
                break;
            }

            SendAppend(peer, new EntryId(term, peer.Next.Previous));
        }

        // An empty append asks again for a lost acknowledgement, or gives a distant peer the commit index early.
        if (peer.IsEmptyAppendDue || IsCommitAheadOfMatch(peer))
        {
            SendEmptyAppend(peer);
        }

        if (peer.IsOfferDue)
        {
            SendOffer(peer);
        }
    }

    /// <summary>
    /// Whether to send this peer an append now. While one is in flight, new entries normally wait for its
    /// acknowledgement, or until there are enough for a full append. On a high-latency connection they are sent
    /// immediately, because waiting would cost more than an extra append.
    /// </summary>
    private bool CanSend(Progress peer)
    {
        switch (peer.State)
        {
            case ProgressState.Probe:
                // It is not known yet where the peer's log matches ours, so try one append at a time.
                return !peer.IsProbeInFlight;
            case ProgressState.Snapshot:
                // The entries that the peer needs are trimmed, so it must install a snapshot first.
                return false;
        }

        var inflights = peer.Inflights;
        if (peer.Next > _log.LastIndex || inflights.IsFull)
        {
            return false;
        }

        var nextAppendBytes = Math.Min(_log.BytesBetween(peer.Next.Previous, _log.LastIndex), _options.AppendBytes);
        if (inflights.Count == 0)
        {
            return true;
        }

        var isWorthPipelining = peer.IsFar || nextAppendBytes == _options.AppendBytes;
        return isWorthPipelining && inflights.Bytes + nextAppendBytes <= _options.InflightBytesMax;
    }

    private void SendAppend(Progress peer, EntryId previous)
    {
        // A probe may be repeated or rejected, so it never carries an oversized entry.
        var isEmpty = peer.Next > _log.LastIndex || (peer.State == ProgressState.Probe
            && _log.BytesBetween(previous.Index, peer.Next) > _options.AppendBytes);
        var last = isEmpty ? previous.Index : _log.LastWithin(peer.Next, _options.AppendBytes, _log.LastIndex);
        Send(peer, previous, last);
        if (peer.State == ProgressState.Probe)
        {
            peer.ProbeSent(_tick);
        }
        else
        {
            peer.AppendSent(last, _log.BytesBetween(previous.Index, last), _tick);
        }
    }

    // Whether nearer members have committed entries that are still in flight to this distant peer. CommitNews would
    // have to wait a round trip for the peer's acknowledgement. An append need not, because the peer checks its log.
    private bool IsCommitAheadOfMatch(Progress peer) =>
        peer is { IsFar: true, State: ProgressState.Replicate } && peer.Next > _log.Before.Index
        && LogIndex.Min(_commit, peer.Next.Previous) > LogIndex.Max(peer.CommitSent, peer.Match);

    /// <summary>Sends an empty append, which carries the commit index and prompts a new acknowledgement.</summary>
    private void SendEmptyAppend(Progress peer)
    {
        peer.IsEmptyAppendDue = false;
        if (_log.TryTermAt(peer.Next.Previous, out var term))
        {
            Send(peer, new EntryId(term, peer.Next.Previous), peer.Next.Previous);
        }
        else
        {
            // An append needs the term of the preceding entry, which has been trimmed from the log. Offer a snapshot.
            OfferSnapshot(peer);
        }
    }

    private void Send(Progress peer, EntryId previous, LogIndex last)
    {
        var commit = LogIndex.Min(_commit, last);
        peer.CommitSent = LogIndex.Max(peer.CommitSent, commit);
        _next.AppendList.Add(new AppendToSend(peer.Id, _hard.Term, previous, _log.IdAt(last), commit));
    }

    // The commit index to send to a follower. It is capped at the follower's match index, because the follower's later
    // entries may be from another leader.
    private LogIndex CommitToSend(Progress peer) => LogIndex.Min(_commit, peer.Match);

    private void SendCommitNews(Progress peer)
    {
        var commit = CommitToSend(peer);
        if (commit > peer.CommitSent)
        {
            peer.CommitSent = commit;
            SendNow(new Message.CommitNews(_self, peer.Id, _hard.Term, commit));
        }
    }
}
