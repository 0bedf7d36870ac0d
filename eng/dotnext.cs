#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Measures Quorate beside a small store on DotNext's Raft (bench/Quorate.DotNextFront), in turns on this machine.
//
//   dotnet run eng/dotnext.cs -- [--build DIR] [--seconds 1] [--rounds 3] [--keys 1000] [--keep] [--http-peers]
//
// DIR is a checkout or a build; without it, what eng/package.cs made. --http-peers takes DotNext's HTTP transport
// instead of its TCP one. Who begins changes with each round, so that what drifts favours neither.
// Exit code: 0 measured, 1 requests failed, 2 wrong options.

using System.Xml.Linq;
using Quorate.Eng;

const string front = "bench/Quorate.DotNextFront";
const string package = "DotNext.AspNetCore.Cluster";

if (!Arguments.TryRead(args, "dotnext", arguments => (
    Build: Build.In(arguments.Text("--build", Path.Combine(Checkout.Root, "artifacts/package/server"))),
    Seconds: Math.Max(1, arguments.Number("--seconds", 1)),
    Rounds: Math.Max(1, arguments.Number("--rounds", 3)),
    Keys: Math.Max(1, arguments.Number("--keys", 1000)),
    PortBase: arguments.Number("--port-base", 27_100),
    Peers: arguments.Switch("--http-peers") ? "http" : "tcp",
    Keep: arguments.Switch("--keep")), out var options))
{
    return 2;
}

(string Kind, int Outstanding)[] rows =
[
    .. from kind in (string[])["put", "get"] from outstanding in (int[])[1, 64, 256] select (kind, outstanding),
];
await Checkout.RunAsync("dotnet", "build", front, "-c", "Release", "-v", "quiet", "--nologo");
var other = new Build(["dotnet", Path.Combine(Checkout.Root, front, "bin/Release/net10.0/Quorate.DotNextFront.dll")]);
var folder = Checkout.NewFolder("dotnext");
await using var quorate = new Cluster(Path.Combine(folder, "Quorate"), options.PortBase, 3, options.Build);
await using var dotNext = new Cluster(Path.Combine(folder, "DotNext"), options.PortBase + 100, 3, other);
dotNext.Flags = ["--peers", options.Peers];
var load = await LoadTool.BuildAsync(quorate);
Side[] sides =
[
    new("Quorate", quorate, [.. rows.Select(_ => new List<LoadReport>())]),
    new("DotNext", dotNext, [.. rows.Select(_ => new List<LoadReport>())]),
];
foreach (var side in sides)
{
    Directory.CreateDirectory(Path.Combine(folder, side.Name));
    await side.Cluster.StartAllAsync();
    await RunAsync(side, "put", 64, "--prefill");
    await RunAsync(side, "get", 64);
}

for (var round = 0; round < options.Rounds; round++)
{
    for (var row = 0; row < rows.Length; row++)
    {
        foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
        {
            side.Runs[row].Add(await RunAsync(side, rows[row].Kind, rows[row].Outstanding));
        }
    }
}

Print(new Report("beside-dotnext", options.Keep));
await Task.WhenAll(quorate.StopAllAsync(), dotNext.StopAllAsync());
if (sides.Any(side => side.Runs.Any(runs => runs.Any(run => run.Errors > 0))))
{
    Console.Error.WriteLine($"dotnext: requests failed; the nodes' logs are in {folder}");
    return 1;
}

Directory.Delete(folder, recursive: true);
return 0;

// One turn. Only Quorate keeps history: it is compacted, so that every turn finds as much as the one before.
async Task<LoadReport> RunAsync(Side side, string kind, int outstanding, params string[] more)
{
    var leader = await side.Cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
    var run = await load.For(side.Cluster).RunAtAsync($"127.0.0.1:{leader.ClientPort}",
    [
        "--mix", $"{kind}=100", "--outstanding", $"{outstanding}", "--seconds", $"{options.Seconds}",
        "--keys", $"{options.Keys}", "--value-bytes", "256", "--level", "consistent", .. more,
    ]);
    if (side.Cluster == quorate && kind == "put")
    {
        await quorate.Client.CompactAsync(leader.Url);
    }

    return run;
}

void Print(Report report)
{
    var version = XDocument.Load(Path.Combine(Checkout.Root, "Directory.Packages.props")).Descendants()
        .Single(element => element.Attribute("Include")?.Value == package).Attribute("Version")!.Value;
    report.Line("# Beside DotNext");
    report.Line();
    report.Line($"For orientation, by `eng/dotnext.cs`: Quorate beside `{front}`, a dictionary on");
    report.Line($"{package} {version} with its {options.Peers.ToUpperInvariant()} transport and an entry a put.");
    report.Line("Quorate answers a put when a majority has synced it. DotNext waits for the sync of its leader, not");
    report.Line("for those of its followers (seen in 6.12.1 by delaying their writes with strace).");
    report.Line("DotNext runs on the JIT, optimised from the start and without profiles.");
    report.Line($"Three nodes of each and the load share {Environment.ProcessorCount} processors and one disk.");
    report.Line($"Only the leader is asked; gets are linearizable; {options.Keys:N0} keys with values of 256 bytes.");
    report.Line("Both are asked over HTTP/1.1, which costs Quorate more than gRPC does.");
    report.Line($"Medians of {options.Rounds} turns of {options.Seconds} s each. Pairs are Quorate / DotNext.");
    report.Line();
    report.Line("| load | outstanding | a second | ratio | p50 ms | p99 ms | nodes' CPU µs/op | errors |");
    report.Line("|---|---|---|---|---|---|---|---|");
    for (var row = 0; row < rows.Length; row++)
    {
        var (ours, theirs) = (sides[0].Runs[row], sides[1].Runs[row]);
        string Pair(Func<LoadReport, double> of, string format) =>
            $"{ours.Median(of).ToString(format)} / {theirs.Median(of).ToString(format)}";
        report.Line($"| {rows[row].Kind} | {rows[row].Outstanding} | {Pair(run => run.PerSecond, "N0")} "
            + $"| {ours.Median(run => run.PerSecond) / theirs.Median(run => run.PerSecond):F2} "
            + $"| {Pair(run => run.P50Ms, "F2")} | {Pair(run => run.P99Ms, "F2")} "
            + $"| {Pair(run => run.NodesMicrosecondsEach, "N0")} "
            + $"| {ours.Sum(run => run.Errors)} / {theirs.Sum(run => run.Errors)} |");
    }

    report.End();
}

/// <summary>One of the two: its cluster, and what it gave, a list for each row.</summary>
internal sealed record Side(string Name, Cluster Cluster, List<LoadReport>[] Runs);
