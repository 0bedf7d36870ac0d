using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Identifies a snapshot transfer by the leader's term and the snapshot's last entry.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct TransferId(Term LeaderTerm, EntryId Last)
{
    /// <summary>For example, <c>40@3/t5</c>.</summary>
    public override string ToString() => $"{Last}/t{LeaderTerm}";
}

/// <summary>One chunk of a snapshot transfer; see docs/format/peer.md.</summary>
/// <param name="transfer">The transfer's id.</param>
/// <param name="offset">The chunk's offset in the snapshot.</param>
/// <param name="total">The length of the whole snapshot.</param>
/// <param name="metadata">The snapshot's metadata in the first chunk; otherwise null.</param>
/// <param name="data">The bytes, at most <see cref="DataBytesMax"/>.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly ref struct SnapshotChunk(
    TransferId transfer, ulong offset, ulong total, SnapshotMetadata? metadata, ReadOnlySpan<byte> data)
{
    /// <summary>The maximum chunk size. It is small, so that a chunk does not delay other messages for long.</summary>
    public const int DataBytesMax = 128 * 1024;

    /// <summary>The transfer's id.</summary>
    public TransferId Transfer { get; } = transfer;

    /// <summary>The chunk's offset in the snapshot.</summary>
    public ulong Offset { get; } = offset;

    /// <summary>The length of the whole snapshot.</summary>
    public ulong Total { get; } = total;

    /// <summary>The snapshot's metadata in the first chunk; otherwise null.</summary>
    public SnapshotMetadata? Metadata { get; } = metadata;

    /// <summary>The bytes.</summary>
    public ReadOnlySpan<byte> Data { get; } = data;

    /// <summary>Whether this is the last chunk.</summary>
    public bool IsLast => Offset + (ulong)Data.Length == Total;
}

/// <summary>The state of a snapshot transfer, as reported by its receiver.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public enum SnapshotAckStatus : byte
{
    /// <summary>All bytes before the offset have arrived, and the sender should continue.</summary>
    Continue = 1,

    /// <summary>The whole snapshot is there and durable.</summary>
    Complete = 2,

    /// <summary>The receiver aborted the transfer. The leader may offer the snapshot again.</summary>
    Rejected = 3,
}

/// <summary>Acknowledges the progress of a snapshot transfer.</summary>
/// <param name="Transfer">The transfer's id.</param>
/// <param name="Offset">All bytes before it have arrived.</param>
/// <param name="Status">What to do next.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct SnapshotAck(TransferId Transfer, ulong Offset, SnapshotAckStatus Status);
