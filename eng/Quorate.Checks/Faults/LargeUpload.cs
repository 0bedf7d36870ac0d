using System.Diagnostics;
using System.Text.Json.Nodes;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Checks that a node can upload a scheduled backup larger than its memory, and that the S3 object holds every key. The
/// node runs in a memory cgroup. If no cgroup can be created, or with --no-cgroup, the node's anonymous memory is
/// compared with the limit instead.
/// </summary>
internal sealed class LargeUpload(CheckContext context) : ICheck
{
    private const int ValueBytes = 8000;
    private const string Folder = $"s3://{S3Server.Bucket}/large";
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);
    private readonly int _keys = context.Number("--mb", 2000) * (1_000_000 / ValueBytes);
    private readonly long _limitBytes = (long)context.Number("--limit-mib", 512) << 20;
    private readonly bool _noCgroup = context.Switch("--no-cgroup");
    private readonly bool _gzip = context.Switch("--gzip");

    public async Task<string?> FindSkipReasonAsync() => await Prerequisites.LinuxAsync()
        ?? await Prerequisites.CommandAsync([S3Server.Program, "version"], "needs SeaweedFS's weed on PATH.");

    public async Task<bool> RunAsync()
    {
        using var s3 = new S3Server(Path.Combine(context.Folder, "s3"), context.PortBase + 10);
        using var cgroup = _noCgroup ? null : MemoryLimit.TryCreate("upload", _limitBytes);
        await using var cluster = context.NewCluster(nodes: 1);
        await s3.StartAsync();
        var (node, build) = (await FillAsync(cluster), s3.Apply(context.Build));

        node.Build = cgroup?.Apply(build) ?? build;
        cluster.Flags = [.. cluster.Flags, "--backup-dir", Folder, $"--backup-gzip={(_gzip ? "true" : "false")}"];
        var (process, clock, peak) = (cluster.Start(node), Stopwatch.StartNew(), 0L);
        await Cluster.WaitAsync("backup", Patience, () =>
        {
            peak = Math.Max(peak, node.AnonymousBytes);
            return node.IsRunning && !process.Output.Contains("backup failed")
                ? process.Output.Contains("Saved the backup")
                : throw new InvalidOperationException($"The node did not save a backup:\n{process.Output}");
        });
        clock.Stop();

        var backup = (await SnapshotAsync(build, "list", Folder)).AsArray().Single()!;
        var keys = (int)(await SnapshotAsync(build, "status", (string)backup["path"]!))["totalKey"]!;
        Console.WriteLine(
            $"Startup, upload and verification of {(long)backup["bytes"]! / 1e6:N0} MB took "
            + $"{clock.Elapsed.TotalSeconds:F0} s. Anonymous memory peaked at {peak >> 20} of {_limitBytes >> 20} MiB "
            + $"({(cgroup is null ? "no cgroup" : "enforced by a cgroup")}). It holds {keys:N0} of {_keys:N0} keys.");
        return keys == _keys && peak <= _limitBytes;
    }

    private async Task<ClusterNode> FillAsync(Cluster cluster)
    {
        var node = cluster.Nodes[0];
        cluster.Flags = ["--quota-backend-bytes=-1"];
        cluster.Start(node);
        await cluster.WaitForHealthAsync(Patience);
        using var channel = cluster.OpenChannel(node);
        await new Dataset(ValueBytes, ValueBytes)
            .PutAllAsync(new KV.KVClient(channel), Enumerable.Range(0, _keys), generation: 0);
        await node.StopAsync();
        MemoryLimit.EvictFromPageCache(node.Data);
        return node;
    }

    private async Task<JsonNode> SnapshotAsync(Build build, string verb, string url)
    {
        using var run = new ChildProcess(
            build.CommandLine("snapshot", verb, url, "--json"), [("TMPDIR", context.Folder)]);
        return await run.AwaitExitAsync(Patience) == 0
            ? JsonNode.Parse(run.Output)!
            : throw new InvalidOperationException(run.Output);
    }
}
