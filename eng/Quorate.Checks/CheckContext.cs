using System.Collections.Concurrent;

namespace Quorate.Checks;

/// <summary>One run of a check: its options, its folder and its clusters.</summary>
internal sealed class CheckContext : Arguments
{
    private readonly ConcurrentQueue<Cluster> _clusters = [];
    private readonly bool _mustBuild;
    private readonly string _name;

    public CheckContext(Command command, string[] words)
        : base(words)
    {
        (_name, Words) = (command.Name, words);
        Folder = Path.Combine(Checkout.Root, "artifacts", command.Name, $"{Environment.ProcessId}");
        IsShort = (command.Name == "all" || Commands.FaultChecks.Contains(command)) && Switch("--short");
        if (command.PortBase != 0)
        {
            var path = Text("--build", command.Name switch
            {
                "upgrade" => Text("--new", ""),
                "dotnext" => Path.Combine(Checkout.Root, "artifacts/package/server"),
                _ => "",
            });
            _mustBuild = path.Length == 0;
            Build = _mustBuild ? Build : Build.At(path);
            PortBase = Number("--port-base", command.PortBase);
        }
    }

    /// <summary>The options as they were given.</summary>
    public string[] Words { get; }

    /// <summary>
    /// Whether the check runs in its short form, which does less work and has no speed or latency limits.
    /// </summary>
    public bool IsShort { get; }

    public Build Build { get; } = Build.Release;

    public int PortBase { get; }

    /// <summary>Holds the nodes' directories and logs. It is deleted if the check passes.</summary>
    public string Folder { get; }

    /// <summary>
    /// Node flags that raise the election timeout for checks in their short form. Those checks run in parallel, so a
    /// stalled process or fsync could otherwise cause an election. A killed leader is still replaced at once.
    /// </summary>
    public string[] StableLeaderFlags => IsShort ? ["--election-timeout", "3000"] : [];

    public int Size(int full, int whenShort) => IsShort ? whenShort : full;

    public int Number(string name, int full, int whenShort) => Number(name, Size(full, whenShort));

    /// <summary>Returns the part of the check that <c>--only</c> selects, or all parts without that option.</summary>
    public string[] Parts(params string[] names) => Text("--only", "") switch
    {
        "" => names,
        var name when names.Contains(name) => [name],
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
        }
        catch (Exception e)
        {
            Console.WriteLine(e);
        }

        // Print the warnings first, because killing the nodes causes more of them.
        if (!passed)
        {
            PrintLastWarnings();
        }

        await Task.WhenAll(_clusters.Select(cluster => cluster.DisposeAsync().AsTask()));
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
