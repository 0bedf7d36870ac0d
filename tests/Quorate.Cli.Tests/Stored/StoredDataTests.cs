using System.Globalization;
using System.Text.Json;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Stored;

/// <summary>Runs nodes and commands on data directories, backups and dumps that earlier releases wrote.</summary>
[Collection(nameof(StoredNodes))]
[Trait("Tier", "Extended")]
public sealed class StoredDataTests
{
    private const string Format1 = "4a9c240-cluster";
    private const string WithBackup = "b607744-cluster";
    private const string WithUsers = "2aa57f0-auth";
    private const string WithHistory = "24e9a9e-history";
    private const int MigratedEvent = 1111;

    public static TheoryData<string> Clusters =>
        [.. StoredFixture.Names.Where(name => name.EndsWith("-cluster", StringComparison.Ordinal))];

    [Theory]
    [MemberData(nameof(Clusters))]
    public async Task Cluster_from_an_earlier_release_starts_with_all_its_data_accepts_writes_and_restarts(string name)
    {
        await using var nodes = new StoredNodes(name);
        string[] members = [.. nodes.Fixture.Directories.Keys];

        await nodes.StartAsync(members);
        await CheckAllAsync();
        await StoredNodes.RunAsync(members[1], "put", "written", "today");
        await nodes.StopAsync();
        await nodes.StartAsync(members);

        await CheckAllAsync();
        Assert.Equal("written\ntoday\n", await StoredNodes.RunAsync(members[2], "get", "written"));
        Assert.Equal(name == Format1 ? members.Length : 0, nodes.Log.Records.Count(one => one.Id == MigratedEvent));

        async Task CheckAllAsync()
        {
            foreach (var member in members)
            {
                await CheckStoreAsync(nodes, member);
                await CheckMembersAsync(nodes, member);
            }
        }
    }

    [Theory]
    [InlineData(WithBackup)]
    [InlineData("4cf8fbe-cluster")]
    public async Task Backup_is_restored_with_its_history_and_leases(string name)
    {
        await using var nodes = new StoredNodes(name);
        Directory.Delete(nodes.PathOf("n1"), recursive: true);

        var run = await TestRun.OfAsync(
        [
            "snapshot", "restore", nodes.PathOf("backup.db"), "--name", "n1", "--data-dir", nodes.PathOf("n1"),
            "--initial-advertise-peer-urls", StoredNodes.PeerUrl("n1"),
        ]);

        Assert.True(run.ExitCode == 0, run.Error);
        await nodes.StartAsync("n1");
        await CheckStoreAsync(nodes, "n1");
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("recover")]
    [InlineData("restore")]
    public async Task Auth_state_from_an_earlier_release_survives_a_restart_a_recovery_or_a_restore(string way)
    {
        await using var nodes = new StoredNodes(WithUsers);
        if (way == "restore")
        {
            Directory.Delete(nodes.PathOf("n1"), recursive: true);
        }

        if (way != "restart")
        {
            string[] command = way == "recover"
                ? ["recover", "--survey", nodes.PathOf("n2"), "--yes"]
                : [
                    "snapshot", "restore", nodes.PathOf("backup.db"), "--name", "n1",
                    "--initial-advertise-peer-urls", StoredNodes.PeerUrl("n1"),
                ];
            var run = await TestRun.OfAsync([.. command, "--data-dir", nodes.PathOf("n1")]);
            Assert.True(run.ExitCode == 0, run.Error);
        }

        await nodes.StartAsync(way == "restart" ? ["n1", "n2", "n3"] : ["n1"]);

        string[] alice = ["--user", "alice:second-alice"];
        Assert.Equal("app/key\nby alice\n", await StoredNodes.RunAsync("n1", ["get", "app/key", .. alice]));
        var denied = await TestRun.OfAsync(
            ["--endpoints", StoredNodes.ClientUrl("n1"), "get", "counter", .. alice]);
        var oldLogin = await nodes.CallAsync(
            "n1", "/v3/auth/authenticate", new { name = "alice", password = "first-alice" });
        Assert.Matches("do not permit|permission denied", denied.Error);
        Assert.Contains("user name is empty", $"{await RangeAsync(nodes, "n1", revision: 0)}");
        Assert.Contains("invalid user ID or password", $"{oldLogin}");
    }

    [Theory]
    [InlineData("restart")]
    [InlineData("recover")]
    [InlineData("restore")]
    public async Task Policies_and_change_history_survive_a_restart_a_recovery_or_a_restore(string way)
    {
        await using var nodes = new StoredNodes(WithHistory);
        using var expected = JsonDocument.Parse(await File.ReadAllTextAsync(nodes.PathOf("changes.json")));

        // Start the nodes' clocks a day after the time recorded in the fixture. If the fixture's revision timestamps
        // were in the future, the leader would treat them as a clock error and lower them.
        nodes.StartTime = expected.RootElement[0].GetProperty("time").GetDateTimeOffset().AddDays(1);
        if (way == "restore")
        {
            Directory.Delete(nodes.PathOf("n1"), recursive: true);
        }

        if (way != "restart")
        {
            string[] command = way == "recover"
                ? ["recover", "--survey", nodes.PathOf("n2"), "--yes"]
                : [
                    "snapshot", "restore", nodes.PathOf("backup.db"), "--name", "n1", "--bump-revision", "1000",
                    "--mark-compacted", "--initial-advertise-peer-urls", StoredNodes.PeerUrl("n1"),
                ];
            var run = await TestRun.OfAsync([.. command, "--data-dir", nodes.PathOf("n1")]);
            Assert.True(run.ExitCode == 0, run.Error);
        }

        await nodes.StartAsync(way == "restart" ? ["n1", "n2", "n3"] : ["n1"]);

        var changes = (await nodes.GetAsync("n1", "/history?prefix=kept/")).GetProperty("changes");
        var policies = await nodes.GetAsync("n1", "/policies");
        Assert.Equal(
            "lease address address lease address address",
            string.Join(' ', changes.EnumerateArray().Select(change => change.GetProperty("authorKind"))));
        Assert.Equal(expected.RootElement.EnumerateArray().Select(Show), changes.EnumerateArray().Select(Show));
        Assert.All(["prefixes", "users"], kind => Assert.Equal(2, policies.GetProperty(kind).GetArrayLength()));

        static string Show(JsonElement change) =>
            $"{change.GetProperty("revision")} {change.GetProperty("time")} {change.GetProperty("author")}";
    }

    [Theory]
    [InlineData(WithHistory, "40", "at revision 40")]
    [InlineData(WithHistory, "2026-12-27T23:05:29.064Z", "at revision 41")]
    [InlineData(WithHistory, "2026-12-27T23:05:29.065Z", "at revision 42")]
    [InlineData(WithHistory, "2100-01-01T00:00:00Z", "at revision 49")]
    [InlineData(WithHistory, "3", "--at 3 is not in this snapshot")]
    [InlineData(WithHistory, "36500d ago", "whose times begin at")]
    [InlineData(WithBackup, "10m ago", "the snapshot has no times")]
    public async Task Backup_can_be_restored_to_a_given_revision_or_time(string name, string point, string expected)
    {
        await using var nodes = new StoredNodes(name);

        var run = await TestRun.OfAsync(
            ["snapshot", "restore", nodes.PathOf("backup.db"), "--at", point, "--data-dir", nodes.PathOf("new")]);

        Assert.Contains(expected, run.ExitCode == 0 ? run.Out : run.Error);
        Assert.Equal(run.ExitCode == 0, Directory.Exists(nodes.PathOf("new")));
    }

    [Fact]
    public async Task Dumps_of_both_formats_load_every_key_and_value()
    {
        await using var nodes = new StoredNodes(WithBackup);
        Directory.Delete(nodes.PathOf("n1"), recursive: true);
        await nodes.StartAsync("n1");

        foreach (var dump in new[] { "dump.xml", "dump.jsonl" })
        {
            await StoredNodes.RunAsync("n1", "del", "--all");
            var run = await TestRun.OfAsync(
                ["--endpoints", StoredNodes.ClientUrl("n1"), "shell"],
                input: System.Text.Encoding.UTF8.GetBytes($"kvload {JsonSerializer.Serialize(nodes.PathOf(dump))}\n"));

            Assert.True(run.ExitCode == 0, run.Error);
            Assert.Equal(
                nodes.Fixture.KeysAt(long.MaxValue).Select(Pair), (await ReadAsync(nodes, "n1", 0)).Select(Pair));
        }

        static string Pair(StoredVersion kv) => $"{Convert.ToHexString(kv.Key)}={Convert.ToHexString(kv.Value!)}";
    }

    [Fact]
    public async Task Offline_commands_work_on_directories_of_format_1()
    {
        await using var nodes = new StoredNodes(Format1);
        string[] recover = ["recover", "--data-dir", nodes.PathOf("n1"), "--survey", nodes.PathOf("n4")];

        var unconfirmed = await TestRun.OfAsync(recover);
        var readdressed = await TestRun.OfAsync(
            ["readdress", $"n1={StoredNodes.PeerUrl("n9")}", "--data-dir", nodes.PathOf("n5")]);

        Assert.Equal((1, 0), (unconfirmed.ExitCode, readdressed.ExitCode));
        Assert.Contains($"was {StoredNodes.PeerUrl("n1")}", readdressed.Out, StringComparison.Ordinal);
        Assert.Equal([1, 1, 1], Formats());

        var recovered = await TestRun.OfAsync([.. recover, "--yes"]);
        var reset = await TestRun.OfAsync(["reset", "--data-dir", nodes.PathOf("n5"), "--yes"]);

        Assert.Equal(("", ""), (recovered.Error, reset.Error));
        Assert.Contains("A majority of the voters was surveyed", recovered.Out, StringComparison.Ordinal);
        Assert.Contains($"{nodes.Fixture.Directories["n5"].Last} entries", reset.Out, StringComparison.Ordinal);
        Assert.Equal([false, true, false], Formats().Select(format => format == 1));
        await nodes.StartAsync("n1");
        await CheckStoreAsync(nodes, "n1");

        IEnumerable<int> Formats() => nodes.Fixture.Directories.Keys
            .Select(name => (int)File.ReadAllBytes(Path.Combine(nodes.PathOf(name), "identity"))[8]);
    }

    private static async Task CheckStoreAsync(StoredNodes nodes, string name)
    {
        var node = nodes.Fixture.Directories[name];
        for (var revision = node.CompactRevision; revision <= node.Revision; revision++)
        {
            Assert.Equal(
                nodes.Fixture.KeysAt(revision).Select(kv => $"{kv}"),
                (await ReadAsync(nodes, name, revision)).Select(kv => $"{kv}"));
        }

        Assert.Contains("compacted", $"{await RangeAsync(nodes, name, node.CompactRevision - 1)}");
        foreach (var lease in nodes.Fixture.Leases)
        {
            var found = await nodes.CallAsync(name, "/v3/lease/timetolive", new { ID = lease.Id, keys = true });
            Assert.Equal(lease.Ttl, Number(found, "grantedTTL"));
            Assert.Equal(
                nodes.Fixture.KeysAt(node.Revision).Where(kv => kv.Lease == lease.Id).Select(kv => kv.Key),
                Items(found, "keys").Select(key => key.GetBytesFromBase64()));
        }

        var leases = Items(await nodes.CallAsync(name, "/v3/lease/leases", new { }), "leases");
        Assert.Equal(nodes.Fixture.Leases.Select(lease => lease.Id), leases.Select(id => Number(id, "ID")).Order());
    }

    private static async Task CheckMembersAsync(StoredNodes nodes, string name)
    {
        var node = nodes.Fixture.Directories[name];
        var status = await nodes.GetAsync(name, "/status");
        var members = (await nodes.GetAsync(name, "/members")).GetProperty("members")
            .Deserialize<StoredMember[]>(JsonSerializerOptions.Web)!;

        Assert.Equal(node.ClusterId, status.GetProperty("clusterId").GetString());
        Assert.Equal(node.MemberId, status.GetProperty("memberId").GetString());
        Assert.Equal(node.DirectoryId, status.GetProperty("directoryId").GetString());
        Assert.Equal(node.Members.Select(member => $"{member}"), members.Select(member => $"{member}"));
    }

    private static Task<JsonElement> RangeAsync(StoredNodes nodes, string name, long revision) => nodes.CallAsync(
        name, "/v3/kv/range", new { key = "AA==", range_end = "AA==", revision, serializable = true });

    private static async Task<IEnumerable<StoredVersion>> ReadAsync(StoredNodes nodes, string name, long revision) =>
        Items(await RangeAsync(nodes, name, revision), "kvs").Select(kv => new StoredVersion(
            Number(kv, "mod_revision"), kv.GetProperty("key").GetBytesFromBase64(),
            kv.TryGetProperty("value", out var value) ? value.GetBytesFromBase64() : [],
            Number(kv, "create_revision"), Number(kv, "version"), Number(kv, "lease")));

    // etcd's JSON leaves out zeros and empty lists.
    private static long Number(JsonElement json, string name) =>
        json.TryGetProperty(name, out var text) ? long.Parse(text.GetString()!, CultureInfo.InvariantCulture) : 0;

    private static JsonElement[] Items(JsonElement json, string name) =>
        json.TryGetProperty(name, out var list) ? [.. list.EnumerateArray()] : [];
}
