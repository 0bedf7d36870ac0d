using System.Runtime.InteropServices;
using Quorate.Instructions;
using Quorate.TestKit;

const string published = "artifacts/package/aot/quorate";
var help = $"""
    Counts the instructions per request of the native executable, and compares them with bench/results/instructions.md.
    It needs Linux, valgrind, gcc and binutils. To publish the executable: dotnet run eng/package.cs -- aot

      --only NAMES     these workloads, separated by commas
      --build PATH     the executable, with quorate.dbg next to it: {published}
      --profiles DIR   keep the profiles for callgrind_annotate, such as put-3 (the leader's) and put-3.follower1
      --keep           record the counts of all workloads instead of comparing them
      --method-order   record the methods that a node uses in {MethodOrder.OrderFile}, instead of counting
      --check-order    fail if that file lacks more than {MethodOrder.MissingPercentMax}% of them, instead of counting

    Workloads, by request and number of nodes:
      {string.Join("\n  ", Workload.All.Select(each => each.Name).Chunk(6).Select(names => string.Join(' ', names)))}

    Exit code: 0 passed, 1 a count is missing or has risen by more than {Results.RisePercentMax}%, 2 usage error.
    """;
if (args.Contains("--help"))
{
    Console.WriteLine(help);
    return 0;
}

string executable, profiles;
string[] only;
bool keep, recordsOrder, checksOrder;
try
{
    var arguments = new Arguments(args);
    only = arguments.Text("--only", "").Split(',', StringSplitOptions.RemoveEmptyEntries);
    executable = Path.GetFullPath(arguments.Text("--build", published));
    profiles = arguments.Text("--profiles", "");
    keep = arguments.Switch("--keep");
    recordsOrder = arguments.Switch("--method-order");
    checksOrder = arguments.Switch("--check-order");
    arguments.RefuseOthers();
    var hasCountOptions = keep || only.Length > 0 || profiles.Length > 0;
    var unknown = only.Except(Workload.All.Select(workload => workload.Name)).FirstOrDefault();
    var error = unknown is not null ? $"Unknown workload {unknown}."
        : keep && only.Length > 0 ? "--keep records all workloads, so it cannot be combined with --only."
        : recordsOrder && (hasCountOptions || checksOrder) ? "--method-order accepts only --build."
        : checksOrder && hasCountOptions ? "--check-order accepts only --build."
        : !File.Exists(executable) ? $"{executable} does not exist."
        : !File.Exists($"{executable}.dbg") ? $"The symbols are missing: {executable}.dbg does not exist."
        : null;
    if (error is not null)
    {
        throw new ArgumentException(error);
    }
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"instructions: {e.Message} (see bench/instructions --help)");
    return 2;
}

Workload[] workloads = [.. Workload.All.Where(workload => only.Length == 0 || only.Contains(workload.Name))];
var folder = Checkout.NewFolder("instructions");
profiles = Directory.CreateDirectory(profiles.Length > 0 ? profiles : Path.Combine(folder, "profiles")).FullName;
var callgrind = new Callgrind(folder);
var report = new Report("instructions", keep);
Dictionary<Workload, long> counts = [];
try
{
    if (recordsOrder)
    {
        await new MethodOrder(folder).RecordAsync(executable);
        Directory.Delete(folder, recursive: true);
        return 0;
    }

    if (checksOrder)
    {
        var isCurrent = await new MethodOrder(folder).CheckAsync(executable);
        Directory.Delete(folder, recursive: true);
        return isCurrent ? 0 : 1;
    }

    await WriteHeaderAsync();
    var build = await callgrind.PrepareAsync(executable);
    var certificates = await new Certificates(Build.At(executable), Path.Combine(folder, "certificates")).IssueAsync();
    foreach (var group in workloads.GroupBy(workload => (workload.Nodes, workload.IsSecure, workload.IsWatched)))
    {
        var (nodes, isSecure, _) = group.Key;
        await using var cluster = new Cluster(
            Path.Combine(folder, group.First().Name), Ports.TakeRow(30), nodes, build, isSecure ? certificates : null);

        // With its clock slowed down, a node may never finish a graceful shutdown.
        using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => cluster.KillAll());
        using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => cluster.KillAll());
        await using var counted = new CountedCluster(cluster, callgrind);
        await counted.StartAsync();
        foreach (var workload in group)
        {
            var cost = await counted.MeasureAsync(workload, profiles);
            counts[workload] = cost.Instructions;
            report.Line(Results.FormatRow(workload.Name, cost));
        }
    }
}
catch (Exception e)
{
    Console.Error.WriteLine($"instructions: Failed to measure. The nodes' logs are in {folder}.\n{e}");
    return 1;
}

Directory.Delete(folder, recursive: true);
report.End();
return keep || Compare() ? 0 : 1;

async Task WriteHeaderAsync()
{
    var version = await Build.At(executable).ReadVersionAsync();
    var valgrind = (await Checkout.RunAsync("valgrind", "--version")).Trim();
    report.Line("# Instructions per request");
    report.Line();
    report.Line($"`bench/instructions` on {version}, with {valgrind} on {RuntimeInformation.OSDescription}.");
    report.Line();
    report.Line("A workload's number is the cluster's size. Instructions and bytes are sums over all nodes.");
    report.Line();
    report.Line(Results.Header);
}

bool Compare()
{
    var page = Path.Combine(Checkout.Root, "bench", "results", "instructions.md");
    var results = new Results(File.Exists(page) ? File.ReadAllText(page) : "");
    var hasPassed = true;
    Console.WriteLine();
    foreach (var workload in workloads)
    {
        var comparison = results.Compare(workload.Name, counts[workload]);
        Console.WriteLine($"{workload.Name,-10} {comparison.Message}");
        hasPassed &= comparison.HasPassed;
    }

    return hasPassed;
}
