namespace Quorate.Raft;

/// <summary>What the leader knows about one follower; see docs/raft/probing.md.</summary>
/// <remarks>
/// Invariants: <c>Match &lt; Next</c>. The entries strictly between Match and Next may be in flight, but only in
/// <see cref="ProgressState.Replicate"/>. Match grows only by an acknowledgement in this term, and never decreases. For
/// a member whose disk was rolled back, the leader creates a new <see cref="Progress"/>.
/// </remarks>
internal sealed class Progress(
    NodeId id, LogIndex last, LogIndex commit, ulong tick, int inflightMessagesMax)
{
    private LogIndex _roundEnd = commit;
    private ulong _roundAt = tick;

    public NodeId Id { get; } = id;

    /// <summary>Whether the peer is not a voter in the current configuration.</summary>
    public bool IsLearner { get; private set; }

    /// <summary>The tick at which the peer left the configuration; 0 while it is a member.</summary>
    public ulong RemovedAt { get; private set; }

    /// <summary>The index of the configuration that removed the peer.</summary>
    public LogIndex RemovedBy { get; private set; }

    /// <summary>
    /// Whether the peer has lost entries that it had acknowledged. It then counts toward no quorum, and its responses
    /// are ignored as stale.
    /// </summary>
    public bool WentBack { get; set; }

    /// <summary>Whether the node has reported that the peer responds but stores no entries.</summary>
    public bool IsStalled { get; set; }

    /// <summary>The peer's commit index, from its heartbeat responses. It never counts toward a quorum.</summary>
    public LogIndex KnownCommit { get; private set; }

    /// <summary>
    /// The last tick at which the peer was found to keep up, meaning that it finished a catch-up round (see
    /// <c>CheckCatchUpRound</c>) in less than an election timeout; 0 if it never has.
    /// </summary>
    public ulong CaughtUpAt { get; private set; }

    /// <summary>The highest index that is durable on the peer and matches our log.</summary>
    public LogIndex Match { get; private set; }

    /// <summary>The next index to send.</summary>
    public LogIndex Next { get; private set; } = last.Next;

    public ProgressState State { get; private set; } = ProgressState.Probe;

    public Inflights Inflights { get; } = new(inflightMessagesMax);

    /// <summary>
    /// Whether a probe is in flight. No other is sent until it gets a response or a heartbeat interval passes.
    /// </summary>
    public bool IsProbeInFlight { get; private set; }

    /// <summary>In the snapshot state, the last entry of the offered snapshot.</summary>
    public EntryId PendingSnapshot { get; private set; }

    /// <summary>
    /// In the snapshot state, whether the peer has accepted the offered snapshot, and it is being streamed.
    /// </summary>
    public bool IsStreaming { get; set; }

    /// <summary>In the snapshot state, whether the leader must send or resend its offer of a snapshot.</summary>
    public bool IsOfferDue { get; set; }

    /// <summary>
    /// Whether an acknowledgement seems to be lost, so that an empty append must be sent to prompt a new one.
    /// </summary>
    public bool IsEmptyAppendDue { get; set; }

    /// <summary>
    /// Whether the link to the peer has high latency. If so, the leader sends new entries at once instead of batching
    /// them until the previous append is acknowledged.
    /// </summary>
    public bool IsFar { get; set; }

    /// <summary>
    /// The tick of the peer's last message in this term. It is initially the tick of the election, which gives the peer
    /// a grace period to respond.
    /// </summary>
    public ulong HeardAt { get; set; } = tick;

    /// <summary>Whether the peer has sent any message in this term.</summary>
    public bool WasHeard { get; set; }

    /// <summary>
    /// The number of the latest read index round that the peer has confirmed in a heartbeat response.
    /// </summary>
    public ulong EchoedRound { get; set; }

    /// <summary>The last commit index sent to the peer.</summary>
    public LogIndex CommitSent { get; set; }

    /// <summary>
    /// The tick at which the leader began waiting for this peer's next acknowledgement. Used to detect stalled
    /// replication.
    /// </summary>
    public ulong AwaitingAckSince { get; set; } = tick;

    /// <summary>Records an acknowledgement. Returns false when it is stale.</summary>
    public bool TryAdvance(LogIndex acknowledged)
    {
        Inflights.FreeTo(acknowledged);
        if (acknowledged <= Match)
        {
            return false;
        }

        Match = acknowledged;
        Next = LogIndex.Max(Next, acknowledged.Next);
        if (Match >= Next)
        {
            throw Overlap(this);
        }

        return true;

        static InvariantViolationException Overlap(Progress peer) =>
            new($"{peer.Id} has match index {peer.Match}, but its next index is {peer.Next}");
    }

    /// <summary>
    /// Records whether the peer is a voter, a learner or removed in the configuration at log index
    /// <paramref name="index"/>.
    /// </summary>
    public void UpdateMembership(ClusterConfig config, LogIndex index, ulong tick)
    {
        IsLearner = !config.IsVoter(Id);
        if (config.Contains(Id))
        {
            RemovedAt = 0;
        }
        else if (RemovedAt == 0)
        {
            RemovedAt = tick;
            RemovedBy = index;
        }
    }

    /// <summary>Records the commit index from a heartbeat response.</summary>
    public void RecordCommit(LogIndex commit) => KnownCommit = LogIndex.Max(KnownCommit, commit);

    /// <summary>
    /// Checks whether the peer keeps up with the leader (Raft thesis, 4.2.1). In each catch-up round, the peer must
    /// reach the commit index that the leader had when the round began. Once it has, the next round starts. The peer
    /// keeps up if a round takes less than an election timeout.
    /// </summary>
    public void CheckCatchUpRound(LogIndex commit, ulong tick, ulong electionTicks)
    {
        if (Match < _roundEnd)
        {
            return;
        }

        CaughtUpAt = tick - _roundAt < electionTicks ? tick : CaughtUpAt;
        _roundEnd = commit;
        _roundAt = tick;
    }

    /// <summary>
    /// Starts probing for the last matching entry at <paramref name="next"/>, but never below the match index.
    /// </summary>
    public void BecomeProbe(LogIndex next)
    {
        Become(ProgressState.Probe);
        Next = LogIndex.Max(next, Match.Next);
    }

    public void BecomeReplicate()
    {
        Become(ProgressState.Replicate);
        Next = Match.Next;
    }

    public void BecomeSnapshot(EntryId offered)
    {
        Become(ProgressState.Snapshot);
        PendingSnapshot = offered;
        IsOfferDue = true;
    }

    /// <summary>Records that a probe was sent. Only one is in flight at a time.</summary>
    public void ProbeSent(ulong tick)
    {
        IsProbeInFlight = true;
        AwaitingAckSince = tick;
    }

    /// <summary>Allows another probe, because the last one or its response seems to be lost.</summary>
    public void AllowProbe() => IsProbeInFlight = false;

    /// <summary>Records that the entries up to <paramref name="last"/> are in flight.</summary>
    public void AppendSent(LogIndex last, long bytes, ulong tick)
    {
        AwaitingAckSince = Inflights.Count == 0 ? tick : AwaitingAckSince;
        Inflights.Add(last, bytes);
        Next = last.Next;
    }

    public override string ToString() => new FollowerStatus(Id, Match, Next, State, IsLearner, 0, 0).ToString();

    private void Become(ProgressState state)
    {
        State = state;
        Inflights.Clear();
        IsProbeInFlight = false;
        IsStreaming = false;
        IsOfferDue = false;
        IsEmptyAppendDue = false;
    }
}
