using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>The header of one group's part of a frame; see docs/format/wal.md for the layout.</summary>
internal readonly record struct FramePart
{
    public const int Bytes = 64;

    public GroupId Group { get; init; }

    /// <summary>The size of the group's records, including any <see cref="InstallMarker"/>.</summary>
    public int RecordBytes { get; init; }

    /// <summary>The last entry of the group that was durable before this frame.</summary>
    public EntryId Mark { get; init; }

    public HardState HardState { get; init; }

    public LogIndex CommitHint { get; init; }

    /// <summary>
    /// The entry before the first record. If there is no record, the group's last entry after this frame.
    /// </summary>
    public EntryId Base { get; init; }

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(target, Group.Value);
        BinaryPrimitives.WriteInt32LittleEndian(target[4..], RecordBytes);
        EntryIdBytes.Write(target[8..], Mark);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], HardState.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[32..], HardState.Vote.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[40..], CommitHint.Value);
        EntryIdBytes.Write(target[48..], Base);
    }

    public static FramePart Read(ReadOnlySpan<byte> source) => new()
    {
        Group = new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(source)),
        RecordBytes = BinaryPrimitives.ReadInt32LittleEndian(source[4..]),
        Mark = EntryIdBytes.Read(source[8..]),
        HardState = new HardState(
            new Term(BinaryPrimitives.ReadUInt64LittleEndian(source[24..])),
            new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(source[32..]))),
        CommitHint = new LogIndex(BinaryPrimitives.ReadUInt64LittleEndian(source[40..])),
        Base = EntryIdBytes.Read(source[48..]),
    };
}
