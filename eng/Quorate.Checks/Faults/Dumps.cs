using System.Diagnostics;
using System.Security.Cryptography;
using System.Text;

namespace Quorate.Checks;

/// <summary>
/// Round-trips random 1 KiB key/value pairs through a shell whose heap is smaller than the data: it loads them from
/// JSON lines, saves them as XML, wipes the store, loads the XML, and saves JSON lines again. The last file must equal
/// the first.
/// </summary>
internal sealed class Dumps(CheckContext context) : ICheck
{
    private readonly int _mib = context.Number("--mib", 100, whenShort: 50);
    private readonly int _heapMiB = context.Number("--heap-mib", 48);
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);

    public async Task<bool> RunAsync()
    {
        _cluster.Flags = context.StableLeaderFlags;
        await _cluster.StartAllAsync();
        await _cluster.WaitForHealthAsync(TimeSpan.FromMinutes(1));
        File.WriteAllLines(
            Path.Combine(context.Folder, "first.jsonl"), Enumerable.Range(0, _mib * 1024).Select(LineOf));
        string[] commands =
            ["kvload -R first.jsonl", "kvsave between.xml", "kvload -R between.xml", "kvsave last.jsonl"];
        return await context.RunStepsAsync(
            _cluster, loads: [],
            [
                .. commands.Select((command, i) => new Step(command, () => RunShellAsync(command, i % 3))),
                new("compare the files", async () => context.Require(
                    await HashAsync("first.jsonl") == await HashAsync("last.jsonl"), "The files differ.")),
            ]);
    }

    private static string LineOf(int number)
    {
        var key = Convert.ToBase64String(Encoding.ASCII.GetBytes($"dump/{number:d9}"));
        return $$"""{"key":"{{key}}","value":"{{Convert.ToBase64String(RandomNumberGenerator.GetBytes(1024))}}"}""";
    }

    private async Task<string> HashAsync(string name)
    {
        await using var file = File.OpenRead(Path.Combine(context.Folder, name));
        return Convert.ToHexString(await SHA256.HashDataAsync(file));
    }

    private async Task RunShellAsync(string command, int member)
    {
        var node = _cluster.Nodes[member];
        var words = context.Build.CommandLine("shell", "-n", "-c", command, "--endpoints", node.Url);
        var (clock, peak) = (Stopwatch.StartNew(), 0L);
        using var shell = Process.Start(new ProcessStartInfo(words[0], words[1..])
        {
            WorkingDirectory = context.Folder,
            Environment = { ["DOTNET_GCHeapHardLimit"] = $"{(long)_heapMiB << 20:x}" },
        })!;
        try
        {
            for (; !shell.WaitForExit(50); shell.Refresh())
            {
                peak = Math.Max(peak, shell.PeakWorkingSet64);
            }
        }
        catch (InvalidOperationException)
        {
            // The process exited after WaitForExit timed out and before PeakWorkingSet64 was read.
            await shell.WaitForExitAsync();
        }

        Console.WriteLine($"at {node.Name}: {clock.Elapsed.TotalSeconds:F1} s, {peak >> 20} MiB resident");
        context.Require(shell.ExitCode == 0, $"{command} exited with {shell.ExitCode}.");
    }
}
