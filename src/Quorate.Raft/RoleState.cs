namespace Quorate.Raft;

/// <summary>State that lives only as long as its role: leaving the role drops it.</summary>
internal abstract class RoleState
{
    private RoleState()
    {
    }

    public abstract RaftRole Role { get; }

    /// <summary>Follows a leader, or waits for one.</summary>
    public sealed class Follower(NodeId following, int readsMax) : RoleState
    {
        public override RaftRole Role => RaftRole.Follower;

        /// <summary>The leader of this term, or none yet.</summary>
        public NodeId Following { get; set; } = following;

        /// <summary>The highest index known to match this leader's log in this term, durable or not.</summary>
        public LogIndex Matched { get; set; }

        /// <summary>Whether an append was accepted since the last Ready and still needs a response.</summary>
        public bool IsResponseDue { get; set; }

        /// <summary>The log index that this follower acknowledged in its latest append response.</summary>
        public LogIndex Acknowledged { get; set; }

        /// <summary>The log write that must be durable before the latest append response is sent.</summary>
        public WriteId AcknowledgedAfter { get; set; }

        public ReadQueue Reads { get; } = new(readsMax);
    }

    /// <summary>The state of a member that is running a pre-vote (thesis 9.6).</summary>
    public sealed class PreCandidate : RoleState
    {
        public override RaftRole Role => RaftRole.PreCandidate;

        public VoteTally Votes { get; } = new();
    }

    /// <summary>The state of a candidate. Its own vote counts only once it is durable.</summary>
    public sealed class Candidate : RoleState
    {
        public override RaftRole Role => RaftRole.Candidate;

        public VoteTally Votes { get; } = new();

        /// <summary>
        /// Whether the term and vote are durable. Only then does the candidate send its vote requests, count its own
        /// vote and start its election timer.
        /// </summary>
        public bool IsVoteDurable { get; set; }
    }

    /// <summary>The state of a leader.</summary>
    public sealed class Leader(ProgressTracker peers, LogIndex noop, int readsMax) : RoleState
    {
        public override RaftRole Role => RaftRole.Leader;

        public ProgressTracker Peers { get; } = peers;

        public ReadQueue Reads { get; } = new(readsMax);

        /// <summary>
        /// The index of the no-op that began our term. No read is served before it commits (thesis 6.4).
        /// </summary>
        public LogIndex Noop { get; } = noop;

        public int TicksSinceHeartbeat { get; set; }

        /// <summary>Whether the next <c>Ready</c> must include heartbeats.</summary>
        public bool IsHeartbeatDue { get; set; }

        /// <summary>Whether an acknowledgement has arrived, so that the commit index must be recomputed.</summary>
        public bool HasNewAcknowledgements { get; set; }

        /// <summary>
        /// Whether a heartbeat response has arrived, which may complete the quorum that pending ReadIndex requests
        /// need.
        /// </summary>
        public bool HasNewEchoes { get; set; }

        /// <summary>
        /// The tick at which we told another voter to campaign because our disk is stalled; 0 if we have not.
        /// </summary>
        public ulong StallTransferStartedAt { get; set; }

        /// <summary>The leadership transfer in progress, or null.</summary>
        public LeadershipTransfer? Transfer { get; set; }

        /// <summary>
        /// Whether our removal is committed, so that we step down after sending the pending messages.
        /// </summary>
        public bool IsRemoved { get; set; }
    }
}

/// <summary>A leadership transfer in progress (thesis 3.10).</summary>
internal sealed class LeadershipTransfer(NodeId target, ulong tick)
{
    public NodeId Target { get; } = target;

    public ulong StartedAt { get; } = tick;

    /// <summary>Whether the target has our whole log and was told to campaign.</summary>
    public bool IsTimeoutNowSent { get; set; }
}
