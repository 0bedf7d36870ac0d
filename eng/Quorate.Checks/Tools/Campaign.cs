using System.Diagnostics;
using System.Globalization;

namespace Quorate.Checks;

/// <summary>One run of afl-fuzz on one target.</summary>
internal sealed class Campaign(string folder, string target)
{
    public const string Harness = "Quorate.Fuzz.dll";

    // AFL reports a hang if one input takes this long. This is long enough for the fuzzed process to restart on a busy
    // machine, and shorter than all of the server's own timeouts.
    private const int HangMilliseconds = 8000;

    // Slightly more than the largest HTTP/2 frame.
    private const int InputBytesMax = 20_000;

    private readonly string _plain = Path.Combine(folder, "plain", Harness);
    private readonly string _own = Path.Combine(folder, target);

    public async Task<(bool IsClean, string Report)> RunAsync(int seconds)
    {
        var seeds = Path.Combine(_own, "seeds");
        await Checkout.RunAsync("dotnet", _plain, "seeds", target, seeds);
        var exitCode = await RunAflAsync(seconds);
        var statsFile = Path.Combine(_own, "default", "fuzzer_stats");
        if (exitCode != 0 || !File.Exists(statsFile))
        {
            return (false, $"afl-fuzz exited with code {exitCode}; see {Path.Combine(_own, "afl.log")}");
        }

        var stats = File.ReadLines(statsFile)
            .Select(static line => line.Split(':', 2, StringSplitOptions.TrimEntries))
            .ToDictionary(static pair => pair[0], static pair => pair[1]);
        var (crashes, hangs) = (Inputs("crashes"), Inputs("hangs"));
        var (seedCount, corpus) = (Directory.GetFiles(seeds).Length, Inputs("queue").Length);
        var executions = long.Parse(stats["execs_done"], CultureInfo.InvariantCulture);
        var report = $"{executions:N0} executions in {stats["run_time"]} s, corpus {seedCount} -> {corpus} inputs, "
            + $"{stats["edges_found"]} edges, {crashes.Length} crashes, {hangs.Length} hangs";
        if (corpus <= seedCount)
        {
            return (false, $"{report}\n  The corpus did not grow, so the fuzzer received no coverage.");
        }

        string[] findings = [.. crashes, .. hangs];
        return findings is [var first, ..]
            ? (false, $"{report}\n  Exceptions: {Path.Combine(_own, "findings.log")}"
                + $"\n  Replay: dotnet '{_plain}' replay {target} '{first}'")
            : (true, report);
    }

    private string[] Inputs(string kind) => [.. Directory.GetFiles(Path.Combine(_own, "default", kind), "id*").Order()];

    private async Task<int> RunAflAsync(int seconds)
    {
        string[] arguments =
        [
            "-i", "seeds", "-o", ".", "-V", $"{seconds}", "-t", $"{HangMilliseconds}", "-G", $"{InputBytesMax}",

            // AFL's default power schedule suits runs of many hours. In ten minutes it would mutate only a few inputs.
            "-p", "explore", "--",
            "dotnet", Path.Combine("..", "instrumented", Harness), "fuzz", target, "findings.log",
        ];
        var start = new ProcessStartInfo("afl-fuzz", arguments)
        {
            WorkingDirectory = _own,
            RedirectStandardOutput = true,
            Environment =
            {
                // Skip AFL's check that the executable is instrumented: the assemblies are, but dotnet itself is not.
                // Tell AFL the fixed size of the coverage map that the assemblies write to.
                ["AFL_SKIP_BIN_CHECK"] = "1",
                ["AFL_MAP_SIZE"] = "65536",

                // Shorten calibration and skip input trimming, to leave more of a short run for trying mutations.
                ["AFL_FAST_CAL"] = "1",
                ["AFL_DISABLE_TRIM"] = "1",

                // Skip AFL's checks of core dump and CPU settings. SharpFuzz reports exceptions without core dumps.
                ["AFL_I_DONT_CARE_ABOUT_MISSING_CRASHES"] = "1",
                ["AFL_SKIP_CPUFREQ"] = "1",
                ["AFL_NO_AFFINITY"] = "1",
                ["AFL_NO_UI"] = "1",
            },
        };
        using var afl = Process.Start(start)!;
        await using var log = File.Create(Path.Combine(_own, "afl.log"));
        await afl.StandardOutput.BaseStream.CopyToAsync(log);
        await afl.WaitForExitAsync();
        return afl.ExitCode;
    }
}
