#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Measures three real nodes on this machine with bench/Quorate.Load.
//
//   dotnet run eng/bench.cs -- [table] [--seconds 10] [--keep]
//   dotnet run eng/bench.cs -- million [--puts 1000000] [--keep]
//   dotnet run eng/bench.cs -- restart [--keys 1000000] [--keep]
//   dotnet run eng/bench.cs -- values [--puts 400] [--keep]
//
// restart: how long one node, and all three, take to be back with so many keys. values: a megabyte each, over one key.
// --build DIR measures another build, of a checkout or a published one; --keep writes the page to bench/results.
// Exit code: 0 measured (and within the bounds that the mode states), 1 a bound was exceeded, 2 wrong options.

using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;
using Quorate.Eng;

const long ResidentMax = 1L << 30;
const long LogMax = 256L << 20;

string mode, build;
int seconds, puts, keys, portBase;
bool keep;
try
{
    mode = args.Length > 0 && !args[0].StartsWith('-') ? args[0] : "table";
    var arguments = new Arguments(args.Skip(args.Length > 0 && args[0] == mode ? 1 : 0));
    seconds = arguments.Number("--seconds", 10);
    puts = arguments.Number("--puts", mode == "values" ? 400 : 1_000_000);
    keys = arguments.Number("--keys", mode == "restart" ? 1_000_000 : 100_000);
    build = arguments.Text("--build", "");
    portBase = arguments.Number("--port-base", 24_990);
    keep = arguments.Switch("--keep");
    arguments.RefuseOthers();
    if (mode is not ("table" or "million" or "restart" or "values"))
    {
        throw new ArgumentException($"'{mode}' is not table, million, restart or values.");
    }
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"bench: {e.Message}");
    return 2;
}

var folder = Checkout.NewFolder("bench");
if (build.Length == 0)
{
    await Checkout.RunAsync("./quorate", "--version");
}

await using var cluster = new Cluster(
    folder, portBase, nodes: 3, build.Length > 0 ? Build.In(build) : Build.OfThisCheckout());
var load = await LoadTool.BuildAsync(cluster);
var report = new Report(mode, keep);

var good = mode switch
{
    "million" => await MillionAsync(),
    "restart" => await RestartAsync(),
    "values" => await ValuesAsync(),
    _ => await TableAsync(),
};
report.End();
await cluster.DisposeAsync();
Directory.Delete(folder, recursive: true);
return good ? 0 : 1;

void Head(string title)
{
    report.Line($"# {title}");
    report.Line();
    report.Line($"Three nodes and the load on one machine: {RuntimeInformation.OSDescription}, "
        + $"{Environment.ProcessorCount} processors, .NET {Environment.Version}"
        + (mode == "values" ? "." : "; values of 256 bytes."));
    report.Line();
    report.Line($"`dotnet run eng/bench.cs -- {string.Join(' ', args)}`");
    report.Line();
}

string[] Load(int outstanding, string mix, params string[] more) =>
    ["--outstanding", Text(outstanding), "--mix", mix, "--keys", Text(keys), "--value-bytes", "256", .. more];

async Task<bool> TableAsync()
{
    Head("Throughput and latency");
    await cluster.StartAllAsync();
    await load.RunAsync(Load(64, "put=100", "--prefill", "--seconds", "5"));
    foreach (var mix in (string[])["put=100", "get=100", "put=50,get=50"])
    {
        report.Line($"## {mix}");
        report.Line();
        report.Line("| outstanding | op/s | p50 ms | p99 ms | p99.9 ms | syncs/s at the leader | puts per sync "
            + "| nodes' CPU per op, µs | processors busy | errors | limited by |");
        report.Line("|---|---|---|---|---|---|---|---|---|---|---|");
        foreach (var outstanding in (int[])[1, 16, 64, 256])
        {
            await RowAsync(mix, outstanding);
        }

        report.Line();
    }

    report.Line("The times are those of the puts where there are puts. \"Limited by the processor\": nodes and load "
        + "together keep more than 85 % of the processors busy; otherwise requests wait for syncs and hand-overs.");
    return true;
}

async Task RowAsync(string mix, int outstanding)
{
    var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
    var before = await SyncsAsync(leader);
    var run = await load.RunAsync(Load(outstanding, mix, "--seconds", Text(seconds)));
    var syncs = await SyncsAsync(leader) - before;
    var written = mix switch
    {
        "put=100" => run.Operations,
        "get=100" => 0,
        _ => run.Operations / 2,
    };
    var busy = run.ProcessorsBusy / Environment.ProcessorCount;
    report.Line($"| {outstanding} | {run.PerSecond:N0} | {run.P50Ms:F2} | {run.P99Ms:F2} | {run.P999Ms:F2} "
        + $"| {syncs / run.Seconds:N0} | {(syncs == 0 ? 0 : written / syncs):F1} | {run.NodesMicrosecondsEach:F0} "
        + $"| {run.ProcessorsBusy:F2} | {run.Errors} | {(busy > 0.85 ? "the processor" : "waiting")} |");
}

async Task<long> SyncsAsync(ClusterNode node) => (await cluster.Client.StatusAsync(node.Url))?.Syncs ?? 0;

async Task<bool> MillionAsync()
{
    const int step = 100_000;
    Head($"{puts:N0} puts over {keys:N0} keys, compacted every {step:N0}");
    await cluster.StartAllAsync();
    report.Line("| puts | op/s | p99 ms | resident now, MiB | log now, MiB | most resident, MiB | most log, MiB |");
    report.Line("|---|---|---|---|---|---|---|");
    await using var sampler = new Sampler(cluster);
    for (var done = 0; done < puts; done += step)
    {
        var run = await load.RunAsync(
            Load(64, "put=100", "--count", Text(Math.Min(step, puts - done)), "--seed", Text(done + 1)));
        var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        await cluster.Client.CompactAsync(leader.Url);
        report.Line($"| {done + step:N0} | {run.PerSecond:N0} | {run.P99Ms:F2} "
            + $"| {Each(node => node.ResidentBytes)} | {Each(node => node.LogBytes)} "
            + $"| {Mebibytes(sampler.LargestResidentBytes)} | {Mebibytes(sampler.LargestLogBytes)} |");
    }

    report.Line();
    var within = sampler.LargestResidentBytes.Max() < ResidentMax && sampler.LargestLogBytes.Max() < LogMax;
    report.Line($"Bounds: 1,024 MiB resident and 256 MiB of log for each node: {(within ? "kept" : "EXCEEDED")}.");
    return within;
}

async Task<bool> RestartAsync()
{
    Head($"Restart with {keys:N0} keys");
    await cluster.StartAllAsync();
    await load.RunAsync(Load(64, "put=100", "--prefill", "--seconds", "1"));
    report.Line("| | serves after, s | resident, MiB | data directories, MiB |");
    report.Line("|---|---|---|---|");
    Row("before", TimeSpan.Zero);

    var leader = await cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
    var one = cluster.Nodes.First(node => node != leader);
    await one.StopAsync();
    var clock = Stopwatch.StartNew();
    cluster.Start(one);
    await cluster.WaitForCaughtUpAsync(one, leader, TimeSpan.FromMinutes(5));
    var oneAfter = clock.Elapsed;
    Row($"one node, {one.Name}", oneAfter);

    await cluster.StopAllAsync();
    clock.Restart();
    await cluster.StartAllAsync();
    Row("all three, until the first write", clock.Elapsed);
    report.Line();
    report.Line($"Bound: 1.5 s for one node: {(oneAfter.TotalSeconds < 1.5 ? "kept" : "EXCEEDED")}.");
    return oneAfter.TotalSeconds < 1.5;

    void Row(string what, TimeSpan after) => report.Line(
        $"| {what} | {after.TotalSeconds:F2} | {Each(node => node.ResidentBytes)} | {Each(node => node.DataBytes)} |");
}

async Task<bool> ValuesAsync()
{
    Head($"{puts:N0} values of 1 MB over one key, at default settings");
    await cluster.StartAllAsync();
    report.Line("| values | taken | seconds | resident, MiB | log, MiB | data directories, MiB |");
    report.Line("|---|---|---|---|---|---|");
    var clock = Stopwatch.StartNew();
    var done = 0;
    for (var asked = 1; asked <= puts; asked++)
    {
        var value = new string((char)('a' + (asked % 26)), 1_000_000);
        var outcome = await cluster.Client.PutAsync(cluster.Nodes[asked % 3].Url, "large", value);
        done += outcome == Outcome.Acknowledged ? 1 : 0;
        if (asked % Math.Max(1, puts / 8) == 0)
        {
            report.Line($"| {asked} | {done} | {clock.Elapsed.TotalSeconds:F0} | {Each(node => node.ResidentBytes)} "
                + $"| {Each(node => node.LogBytes)} | {Each(node => node.DataBytes)} |");
        }
    }

    report.Line();
    report.Line("History is kept for an hour, so each value counts until the quota (2 GiB) refuses the next.");
    return true;
}

string Each(Func<ClusterNode, long> bytes) => Mebibytes([.. cluster.Nodes.Select(bytes)]);

static string Mebibytes(IReadOnlyList<long> bytes) => string.Join(", ", bytes.Select(each => Text((int)(each >> 20))));

static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);
