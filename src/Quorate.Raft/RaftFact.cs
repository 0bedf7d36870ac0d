namespace Quorate.Raft;

/// <summary>
/// An event in the core, reported through <see cref="Ready.Facts"/>. The node logs, counts and displays events, and
/// golden tests print them, one short line each. The nested records are the only cases.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record RaftFact
{
    private RaftFact()
    {
    }

    /// <summary>The term increased.</summary>
    public sealed record TermChanged(Term From, Term To) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"term {From} -> {To}";
    }

    /// <summary>This member started a pre-vote.</summary>
    public sealed record PreVoteStarted(Term Asked, ElectionCause Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{TextOf(Because)} -> pre-candidate for t{Asked}";

        private static string TextOf(ElectionCause cause) => cause switch
        {
            ElectionCause.LeaderGone => "leader gone",
            ElectionCause.Asked => "told to run",
            ElectionCause.Start => "just started",
            _ => "election timeout",
        };
    }

    /// <summary>The election timeout passed, but the campaign must wait until the term and vote are durable.</summary>
    public sealed record CampaignPostponed(HardState Waiting) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"no campaign: {Waiting} is not durable yet";
    }

    /// <summary>A quorum granted this member's pre-vote.</summary>
    public sealed record PreVoteWon(Term Asked) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"pre-vote won for t{Asked}";
    }

    /// <summary>
    /// This member raised its term and became a candidate. Its requests are sent once its own vote is durable.
    /// </summary>
    public sealed record Campaigned(Term Term, bool Transfer) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => Transfer ? $"candidate of t{Term}, told to run" : $"candidate of t{Term}";
    }

    /// <summary>A quorum rejected this member's pre-vote or vote request.</summary>
    public sealed record ElectionLost(Term Term, RaftRole As) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{RaftStatus.NameOf(As)} of t{Term} refused by a quorum";
    }

    /// <summary>This member became the leader.</summary>
    public sealed record ElectionWon(Term Term, EntryId Noop) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"leader of t{Term}, begins with {Noop}";
    }

    /// <summary>This member granted or rejected a vote.</summary>
    public sealed record VoteCast(NodeId Candidate, Term Term, bool Granted, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{(Granted ? "vote" : "no vote")} for {Candidate} in t{Term}: {Because}";
    }

    /// <summary>This member granted or rejected a pre-vote.</summary>
    public sealed record PreVoteCast(NodeId Candidate, Term Asked, bool Granted, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"{(Granted ? "pre-vote" : "no pre-vote")} for {Candidate} in t{Asked}: {Because}";
    }

    /// <summary>This member ignored a vote request for a higher term, because the leader is alive.</summary>
    public sealed record VoteRequestIgnored(NodeId Candidate, Term Term, NodeId Leader) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"ignored {Candidate} asking for t{Term}: leader {Leader} is heard";
    }

    /// <summary>This member became a follower.</summary>
    public sealed record SteppedDown(RaftRole From, Term Term, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{RaftStatus.NameOf(From)} -> follower in t{Term}: {Because}";
    }

    /// <summary>This member learned which member leads the term.</summary>
    public sealed record LeaderFollowed(NodeId Leader, Term Term) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"follows {Leader} in t{Term}";
    }

    /// <summary>
    /// The Raft core was notified that this member was removed from the cluster, and stopped campaigning.
    /// </summary>
    public sealed record RemovalTold : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => "is said to be removed, and stands for no election";
    }

    /// <summary>The Raft core was notified that the leader's process is gone.</summary>
    public sealed record LeaderReportedGone(NodeId Leader, Term Term) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"leader {Leader} of t{Term} is said to be gone";
    }

    /// <summary>Entries that conflict with the leader's log were removed.</summary>
    public sealed record LogTruncated(LogIndex From, LogIndex To) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"truncated {From}..{To}";
    }

    /// <summary>Entries were appended since the previous <c>Ready</c>. One event covers all of them.</summary>
    public sealed record EntriesAppended(EntryRange Entries, Term LastTerm) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            Entries.Count == 1 ? $"appended {Entries.First}@{LastTerm}" : $"appended {Entries}@{LastTerm}";
    }

    /// <summary>The commit index advanced since the previous <c>Ready</c>.</summary>
    public sealed record CommitAdvanced(LogIndex From, LogIndex To) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"commit {From} -> {To}";
    }

    /// <summary>A configuration took effect.</summary>
    public sealed record ConfigInForce(LogIndex Index, ClusterConfig Config) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"config of {Index} in force: {Config}";
    }

    /// <summary>A leadership transfer started. It proceeds once the target has the whole log.</summary>
    public sealed record TransferStarted(NodeId To, LogIndex Match, LogIndex Last) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"hands over to {To}, which holds {Match} of {Last}";
    }

    /// <summary>A leadership transfer was aborted.</summary>
    public sealed record TransferAbandoned(NodeId To, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"does not hand over to {To}: {Because}";
    }

    /// <summary>An append was rejected, because its previous entry is missing or different.</summary>
    public sealed record AppendRefused(NodeId Leader, EntryId Previous, EntryId Conflict) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"refused append of {Leader} behind {Previous}: logs may meet at {Conflict}";
    }

    /// <summary>The leader started probing for the last entry at which a follower's log matches.</summary>
    public sealed record ProbeStarted(NodeId Peer, LogIndex Next, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"probes {Peer} from {Next}: {Because}";
    }

    /// <summary>The leader started normal replication to a follower.</summary>
    public sealed record ReplicateStarted(NodeId Peer, LogIndex Next) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"replicates to {Peer} from {Next}";
    }

    /// <summary>A follower has lost entries that it had acknowledged, so its progress was discarded.</summary>
    public sealed record PeerWentBack(NodeId Peer, LogIndex Match) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"{Peer} went back: it does not count any more, and had {Match}";
    }

    /// <summary>The leader offered a snapshot to a follower that needs entries no longer in the log.</summary>
    public sealed record SnapshotOffered(NodeId Peer, EntryId Last) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"offers snapshot {Last} to {Peer}";
    }

    /// <summary>This member declined a snapshot that it does not need.</summary>
    public sealed record SnapshotRefused(NodeId Leader, EntryId Last, LogIndex Commit) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"needs no snapshot {Last} of {Leader}: commit={Commit}";
    }

    /// <summary>A snapshot transfer to a follower succeeded or failed.</summary>
    public sealed record SnapshotTransferEnded(NodeId Peer, EntryId Last, bool Succeeded) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"snapshot {Last} to {Peer} {(Succeeded ? "arrived" : "failed")}";
    }

    /// <summary>A received snapshot replaced the log up to its last entry.</summary>
    public sealed record SnapshotInstalled(EntryId Last, bool KeptSuffix) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() =>
            $"installs snapshot {Last}, {(KeptSuffix ? "keeps the suffix" : "log restarts")}";
    }

    /// <summary>A received snapshot was ignored, because its entries are already committed here.</summary>
    public sealed record SnapshotIgnored(EntryId Last, LogIndex Commit) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"ignores snapshot {Last}: commit={Commit}";
    }

    /// <summary>
    /// A quorum confirmed that this member is still the leader, for a batch of waiting ReadIndex requests.
    /// </summary>
    public sealed record ReadRoundConfirmed(ulong Round, LogIndex Index, int Reads) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"read round {Round} confirmed at {Index} for {Reads}";
    }

    /// <summary>Duplicate forwarded proposals were dropped.</summary>
    public sealed record ProposalsDropped(NodeId From, int Count) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"dropped {Count} forwarded by {From}: judged before";
    }

    /// <summary>
    /// The leader asked another voter to take over, because its own disk is stalled while a quorum can still write.
    /// </summary>
    public sealed record GaveWay(NodeId To, WriteId Oldest) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"tells {To} to run: {Oldest} hangs here";
    }

    /// <summary>An invalid message from a peer was ignored.</summary>
    public sealed record MessageRejected(NodeId From, string Kind, string Because) : RaftFact
    {
        /// <inheritdoc/>
        public override string ToString() => $"rejected {Kind} of {From}: {Because}";
    }
}
