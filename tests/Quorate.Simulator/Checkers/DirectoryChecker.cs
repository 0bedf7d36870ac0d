using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// Checks on copies of a data directory that startup, <c>db verify</c> and <c>db salvage</c> agree, and that adding the
/// files of an earlier moment changes nothing. A second <c>rsync</c> without <c>--delete</c> leaves such a directory.
/// </summary>
internal sealed class DirectoryChecker(SimCluster cluster, SimRandom random)
{
    private const string Root = "/data";

    private (SimNode Node, SimDisk Disk, SimDisk Copy)? _earlier;
    private bool _checksNextCrash;

    /// <summary>Picks a machine, and copies its disk at a random moment within the given time.</summary>
    public void Begin(long withinUs) => cluster.Events.After(random.Between(0, withinUs), () =>
    {
        var node = random.Pick(cluster.Nodes);
        (_earlier, _checksNextCrash) = ((node, node.Disk, node.Disk.Copy()), true);
    });

    public void NodeEnded(SimNode node)
    {
        if (_checksNextCrash && node == _earlier?.Node)
        {
            _checksNextCrash = false;
            Check();
        }
    }

    /// <summary>Checks the directory that the machine would leave if its process were killed now.</summary>
    public void Check()
    {
        // The offline tools cannot read the tables of a feature level that exists only in the simulator.
        if (_earlier is not var (node, disk, earlier) || !node.HasDirectory
            || cluster.Checker.Features.HasRunMadeUpBuild)
        {
            return;
        }

        var served = Compare(node, node.Disk, hasStaleFiles: false);
        if (served is not null && disk == node.Disk)
        {
            var merged = disk.Copy();
            merged.AddMissing(earlier);
            var withStale = Compare(node, merged, hasStaleFiles: true);
            var isSame = withStale?.Last == served.Last && withStale.Vote == served.Vote
                && (node.IsDamaged || withStale.Keys.SetEquals(served.Keys));
            Demand(isSame, node, "stale files change what it serves");
        }
    }

    private static void Demand(bool holds, SimNode node, string what)
    {
        if (!holds)
        {
            throw new CheckerException("Directory", $"node {node.Number}: {what}");
        }
    }

    private static string Describe(KeyValue kv) =>
        $"{Convert.ToHexString(kv.Key.Span)} {kv.ModRevision} {kv.Lease} {Crc32C.Of(kv.Value.Span)}";

    private static HashSet<string> ReadKeys(StateMachine machine)
    {
        using var view = machine.OpenView();
        var keys = new HashSet<string>();
        foreach (var key in view.Range(new RangeQuery(default, KeyRange.FromKey) { KeysOnly = true }).Kvs)
        {
            try
            {
                keys.Add(Describe(view.Range(new RangeQuery(key.Key, default)).Kvs[0]));
            }
            catch (DamageException)
            {
                // A damaged value is not served.
            }
        }

        return keys;
    }

    private Served? Compare(SimNode node, SimDisk disk, bool hasStaleFiles)
    {
        var served = Start(node, disk);
        using var run = new SalvageRun(CopyOf(disk), Root, generation: null);
        var report = run.Report(backup: null, keepsUncertain: false);
        var found = string.Join("; ", report.Damage.Select(static one => $"{one}").Concat(report.Gaps));
        if (served is null)
        {
            Demand(!report.Intact, node, "startup rejects a directory in which verify finds nothing");
            return null;
        }

        // A crash can tear one of two copies, and a stale file can end in a torn write.
        var isClean = run.State.Losses.IsEmpty && (hasStaleFiles
            || report.Damage.All(static one => one.What.StartsWith("one of the two", StringComparison.Ordinal)));
        Demand(isClean || node.IsDamaged, node, $"verify objects to an undamaged directory: {found}");

        // Salvage gets further than startup if a checksum lets it restore the last frame.
        var last = run.State.Machine.Applied.Index;
        var saved = run.State.ReadHistory(keepsUncertain: false, isOutline: false, VersionSet.All)
            .Select(static one => one.Version).GroupBy(static version => Convert.ToHexString(version.Kv.Key.Span))
            .Select(static key => key.Last()).Where(static one => !one.IsDelete).Select(static one => Describe(one.Kv));
        var agrees = last == served.Last
            ? (node.IsDamaged ? served.Keys.IsSubsetOf(saved) : served.Keys.SetEquals(saved))
            : last > served.Last && !report.Intact && report.Gaps.Count == 0;
        Demand(agrees, node, $"startup serves {served.Keys.Count} keys at entry {served.Last}, but salvage saves "
            + $"{report.Keys} at entry {last}: {found}");
        return served;
    }

    // Returns what the member would serve once its whole log is committed, or null if it needs a peer's data.
    private Served? Start(SimNode node, SimDisk disk)
    {
        var seams = new MemberSeams
        {
            Files = CopyOf(disk),
            LogDisk = null!,
            Transport = null!,
            Random = random,
            Loggers = NullLoggerFactory.Instance,
        };
        try
        {
            var (directory, wal, group) = NodeStarter.Open(cluster.OptionsOf(node.Number), seams);
            using (directory)
            using (wal)
            using (var machine = group.Machine)
            {
                var (log, last) = (group.Log.Store, group.Snapshot?.Last ?? EntryId.Zero);
                if (log.TryGetTerm(last.Index, out var term) && term == last.Term)
                {
                    last = log.Last;
                    new LogReplay(machine).ApplyTo(log, last.Index);
                }

                return group.LastHeld > last
                    ? null
                    : new Served(last.Index.Value, group.Log.Recovered.HardState, ReadKeys(machine));
            }
        }
        catch (DamageException)
        {
            return null;
        }
    }

    private SimFileSystem CopyOf(SimDisk disk) =>
        new(disk.Copy(), new SimProcess(), new DiskFaults(random, new FaultTable()));

    private sealed record Served(ulong Last, HardState Vote, HashSet<string> Keys);
}
