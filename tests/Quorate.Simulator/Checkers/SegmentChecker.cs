using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Checks that a healed cluster repairs damaged segments, and that each member has exactly the segment files that its
/// checkpoints or live state use. <see cref="SimFileSystem"/> checks that none is deleted or closed too early.
/// </summary>
internal sealed class SegmentChecker(SimCluster cluster)
{
    // The time allowed for repairs. The scrubber, which finds the damage, pauses for up to 30 s between scans.
    private const long RepairUs = 120_000_000;

    // Extra time allowed for deleting unused segment files. Watchers can still read history from them for 5 s after a
    // compaction.
    private const long WatchGraceUs = 6_000_000;

    /// <summary>Runs the cluster until the members have found and repaired their damaged store segment files.</summary>
    public void RequireRepair(IReadOnlyList<SimNode> core) => cluster.RunUntil(
        () => core.All(static node => !node.HasDamagedSegments()), RepairUs, "repair of the damaged segments");

    /// <summary>
    /// Runs the cluster until the members have deleted their unused segment files, or fails on a timeout.
    /// </summary>
    public void RequireNoLeak(IReadOnlyList<SimNode> members)
    {
        var allowedUs = WatchGraceUs + (20 * cluster.Plan.ElectionTimeoutUs);
        var untilUs = cluster.Events.Now + allowedUs;
        foreach (var node in members)
        {
            // After an I/O error, unused segment files remain until the next checkpoint, so request one.
            if (node.HasMetDiskError && FindMismatch(node) is not null)
            {
                node.Enter(node.Process!, new StoreProbe(node.Member!).Apply.WantSnapshot);
            }

            while (FindMismatch(node) is { } mismatch)
            {
                if (cluster.Events.Now >= untilUs)
                {
                    throw new CheckerException("Segments", $"node {node.Number} {mismatch}");
                }

                // Automatic compaction may still be catching up, and each of its steps starts a new grace period.
                var compacted = CompactRevisionOf(node);
                cluster.RunFor(cluster.Plan.ElectionTimeoutUs);
                if (CompactRevisionOf(node) != compacted)
                {
                    untilUs = cluster.Events.Now + allowedUs;
                }
            }
        }
    }

    private static Revision? CompactRevisionOf(SimNode node) =>
        node.Member?.Machine.Board.CurrentOrNull?.CompactRevision;

    private static string? FindMismatch(SimNode node) => !node.IsUp ? "is down" : node.Inspect(() =>
    {
        var probe = new StoreProbe(node.Member!);
        var roots = probe.Store.Snapshots;
        var files = node.Disk.List(SimFileSystem.Normal(roots.Location))
            .Select(SnapshotFormat.SegmentIdOf).OfType<ulong>().ToList();
        var held = probe.Segments.Select(static segment => segment.Info.Id).ToList();
        var listed = roots.List().Select(root => ListSegments(node, roots, root.Last)).ToList();

        // Only the live state and the newest checkpoint must have all their segment files. An older checkpoint may lack
        // some: while its metadata was unreadable, the node may have deleted them as unused.
        var missing = held.Union(listed.FirstOrDefault([])).Except(files).ToList();
        var leaked = files.Except(held).Except(listed.SelectMany(static ids => ids)).ToList();
        return missing.Count > 0 ? $"has lost the segments {string.Join(", ", missing)}"
            : leaked.Count > 0 ? $"has leaked the segments {string.Join(", ", leaked)}"
            : null;
    });

    private static List<ulong> ListSegments(SimNode node, SnapshotDirectory roots, EntryId root)
    {
        try
        {
            using var reader = roots.Open(root)!;
            return CheckpointRoot.ReadSegments(reader.ReadNext)?.ConvertAll(static segment => segment.Id) ?? [];
        }
        catch (DamageException damage) when (node.HasRotted(damage.Path))
        {
            return [];
        }
    }
}
