using System.Buffers;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// An infrequent input to the node loop: anything but acknowledgements, ticks, frames, proposals and reads, which have
/// their own queues in <see cref="Inbox"/>.
/// </summary>
internal abstract record NodeInput
{
    private NodeInput()
    {
    }

    /// <summary>
    /// A local snapshot is durable and verified. <paramref name="Before"/> is the last index of the previous snapshot,
    /// or 0.
    /// </summary>
    public sealed record SnapshotTaken(SnapshotMetadata Metadata, long Bytes, LogIndex Before) : NodeInput
    {
        /// <summary>How aggressively to trim the log in order to free disk space.</summary>
        public DiskPressure Pressure { get; init; }
    }

    /// <summary>A snapshot from a leader has arrived whole and is durable.</summary>
    public sealed record SnapshotReceived(SnapshotMetadata Metadata) : NodeInput;

    /// <summary>A snapshot transfer to a peer has ended.</summary>
    public sealed record SnapshotSent(NodeId To, EntryId Last, bool Succeeded) : NodeInput;

    /// <summary>Entries that a peer needs are no longer in our log.</summary>
    public sealed record RangeGone(NodeId To) : NodeInput;

    /// <summary>Entries that a peer needs can no longer be read from our log.</summary>
    public sealed record RangeDamaged(EntryRange Range, DamageException Damage) : NodeInput;

    /// <summary>Requests a snapshot, regardless of how many entries were applied since the last one.</summary>
    public sealed record SnapshotWanted : NodeInput;

    /// <summary>Entries that a peer needs were read from the WAL, because they were no longer in memory.</summary>
    public sealed record RangeRead(AppendToSend Append, IReadOnlyList<ReadOnlyMemory<byte>> Records) : NodeInput;

    /// <summary>A peer link is established, and both identities are verified.</summary>
    public sealed record LinkUp(NodeId Peer, string Name) : NodeInput;

    /// <summary>
    /// A peer link broke. <paramref name="Rejected"/> means that reconnecting was refused: the host is up but the
    /// process is gone.
    /// </summary>
    public sealed record LinkDown(NodeId Peer, bool Rejected) : NodeInput;

    /// <summary>This node has durably recorded the id of a peer's data directory. Bootstrap waits for that.</summary>
    public sealed record PeerNoted(NodeId Peer) : NodeInput;

    /// <summary>A local caller requests a membership change.</summary>
    public sealed record ChangeAsked(MemberChange Change, bool Force, long DeadlineTick, IChangeWaiter Waiter)
        : NodeInput;

    /// <summary>A peer has forwarded a membership change.</summary>
    public sealed record ChangeRequested(NodeId From, ChangeRequest Request) : NodeInput;

    /// <summary>The leader has responded to a membership change that this member forwarded.</summary>
    public sealed record ChangeResponseReceived(ChangeAnswer Response) : NodeInput;

    /// <summary>A quorum has confirmed that this member was still the leader after a change was requested.</summary>
    public sealed record LeadConfirmed(ProposalId Change) : NodeInput;

    /// <summary>The result of probing a node's address.</summary>
    public sealed record InquiryEnded(ulong Token, InquiryResult Result) : NodeInput;

    /// <summary>This node is invited to join another cluster, whose committed configuration lists it.</summary>
    public sealed record Invited(Invitation Invitation) : NodeInput;

    /// <summary>
    /// Requests that this node leave its cluster and take a new identity. This is allowed only if it is the sole member
    /// and has no data. The callback gets true if the node has left.
    /// </summary>
    public sealed record LeaveAsked(Action<bool> Callback) : NodeInput;

    /// <summary>A peer reports that this member was removed.</summary>
    public sealed record ReportedRemoved : NodeInput;

    /// <summary>A peer has reconnected without entries that it had acknowledged.</summary>
    public sealed record PeerWentBack(NodeId Peer) : NodeInput;

    /// <summary>A peer reports that this member has lost entries that it had acknowledged.</summary>
    public sealed record ReportedWentBack : NodeInput;

    /// <summary>Requests a leadership transfer. The callback gets null on success.</summary>
    public sealed record TransferAsked(NodeId Target, Action<TransferRefusal?> Callback) : NodeInput;

    /// <summary>
    /// Requests a leadership transfer because this member should not lead. No caller waits for the result.
    /// </summary>
    public sealed record TransferWanted(NodeId Target) : NodeInput;

    /// <summary>A graceful shutdown has begun.</summary>
    public sealed record Stopping : NodeInput;

    /// <summary>The data directory or the WAL was deleted or replaced.</summary>
    public sealed record FilesMissing : NodeInput;

    /// <summary>Requests an election. The callback gets null once it has started.</summary>
    public sealed record ElectionAsked(Action<TransferRefusal?> Callback) : NodeInput;

    /// <summary>Requests log entries, committed or not; see <see cref="Member.ReadTail"/>.</summary>
    public sealed record TailAsked(LogIndex After, LogIndex UpTo, Action<CommittedEntry[]?> Callback) : NodeInput;

    /// <summary>A fatal error, which the node loop throws in its next iteration.</summary>
    public sealed record Fatal(Exception Cause) : NodeInput;
}

/// <summary>A proposal on its way to the node loop.</summary>
/// <param name="Command">The encoded command. It must not change until the waiter completes.</param>
/// <param name="DeadlineTick">The tick at which the proposal times out with an unknown outcome.</param>
/// <param name="Waiter">Receives the outcome.</param>
internal readonly record struct ProposalRequest(
    ReadOnlyMemory<byte> Command, long DeadlineTick, IProposalWaiter Waiter)
{
    /// <summary>Whether the leader appends the command even if its backlog is full.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>A read index request on its way to the node loop.</summary>
internal readonly record struct ReadRequest(long DeadlineTick, IReadWaiter Waiter);

/// <summary>A message body from a peer, copied out of the socket's buffer; the bytes are rented.</summary>
internal readonly record struct ArrivedFrame(NodeId From, byte[] Rented, int Length)
{
    /// <summary>
    /// Whether this message holds forwarded proposals that the node loop must reject. They arrived while the inbox was
    /// full, so their payloads were dropped.
    /// </summary>
    public bool IsRejected { get; init; }

    public ReadOnlyMemory<byte> Body => Rented.AsMemory(0, Length);

    /// <summary>Returns the buffer to the pool. The frame must not be used afterwards.</summary>
    public void Return() => ArrayPool<byte>.Shared.Return(Rented);
}
