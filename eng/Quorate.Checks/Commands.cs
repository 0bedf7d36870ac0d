namespace Quorate.Checks;

/// <summary>The command line of this project and of the scripts in <c>eng</c>.</summary>
public static class Commands
{
    /// <summary>The checks that <c>all</c> runs, slowest first. Each does less work with <c>--short</c>.</summary>
    internal static readonly Command[] FaultChecks =
    [
        new("soak", 27_300, c => new Soak(c), "Run a production setup over slow links, through faults."),
        new("upgrade", 26_900, c => new Upgrade(c), "Upgrade a cluster from the previous release under load."),
        new("rot", 25_090, c => new Rot(c), "Damage each kind of file, in a cluster and on a lone node."),
        new("repair", 25_070, c => new Repair(c), "Repair one value of a large store, and measure the traffic."),
        new("memory", 25_950, c => new MemoryBudget(c), "Ask a node for far more memory than it has."),
        new("leases", 26_500, c => new LeaseExpiry(c), "Let leases expire while the leader changes."),
        new("crowds", 25_900, c => new Crowds(c), "Put keys beside crowds of watchers, leases and stalled clients."),
        new("large-store", 26_200, c => new LargeStore(c), "Serve a store that is larger than memory."),
        new("transactions", 26_700, c => new Serializability(c), "Run transactions during kills and partitions."),
        new("full-disk", 25_190, c => new FullDisk(c), "Fill a node's disk, and check that it recovers."),
        new("grow-and-shrink", 24_990, c => new GrowAndShrink(c), "Grow from one node to five and back under load."),
        new("security", 26_700, c => new Security(c), "Rotate certificates, and send bad logins, under load."),
        new("locks", 26_700, c => new LockRelease(c), "Acquire and release locks during kills and pauses."),
        new("contention", 26_700, c => new Contention(c), "Run many transactions on the same keys."),
        new("standby", 26_600, c => new Standby(c), "Mirror to a standby through kills and a compaction."),
        new("dumps", 26_800, c => new Dumps(c), "Load and save a dump that is larger than the shell's heap."),
        new("kill-leader", 24_890, c => new KillLeader(c), "Kill the leader under load, and measure failover."),
        new("kill-all", 24_790, c => new KillAll(c), "Kill all nodes under load, and look for lost writes."),
    ];

    /// <summary>The command line that starts this program in another process.</summary>
    internal static readonly string[] Self = ["dotnet", typeof(Commands).Assembly.Location];

    private static readonly Command[] All =
    [
        .. FaultChecks,
        new("all", 28_000, c => new AllChecks(c), "Run all of the above."),
        new("large-upload", 26_300, c => new LargeUpload(c), "Upload a backup that is larger than memory to S3."),
        new("bench", 24_990, c => new Bench(c), "Measure three nodes: table, million, restart or values."),
        new("background", 26_100, c => new Background(c), "Measure latency during background work."),
        new("dashboard", 26_800, c => new Dashboard(c), "Measure the dashboard with a large store."),
        new("mirror-lag", 26_600, c => new MirrorLag(c), "Measure a standby's lag at the source's full put rate."),
        new("dotnext", 27_100, c => new DotNext(c), "Measure Quorate beside a store on DotNext's Raft."),
        new("fuzz", 0, c => new Fuzz(c), "Fuzz the parsers that face the network."),
        new("mutants", 0, c => new Mutants(c), "Inject known bugs, and check that the tests catch them."),
    ];

    /// <summary>Returns the exit code: 0 passed, 1 failed, 2 invalid options or a missing prerequisite.</summary>
    public static async Task<int> RunAsync(string[] args)
    {
        if (Array.Find(All, command => command.Name == args.FirstOrDefault()) is not { } command)
        {
            Console.WriteLine("usage: dotnet run --project eng/Quorate.Checks -- COMMAND [OPTION ...] [--help]\n");
            Array.ForEach(All, one => Console.WriteLine($"  {one.Name,-17}{one.Summary}"));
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
