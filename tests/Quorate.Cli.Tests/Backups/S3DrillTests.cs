using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Amazon.S3;
using Quorate.Cli.S3;
using Quorate.Cli.Tests.Fakes;
using Xunit.Abstractions;

namespace Quorate.Cli.Tests.Backups;

/// <summary>
/// A disaster recovery drill with the commands of docs/operations/backup.md, a real S3 server, and three nodes with
/// mutual TLS and authentication.
/// </summary>
[Trait("Tier", "System")]
public sealed class S3DrillTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const string Prefix = $"s3://{S3Server.Bucket}/prod";
    private const int Keep = 3;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly TempFolder _folder = new();
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private S3Server _s3 = null!;
    private TestKit.Cluster _cluster = null!;
    private volatile bool _isLoadStopped;

    private string[] Variables =>
    [
        .. _s3.Variables, "ETCDCTL_DIAL_TIMEOUT=1m", "ETCDCTL_COMMAND_TIMEOUT=1m",
        .. _cluster.Certificates!.ClientFlags.Chunk(2)
            .Select(static flag => $"ETCDCTL_{flag[0][2..].ToUpperInvariant()}={flag[1]}"),
    ];

    public async Task InitializeAsync()
    {
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _s3 = new S3Server(Path.Combine(_folder, "s3"), Ports.TakeRow(S3Server.Ports));
        var certificates = await new Certificates(Build.UnderTest, Path.Combine(_folder, "certs")).IssueAsync();
        var serve = Documented($"serve --backup-dir {Prefix}").Replace("1h", "1s").Replace("24", $"{Keep}");
        _cluster = new TestKit.Cluster(_folder, Ports.TakeRow(30), 3, _s3.Apply(Build.UnderTest), certificates)
        {
            Flags = [.. serve.Split(' ')[2..], "--election-timeout=3000"],
        };
    }

    public async Task DisposeAsync()
    {
        _isLoadStopped = true;
        await _cluster.DisposeAsync();
        _s3.Dispose();
        foreach (var node in _cluster.Nodes)
        {
            output.WriteLine($"{node.Name}:\n{string.Join('\n', node.ReadLog().TakeLast(15))}");
        }

        _folder.Dispose();
    }

    [FactNeeding(Needs.Linux, S3Server.Program, "bash", "gzip")]
    [Trait("Tier", "Nightly")]
    public async Task Cluster_that_lost_all_disks_is_restored_from_S3_with_an_equal_hash()
    {
        await _s3.StartAsync();
        await StartNodesAsync();
        await EnableAuthenticationAsync();
        var load = Task.WhenAll(_cluster.Nodes.Select(WriteAsync));
        await KillLeaderDuringUploadAsync();
        await InterruptS3Async();
        _isLoadStopped = true;
        await load;
        await ShellAsync(Documented("save backup.db"), Documented("save -"), Documented("save s3://"));
        await AwaitCurrentBackupAsync();
        await WaitAsync("retention", async () => (await ListAsync()).Length == Keep);
        var (hashes, pairs) = (await HashesAsync(), await AtClusterAsync("get --prefix load-"));

        // The test restores twice. The first restore omits --bump-revision, which would change the store's hash, so
        // that the hashes before and after the restore can be compared.
        var restore = Documented("restore backup.db");
        await LoseDisksAndRestoreAsync(Regex.Replace(restore, @"--bump-revision \d+ --mark-compacted", ""));
        Assert.Equal(hashes, await HashesAsync());

        var earlier = await LoseDisksAndRestoreAsync(restore);
        Assert.Equal(pairs, await AtClusterAsync("get --prefix load-"));
        Assert.Empty(_acknowledged.Except(pairs.Split('\n')));
        Assert.Contains("true", await AtClusterAsync("auth status"));

        var later = new HashSet<string>();
        await WaitAsync("retention after the restore", async () =>
        {
            var current = await ListAsync();
            later.UnionWith(current.Except(earlier));
            return !later.IsSubsetOf(current);
        });
        Assert.Empty(earlier.Except(await ListAsync()));
    }

    private static string Documented(string words) => Regex
        .Matches(
            File.ReadAllText(Path.Combine(Checkout.Root, "docs/operations/backup.md")),
            "```sh\n(.*?)\n```",
            RegexOptions.Singleline)
        .Select(static block => block.Groups[1].Value).Single(block => block.Contains(words));

    // Polls slowly: each poll runs a whole command with TLS handshakes, so frequent polls would starve the nodes.
    private static async Task WaitAsync(string what, Func<Task<bool>> holds)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(400));
        await TestKit.Cluster.WaitAsync(what, Patience, async () => await pace.WaitForNextTickAsync() && await holds());
    }

    private async Task EnableAuthenticationAsync()
    {
        await AtClusterAsync("role add root");
        foreach (var user in (string[])["root", "load"])
        {
            await AtClusterAsync($"user add {user} --no-password");
            await AtClusterAsync($"user grant-role {user} root");
        }

        await AtClusterAsync("auth enable");
    }

    private async Task WriteAsync(ClusterNode node)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(25));
        for (var count = 0; !_isLoadStopped && await pace.WaitForNextTickAsync(); count++)
        {
            var key = $"load-{node.Name}-{count}";
            if (await _cluster.Client.PutAsync(node.Url, key, $"{Guid.NewGuid()}") == Outcome.Acknowledged)
            {
                _acknowledged.Enqueue(key);
            }
        }
    }

    // Killing the leader rarely interrupts a real upload. The test simulates that by starting a multipart upload under
    // a backup's name, and never finishing it.
    private async Task KillLeaderDuringUploadAsync()
    {
        await AwaitWritesAsync();
        var url = S3Url.Parse(Regex.Replace(await AwaitCurrentBackupAsync(), @"-r\d+\.", "-r999999."));
        await WaitAsync("standby followers", async () => Regex.Count(await StatusAsync(), "backup=standby") == 2);
        var leader = await _cluster.WaitForLeaderAsync(Patience);
        await leader.KillAsync();
        CallS3((client, token) => client.InitiateMultipartUploadAsync(url.Bucket, url.Key, token));

        await AwaitWritesAsync();
        await AwaitCurrentBackupAsync();
        await WaitAsync("cleanup of the upload", () => Task.Run(() =>
            CallS3((client, token) => client.ListMultipartUploadsAsync(url.Bucket, token))
                .MultipartUploads is null or []));
        await StartNodesAsync();
    }

    private async Task InterruptS3Async()
    {
        _s3.KillGateway();
        await WaitAsync("failure in the status", async () => (await StatusAsync()).Contains("backup=failing"));
        await AwaitWritesAsync();

        await _s3.StartGatewayAsync();
        await WaitAsync("recovery in the status", async () => (await StatusAsync()).Contains("backup=ok"));
    }

    // Returns the backups that existed before the restore.
    private async Task<string[]> LoseDisksAndRestoreAsync(string restore)
    {
        await _cluster.KillAllAsync();
        foreach (var node in _cluster.Nodes)
        {
            Directory.Delete(node.Data, recursive: true);
        }

        await ShellAsync(
        [
            Documented("snapshot merge"),
            Documented("snapshot verify"),
            .. _cluster.Nodes.Select(node =>
                Regex.Replace(restore, @"--name n1 --data-dir \S+", $"--name {node.Name} --data-dir {node.Name}")),
        ]);
        var backups = await ListAsync();
        await StartNodesAsync();
        return backups;
    }

    private Task StartNodesAsync()
    {
        _cluster.Nodes.Where(static node => !node.IsRunning).ToList().ForEach(node => _cluster.Start(node));
        return _cluster.WaitForHealthAsync(Patience);
    }

    private Task AwaitWritesAsync()
    {
        var wanted = _acknowledged.Count + 100;
        return WaitAsync("writes", () => Task.FromResult(_acknowledged.Count >= wanted));
    }

    private async Task<string> AwaitCurrentBackupAsync()
    {
        var (revision, newest) = (await RevisionAsync(), (string?)null);
        await WaitAsync("current backup", async () => (newest = (await ListAsync()).LastOrDefault()) is not null
            && long.Parse(Regex.Match(newest, @"-r(\d+)\.").Groups[1].Value) >= revision);
        return newest!;
    }

    private async Task<long> RevisionAsync() =>
        (long)JsonNode.Parse(await AtClusterAsync("get leads --json"))!["header"]!["revision"]!;

    private async Task<uint[]> HashesAsync()
    {
        Assert.True(await _cluster.HashesAgreeAsync(Patience));
        var members = JsonNode.Parse(await AtClusterAsync("endpoint hashkv --json"))!.AsArray();
        return [.. members.Select(static member => (uint)member!["HashKV"]!["hash"]!)];
    }

    private async Task<string[]> ListAsync() =>
    [
        .. JsonNode.Parse(await RunAsync($"snapshot list {Prefix} --json"))!.AsArray()
            .Select(static backup => (string)backup!["path"]!),
    ];

    private async Task<string> StatusAsync() =>
        (await TestRun.OfAsync(["status", "--endpoints", _cluster.Urls], environment: Variables)).Out;

    private Task<string> AtClusterAsync(string line) => RunAsync($"{line} --endpoints {_cluster.Urls} --wait 1m");

    private async Task<string> RunAsync(string line)
    {
        var run = await TestRun.OfAsync(line.Split(' '), environment: Variables);
        Assert.True(run.ExitCode == 0, $"{line}: {run.Error}");
        return run.Out;
    }

    private T CallS3<T>(Func<AmazonS3Client, CancellationToken, Task<T>> send)
    {
        var variables = _s3.Variables.ToDictionary(pair => pair.Split('=')[0], pair => pair.Split('=')[1]);
        using var connection = new S3Connection(S3Settings.Read(variables.GetValueOrDefault));
        return connection.Call("call S3", send, Patience, CancellationToken.None);
    }

    // Runs shell blocks from docs/operations/backup.md, replacing the example addresses with this cluster's.
    private async Task ShellAsync(params string[] blocks)
    {
        const string setup = """cd "$0"; program=("$@"); quorate() { "${program[@]}" "$@"; }""";
        var script = Regex.Replace(string.Join('\n', blocks), @"(?:http://)?(?:\d+\.){3}(\d+):(\d+)", address =>
        {
            var node = _cluster.Nodes[int.Parse(address.Groups[1].Value) - 1];
            return address.Groups[2].Value == "2379" ? node.Url : node.PeerUrl;
        });
        string[] bash = ["bash", "-eo", "pipefail", "-c", $"{setup}\n{script}", _folder];
        using var shell = new ChildProcess(["env", .. Variables, .. bash, .. Build.UnderTest.CommandLine()]);
        Assert.True(await shell.AwaitExitAsync(Patience) == 0, $"{script}\n{shell.Output}");
    }
}
