namespace Quorate.Checks;

/// <summary>
/// Checks that a healthy cluster stays quiet under everyday work; see <see cref="OrdinaryRun"/>. With <c>--old</c>, an
/// earlier release does the same work for comparison, and its problems do not fail the check.
/// </summary>
internal sealed class Ordinary(CheckContext context) : ICheck
{
    private readonly int _rounds = context.Number("--rounds", 5, whenShort: 1);
    private readonly string _old = context.Text("--old", "");

    public async Task<string?> FindSkipReasonAsync() =>
        await Prerequisites.CommandAsync([.. SlowNetwork.Unshare, "true"], "needs Linux namespaces and ip.")
        ?? await Prerequisites.CommandAsync(["prometheus", "--version"], "needs prometheus.");

    public async Task<bool> RunAsync()
    {
        if (!SlowNetwork.IsInNamespace)
        {
            return await context.RerunUnderAsync(SlowNetwork.Unshare);
        }

        await OrdinaryMachines.CreateNamesAsync(context.Folder);
        List<OrdinaryRun> runs = [new(context, "new", context.Build, _rounds)];
        if (_old.Length > 0)
        {
            runs.Add(new(context, "old", Build.At(_old), _rounds));
        }

        foreach (var run in runs)
        {
            await run.RunAsync();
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
