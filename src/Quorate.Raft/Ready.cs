namespace Quorate.Raft;

/// <summary>
/// The actions to perform after the core has processed a batch of inputs (a turn), grouped by when they are safe.
/// <see cref="RaftCore.TakeReady"/> returns it, and its lists are valid until the next call.
/// </summary>
/// <remarks>
/// <list type="bullet">
/// <item><see cref="Messages"/> and <see cref="Appends"/> may be sent immediately: the term they carry is
/// durable.</item>
/// <item><see cref="Write"/> goes to the log; its completion comes back as <see cref="RaftCore.Persisted"/>.</item>
/// <item><see cref="HeldMessages"/> are sent when every write up to <see cref="HeldUntil"/> is durable.</item>
/// <item><see cref="Committed"/> is durable here and committed: apply it, then respond to clients.</item>
/// </list>
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class Ready
{
    /// <summary>
    /// The no-op that starts a newly won term, or null. It appears in <see cref="Write"/> and <see cref="Appends"/>
    /// like any entry, so the node must create its record (kind <c>Noop</c>, no proposal, no payload) first.
    /// </summary>
    public EntryId? Noop { get; internal set; }

    /// <summary>What to make durable, or null.</summary>
    public LogWrite? Write { get; internal set; }

    /// <summary>Messages that may be sent immediately.</summary>
    public IReadOnlyList<Message> Messages => MessageList;

    /// <summary>
    /// Appends that may be sent immediately, in parallel with our own write. They refer to ranges of our log.
    /// </summary>
    public IReadOnlyList<AppendToSend> Appends => AppendList;

    /// <summary>
    /// Votes, vote requests and append responses, to be sent once <see cref="HeldUntil"/> is durable.
    /// </summary>
    public IReadOnlyList<Message> HeldMessages => HeldList;

    /// <summary>
    /// <see cref="HeldMessages"/> may be sent only after this write and all earlier writes are durable.
    /// </summary>
    public WriteId HeldUntil { get; internal set; }

    /// <summary>
    /// A received snapshot to install before any later entry is applied. <see cref="Write"/> records the installation
    /// in the log, and the state machine is replaced only once that write is durable.
    /// </summary>
    public SnapshotMetadata? Install { get; internal set; }

    /// <summary>Entries to apply, in order: committed and durable here.</summary>
    public EntryRange Committed { get; internal set; } = EntryRange.Empty;

    /// <summary>Reads whose index is confirmed: answer each once that index is applied.</summary>
    public IReadOnlyList<ReadAnswer> Reads => ReadList;

    /// <summary>
    /// Peers that have accepted a snapshot offer. The node must start streaming its newest snapshot to them.
    /// </summary>
    public IReadOnlyList<SnapshotToSend> Snapshots => SnapshotList;

    /// <summary>Our forwarded proposals that the leader has rejected. They will never take effect.</summary>
    public IReadOnlyList<Message.ProposalsRefused> Refused => RejectedList;

    /// <summary>
    /// The events since the previous <c>Ready</c>, in order. The node logs and counts them, because the core does not.
    /// </summary>
    public IReadOnlyList<RaftFact> Facts => FactList;

    /// <summary>Whether there is nothing to do.</summary>
    public bool IsEmpty =>
        Noop is null && Write is null && Install is null && Committed.IsEmpty
        && MessageList.Count == 0 && AppendList.Count == 0
        && HeldList.Count == 0 && ReadList.Count == 0 && SnapshotList.Count == 0 && RejectedList.Count == 0
        && FactList.Count == 0;

    internal void Clear()
    {
        Noop = null;
        Write = null;
        HeldUntil = WriteId.None;
        Install = null;
        Committed = EntryRange.Empty;
        MessageList.Clear();
        AppendList.Clear();
        HeldList.Clear();
        ReadList.Clear();
        SnapshotList.Clear();
        RejectedList.Clear();
        FactList.Clear();
    }

    internal List<Message> MessageList { get; } = [];

    internal List<AppendToSend> AppendList { get; } = [];

    internal List<Message> HeldList { get; } = [];

    internal List<ReadAnswer> ReadList { get; } = [];

    internal List<SnapshotToSend> SnapshotList { get; } = [];

    internal List<Message.ProposalsRefused> RejectedList { get; } = [];

    internal List<RaftFact> FactList { get; } = [];
}

/// <summary>One write to the log.</summary>
/// <param name="Id">Its number.</param>
/// <param name="HardState">The current term and vote, which are written with every frame.</param>
/// <param name="HardStateChanged">Whether term or vote differ from the write before.</param>
/// <param name="Entries">
/// The new entries. If the first index was written before, that entry and all later ones are replaced.
/// </param>
/// <param name="Install">
/// The marker of an installed snapshot, or null. It invalidates the log up to the snapshot. Later entries are kept only
/// if <paramref name="KeepSuffix"/> is set.
/// </param>
/// <param name="KeepSuffix">
/// Whether the entries on disk after the snapshot are kept. It is set only if the snapshot's last entry is in the log
/// and was submitted to the disk by an earlier write. If that entry is only in memory, the disk may still hold another
/// leader's suffix, and a crash would leave those entries after a snapshot that they do not continue.
/// </param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record LogWrite(
    WriteId Id, HardState HardState, bool HardStateChanged, EntryRange Entries, SnapshotMetadata? Install,
    bool KeepSuffix);

/// <summary>
/// An append to send. It names a range of our log, and the node reads those entries when it sends the message.
/// </summary>
/// <param name="To">The receiver.</param>
/// <param name="Term">Our term.</param>
/// <param name="Previous">The entry before the first.</param>
/// <param name="Last">The last entry; equal to <paramref name="Previous"/> for an empty append. If our log no
/// longer holds exactly this entry when the range is resolved, the append is dropped.</param>
/// <param name="Commit">min(commit index, <paramref name="Last"/>).</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct AppendToSend(NodeId To, Term Term, EntryId Previous, EntryId Last, LogIndex Commit)
{
    /// <summary>The entries to send.</summary>
    public EntryRange Range => new(Previous.Index.Next, Last.Index);
}

/// <summary>The id of a read, chosen by the node.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadId(ulong Value);

/// <summary>The result of a read index request: a confirmed index or a rejection.</summary>
/// <param name="Id">The read.</param>
/// <param name="Index">Answer when this index is applied; meaningless if rejected.</param>
/// <param name="Refused">Null when confirmed.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadAnswer(ReadId Id, LogIndex Index, RefusalReason? Refused);

/// <summary>A snapshot to stream to a peer that has accepted the offer.</summary>
/// <param name="To">The peer.</param>
/// <param name="Term">Our term.</param>
/// <param name="Last">The snapshot that was offered: the last entry it includes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SnapshotToSend(NodeId To, Term Term, EntryId Last);
