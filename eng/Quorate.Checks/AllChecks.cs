using System.Diagnostics;

namespace Quorate.Checks;

/// <summary>Runs every fault check in its own process, so that a failed one leaves no load behind.</summary>
internal sealed class AllChecks(CheckContext context) : ICheck
{
    // Each night's soak has other settings.
    private static readonly int Day = DateOnly.FromDateTime(DateTime.UtcNow).DayNumber;

    // Short runs of the checks often wait for timers, so they run in parallel by default. Full runs enforce latency
    // limits, so each needs the whole machine.
    private readonly int _parallel = Math.Max(1, context.Number("--parallel", 1, whenShort: 3));
    private readonly string[] _names = context.Parts([.. Commands.FaultChecks.Select(command => command.Name)]);

    // For a caller that runs the soak check by itself.
    private readonly bool _omitsSoak = context.Switch("--without-soak");
    private readonly string _old = context.Text("--old", "");
    private readonly TimeSpan _limit = TimeSpan.FromMinutes(context.Size(120, whenShort: 10));
    private int _passed, _failed, _skipped;

    public async Task<bool> RunAsync()
    {
        var runs = from command in Commands.FaultChecks
                   where _names.Contains(command.Name)
                   from options in VariantsOf(command)
                   select (Command: command, Options: options);

        // The soak check keeps the default timeouts in its short form too, and the ordinary check tolerates no
        // warning about a slow member, so they run alone.
        foreach (var group in runs.GroupBy(run => run.Command.Name is "soak" or "ordinary" ? 1 : _parallel))
        {
            await Parallel.ForEachAsync(
                group,
                new ParallelOptions { MaxDegreeOfParallelism = group.Key },
                async (run, _) => Console.WriteLine(await RunAsync(run.Command, run.Options)));
        }

        Console.WriteLine($"{_passed} passed, {_failed} failed, {_skipped} skipped");
        return _failed == 0;
    }

    private string[][] VariantsOf(Command command) => command.Name switch
    {
        "upgrade" when _old.Length > 0 => [["--old", _old]],
        "ordinary" when !context.IsShort => [[], ["--seed", $"{Day}", "--seeds", "10"]],
        "rot" => [["--lone"], ["--cluster"]],
        "full-disk" => [[], ["--leader"]],
        "standby" when !context.IsShort && Needs.FindEtcdProgram("etcd") is { } etcd => [[], ["--etcd", etcd]],
        "soak" when _omitsSoak => [],
        "soak" when !context.IsShort =>
            [["--seed", $"{Day}"], ["--seed", $"{2 * Day}", "--nodes", "5", "--round-trip-ms", "160"]],

        // Without their time limits, these two add nothing to the leader kills and restarts of the soak check.
        "kill-leader" when context.IsShort && _names.Contains("soak") => [],
        "locks" when context.IsShort && _names.Contains("soak") => [["--only", "pause"]],
        "kill-leader" => [[], ["--in-order"]],
        "large-store" => [["--restore"]],
        _ => [[]],
    };

    private async Task<string> RunAsync(Command command, string[] options)
    {
        var name = string.Join(' ', [command.Name, .. options]);
        var switches = context.Words.Intersect(["--short", "--frequent-gc"]);
        string[] words = [.. options, "--build", context.Build.Executable, .. switches];
        if (await command.Create(new CheckContext(command, words)).FindSkipReasonAsync() is { } reason)
        {
            Interlocked.Increment(ref _skipped);
            return $"SKIPPED {name}: {reason}";
        }

        var clock = Stopwatch.StartNew();
        var process = new ChildProcess([.. Commands.Self, command.Name, .. words]);
        var exit = process.AwaitExitAsync(_limit);
        await ((Task)exit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var passed = exit.IsCompletedSuccessfully && await exit == 0;
        try
        {
            process.Dispose();
        }
        catch (UnexpectedExitException)
        {
            // The output, which is printed below, has the details.
            passed = false;
        }

        Interlocked.Increment(ref passed ? ref _passed : ref _failed);
        var time = $"{(exit.IsFaulted ? "timed out after " : "")}{clock.Elapsed.TotalSeconds:F0} s";
        return $"{(passed ? "passed" : "FAILED")} {name} ({time})"
            + (passed && context.IsShort ? "" : $"\n{process.Output}\n");
    }
}
