namespace Quorate.Checks;

/// <summary>
/// Checks that a healthy cluster stays quiet under everyday work: one fixed case (<see cref="OrdinaryRun"/>), or those
/// that seeds pick (<see cref="DrawnRun"/>). With <c>--old</c>, an earlier release does the same work for comparison,
/// and its problems do not fail the check.
/// </summary>
internal sealed class Ordinary(CheckContext context) : ICheck
{
    private readonly int _rounds = context.Number("--rounds", 5, whenShort: 1);
    private readonly string _old = context.Text("--old", "");
    private readonly int _firstSeed = context.Number("--seed", 0), _seeds = context.Number("--seeds", 1);

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.CommandAsync([.. SlowNetwork.Unshare, "true"], "needs Linux namespaces and ip.")
        ?? await Prerequisites.CommandAsync(["prometheus", "--version"], "needs prometheus.");

    public async Task<bool> RunAsync()
    {
        if (!SlowNetwork.IsInNamespace)
        {
            return await context.RerunUnderAsync(SlowNetwork.Unshare);
        }

        if (_firstSeed == 0)
        {
            await OrdinaryMachines.CreateNamesAsync(context.Folder);
            return await CompareAsync((name, build) => new OrdinaryRun(context, name, build, _rounds));
        }

        List<int> failed = [];
        foreach (var drawn in Enumerable.Range(_firstSeed, _seeds).Select(static seed => new DrawnCase(seed)))
        {
            Console.WriteLine($"\nSeed {drawn.Seed}: {drawn}");
            if (!await CompareAsync((name, build) => new DrawnRun(context, name, build, drawn)))
            {
                failed.Add(drawn.Seed);
            }
        }

        Console.WriteLine($"\nFailed seeds: {(failed is [] ? "none" : string.Join(", ", failed))}");
        return failed is [];
    }

    private async Task<bool> CompareAsync(Func<string, Build, IOrdinaryRun> create)
    {
        (string Name, Build Build)[] builds =
            _old.Length > 0 ? [("new", context.Build), ("old", Build.At(_old))] : [("new", context.Build)];
        List<IOrdinaryRun> runs = [];
        foreach (var (name, build) in builds)
        {
            runs.Add(create(name, build));
            await runs[^1].RunAsync();
        }

        PrintRow("", runs.Select(static run => run.Name));
        PrintRow("---", runs.Select(static _ => "--:"));
        foreach (var figure in runs.SelectMany(static run => run.Figures.Keys).Distinct())
        {
            PrintRow(figure, runs.Select(run => run.Figures.TryGetValue(figure, out var value) ? $"{value:F0}" : ""));
        }

        return runs[0].IsQuiet;
    }

    private static void PrintRow(string title, IEnumerable<string> cells) =>
        Console.WriteLine($"| {title} | {string.Join(" | ", cells)} |");
}
