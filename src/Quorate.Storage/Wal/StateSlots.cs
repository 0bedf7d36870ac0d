using System.Buffers.Binary;
using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// One record of the <c>slots</c> file: the number and hash of a durable WAL frame, and each Raft group's state as of
/// that frame.
/// </summary>
internal readonly record struct SlotState(ulong Number, ulong Hash, GroupState[] Groups)
{
    /// <summary>
    /// The id of the frame's segment, or 0 if it is not recorded. A writer that records it also writes a slot for the
    /// first frame of each segment, which releases up to 0.2.0 do not.
    /// </summary>
    public ulong Segment { get; init; }

    /// <summary>Whether the other slot is invalid, and so may have held a newer state.</summary>
    public bool MayBeOutdated { get; init; }
}

/// <summary>A group's last durable entry, term and vote.</summary>
internal readonly record struct GroupState(GroupId Group, EntryId Last, HardState HardState)
{
    public const int Bytes = 40;

    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteUInt32LittleEndian(target, Group.Value);
        EntryIdBytes.Write(target[8..], Last);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], HardState.Term.Value);
        BinaryPrimitives.WriteUInt64LittleEndian(target[32..], HardState.Vote.Value);
    }

    public static GroupState Read(ReadOnlySpan<byte> source) => new(
        new GroupId(BinaryPrimitives.ReadUInt32LittleEndian(source)),
        EntryIdBytes.Read(source[8..]),
        new HardState(
            new Term(BinaryPrimitives.ReadUInt64LittleEndian(source[24..])),
            new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(source[32..]))));
}

/// <summary>
/// A small file that detects a truncated WAL. It names a WAL frame that is already durable, so a log that ends before
/// that frame must be damaged. The file is updated when the term or vote changes, when a segment begins and when the
/// log becomes idle. Updates alternate between its two blocks (slots). See docs/format/wal.md.
/// </summary>
internal sealed class StateSlots : IDisposable
{
    public const string Name = "slots";

    private const int BlockBytes = 4096;
    private const int GroupsOffset = 40;

    private readonly IFile _file;
    private readonly uint _crcStart;
    private ulong _sequence;

    private StateSlots(IFile file, uint crcStart, ulong sequence, SlotState newest)
    {
        _file = file;
        _crcStart = crcStart;
        _sequence = sequence;
        Newest = newest;
    }

    public IFile File => _file;

    /// <summary>The content of the newest valid slot at the time the file was opened.</summary>
    public SlotState Newest { get; }

    /// <summary>Whether one of the file's two slots was damaged: neither valid nor all zeros.</summary>
    public bool IsOneBad { get; private init; }

    private static ReadOnlySpan<byte> Magic => "QWALSLOT"u8;

    /// <summary>Creates the file with one slot, which records that no frame has been written yet.</summary>
    public static void Create(IFileSystem files, string directory, LogIdentity identity)
    {
        var blocks = new byte[2 * BlockBytes];
        var nothing = new SlotState(Number: 0, Hash: 0, Groups: []);
        Encode(blocks.AsSpan(BlockBytes), sequence: 1, nothing, identity.CrcStart());
        AtomicFile.Write(files, directory, Name, blocks);
    }

    public static StateSlots Open(IFileSystem files, string directory, LogIdentity identity)
    {
        var path = Path.Join(directory, Name);
        var blocks = ReadBlocks(files, path);
        var crcStart = identity.CrcStart();
        var isFirstValid = TryDecode(blocks, block: 0, crcStart, out var firstSequence, out var firstState);
        var isSecondValid = TryDecode(blocks, block: 1, crcStart, out var secondSequence, out var secondState);
        if (!isFirstValid && !isSecondValid)
        {
            throw new DamageException(path, 0, "neither of the two slots is valid");
        }

        // Use the newest valid slot. A crash leaves at least one valid, because the two are never written together.
        var firstIsNewer = isFirstValid && (!isSecondValid || firstSequence > secondSequence);
        var sequence = firstIsNewer ? firstSequence : secondSequence;
        var areBothValid = isFirstValid && isSecondValid;

        // If both slots are valid, overwrite the newer one next: it may never have been synced, so the older one may be
        // the only durable copy. Writes alternate between the slots by sequence number, so skip one number.
        return new StateSlots(
            files.Open(path, writable: true),
            crcStart,
            areBothValid ? sequence + 1 : sequence,
            (firstIsNewer ? firstState : secondState) with { MayBeOutdated = !areBothValid })
        {
            IsOneBad = IsBad(blocks, block: 0, isFirstValid) || IsBad(blocks, block: 1, isSecondValid),
        };
    }

    /// <summary>
    /// Returns a write that stores the state in the next slot. Run that write only after the WAL frame that the state
    /// refers to is durable.
    /// </summary>
    public SyncedWrite Next(SlotState state)
    {
        _sequence++;
        var block = new byte[BlockBytes];
        Encode(block, _sequence, state, _crcStart);
        return new SyncedWrite(_file, (long)(_sequence % 2) * BlockBytes, block);
    }

    public void Dispose() => _file.Dispose();

    // A slot that is all zeros is not damaged: in a new file, only one of the two slots has been written.
    private static bool IsBad(ReadOnlySpan<byte> blocks, int block, bool isWhole) =>
        !isWhole && blocks.Length >= (block + 1) * BlockBytes
        && blocks.Slice(block * BlockBytes, BlockBytes).ContainsAnyExcept((byte)0);

    private static byte[] ReadBlocks(IFileSystem files, string path)
    {
        using var file = files.Open(path, writable: false);
        return DamageCheck.ReadAll(file);
    }

    private static void Encode(Span<byte> target, ulong sequence, SlotState state, uint crcStart)
    {
        Magic.CopyTo(target);
        BinaryPrimitives.WriteUInt64LittleEndian(target[8..], sequence);
        BinaryPrimitives.WriteUInt64LittleEndian(target[16..], state.Number);
        BinaryPrimitives.WriteUInt64LittleEndian(target[24..], state.Hash);
        BinaryPrimitives.WriteInt32LittleEndian(target[32..], state.Groups.Length);
        var segment = state.Segment <= uint.MaxValue ? (uint)state.Segment : 0;
        BinaryPrimitives.WriteUInt32LittleEndian(target[36..], segment);
        var at = GroupsOffset;
        foreach (var group in state.Groups)
        {
            group.Write(target[at..]);
            at += GroupState.Bytes;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(target[at..], ChecksumOf(target[..at], crcStart));
    }

    private static uint ChecksumOf(ReadOnlySpan<byte> block, uint crcStart) =>
        Crc32C.Finish(Crc32C.Append(crcStart, block));

    private static bool TryDecode(
        ReadOnlySpan<byte> blocks, int block, uint crcStart, out ulong sequence, out SlotState state)
    {
        sequence = 0;
        state = default;
        if (blocks.Length < (block + 1) * BlockBytes)
        {
            return false;
        }

        var source = blocks.Slice(block * BlockBytes, BlockBytes);
        var count = BinaryPrimitives.ReadUInt32LittleEndian(source[32..]);
        if (!source.StartsWith(Magic) || count > GroupId.CountMax)
        {
            return false;
        }

        var end = GroupsOffset + ((int)count * GroupState.Bytes);
        if (ChecksumOf(source[..end], crcStart) != BinaryPrimitives.ReadUInt32LittleEndian(source[end..]))
        {
            return false;
        }

        sequence = BinaryPrimitives.ReadUInt64LittleEndian(source[8..]);
        state = new SlotState(
            BinaryPrimitives.ReadUInt64LittleEndian(source[16..]),
            BinaryPrimitives.ReadUInt64LittleEndian(source[24..]),
            ReadGroups(source[GroupsOffset..end]))
        {
            Segment = BinaryPrimitives.ReadUInt32LittleEndian(source[36..]),
        };
        return true;
    }

    private static GroupState[] ReadGroups(ReadOnlySpan<byte> source)
    {
        var groups = new GroupState[source.Length / GroupState.Bytes];
        for (var i = 0; i < groups.Length; i++)
        {
            groups[i] = GroupState.Read(source[(i * GroupState.Bytes)..]);
        }

        return groups;
    }
}
