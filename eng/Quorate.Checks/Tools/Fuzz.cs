namespace Quorate.Checks;

/// <summary>
/// Coverage-guided fuzzing of the parsers that face the network, with SharpFuzz and AFL++. It builds
/// tests/Quorate.Fuzz, instruments a copy under artifacts/fuzz, and runs each target for --seconds.
/// </summary>
internal sealed class Fuzz(CheckContext context) : ICheck
{
    private readonly int _seconds = Math.Max(1, context.Number("--seconds", 600));
    private readonly int _parallel = Math.Max(1, context.Number("--parallel", 2));
    private readonly string _targets = context.Text("--targets", "");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.CommandAsync(
        ["sh", "-c", "command -v afl-fuzz"],
        "afl-fuzz is not on PATH. Install AFL++, on Debian and Ubuntu with `sudo apt-get install afl++`.");

    public async Task<bool> RunAsync()
    {
        var harness = Path.Combine(context.Folder, "plain", Campaign.Harness);
        await Checkout.RunAsync(
            "dotnet", "build", "tests/Quorate.Fuzz", "--nologo", "-v", "quiet", "-p:RunAnalyzers=false");
        CopyHarness(Path.Combine(context.Folder, "plain"));
        CopyHarness(Path.Combine(context.Folder, "instrumented"));

        var known = (await Checkout.RunAsync("dotnet", harness, "list"))
            .Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var targets = _targets.Length == 0 ? known : [.. _targets.Split(',').Distinct()];
        if (targets.Except(known).FirstOrDefault() is { } unknown)
        {
            Console.Error.WriteLine($"fuzz: unknown target '{unknown}'. The targets are {string.Join(", ", known)}.");
            return false;
        }

        await Checkout.RunAsync("dotnet", harness, "instrument", Path.Combine(context.Folder, "instrumented"));
        Console.WriteLine($"Fuzzing {string.Join(", ", targets)} for {_seconds} s each in {context.Folder}");

        var failures = 0;
        await Parallel.ForEachAsync(
            targets, new ParallelOptions { MaxDegreeOfParallelism = _parallel }, async (target, _) =>
            {
                var (isClean, report) = await new Campaign(context.Folder, target).RunAsync(_seconds);
                Interlocked.Add(ref failures, isClean ? 0 : 1);
                Console.WriteLine($"{target}: {report}");
            });
        return failures == 0;
    }

    private static void CopyHarness(string target)
    {
        var source = Path.Combine(Checkout.Root, "tests", "Quorate.Fuzz", "bin", "Debug", "net10.0");
        foreach (var file in Directory.GetFiles(source, "*", SearchOption.AllDirectories))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, file));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            File.Copy(file, copy);
        }
    }
}
