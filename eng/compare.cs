#:project Quorate.Eng/Quorate.Eng.csproj
#:property PublishAot=false
// Measures two builds against each other, in turns on this machine, with the load generator of this checkout.
//
//   dotnet run eng/compare.cs -- --before DIR --after DIR [--seconds 5] [--rounds 5] [--keys 100000]
//
// DIR is a checkout with its Release build, the output of a build, or a folder with a published executable. Both
// clusters of three stay up and take turns: each build is started and warmed up once, and every turn after that sees
// code that is compiled; a cluster without load costs its heartbeats only. Who begins changes with each round, so that
// what drifts does not favour one of them. Nothing is kept. Exit code: 0 measured, 1 requests failed, 2 wrong options.

using System.Globalization;
using Quorate.Eng;

Build before, after;
int seconds, rounds, keys, portBase;
try
{
    var arguments = new Arguments(args);
    before = Build.In(arguments.Text("--before", ""));
    after = Build.In(arguments.Text("--after", ""));
    seconds = arguments.Number("--seconds", 5);
    rounds = Math.Max(1, arguments.Number("--rounds", 5));
    keys = arguments.Number("--keys", 100_000);
    portBase = arguments.Number("--port-base", 25_100);
    arguments.RefuseOthers();
}
catch (ArgumentException e)
{
    Console.Error.WriteLine($"compare: {e.Message}");
    return 2;
}

(string Mix, int Outstanding)[] rows =
[
    .. from mix in (string[])["put=100", "get=100"] from outstanding in (int[])[1, 64, 256] select (mix, outstanding),
];
var folder = Checkout.NewFolder("compare");
await using var beforeCluster = new Cluster(Path.Combine(folder, "before"), portBase, 3, before);
await using var afterCluster = new Cluster(Path.Combine(folder, "after"), portBase + 100, 3, after);
var load = await LoadTool.BuildAsync(beforeCluster);
Side[] sides =
[
    new("before", beforeCluster, load, [.. rows.Select(_ => new List<LoadReport>())]),
    new("after", afterCluster, load.For(afterCluster), [.. rows.Select(_ => new List<LoadReport>())]),
];
foreach (var side in sides)
{
    Directory.CreateDirectory(Path.Combine(folder, side.Name));
    await side.Cluster.StartAllAsync();
    await RunAsync(side, "put=100", 64, "--prefill");
    await RunAsync(side, "get=100", 64);
}

for (var round = 0; round < rounds; round++)
{
    for (var row = 0; row < rows.Length; row++)
    {
        foreach (var side in round % 2 == 0 ? sides : sides.Reverse())
        {
            side.Runs[row].Add(await RunAsync(side, rows[row].Mix, rows[row].Outstanding));
        }
    }
}

Print();
await beforeCluster.StopAllAsync();
await afterCluster.StopAllAsync();
Directory.Delete(folder, recursive: true);
return sides.Any(side => side.Runs.Any(runs => runs.Any(run => run.Errors > 0))) ? 1 : 0;

// One turn. What it wrote is compacted behind it, so that every turn finds as much history as the one before.
async Task<LoadReport> RunAsync(Side side, string mix, int outstanding, params string[] more)
{
    var run = await side.Load.RunAsync(
    [
        "--mix", mix, "--outstanding", Text(outstanding), "--seconds", Text(seconds), "--keys", Text(keys),
        "--value-bytes", "256", .. more,
    ]);
    var leader = await side.Cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
    await side.Cluster.Client.CompactAsync(leader.Url);
    return run;
}

void Print()
{
    Console.WriteLine($"Medians of {rounds} turns of {seconds} s each; the range is that of the rounds' own ratios.");
    Console.WriteLine();
    Console.WriteLine("| load | outstanding | before op/s | after op/s | after/before | range "
        + "| before p99 ms | after p99 ms | before CPU µs/op | after CPU µs/op | errors |");
    Console.WriteLine("|---|---|---|---|---|---|---|---|---|---|---|");
    for (var row = 0; row < rows.Length; row++)
    {
        var (was, now) = (sides[0].Runs[row], sides[1].Runs[row]);
        var ratios = was.Zip(now, (one, other) => other.PerSecond / one.PerSecond).Order().ToList();
        Console.WriteLine($"| {rows[row].Mix} | {rows[row].Outstanding} "
            + $"| {was.Median(run => run.PerSecond):N0} | {now.Median(run => run.PerSecond):N0} "
            + $"| {now.Median(run => run.PerSecond) / was.Median(run => run.PerSecond):F2} "
            + $"| {ratios[0]:F2} to {ratios[^1]:F2} "
            + $"| {was.Median(run => run.P99Ms):F2} | {now.Median(run => run.P99Ms):F2} "
            + $"| {was.Median(run => run.NodesMicrosecondsEach):F0} "
            + $"| {now.Median(run => run.NodesMicrosecondsEach):F0} "
            + $"| {was.Sum(run => run.Errors)}, {now.Sum(run => run.Errors)} |");
    }
}

static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

/// <summary>One of the two: its cluster, the tool that loads it, and what it gave, a list for each row.</summary>
internal sealed record Side(string Name, Cluster Cluster, LoadTool Load, List<LoadReport>[] Runs);
