namespace Quorate.Checks;

/// <summary>The command line of this project and of the scripts in <c>eng</c>.</summary>
public static class Commands
{
    /// <summary>The checks that <c>all</c> runs, slowest first. Each does less work with <c>--short</c>.</summary>
    internal static readonly Command[] FaultChecks =
    [
        new("soak", c => new Soak(c), "Run a production setup over slow links, through faults."),
        new("ordinary", c => new Ordinary(c), "Reach every limit with everyday work, without an error or alert."),
        new("upgrade", c => new Upgrade(c), "Upgrade a cluster from the previous release under load."),
        new("large-store", c => new LargeStore(c), "Serve a store that is larger than memory."),
        new("memory", c => new MemoryBudget(c), "Ask a node for far more memory than it has."),
        new("standby", c => new Standby(c), "Mirror to a standby through kills, a compaction and data loss."),
        new("continuous-backup", c => new ContinuousBackup(c), "Merge changes that were saved through faults."),
        new("rot", c => new Rot(c), "Damage each kind of file, in a cluster and on a lone node."),
        new("crowds", c => new Crowds(c), "Put keys beside crowds of watchers, leases and stalled clients."),
        new("grow-and-shrink", c => new GrowAndShrink(c), "Grow from one node to five and back under load."),
        new("dumps", c => new Dumps(c), "Load and save a dump that is larger than the shell's heap."),
        new("security", c => new Security(c), "Rotate certificates, and send bad logins, under load."),
        new("contention", c => new Contention(c), "Run many transactions on the same keys."),
        new("full-disk", c => new FullDisk(c), "Fill a node's disk, and check that it recovers."),
        new("leases", c => new LeaseExpiry(c), "Let leases expire while the leader changes."),
        new("collections", c => new Collections(c), "Look up leases during frequent garbage collections."),
        new("transactions", c => new Serializability(c), "Run transactions during kills and partitions."),
        new("repair", c => new Repair(c), "Repair one value of a large store, and measure the traffic."),
        new("kill-leader", c => new KillLeader(c), "Kill the leader under load, and measure failover."),
        new("kill-all", c => new KillAll(c), "Kill all nodes under load, and look for lost writes."),
        new("locks", c => new LockRelease(c), "Acquire and release locks during kills and pauses."),
    ];

    /// <summary>The command line that starts this program in another process.</summary>
    internal static readonly string[] Self = ["dotnet", typeof(Commands).Assembly.Location];

    private static readonly Command[] All =
    [
        .. FaultChecks,
        new("all", c => new AllChecks(c), "Run all of the above."),
        new("large-upload", c => new LargeUpload(c), "Upload a backup that is larger than memory to S3."),
        new("bench", c => new Bench(c), "Measure three nodes: table, million, restart or values."),
        new("scale", c => new Scale(c), "Measure every operation on three nodes, with a store of two sizes."),
        new("background", c => new Background(c), "Measure latency during background work."),
        new("changes-cost", c => new ChangesCost(c), "Measure latency and uploads with continuous backups."),
        new("dashboard", c => new Dashboard(c), "Measure the dashboard with a large store."),
        new("mirror-lag", c => new MirrorLag(c), "Measure a standby's lag at the source's full put rate."),
        new("dotnext", c => new DotNext(c), "Measure Quorate beside a store on DotNext's Raft."),
        new("build-previous", _ => new BuildPreviousRelease(), "Build the release that upgrade starts from.",
            StartsNodes: false),
        new("fuzz", c => new Fuzz(c), "Fuzz the parsers that face the network.", StartsNodes: false),
        new("mutants", c => new Mutants(c), "Inject known bugs, and check that the tests catch them.",
            StartsNodes: false),
    ];

    /// <summary>Returns the exit code: 0 passed, 1 failed, 2 invalid options or a missing prerequisite.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        if (Array.Find(All, command => command.Name == args.FirstOrDefault()) is not { } command)
        {
            Console.WriteLine("usage: eng/check NAME [OPTION ...] [--help]\n");
            Array.ForEach(All, one => Console.WriteLine($"  {one.Name,-19}{one.Summary}"));
            return args is ["--help"] ? 0 : 2;
        }

        try
        {
            var context = new CheckContext(command, args[1..]);
            var check = command.Create(context);
            if (args.Contains("--help"))
            {
                Console.WriteLine($"{command.Summary} Options and their defaults:\n\n{context.Usage}");
                return 0;
            }

            context.RefuseOthers();
            if (await check.FindSkipReasonAsync() is { } reason)
            {
                Console.Error.WriteLine($"{command.Name}: {reason}");
                return 2;
            }

            return await context.RunAsync(check) ? 0 : 1;
        }
        catch (ArgumentException e)
        {
            Console.Error.WriteLine($"{command.Name}: {e.Message}");
            return 2;
        }
    }
}
