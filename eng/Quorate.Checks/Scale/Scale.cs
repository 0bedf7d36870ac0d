using System.Runtime.InteropServices;

namespace Quorate.Checks;

/// <summary>
/// Runs the same operations on three members with a tenth of --keys keys and with all of them, and compares their time,
/// memory and effect on other clients. It fails if a request fails, an operation causes an election, a command is
/// silent for long, or time or memory grows more than twentyfold.
/// </summary>
internal sealed class Scale(CheckContext context) : ICheck
{
    private const int SizeRatio = 10, GrowthMax = 2 * SizeRatio;
    private const int KeysMin = SizeRatio * ScaleRun.KeysMin;

    // Four members, a backup, and one file or directory that is made from it.
    private const int DiskBytesPerKey = 2500;

    private static readonly TimeSpan SilenceMax = TimeSpan.FromSeconds(8);

    private readonly int _keys = Math.Max(KeysMin, context.Number("--keys", 10_000_000));
    private readonly bool _keep = context.Switch("--keep");

    public async Task<string?> FindSkipReasonAsync()
    {
        var artifacts = Directory.CreateDirectory(Path.Combine(Checkout.Root, "artifacts")).FullName;
        var (needed, free) = ((long)_keys * DiskBytesPerKey, new DriveInfo(artifacts).AvailableFreeSpace);
        return await Prerequisites.LinuxAsync()
            ?? (free < needed ? $"needs {needed / 1e9:F1} GB in {artifacts}, but {free / 1e9:F1} GB are free." : null);
    }

    public async Task<bool> RunAsync()
    {
        var small = await new ScaleRun(context, _keys / SizeRatio).RunAsync();
        var large = await new ScaleRun(context, _keys).RunAsync();
        List<StepGrowth> steps = [.. small.Zip(large, static (one, other) => new StepGrowth(one, other))];
        await ReportAsync(steps);
        if (_keep)
        {
            var chart = GrowthChart.Draw(steps, $"From {_keys / SizeRatio:N0} to {_keys:N0} keys");
            await File.WriteAllTextAsync(Path.Combine(Checkout.Root, GrowthChart.File), chart);
        }

        foreach (var step in small.Concat(large))
        {
            context.Require(step.FailedRequests == 0, $"{step.Name}: {step.FailedRequests} puts or gets failed.");
            context.Require(step.Elections == 0, $"{step.Name}: it caused an election.");
            context.Require(step.Silence <= SilenceMax, $"{step.Name}: it showed no progress for {step.Silence}.");
        }

        foreach (var step in steps)
        {
            context.Require(step.Time <= GrowthMax, $"{step.Name}: its time grew {step.Time:F0}-fold.");
            context.Require(step.Memory <= GrowthMax, $"{step.Name}: its memory grew {step.Memory:F0}-fold.");
        }

        return true;
    }

    private static string Cells(double small, double large, string format) => double.IsNaN(small + large)
        ? "| | "
        : $"{small.ToString(format)} | {large.ToString(format)} | {large / small:F1}";

    private async Task ReportAsync(List<StepGrowth> steps)
    {
        var report = new Report("scale", _keep);
        report.Line($"# Three members with {_keys / SizeRatio:N0} and {_keys:N0} keys");
        report.Line();
        report.Line($"`bench/scale {string.Join(' ', context.Words)}` on {await context.Build.ReadVersionAsync()}.");
        report.Line();
        report.Line($"The members, the commands and the load share one machine: {RuntimeInformation.OSDescription}, "
            + $"{Environment.ProcessorCount} processors. Keys have 16 bytes and values {ScaleRun.ValueBytes}. Each "
            + "figure is given for the smaller store, for the larger one, and as their ratio. Memory is the peak "
            + "anonymous memory of an offline command, or else of the largest member. The p99 is that of "
            + $"{StepMeter.Rate} puts and {StepMeter.Rate} linearizable gets per second, during the operation. `ls` "
            + $"and the revert run {ScaleRun.ShortRepeats} times in a row. The delete's times are medians of five.");
        report.Line();
        report.Line("| operation | s | s | × | MiB | MiB | × | put p99, ms | ms | × | get p99, ms | ms | × |");
        report.Line("|---|" + string.Concat(Enumerable.Repeat("--:|", 12)));
        foreach (var (small, large) in steps)
        {
            report.Line($"| {small.Name} | {Cells(small.Seconds, large.Seconds, "F2")} "
                + $"| {Cells(small.PeakBytes >> 20, large.PeakBytes >> 20, "N0")} "
                + $"| {Cells(small.PutP99Ms, large.PutP99Ms, "N0")} | {Cells(small.GetP99Ms, large.GetP99Ms, "N0")} |");
        }

        List<StepResult> all = [.. steps.SelectMany(static step => new[] { step.Small, step.Large })];
        report.Line();
        report.Line($"- Failed puts and gets: {all.Sum(static step => step.FailedRequests)}.");
        report.Line($"- Elections, apart from the restart of all members: {all.Sum(static step => step.Elections)}.");
        report.Line($"- The longest silence of a command: {all.Max(static step => step.Silence).TotalSeconds:F1} s.");
        report.End();
    }
}
