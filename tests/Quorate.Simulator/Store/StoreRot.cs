using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Simulates bit rot by flipping a bit in a running member's checkpoint, and checks for unrepaired damage.
/// </summary>
internal static class StoreRot
{
    public static IReadOnlyList<FaultKind> Kinds { get; } =
        [FaultKind.ValueRotted, FaultKind.IndexRotted, FaultKind.RootRotted];

    /// <summary>
    /// Damages a segment file's values, its index, or the newest checkpoint's metadata, depending on <c>kind</c>.
    /// Returns false if the member has no such data.
    /// </summary>
    public static bool TryStrike(SimDisk disk, Member member, FaultKind kind, SimRandom random)
    {
        var probe = new StoreProbe(member);
        if (probe.Segments.Length == 0 || probe.Store.Snapshots.List() is not [var newest, ..])
        {
            return false;
        }

        var segment = new SimSegment(disk, probe, random.Pick(probe.Segments));
        var root = disk.Find($"{probe.Folder}/{SnapshotFormat.NameOf(newest.Last)}")!;
        var (start, end) = kind switch
        {
            FaultKind.ValueRotted => (SegmentInfo.Magic.Length, segment.Info.IndexOffset),
            FaultKind.IndexRotted => (segment.Info.IndexOffset, (int)segment.Info.FileBytes),
            _ => (0, root.Length),
        };
        if (start == end)
        {
            return false;
        }

        var offset = random.Between(start, end - 1);
        var (file, at) = kind == FaultKind.RootRotted ? (root, offset) : segment.Locate(offset);
        file.Rot(at, [(byte)(file.Cached[at] ^ (1 << random.Below(8)))]);
        return true;
    }

    /// <summary>
    /// Whether the member's segment files may have a damaged index or a damaged live value. Also true while the member
    /// is receiving or installing a snapshot, which may contain such damage. This reads the simulated disk directly, so
    /// that the check does not make the member notice the damage.
    /// </summary>
    public static bool MayBeDamaged(SimDisk disk, Member member)
    {
        var probe = new StoreProbe(member);
        return probe.IsReceiving || probe.Store.Segments.Damaged.Count > 0
            || probe.Store.Snapshots.List().Any(root => root.Last.Index.Value > member.Machine.Applied.Index)
            || probe.Segments.Any(segment => new SimSegment(disk, probe, segment).IsDamaged());
    }
}
