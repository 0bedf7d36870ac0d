using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Damages the segments of all members at once, with flipped bits and unreadable blocks. Every live version with an
/// intact copy must be repaired on all members, and exactly those without one must be reported as lost. No member may
/// take itself out of service, unless its peers have compacted a value that it needs.
/// </summary>
internal sealed class SpreadDamage(SimCluster cluster, SimRandom random)
{
    private const int BlockBytes = 4096;
    private const int RevisionsPerKeeper = 200;
    private const long MeanPauseUs = 200_000;
    private const long RepairUs = 180_000_000;

    /// <summary>
    /// Injects damage while clients and other faults run, but leaves each version intact on at least one member.
    /// </summary>
    public void Begin()
    {
        if (cluster.Plan.Has(FaultKind.SeveralDamaged))
        {
            cluster.Events.After(random.Exponential(MeanPauseUs), () =>
            {
                if (cluster.IsFaulty)
                {
                    var node = random.Pick(cluster.Nodes);
                    Strike(node, mayLoseIndex: false, id => IsKeptElsewhere(node, id));
                    StrikeCurrentValues(node);
                    Begin();
                }
            });
        }
    }

    /// <summary>
    /// Damages an idle cluster, possibly hitting every copy of a value. Checks that exactly the values without an
    /// intact copy are reported as lost, and that the others are repaired.
    /// </summary>
    public void RequireExactLoss()
    {
        if (!cluster.Plan.Has(FaultKind.SeveralDamaged))
        {
            return;
        }

        cluster.RunUntil(() => cluster.Nodes.TrueForAll(TryCheckpoint), RepairUs, "checkpoint on every member");

        // A value cache could hold an intact copy of a value that is damaged on every disk. So if the members have
        // caches, check which values are lost only after the restart has emptied them.
        var keepsRunning = cluster.Plan.ValueCacheBytes == 0;
        var lost = StrikeAll(mayLoseIndex: keepsRunning);
        if (keepsRunning)
        {
            RequireRepairExcept(lost);
        }

        cluster.Nodes.ForEach(static node => node.Kill(withPower: true));
        cluster.Nodes.ForEach(static node => node.Start());
        RequireRepairExcept(lost);
    }

    /// <summary>
    /// Returns the members that are blocked until an operator steps in; see the limitations in docs/raft/corruption.md.
    /// Compaction can remove the last intact copy of a value that an unapplied entry needs. The blocked member then
    /// copies a peer's state, but that takes a quorum of members that are not blocked.
    /// </summary>
    public List<SimNode> FindStuckMembers()
    {
        if (!cluster.Plan.Has(FaultKind.SeveralDamaged) || !cluster.Nodes.TrueForAll(static node => node.IsUp))
        {
            return [];
        }

        var intact = cluster.Nodes.SelectMany(ListValues).Where(static value => value.IsIntact)
            .Select(static value => value.Id).ToHashSet();
        var compacted = cluster.Corrupter.CompactedRevision;
        var blocked = cluster.Nodes.FindAll(node => new StoreProbe(node.Member!) is { IsApplyBlocked: true } probe
            && probe.Store.Segments.Damaged.SelectMany(static file => file.Values).Any(value =>
                value.IsMissing && value.Id.Revision < compacted && !intact.Contains(value.Id)));
        return 2 * blocked.Count >= cluster.Nodes.Count ? blocked : [];
    }

    private static bool TryCheckpoint(SimNode node)
    {
        var (probe, machine) = (new StoreProbe(node.Member!), node.Member!.Machine);
        var isDone = probe.Checkpoint is null && probe.Store.Snapshots.List() is [var newest, ..]
            && newest.Last.Index.Value == machine.Applied.Index && machine.Stats.UnflushedBytes == 0;
        if (!isDone && probe.Checkpoint is null)
        {
            node.Enter(node.Process!, probe.Apply.WantSnapshot);
        }

        return isDone && !probe.Apply.HasWork && !probe.Apply.IsReclaimingDisk;
    }

    private static List<Stored> ListValues(SimNode node)
    {
        using var view = node.Member!.OpenView();
        using var versions = VersionCursor.ScanFromRow(view, row: 0);
        var (values, segments) = (new List<Stored>(), view.Root.Segments!);
        SimSegment? files = null;
        while (versions.MoveNext() && versions.Row < segments.TailStart)
        {
            var (segment, offset) = segments.Locate(versions.Row);
            files = files?.Info.Id == segment.Info.Id ? files : FilesOf(node, segment);
            var (file, at) = files.Locate(offset);
            values.Add(new Stored(versions.Id, segment.Info.Id, file, at, versions.SupersededAt is null));
        }

        return values.FindAll(static value => value.Id.Length > 0);
    }

    private static SimSegment FilesOf(SimNode node, Segment segment) =>
        new(node.Disk, new StoreProbe(node.Member!), segment);

    // A value file can be a hard link to a WAL file. Damage it only if the checkpoint covers all of that file, because
    // otherwise several members would lose their logs, which needs a manual recovery.
    private static bool MayDamage(SimNode node, SimInode file) =>
        node.Disk.FindInWal(file) is not { } path
        || node.LastWrittenTo(path) <= new StoreProbe(node.Member!).Store.Snapshots.List()[0].Last.Index;

    private static string? FindViolation(SimNode node, HashSet<ValueId> lost)
    {
        if (!node.IsUp)
        {
            return "is down";
        }

        var (probe, values) = (new StoreProbe(node.Member!), ListValues(node));
        var known = probe.Store.Segments.Damaged.SelectMany(static file => file.Values).ToList();
        var reported = known.Where(static value => value.State == RepairState.Lost).Select(static value => value.Id);
        if (!lost.SetEquals(reported))
        {
            return $"reports {reported.Count()} values as lost, but {lost.Count} have no copy";
        }

        // A repair normally rewrites the segment file, but not if the file also holds a lost value. In such a file, a
        // damaged value counts as repaired once the member has an intact copy in memory.
        var blocked = values.Where(value => lost.Contains(value.Id)).Select(static value => value.Segment).ToHashSet();
        var unrepaired = values.Find(value => !value.IsIntact && !lost.Contains(value.Id)
            && !(blocked.Contains(value.Segment) && known.Exists(one => one.Id == value.Id && one.Copy is not null)));
        return unrepaired is not null ? $"has not repaired {unrepaired.Id} in segment {unrepaired.Segment}"
            : Array.Find(probe.Segments, segment => !FilesOf(node, segment).IsIndexIntact)
                is { } damaged ? $"has not rewritten the index of segment {damaged.Info.Id}"
            : null;
    }

    private static void RequireReads(SimNode node, HashSet<ValueId> lost)
    {
        using var view = node.Member!.OpenView();
        using var versions = VersionCursor.ScanFromRow(view, row: 0);
        while (versions.MoveNext())
        {
            try
            {
                if (!versions.Id.Matches(versions.Read()))
                {
                    throw new CheckerException("Repair", $"node {node.Number} returns wrong bytes for {versions.Id}");
                }
            }
            catch (DamageException damage)
            {
                if (!lost.Contains(versions.Id))
                {
                    throw new CheckerException("Repair", $"node {node.Number} fails a read: {damage.What}");
                }
            }
        }
    }

    private bool IsKeptElsewhere(SimNode node, ValueId id) =>
        cluster.Nodes[(int)(id.Revision / RevisionsPerKeeper % cluster.Nodes.Count)] is { IsUp: true } keeper
        && keeper != node && keeper.Member!.Machine.CurrentRevision.Value >= id.Revision;

    // Damages the latest versions of keys, which random damage rarely hits. They matter because they are the only
    // values that are read when a log entry is applied.
    private void StrikeCurrentValues(SimNode node)
    {
        var values = node.IsUp && random.Chance(0.5)
            ? ListValues(node).FindAll(value =>
                value.IsCurrent && IsKeptElsewhere(node, value.Id) && MayDamage(node, value.File))
            : [];
        if (values.Count > 0)
        {
            values.ForEach(value => Flip(value.File, value.Offset + random.Below(value.Id.Length)));
            node.NoteRot(FaultKind.ValueRotted);
        }
    }

    // Damages segment files across the cluster, and returns the values that no member has an intact copy of.
    private HashSet<ValueId> StrikeAll(bool mayLoseIndex)
    {
        for (var left = random.Between(1, 6 * cluster.Nodes.Count); left > 0; left--)
        {
            Strike(random.Pick(cluster.Nodes), mayLoseIndex, static _ => true);
        }

        // Random damage rarely hits the same value on several members. So also pick a few values, and damage each of
        // them on every member, or on all but one.
        var copies = cluster.Nodes.ConvertAll(ListValues);
        for (var left = copies[0].Count == 0 ? 0 : random.Below(5); left > 0; left--)
        {
            var (id, spared) = (random.Pick(copies[0]).Id, random.Below(2 * copies.Count));
            foreach (var node in cluster.Nodes.Where(node => node.Number != spared))
            {
                if (copies[node.Number].Find(value => value.Id == id) is { } value && MayDamage(node, value.File))
                {
                    Flip(value.File, value.Offset + random.Below(id.Length));
                    node.NoteRot(FaultKind.SeveralDamaged);
                }
            }
        }

        var lost = copies.SelectMany(static values => values).Where(static value => !value.IsIntact)
            .CountBy(static value => value.Id).Where(damaged => damaged.Value == copies.Count)
            .Select(static damaged => damaged.Key).ToList();
        lost.ForEach(_ => cluster.Table.Count(FaultKind.ValueLost));
        return [.. lost];
    }

    // Damages a random segment. Startup can correct only one flipped bit in a segment's index. Worse damage to an index
    // is allowed only if mayLoseIndex is set, which means that the member has time to repair it before restarting.
    private void Strike(SimNode node, bool mayLoseIndex, Func<ValueId, bool> mayHit)
    {
        if (!node.IsUp || new StoreProbe(node.Member!).Segments is not [_, ..] segments)
        {
            return;
        }

        var segment = FilesOf(node, random.Pick(segments));
        var index = segment.Locate(segment.Info.IndexOffset);
        var (file, at) =
            segment.Locate(random.Below(random.Chance(0.8) ? segment.Info.IndexOffset : (int)segment.Info.FileBytes));
        var isBlock = !file.IsRotted && file.Length > BlockBytes && random.Chance(0.5);
        var (start, end) = isBlock ? (at & -BlockBytes, (at & -BlockBytes) + BlockBytes) : (at, at + 1);
        var hitsIndex = file == index.File && end > index.Offset;
        if (!MayDamage(node, file) || (hitsIndex && !mayLoseIndex && (isBlock || file.IsRotted))
            || ListValues(node).Exists(value => value.File == file
                && value.Offset < end && value.Offset + value.Id.Length > start && !mayHit(value.Id)))
        {
            return;
        }

        cluster.Trace(node, $"has bytes {start} to {end} of segment {segment.Info.Id} damaged");
        if (isBlock)
        {
            file.MakeUnreadable(start, end);
        }
        else
        {
            Flip(file, at);
        }

        node.NoteRot(isBlock ? FaultKind.BlockUnreadable : hitsIndex ? FaultKind.IndexRotted : FaultKind.ValueRotted);
    }

    private void Flip(SimInode file, int at) => file.Rot(at, [(byte)(file.Cached[at] ^ (1 << random.Below(8)))]);

    private void RequireRepairExcept(HashSet<ValueId> lost)
    {
        var untilUs = cluster.Events.Now + RepairUs;
        foreach (var node in cluster.Nodes)
        {
            while (FindViolation(node, lost) is { } violation)
            {
                if (cluster.Events.Now >= untilUs)
                {
                    throw new CheckerException("Repair", $"node {node.Number} {violation}");
                }

                cluster.RunFor(1_000_000);
            }

            RequireReads(node, lost);
        }
    }

    private sealed record Stored(ValueId Id, ulong Segment, SimInode File, int Offset, bool IsCurrent)
    {
        public bool IsIntact => SimSegment.IsIntact(File, Offset, Id);
    }
}
