namespace Quorate.Raft;

/// <summary>The messages between Raft cores. All are delivered through <see cref="RaftCore.Step"/>.</summary>
/// <remarks>
/// Messages may be lost, delayed, duplicated and reordered. The node handles snapshot chunks and the handshake, so they
/// are not listed here. The nested records are the only cases.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public abstract record Message
{
    private Message(NodeId from, NodeId to, Term term)
    {
        From = from;
        To = to;
        Term = term;
    }

    /// <summary>The sender.</summary>
    public NodeId From { get; }

    /// <summary>The receiver.</summary>
    public NodeId To { get; }

    /// <summary>
    /// The sender's term. A pre-vote request and a granted pre-vote instead carry the term in which the candidate would
    /// campaign.
    /// </summary>
    public Term Term { get; }

    /// <summary>
    /// Requests a vote (thesis 3.4). <paramref name="Transfer"/> is set for a leadership transfer (3.10).
    /// </summary>
    public sealed record VoteRequest(NodeId From, NodeId To, Term Term, EntryId Last, bool Transfer)
        : Message(From, To, Term);

    /// <summary>A vote given or rejected.</summary>
    public sealed record VoteResponse(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

    /// <summary>Asks whether a vote would be given, without changing anything durable (thesis 9.6).</summary>
    public sealed record PreVoteRequest(NodeId From, NodeId To, Term Term, EntryId Last) : Message(From, To, Term);

    /// <summary>
    /// Responds to a pre-vote. A grant carries the requested term, and a rejection carries the sender's own term.
    /// </summary>
    public sealed record PreVoteResponse(NodeId From, NodeId To, Term Term, bool Granted) : Message(From, To, Term);

    /// <summary>Carries the entries after <paramref name="Previous"/>, or none if it is a probe (thesis 3.5).</summary>
    /// <param name="From">The leader.</param>
    /// <param name="To">The receiver.</param>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Previous">The entry before the first; the receiver must have it.</param>
    /// <param name="Entries">
    /// Consecutive headers from <c>Previous.Index + 1</c>. The records are passed separately.
    /// </param>
    /// <param name="Commit">min(commit index, last entry of this message).</param>
    /// <param name="Configs">The configurations carried by those entries that are configuration entries.</param>
    public sealed record AppendRequest(
        NodeId From, NodeId To, Term Term, EntryId Previous, IReadOnlyList<EntryHeader> Entries, LogIndex Commit,
        IReadOnlyList<ConfigEntry> Configs) : Message(From, To, Term);

    /// <summary>
    /// Reports the index up to which the follower's log is durable and matches the leader's, or rejects the append.
    /// </summary>
    /// <param name="From">The receiver of the append.</param>
    /// <param name="To">The leader.</param>
    /// <param name="Term">The sender's term.</param>
    /// <param name="Accepted">Whether the sender's log contained <c>Previous</c>.</param>
    /// <param name="Index">
    /// Accepted: highest index durable and known equal to this leader's log in this term. Rejected: the index of
    /// <c>Previous</c> that was missing or different.
    /// </param>
    /// <param name="Conflict">
    /// On rejection, the last entry at which the logs may match: the sender's highest entry at or below
    /// <paramref name="Index"/> whose term is at most that of <c>Previous</c>.
    /// </param>
    public sealed record AppendResponse(
        NodeId From, NodeId To, Term Term, bool Accepted, LogIndex Index, EntryId Conflict) : Message(From, To, Term);

    /// <summary>
    /// Asserts leadership. It repeats the commit index and the latest read index round, so that a lost message costs
    /// only one heartbeat interval.
    /// </summary>
    /// <param name="From">The leader.</param>
    /// <param name="To">The receiver.</param>
    /// <param name="Term">The leader's term.</param>
    /// <param name="Commit">min(commit index, what this receiver is known to hold).</param>
    /// <param name="ReadRound">
    /// The number of this term's latest leadership check for reads; 0 if there was none.
    /// </param>
    /// <param name="Sent">The last index sent to this receiver before the heartbeat. The response echoes it.</param>
    public sealed record HeartbeatRequest(
        NodeId From, NodeId To, Term Term, LogIndex Commit, ulong ReadRound, LogIndex Sent) : Message(From, To, Term);

    /// <summary>A follower's response to a heartbeat.</summary>
    /// <param name="From">The follower.</param>
    /// <param name="To">The leader.</param>
    /// <param name="Term">The sender's term.</param>
    /// <param name="ReadRound">The heartbeat's read round. Echoing it confirms all rounds up to it.</param>
    /// <param name="Sent">The heartbeat's <c>Sent</c> value, echoed.</param>
    /// <param name="Received">
    /// The last index received and matched in this term, durable or not. It never counts toward a quorum.
    /// </param>
    /// <param name="Commit">The sender's commit index. It never counts toward a quorum.</param>
    public sealed record HeartbeatResponse(
        NodeId From, NodeId To, Term Term, ulong ReadRound, LogIndex Sent, LogIndex Received, LogIndex Commit)
        : Message(From, To, Term);

    /// <summary>
    /// Notifies a follower of a new commit index, capped at its match index. It has no response, and is valid only in
    /// its term.
    /// </summary>
    public sealed record CommitNews(NodeId From, NodeId To, Term Term, LogIndex Commit) : Message(From, To, Term);

    /// <summary>Offers a snapshot because the entries needed are gone from the leader's log (thesis 5).</summary>
    public sealed record SnapshotRequest(NodeId From, NodeId To, Term Term, SnapshotMetadata Metadata)
        : Message(From, To, Term);

    /// <summary>Responds to a snapshot offer: the follower either accepts the transfer or declines it.</summary>
    public sealed record SnapshotResponse(NodeId From, NodeId To, Term Term, EntryId Last, bool Wanted)
        : Message(From, To, Term);

    /// <summary>
    /// Tells a voter to campaign now (thesis 3.10). The voter ignores it unless the sender is the leader of the voter's
    /// current term.
    /// </summary>
    public sealed record TimeoutNow(NodeId From, NodeId To, Term Term) : Message(From, To, Term);

    /// <summary>
    /// Asks the leader to transfer leadership to the sender, a voter that was asked to start an election.
    /// </summary>
    public sealed record TransferRequest(NodeId From, NodeId To, Term Term) : Message(From, To, Term);

    /// <summary>
    /// Proposals forwarded to the leader, in ascending sequence order. The payloads are passed separately.
    /// </summary>
    public sealed record ForwardedProposals(
        NodeId From, NodeId To, Term Term, IReadOnlyList<ProposalHeader> Proposals) : Message(From, To, Term);

    /// <summary>These forwarded proposals were not appended and never will be.</summary>
    public sealed record ProposalsRefused(
        NodeId From, NodeId To, Term Term, IReadOnlyList<ProposalId> Proposals, RefusalReason Reason)
        : Message(From, To, Term);

    /// <summary>
    /// A follower's request for a commit index that the leader has confirmed with a quorum. <c>Number</c> identifies
    /// the request and is never reused.
    /// </summary>
    public sealed record ReadIndexRequest(NodeId From, NodeId To, Term Term, ulong Number) : Message(From, To, Term);

    /// <summary>
    /// The response to a read index request. It is valid only for that request's leader, term and number.
    /// </summary>
    /// <param name="From">The responding member.</param>
    /// <param name="To">The requesting member.</param>
    /// <param name="Term">The answering member's term.</param>
    /// <param name="Number">The number of the request.</param>
    /// <param name="Index">The confirmed commit index; meaningless unless <paramref name="Refused"/> is null.</param>
    /// <param name="Refused">
    /// The reason for a rejection: the sender is not the leader, or has too many pending reads.
    /// </param>
    public sealed record ReadIndexResponse(
        NodeId From, NodeId To, Term Term, ulong Number, LogIndex Index, RefusalReason? Refused)
        : Message(From, To, Term);
}
