namespace Quorate.Raft;

/// <summary>Selects which field of each peer's progress, such as its match index, a quorum calculation uses.</summary>
internal enum Measure : byte
{
    Match,
    HeardAt,
    EchoedRound,
    IsNear,
}

/// <summary>
/// The leader's record of every other member's progress, sorted by id. It computes how far a quorum has got, such as
/// the highest log index that a quorum has stored.
/// </summary>
/// <remarks>A removed member is tracked for a while, outside any quorum, so that it learns of its removal.</remarks>
internal sealed class ProgressTracker
{
    private readonly NodeId _self;
    private readonly int _inflightMessagesMax;
    private ClusterConfig _config = ClusterConfig.Empty;
    private Progress[] _peers = [];
    private ulong[] _values = [];

    public ProgressTracker(RaftOptions options, ClusterConfig config, LogIndex last, LogIndex commit, ulong tick)
    {
        _self = options.Self;
        _inflightMessagesMax = options.InflightMessagesMax;
        Reconfigure(config, last, commit, tick);
    }

    public ReadOnlySpan<Progress> Peers => _peers;

    /// <summary>Switches to a new configuration, keeping the progress of existing members.</summary>
    /// <param name="config">The configuration.</param>
    /// <param name="last">The last index of our log, which is the index of a newly appended configuration.</param>
    /// <param name="commit">Our commit index.</param>
    /// <param name="tick">The current tick.</param>
    public void Reconfigure(ClusterConfig config, LogIndex last, LogIndex commit, ulong tick)
    {
        _config = config;
        _values = new ulong[config.Voters.Length + config.OutgoingVoters.Length];
        // A removed member stays in the list for now; UpdateMembership only marks it as removed.
        var peers = new List<Progress>(_peers);
        foreach (var id in config.AllMembers())
        {
            if (id != _self && Find(id) is null)
            {
                peers.Add(new Progress(id, last, commit, tick, _inflightMessagesMax));
            }
        }

        peers.Sort(static (left, right) => left.Id.CompareTo(right.Id));
        foreach (var peer in peers)
        {
            peer.UpdateMembership(config, last, tick);
        }

        _peers = [.. peers];
    }

    /// <summary>
    /// Stops tracking removed members once they know that their removal is committed, or after
    /// <paramref name="ticksMax"/> ticks.
    /// </summary>
    public void ForgetRemoved(ulong tick, ulong ticksMax)
    {
        var isAnyGone = false;
        foreach (var peer in _peers)
        {
            isAnyGone |= IsGone(peer);
        }

        if (isAnyGone)
        {
            _peers = Array.FindAll(_peers, peer => !IsGone(peer));
        }

        bool IsGone(Progress peer)
        {
            var isRemoved = peer.RemovedAt != 0;
            return isRemoved && (peer.KnownCommit >= peer.RemovedBy || tick - peer.RemovedAt >= ticksMax);
        }
    }

    /// <summary>Discards the progress of a member that has lost entries that it had acknowledged.</summary>
    public void ForgetAcknowledged(NodeId id, LogIndex last, LogIndex commit, ulong tick)
    {
        var at = Array.FindIndex(_peers, peer => peer.Id == id);
        if (at >= 0)
        {
            var peer = new Progress(id, last, commit, tick, _inflightMessagesMax) { WentBack = true };
            peer.UpdateMembership(_config, last, tick);
            _peers[at] = peer;
        }
    }

    /// <summary>
    /// Returns the progress of a response's sender. Returns null if the sender is unknown, or has lost entries that it
    /// had acknowledged.
    /// </summary>
    public Progress? FindTrusted(NodeId id) => Find(id) is { WentBack: false } peer ? peer : null;

    public Progress? Find(NodeId id)
    {
        foreach (var peer in _peers)
        {
            if (peer.Id == id)
            {
                return peer;
            }
        }

        return null;
    }

    /// <summary>
    /// The highest value of a measure, such as the match index, that a quorum has reached. <paramref name="own"/> is
    /// the leader's own value.
    /// </summary>
    public ulong Agreed(Measure measure, ulong own)
    {
        var incoming = _values.AsSpan(0, _config.Voters.Length);
        var outgoing = _values.AsSpan(_config.Voters.Length);
        Collect(_config.Voters, incoming, measure, own);
        Collect(_config.OutgoingVoters, outgoing, measure, own);
        return JointQuorum.Agreed(incoming, outgoing);
    }

    /// <summary>
    /// Whether this member and the given peer form a quorum. Always false if the peer has lost entries that it had
    /// acknowledged.
    /// </summary>
    public bool IsQuorumWith(NodeId peer)
    {
        return FindTrusted(peer) is not null && AreMajorityOf(_config.Voters)
            && (_config.OutgoingVoters.IsEmpty || AreMajorityOf(_config.OutgoingVoters));

        bool AreMajorityOf(ReadOnlySpan<NodeId> voters) => voters.Count(_self) + voters.Count(peer) > voters.Length / 2;
    }

    /// <summary>
    /// Returns the voting peer with the highest match index, or null if there is none. The lowest id wins a tie. In a
    /// joint configuration, only the voters of the new configuration are considered.
    /// </summary>
    public Progress? MostAdvancedVoter()
    {
        Progress? best = null;
        foreach (var peer in _peers)
        {
            if (_config.Voters.BinarySearch(peer.Id) >= 0 && (best is null || peer.Match > best.Match))
            {
                best = peer;
            }
        }

        return best;
    }

    private void Collect(ReadOnlySpan<NodeId> voters, Span<ulong> values, Measure measure, ulong own)
    {
        for (var i = 0; i < voters.Length; i++)
        {
            values[i] = voters[i] == _self ? own : ValueOf(voters[i], measure);
        }
    }

    private ulong ValueOf(NodeId voter, Measure measure)
    {
        var peer = Find(voter);
        if (peer is null)
        {
            throw Untracked(voter);
        }

        return measure switch
        {
            Measure.Match => peer.Match.Value,
            Measure.HeardAt => peer.HeardAt,

            // A low-latency link counts as 1, so Agreed returns 1 only if a quorum has such links.
            Measure.IsNear => peer.IsFar ? 0UL : 1,
            _ => peer.EchoedRound,
        };

        static InvariantViolationException Untracked(NodeId voter) =>
            new($"the leader does not track the progress of voter {voter}");
    }
}
