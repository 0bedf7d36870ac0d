using System.Numerics;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Cli.Tests.Fakes;
using Quorate.Node;
using Quorate.Server;
using Quorate.Storage;

namespace Quorate.Cli.Tests.Maintenance;

/// <summary>Tests backups of a real node, and clusters restored from them.</summary>
public sealed class SnapshotCommandTests : IAsyncLifetime
{
    private const string List = "--initial-cluster=a=http://127.0.0.1:1,b=http://127.0.0.1:2";

    private readonly TempFolder _folder = new();
    private readonly RealNode _node = new();

    private string Saved => Path.Combine(_folder, "saved.db");

    public async Task InitializeAsync()
    {
        await _node.InitializeAsync();
        foreach (var line in new[] { "put a 1", "put a 2", "put b 1", "del b" })
        {
            await _node.RunAsync(line.Split(' '));
        }

        var saved = await _node.RunAsync("snapshot", "save", Saved);
        Assert.Equal($"Snapshot saved at {Saved}\nServer version 3.7.0\n", saved.Out);
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        _folder.Dispose();
    }

    [Fact]
    public async Task Status_counts_the_keys_that_exist() =>
        Assert.Matches(@"^[0-9a-f]+, 5, 1, 82 kB, \n$", (await TestRun.OfAsync(["snapshot", "status", Saved])).Out);

    [Fact]
    public async Task Restored_members_form_a_cluster_at_the_bumped_revision()
    {
        var (a, b) = ($"http://{Ports.TakeAddress()}", $"http://{Ports.TakeAddress()}");
        string[] flags = [$"--initial-cluster=a={a},b={b}", "--bump-revision=1000", "--mark-compacted"];
        await RestoreAsync("a", ["--name=a", .. flags]);
        await RestoreAsync("b", ["--name=b", .. flags]);

        await using var first = await StartAsync("a", a);
        await using var second = await StartAsync("b", b);

        string[] at = ["--endpoints", second.ClientUrls[0], "--wait", "2m"];
        var read = await TestRun.OfAsync(["get", "a", "--json", .. at]);
        Assert.Matches("\"revision\":1005.*\"mod_revision\":3", read.Out);
        Assert.Contains("has been compacted", (await TestRun.OfAsync(["get", "a", "--rev=1004", .. at])).Error);
    }

    [Fact]
    public async Task Restore_to_an_earlier_revision_recreates_a_lease_that_was_revoked_later()
    {
        var lease = (await _node.RunAsync("lease", "grant", "7200")).Out.Split(' ')[1];
        foreach (var line in new[] { $"put held 1 --lease {lease}", $"lease revoke {lease}", "del a" })
        {
            await _node.RunAsync(line.Split(' '));
        }

        await _node.RunAsync("snapshot", "save", Saved);
        var url = $"http://{Ports.TakeAddress()}";
        var restore = await RestoreAsync("a", "--name=a", $"--initial-cluster=a={url}", "--revision=6");
        await using var node = await StartAsync("a", url);
        string[] at = ["--endpoints", node.ClientUrls[0], "--wait", "2m"];

        Assert.Contains("Restored 2 keys at revision 6", restore.Out);
        Assert.Contains("--bump-revision", restore.Error);
        Assert.Equal("a\n2\nheld\n1\n", (await TestRun.OfAsync(["get", "--prefix", "", .. at])).Out);
        Assert.Equal("b\n1\n", (await TestRun.OfAsync(["get", "b", "--rev=4", .. at])).Out);
        Assert.Matches(
            @"TTL\(3600s\).*held", (await TestRun.OfAsync(["lease", "timetolive", lease, "--keys", .. at])).Out);
    }

    [Fact]
    public async Task Restore_accepts_only_revisions_that_the_backup_contains()
    {
        await _node.RunAsync("compact", "3");
        await _node.RunAsync("snapshot", "save", Saved);
        string[] bump = [List, "--name=a", "--bump-revision=100", "--mark-compacted", "--json"];

        foreach (var revision in new[] { 0, 2, 6 })
        {
            var run = await RestoreAsync("none", $"--revision={revision}");
            Assert.Equal((2, true), (run.ExitCode, run.Error.Contains("holds revisions 3 to 5")));
        }

        var third = JsonDocument.Parse((await RestoreAsync("3", ["--revision=3", .. bump])).Out).RootElement;
        var fourth = JsonDocument.Parse((await RestoreAsync("4", ["--revision=4", .. bump])).Out).RootElement;
        Assert.Equal(105, third.GetProperty("revision").GetInt64());
        Assert.Equal((1, 2), (third.GetProperty("keys").GetInt32(), fourth.GetProperty("keys").GetInt32()));
        Assert.NotEqual(third.GetProperty("clusterId").GetString(), fourth.GetProperty("clusterId").GetString());
    }

    [Fact]
    public async Task Inspect_reports_sizes_by_key_prefix_for_a_backup_or_a_data_directory()
    {
        string[] lines = ["put /r/pods/x/1 12345", "put /r/pods/x/1 1", "put /r/pods/y 1", "put /r/\u001b/1 1"];
        foreach (var line in lines)
        {
            await _node.RunAsync(line.Split(' '));
        }

        await _node.RunAsync("snapshot", "save", Saved);
        await RestoreAsync("data");

        foreach (var path in new[] { Saved, Path.Combine(_folder, "data") })
        {
            Assert.Equal(
                "/r/pods/, 2, 22 B, 3, 38 B\n\"/r/\\x1b/\", 1, 7 B, 1, 7 B\n(others), 1, 2 B, 4, 7 B\n",
                (await TestRun.OfAsync(["db", "inspect", path, "--limit=2"])).Out);
        }

        Assert.Equal(
            """[{"prefix":"/r/pods/x/","keys":1,"liveSize":12,"versions":2,"totalSize":28},"""
            + """{"prefix":"/r/pods/y","keys":1,"liveSize":10,"versions":1,"totalSize":10}]""" + "\n",
            (await TestRun.OfAsync(["db", "inspect", Saved, "--prefix=/r/pods/", "--json"])).Out);
        Assert.Equal(2, (await TestRun.OfAsync(["db", "inspect"])).ExitCode);
        Assert.Equal(1, (await TestRun.OfAsync(["db", "inspect", _folder])).ExitCode);
    }

    [Fact]
    public async Task Members_share_a_cluster_id_only_if_restored_from_the_same_state()
    {
        var (one, same) = (await ClusterOfAsync("1", "--name=a"), await ClusterOfAsync("2", "--name=b"));
        var bumped = await ClusterOfAsync("3", "--name=b", "--bump-revision=1", "--mark-compacted");
        await _node.RunAsync("lease", "grant", "3600");
        await _node.RunAsync("snapshot", "save", Saved);
        var later = await ClusterOfAsync("4", "--name=b");

        Assert.Equal(one, same);
        Assert.Distinct([one, bumped, later]);

        async Task<string?> ClusterOfAsync(string directory, params string[] flags) => JsonDocument
            .Parse((await RestoreAsync(directory, [List, "--json", .. flags])).Out)
            .RootElement.GetProperty("clusterId").GetString();
    }

    // With --bump-revision, etcd's restore adds an empty entry at the new revision to the bbolt bucket "key". HashKV is
    // the CRC of that bucket, so the entry changes the hash.
    [Theory]
    [InlineData("by etcd", 1005)]
    [InlineData("here", 1005)]
    [InlineData("by etcd, then here", 1010)]
    public async Task Restore_with_the_bump_revision_flag_affects_the_store_hash_as_in_etcd(
        string bumped, long revision)
    {
        var version = ReadKeyBucket()[1];
        if (bumped.StartsWith("by etcd", StringComparison.Ordinal))
        {
            BoltEntry compaction = new("scheduledCompactRev"u8.ToArray(), RevisionKey(1005));
            var file = new BoltWriter(
                [new("key", [.. ReadKeyBucket(), new(RevisionKey(1005), default)]), new("meta", [compaction])]);
            await File.WriteAllBytesAsync(Saved, [.. file.Write().SelectMany(static pages => pages)]);
        }

        string[] flags = bumped == "by etcd"
            ? []
            : [$"--bump-revision={(bumped == "here" ? 1000 : 5)}", "--mark-compacted"];
        var url = $"http://{Ports.TakeAddress()}";
        await RestoreAsync("a", ["--name=a", $"--initial-cluster=a={url}", "--skip-hash-check", .. flags]);
        await using var node = await StartAsync("a", url);
        string[] at = ["--endpoints", node.ClientUrls[0], "--wait", "2m"];
        BoltEntry marker = new(RevisionKey(revision), default);
        await AssertHashedAsync(version, marker);

        // Bumping the revision added an empty entry (the marker) to the key bucket. After a put and a compaction, the
        // hash and a new backup must still include the marker, between the old key and the new one.
        await TestRun.OfAsync(["put", "c", "1", .. at]);
        await TestRun.OfAsync(["compact", $"{revision + 1}", .. at]);
        await TestRun.OfAsync(["snapshot", "save", Saved, .. at]);
        var saved = ReadKeyBucket();
        Assert.Equal(3, saved.Length);
        await AssertHashedAsync(version, marker, saved[2]);
        Assert.Equal(HashOf([version, marker, saved[2]]), HashOf(saved));

        async Task AssertHashedAsync(params BoltEntry[] bucket) => Assert.Contains(
            $"\"hash\":{HashOf(bucket)},", (await TestRun.OfAsync(["endpoint", "hashkv", "--json", .. at])).Out);

        static uint HashOf(BoltEntry[] bucket) => ~"key"u8.ToArray()
            .Concat(bucket.SelectMany(static entry => entry.Key.ToArray().Concat(entry.Value.ToArray())))
            .Aggregate(uint.MaxValue, BitOperations.Crc32C);

        static byte[] RevisionKey(long revision) => Convert.FromHexString($"{revision:x16}5f{0:x16}");
    }

    [Fact]
    public async Task Rejected_restore_leaves_no_directory()
    {
        await RefusedAsync(2, "must be used together", "--bump-revision=5");
        await RefusedAsync(2, "at most", $"--bump-revision={long.MaxValue}", "--mark-compacted");
        await RefusedAsync(2, "does not include this member", List);
        await RefusedAsync(2, "differs from", List, "--name=a", "--initial-advertise-peer-urls=http://127.0.0.1:3");

        var bytes = await File.ReadAllBytesAsync(Saved);
        bytes[^40] ^= 1;
        await File.WriteAllBytesAsync(Saved, bytes);
        await RefusedAsync(1, "SHA-256 checksum does not match");
        Assert.Equal(1, (await TestRun.OfAsync(["snapshot", "status", Saved])).ExitCode);
        await File.WriteAllBytesAsync(Saved, bytes[..20_000]);
        await RefusedAsync(1, "truncated");
        await File.WriteAllBytesAsync(Saved, bytes[..^32]);
        await RefusedAsync(1, "--skip-hash-check");

        Assert.Equal(0, (await RestoreAsync("data", "--skip-hash-check")).ExitCode);
        Assert.Contains("move it aside", (await RestoreAsync("data", "--skip-hash-check")).Error);

        async Task RefusedAsync(int exitCode, string words, params string[] flags)
        {
            var run = await RestoreAsync("data", flags);
            Assert.Contains(words, run.Error);
            Assert.Equal(exitCode, run.ExitCode);
            Assert.Empty(Directory.GetDirectories(_folder));
        }
    }

    [Fact]
    public async Task Failed_save_keeps_the_existing_backup_and_leaves_no_temporary_file()
    {
        var before = await File.ReadAllBytesAsync(Saved);

        var run = await TestRun.OfAsync(["snapshot", "save", Saved, "--endpoints", Ports.TakeAddress()]);

        Assert.Equal(5, run.ExitCode);
        Assert.Equal([Saved], Directory.GetFiles(_folder));
        Assert.Equal(before, await File.ReadAllBytesAsync(Saved));
    }

    private BoltEntry[] ReadKeyBucket()
    {
        using var file = new RealFileSystem().Open(Saved, writable: false);
        return [.. new BoltReader(file).Buckets.Single(static bucket => bucket.Name == "key").Entries];
    }

    private Task<TestRun> RestoreAsync(string directory, params string[] flags) =>
        TestRun.OfAsync(["snapshot", "restore", Saved, "--data-dir", Path.Combine(_folder, directory), .. flags]);

    private Task<QuorateServer> StartAsync(string name, string peerUrl) => QuorateServer.StartAsync(
        new ServerOptions
        {
            ListenClientUrls = ["http://127.0.0.1:0"],
            ListenPeerUrls = [peerUrl],
            RequestTimeout = TimeSpan.FromMinutes(2),
        },
        new MemberOptions
        {
            Name = name,
            DataDirectory = Path.Combine(_folder, name),
            InitialCluster = [],
            AdvertisePeerUrls = [peerUrl],
        },
        NullLoggerFactory.Instance,
        meters: null,
        CancellationToken.None);
}
