using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Quorate.Client;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Checks;

/// <summary>
/// Checks continuous backups to SeaweedFS.
///   faults  Kills leaders and the S3 gateway under random writes, compactions and purges. The merge of every uploaded
///           file must have the model's keys at its revision, and etcd must restore the last one with an equal HashKV.
///           A merge of the destination must equal the model too, at random points and beside manual backups and a
///           second cluster, or say why it cannot.
///   drill   Kills all members under load, deletes their disks, and restores them with the commands of the manual.
///           With an interval of 10 s, that must lose at most 15 s of writes.
/// </summary>
internal sealed class ContinuousBackup(CheckContext context) : ICheck
{
    private const string Bucket = $"s3://{S3Server.Bucket}/";
    private const string RevisionMetric = "quorate_backup_changes_revision";
    private const int WritesPerStep = 150, RandomPoints = 10;
    private const int OtherPortOffset = 80, EtcdPortOffset = 100, S3PortOffset = 120;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2), LossMax = TimeSpan.FromSeconds(15);

    private readonly string[] _parts = context.Parts("faults", "drill");
    private readonly int _rounds = context.Number("--rounds", 6, whenShort: 1);
    private readonly int _seed = context.Number("--seed", 1);

    private S3Server S3 => field ??= new(Path.Combine(context.Folder, "s3"), context.PortBase + S3PortOffset);

    private Build WithS3 => S3.Apply(context.Build);

    public async Task<string?> FindSkipReasonAsync() => await Prerequisites.LinuxAsync()
        ?? await Prerequisites.CommandAsync([S3Server.Program, "version"], "needs SeaweedFS's weed on PATH.")
        ?? Needs.FindMissing([Needs.Etcd]);

    public async Task<bool> RunAsync()
    {
        using var s3 = S3;
        await s3.StartAsync();
        var passed = !_parts.Contains("faults") || await RunFaultsAsync();
        if (passed && _parts.Contains("drill"))
        {
            await RunDrillAsync();
        }

        return passed;
    }

    private static string Documented(string page, string words) => Regex
        .Matches(
            File.ReadAllText(Path.Combine(Checkout.Root, "docs", "operations", page)), "```sh\n(.*?)\n```",
            RegexOptions.Singleline)
        .Select(static block => block.Groups[1].Value).First(block => block.Contains(words));

    // Each merge reports its progress, which would bury the check's own output.
    private static async Task<string> RunQuietlyAsync(string[] command)
    {
        using var process = new ChildProcess(command);
        return await process.AwaitExitAsync(Patience) == 0
            ? process.Output
            : throw new InvalidOperationException($"{string.Join(' ', command)} failed:\n{process.Output}");
    }

    private static (long Revision, Dictionary<string, string> Keys) ReadBackup(string path)
    {
        using var file = new RealFileSystem().Open(path, writable: false);
        var backup = new BackupFile(file);
        backup.VerifyDigest();
        var keys =
            from version in backup.ToState().Versions
            group version by Encoding.UTF8.GetString(version.Kv.Key.Span) into key
            where key.Key.StartsWith(ModelledWrites.Prefix, StringComparison.Ordinal) && !key.Last().IsDelete
            select (key.Key, Encoding.UTF8.GetString(key.Last().Kv.Value.Span));
        return (backup.Revision.Value, keys.ToDictionary());
    }

    private static async Task<HashAnswer> HashAsync(ClusterNode node)
    {
        await using var client = new QuorateClient(node.Url);
        await client.Kv.GetAsync("any");
        return await client.Maintenance.HashKvAsync(node.Url);
    }

    private static async Task WaitUntilSavedAsync(Cluster cluster)
    {
        var leader = await cluster.WaitForLeaderAsync(Patience);
        var revision = (await HashAsync(leader)).Header.Revision;
        await Cluster.WaitAsync($"saved revision {revision}", Patience, async () =>
        {
            await Task.Delay(200);
            var metrics = await Task.WhenAll(cluster.Nodes.Where(static node => node.IsRunning)
                .Select(node => cluster.Client.ReadMetricsAsync(node.Url, default)));
            return metrics.Any(own => own.GetValueOrDefault(RevisionMetric) >= revision);
        });
    }

    private async Task<bool> RunFaultsAsync()
    {
        const string Prefix = "faults";
        await using var cluster = context.NewCluster(nodes: 3, Prefix, build: WithS3);
        cluster.Flags =
        [
            "--backup-dir", Bucket + Prefix, "--backup-changes-interval", "1s", "--backup-gzip",
            "--backup-interval", "20s", "--backup-keep", "1000", .. context.StableLeaderFlags,
        ];
        await cluster.StartAllAsync();
        await cluster.WaitForHealthAsync(Patience);
        var writes = new ModelledWrites(cluster, _seed);
        Step[] round =
        [
            new("wait for the changes", () => WaitUntilSavedAsync(cluster)),
            new("save a manual backup", async () => await RunAsync(
                "snapshot", "save", $"{Bucket}{Prefix}/manual.db", "--endpoints",
                (await cluster.WaitForLeaderAsync(Patience)).Url)),
            new("kill the leader", async () =>
            {
                await writes.WaitForMoreAsync(Random.Shared.Next(WritesPerStep));
                await (await cluster.WaitForLeaderAsync(Patience)).KillAsync();
                await writes.WaitForMoreAsync(WritesPerStep);
                await cluster.StartAllAsync();
                await cluster.WaitForHealthAsync(Patience);
            }),
            new("kill the bucket", async () =>
            {
                await WaitUntilSavedAsync(cluster);
                await writes.WaitForMoreAsync(Random.Shared.Next(WritesPerStep));
                S3.KillGateway();
                await writes.WaitForMoreAsync(Random.Shared.Next(WritesPerStep, 4 * WritesPerStep));
                await S3.StartGatewayAsync();
            }),
        ];
        var steps = Enumerable.Repeat(round, _rounds).SelectMany(static some => some);
        if (!await context.RunStepsAsync(cluster, [writes, new Registers(cluster)], steps))
        {
            return false;
        }

        await WaitUntilSavedAsync(cluster);
        var hash = await HashAsync(cluster.Nodes[0]);
        await cluster.StopAllAsync();
        await VerifyEveryMergeAsync(Prefix, writes);
        await VerifyInEtcdAsync(await MergeAsync(Bucket + Prefix), hash);
        await VerifyRandomPointsAsync(Bucket + Prefix, writes, hash.Header.Revision);
        await VerifyBesideOtherClusterAsync(Bucket + Prefix, cluster);
        return true;
    }

    private async Task VerifyRandomPointsAsync(string destination, ModelledWrites writes, long newest)
    {
        var (random, merged) = (new Random(_seed), 0);
        for (var count = 0; count < RandomPoints; count++)
        {
            var point = random.NextInt64(1, newest + 1);
            if (await TryMergeAsync(destination, ["--at", $"{point}"], reason: "is not in this snapshot") is { } backup)
            {
                var isEqual = backup.Revision == point && backup.Keys.ToHashSet().SetEquals(writes.KeysAt(point));
                context.Require(isEqual, $"The merge of {destination} at revision {point} differs.");
                merged++;
            }
        }

        Console.WriteLine($"Merged {merged} of {RandomPoints} random points; the others were compacted.");
    }

    // The other cluster writes last, so its backup is the newest.
    private async Task VerifyBesideOtherClusterAsync(string destination, Cluster cluster)
    {
        await using var other = context.NewCluster(nodes: 1, "other", OtherPortOffset, WithS3);
        other.Flags = cluster.Flags;
        await other.StartAllAsync();
        await other.WaitForHealthAsync(Patience);
        await using (var client = new QuorateClient(other.Urls))
        {
            await client.Kv.PutAsync("other", "1");
        }

        await WaitUntilSavedAsync(other);
        await other.StopAllAsync();
        var backup = await TryMergeAsync(destination, [], reason: "different histories");
        context.Require(backup is null, "The merge did not ask which cluster is meant.");
    }

    // Returns null if the merge fails for the given reason.
    private async Task<(long Revision, Dictionary<string, string> Keys)?> TryMergeAsync(
        string source, string[] options, string reason)
    {
        try
        {
            return ReadBackup(await MergeAsync(source, options));
        }
        catch (InvalidOperationException failure) when (failure.Message.Contains(reason))
        {
            return null;
        }
    }

    private async Task VerifyEveryMergeAsync(string prefix, ModelledWrites writes)
    {
        var listing = JsonNode.Parse(await RunAsync("snapshot", "list", Bucket + prefix, "--json"))!.AsArray();
        var backups = listing.Where(static backup => backup!["revision"] is not null)
            .Select(static backup => (string)backup!["path"]!);
        List<string> files = [];
        foreach (var folder in backups.Select(static backup => backup.Replace(".db.gz", ".changes")))
        {
            var names = await S3.ListAsync(folder[Bucket.Length..]);
            files.AddRange(names.Keys.Select(name => $"{folder}/{name}"));
        }

        foreach (var file in files)
        {
            var (revision, keys) = ReadBackup(await MergeAsync(file));
            context.Require(file.Contains($"-r{revision}."), $"The merge of {file} has revision {revision}.");
            context.Require(keys.ToHashSet().SetEquals(writes.KeysAt(revision)), $"The merge of {file} differs.");
        }

        var increments = files.Count(static file => file.EndsWith(".inc.gz", StringComparison.Ordinal));
        context.Require(increments > 0 && increments < files.Count, "There are not both increments and bases.");
        Console.WriteLine($"Merged {increments} increments and {files.Count - increments} bases, each on its own.");
    }

    private async Task VerifyInEtcdAsync(string backup, HashAnswer expected)
    {
        await using var etcd = context.NewCluster(
            nodes: 1, "etcd", EtcdPortOffset, Build.OfEtcd(Needs.FindEtcdProgram("etcd")!));
        var node = etcd.Nodes[0];

        // etcd 3.6 restores snapshots only with etcdutl, which etcd 3.4 does not have.
        await RunQuietlyAsync(
        [
            Needs.FindEtcdProgram("etcdutl") ?? Needs.FindEtcdProgram("etcdctl")!, "snapshot", "restore", backup,
            "--name", node.Name, "--data-dir", node.Data, "--initial-cluster", $"{node.Name}={node.PeerUrl}",
            "--initial-advertise-peer-urls", node.PeerUrl,
        ]);
        var process = etcd.Start(node);
        await Cluster.WaitAsync("etcd", Patience, () => process.Output.Contains("serving "));
        var actual = await HashAsync(node);
        Console.WriteLine($"HashKV at revision {actual.Header.Revision}: {actual.Hash} in etcd, {expected.Hash} here.");
        context.Require(
            (actual.Header.Revision, actual.Hash) == (expected.Header.Revision, expected.Hash), "etcd's hash differs.");
    }

    private async Task RunDrillAsync()
    {
        const string Page = "continuous-backup.md";
        var serve = Documented(Page, "quorate serve").Replace("10s", context.IsShort ? "1s" : "10s");
        await using var cluster = context.NewCluster(nodes: 3, "drill", build: WithS3);
        cluster.Flags = [.. serve.Split(' ')[2..], .. context.StableLeaderFlags];
        await cluster.StartAllAsync();
        var writes = new ModelledWrites(cluster, _seed) { DiscardsHistory = false };
        writes.Start();
        await writes.WaitForMoreAsync(WritesPerStep);
        await WaitUntilSavedAsync(cluster);

        // The worst moment is just before the next increment.
        await Task.Delay(context.Size(9500, whenShort: 500));
        await cluster.KillAllAsync();
        var stopped = writes.StopAsync();

        // A cluster that loses data on purpose has no linearizable history to verify.
        cluster.VerifiedFaults = cluster.Faults;
        cluster.Nodes.ToList().ForEach(static node => Directory.Delete(node.Data, recursive: true));
        var members = string.Join(',', cluster.Nodes.Select(static node => $"{node.Name}={node.PeerUrl}"));
        var restore = Regex.Replace(Documented("backup.md", "restore backup.db"), @"n1=\S+", members);
        await RunShellAsync(
        [
            Documented(Page, "snapshot merge"),
            .. cluster.Nodes.Select(node => Regex.Replace(
                restore, @"--name n1 --data-dir \S+", $"--name {node.Name} --data-dir drill/{node.Name}")),
        ]);
        await stopped;
        await cluster.StartAllAsync();

        var revision = ReadBackup(Path.Combine(context.Folder, "backup.db")).Revision;
        var (keys, lost) = (await ModelledWrites.ReadKeysAsync(cluster.Urls), writes.TimeAfter(revision));
        Console.WriteLine($"Restored revision {revision}, and lost {lost.TotalSeconds:F1} s of writes.");
        context.Require(keys.Count > 0 && keys.ToHashSet().SetEquals(writes.KeysAt(revision)), "The keys differ.");
        context.Require(context.IsShort || lost <= LossMax, $"The restore lost more than {LossMax.TotalSeconds} s.");
    }

    private async Task<string> MergeAsync(string source, params string[] options)
    {
        var output = Path.Combine(context.Folder, "merged.db");
        await RunAsync(["snapshot", "merge", source, output, .. options]);
        return output;
    }

    private Task<string> RunAsync(params string[] arguments) => RunQuietlyAsync(WithS3.CommandLine(arguments));

    private Task<string> RunShellAsync(string[] blocks)
    {
        const string Setup = """cd "$0"; program=("$@"); quorate() { "${program[@]}" "$@"; }""";
        var script = string.Join('\n', [Setup, .. blocks]);
        return RunQuietlyAsync(["bash", "-eo", "pipefail", "-c", script, context.Folder, .. WithS3.CommandLine()]);
    }
}
