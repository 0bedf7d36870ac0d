namespace Quorate.Checks;

/// <summary>
/// Checks that a healthy cluster stays quiet under everyday work: one fixed case (<see cref="OrdinaryRun"/>), or those
/// that seeds pick (<see cref="DrawnRun"/>). Each <c>--old</c> names an earlier release, which does the same work. Its
/// problems do not fail the check, but a lower <see cref="RunCost"/> does.
/// </summary>
internal sealed class Ordinary(CheckContext context) : ICheck
{
    private readonly int _rounds = context.Number("--rounds", 5, whenShort: 1);
    private readonly Build[] _earlier = [.. context.Texts("--old").Select(Build.At)];
    private readonly int _firstSeed = context.Number("--seed", 0), _seeds = context.Number("--seeds", 1);

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.CommandAsync([.. SlowNetwork.Unshare, "true"], "needs Linux namespaces and ip.")
        ?? (_firstSeed != 0 ? null
            : await Prerequisites.CommandAsync(["prometheus", "--version"], "needs prometheus."));

    public async Task<bool> RunAsync()
    {
        if (!SlowNetwork.IsInNamespace)
        {
            return await context.RerunUnderAsync(SlowNetwork.Unshare);
        }

        if (_firstSeed == 0)
        {
            await OrdinaryMachines.CreateNamesAsync(context.Folder);
            return await CompareAsync(
                new OrdinaryRun(context, "new", context.Build, _rounds),
                (name, build) => new OrdinaryRun(context, name, build, _rounds));
        }

        List<int> failed = [];
        foreach (var seed in Enumerable.Range(_firstSeed, _seeds))
        {
            var drawn = new DrawnCase(seed, context.IsShort);
            Console.WriteLine($"\nSeed {seed}: {drawn}");
            var run = new DrawnRun(context, "new", context.Build, drawn);
            if (!await CompareAsync(run, (name, build) => new DrawnRun(context, name, build, drawn, run.Threshold)))
            {
                failed.Add(seed);
            }
        }

        Console.WriteLine($"\nFailed seeds: {(failed is [] ? "none" : string.Join(", ", failed))}");
        return failed is [];
    }

    private async Task<bool> CompareAsync(IOrdinaryRun current, Func<string, Build, IOrdinaryRun> createEarlier)
    {
        await current.RunAsync();
        List<IOrdinaryRun> earlier = [];
        foreach (var (index, build) in _earlier.Index())
        {
            earlier.Add(createEarlier(_earlier.Length == 1 ? "old" : $"old{index + 1}", build));
            await RunEarlierAsync(earlier[^1], build);
        }

        PrintTable([current, .. earlier]);
        var regressions = earlier
            .SelectMany(run => current.Cost.FindRegressions(run.Cost).Select(one => $"WORSE than {run.Name}: {one}"))
            .ToList();
        regressions.ForEach(Console.WriteLine);
        return current.IsQuiet && regressions is [];
    }

    private static async Task RunEarlierAsync(IOrdinaryRun run, Build build)
    {
        Console.WriteLine($"{run.Name} is {build.Executable}. Its violations do not fail the check.");
        try
        {
            await run.RunAsync();
        }
        catch (Exception e)
        {
            Console.WriteLine($"{run.Name} did not finish: {e.Message}");
        }
    }

    private static void PrintTable(IOrdinaryRun[] runs)
    {
        PrintRow("", runs.Select(static run => run.Name));
        PrintRow("---", runs.Select(static _ => "--:"));
        PrintRow("rejected requests", runs.Select(static run => $"{run.Cost.Rejected}"));
        PrintRow("written to disk, MiB", runs.Select(static run =>
            run.Cost.WrittenBytes is { } bytes ? $"{bytes >> 20}" : "did not finish"));
        foreach (var figure in runs.SelectMany(static run => run.Figures.Keys).Distinct())
        {
            PrintRow(figure, runs.Select(run => run.Figures.TryGetValue(figure, out var value) ? $"{value:F0}" : ""));
        }
    }

    private static void PrintRow(string title, IEnumerable<string> cells) =>
        Console.WriteLine($"| {title} | {string.Join(" | ", cells)} |");
}
