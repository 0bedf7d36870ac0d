using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>Flips a bit in a chosen part of a running member's checkpoint, and finds the damage that is left.</summary>
internal static class StoreRot
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
        [FaultKind.ValueRotted, FaultKind.IndexRotted, FaultKind.RootRotted];

    /// <summary>
    /// Damages a value, an index or the newest checkpoint's metadata. Returns false if there is none.
    /// </summary>
    public static bool TryStrike(SimDisk disk, Member member, FaultKind kind, SimRandom random)
    {
        var probe = new StoreProbe(member);
        if (probe.Segments.Length == 0 || probe.Store.Snapshots.List() is not [var newest, ..])
        {
            return false;
        }

        var info = random.Pick(probe.Segments).Info;
        var file = kind == FaultKind.RootRotted
            ? disk.Find($"{FolderOf(probe)}/{SnapshotFormat.NameOf(newest.Last)}")!
            : FileOf(disk, probe, info);
        var (start, end) = kind switch
        {
            FaultKind.ValueRotted => (SegmentInfo.Magic.Length, info.IndexOffset),
            FaultKind.IndexRotted => (info.IndexOffset, file.Length),
            _ => (0, file.Length),
        };
        if (start == end)
        {
            return false;
        }

        var at = random.Between(start, end - 1);
        file.Rot(at, [(byte)(file.Cached[at] ^ (1 << random.Below(8)))]);
        return true;
    }

    /// <summary>
    /// Whether a member's state has a damaged index or live value, or may get one from a snapshot that is on its way.
    /// This reads the disk directly, so the member learns nothing from it.
    /// </summary>
    public static bool MayBeDamaged(SimDisk disk, Member member)
    {
        var probe = new StoreProbe(member);
        return probe.IsReceiving || probe.Store.Segments.Damaged.Count > 0
            || probe.Store.Snapshots.List().Any(root => root.Last.Index.Value > member.Machine.Applied.Index)
            || probe.Segments.Select(static segment => segment.Info)
                .Any(info => FileOf(disk, probe, info) is { IsRotted: true } file && IsDamaged(file, info));
    }

    public static SimInode FileOf(SimDisk disk, StoreProbe probe, SegmentInfo info) =>
        disk.Find($"{FolderOf(probe)}/{SnapshotFormat.SegmentNameOf(info.Id)}")
        ?? throw new CheckerException("Segments", $"segment {info.Id} is in use, but its file is gone");

    public static bool IsIntact(SimInode file, int offset, ValueId id) =>
        !file.IsUnreadable(offset, id.Length) && id.Matches(file.Cached.Slice(offset, id.Length));

    public static bool IsIndexIntact(SimInode file, SegmentInfo info) =>
        !file.IsUnreadable(info.IndexOffset, info.IndexBytes)
        && StateFormat.Checksum(0, file.Cached[info.IndexOffset..]) == info.IndexChecksum;

    private static bool IsDamaged(SimInode file, SegmentInfo info)
    {
        var index = file.Cached[info.IndexOffset..];
        var isDamaged = !IsIndexIntact(file, info);
        for (var (ordinal, offset) = (0, SegmentInfo.Magic.Length); ordinal < info.Rows && !isDamaged; ordinal++)
        {
            var row = SegmentRow.Read(index);
            isDamaged = !info.IsDead(ordinal) && !IsIntact(file, offset, ValueId.Of(row));
            index = index[row.Length..];
            offset += row.ValueLength;
        }

        return isDamaged;
    }

    private static string FolderOf(StoreProbe probe) => SimFileSystem.Normal(probe.Store.Snapshots.Location);
}
