using System.Collections.Concurrent;
using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>One run of a check: its options, its folder, its clusters and its failures.</summary>
internal sealed class CheckContext : Arguments
{
    // Each process runs one check, so it needs one port range. "all" creates other contexts only for skip reasons.
    private static readonly Lazy<int> FreePorts = new(static () => Ports.TakeRow(200));

    private readonly ConcurrentQueue<Cluster> _clusters = [];
    private readonly ConcurrentQueue<string> _failures = [];
    private readonly bool _mustBuild, _isFaultCheck;
    private readonly int _portBase;
    private readonly string _name;

    public CheckContext(Command command, string[] words)
        : base(words)
    {
        (_name, Words, _isFaultCheck) = (command.Name, words, Commands.FaultChecks.Contains(command));
        Folder = Path.Combine(Checkout.Root, "artifacts", command.Name, $"{Environment.ProcessId}");
        IsShort = (command.Name == "all" || _isFaultCheck) && Switch("--short");
        if (command.StartsNodes)
        {
            var path = Text("--build", command.Name switch
            {
                "upgrade" => Text("--new", ""),
                "dotnext" => Path.Combine(Checkout.Root, "artifacts/package/server"),
                _ => "",
            });
            _mustBuild = path.Length == 0;
            Build = _mustBuild ? Build : Build.At(path);
            Build = Switch("--frequent-gc") ? Build.WithFrequentCollections() : Build;
            _portBase = Number("--port-base", 0);
        }
    }

    /// <summary>The options as they were given.</summary>
    public string[] Words { get; }

    /// <summary>
    /// Whether the check runs in its short form, which does less work and has no speed or latency limits.
    /// </summary>
    public bool IsShort { get; }

    public Build Build { get; } = Build.Release;

    /// <summary>The first of 200 ports: <c>--port-base</c>, or else a free range.</summary>
    public int PortBase => _portBase != 0 ? _portBase : FreePorts.Value;

    /// <summary>Holds the nodes' directories and logs. It is deleted if the check passes.</summary>
    public string Folder { get; }

    /// <summary>
    /// Node flags that raise the election timeout for checks in their short form. Those checks run in parallel, so a
    /// stalled process or fsync could otherwise cause an election. A killed leader is still replaced at once.
    /// </summary>
    public string[] StableLeaderFlags => IsShort ? ["--election-timeout", "3000"] : [];

    public int Size(int full, int whenShort) => IsShort ? whenShort : full;

    public int Number(string name, int full, int whenShort) => Number(name, Size(full, whenShort));

    /// <summary>Returns the parts that <c>--only A,B</c> selects, or all parts without that option.</summary>
    public string[] Parts(params string[] names) => Text("--only", "") switch
    {
        "" => names,
        var list when list.Split(',') is var chosen && chosen.All(names.Contains) => [.. names.Intersect(chosen)],
        _ => throw new ArgumentException($"--only accepts {string.Join(", ", names)}."),
    };

    /// <summary>A cluster that is not started yet. It is killed when the check ends, if not before.</summary>
    public Cluster NewCluster(
        int nodes, string subfolder = "", int portOffset = 0, Build? build = null, Certificates? certificates = null)
    {
        var cluster = new Cluster(
            Path.Combine(Folder, subfolder), PortBase + portOffset, nodes, build ?? Build, certificates);
        _clusters.Enqueue(cluster);
        return cluster;
    }

    /// <summary>Runs the same check in a child process, under a command such as <c>unshare</c>.</summary>
    public Task<bool> RerunUnderAsync(string[] wrapper)
    {
        string[] built = _mustBuild ? ["--build", Build.Executable] : [];
        return Checkout.RunAttachedAsync([.. wrapper, .. Commands.Self, _name, .. Words, .. built]);
    }

    /// <summary>Fails the check unless the condition holds. The current step continues.</summary>
    public void Require(bool condition, string failure)
    {
        if (!condition)
        {
            _failures.Enqueue(failure);
        }
    }

    /// <summary>
    /// Starts the loads on a running cluster, and runs the steps until one fails. Then stops the loads, verifies them
    /// and compares the members' hashes. Returns whether the check has passed so far.
    /// </summary>
    public async Task<bool> RunStepsAsync(Cluster cluster, ClusterLoad[] loads, params IEnumerable<Step> steps)
    {
        var (clock, failures) = (Stopwatch.StartNew(), _failures.Count);
        Array.ForEach(loads, static load => load.Start());
        try
        {
            await Task.WhenAll(loads.Select(static load => load.WaitForMoreAsync(1)));
            foreach (var step in steps.TakeWhile(_ => _failures.Count == failures))
            {
                Console.WriteLine($"{clock.Elapsed.TotalSeconds,6:F1} s  {step.Name}");
                await step.Run();
            }
        }
        finally
        {
            // A load's own exception must not hide a step's. VerifyAsync throws it again.
            await Task.WhenAll(loads.Select(static load => load.StopAsync()))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        foreach (var load in loads)
        {
            var (passed, summary) = await load.VerifyAsync();
            Console.WriteLine(summary);
            Require(passed, summary.Split('\n')[0]);
        }

        await (_failures.IsEmpty ? RequireEqualHashesAsync(cluster) : Task.CompletedTask);
        return _failures.IsEmpty;
    }

    /// <summary>Compares the members' hashes at the same index, with the given loads paused.</summary>
    public async Task RequireEqualHashesAsync(Cluster cluster, params ClusterLoad[] paused)
    {
        Array.ForEach(paused, static load => load.Pause());
        Require(await cluster.HashesAgreeAsync(TimeSpan.FromMinutes(2)), "The hashes differ at an equal index.");
        Array.ForEach(paused, static load => load.Resume());
    }

    public async Task<bool> RunAsync(ICheck check)
    {
        var passed = false;
        DeleteFolder();
        try
        {
            if (_mustBuild)
            {
                await Checkout.BuildAsync("src/Quorate.Cli");
            }

            passed = await check.RunAsync();
            Require(
                !passed || !_isFaultCheck || _clusters.All(static cluster => cluster.Faults == cluster.VerifiedFaults),
                $"A node was killed or paused outside a verified history. Add {nameof(Registers)} to the loads.");
        }
        catch (Exception e)
        {
            Console.WriteLine(e);
        }

        foreach (var (failure, count) in _failures.CountBy(static failure => failure).Take(20))
        {
            Console.WriteLine($"FAILED{(count > 1 ? $" {count} times" : "")}: {failure}");
            passed = false;
        }

        // Print the warnings first, because killing the nodes causes more of them.
        if (!passed)
        {
            PrintLastWarnings();
        }

        try
        {
            await Task.WhenAll(_clusters.Select(cluster => cluster.DisposeAsync().AsTask()));
        }
        catch (UnexpectedExitException e)
        {
            Console.WriteLine($"FAILED: {e.Message}");
            passed = false;
        }

        if (passed && !_clusters.IsEmpty)
        {
            DeleteFolder();
        }
        else if (!passed && Directory.Exists(Folder))
        {
            Console.WriteLine($"FAILED. The logs and data are in {Folder}.");
        }

        return passed;
    }

    // Prints the nodes' last warnings, because CI does not keep their log files. Lines without a log level are
    // included, because startup errors and crashes have no level.
    private void PrintLastWarnings()
    {
        const int LinesPerNode = 5, ColumnsMax = 300;
        foreach (var node in _clusters.SelectMany(static cluster => cluster.AllNodes))
        {
            var warnings = node.ReadLog().Where(static line =>
                line.Split(' ', 3) is not (["", ..] or [_, "info" or "debug" or "trace", _]));
            foreach (var line in warnings.TakeLast(LinesPerNode))
            {
                Console.WriteLine(
                    $"  {Path.GetRelativePath(Folder, node.Data)} | {line[..Math.Min(line.Length, ColumnsMax)]}");
            }
        }
    }

    private void DeleteFolder()
    {
        if (Directory.Exists(Folder))
        {
            Directory.Delete(Folder, recursive: true);
        }
    }
}
