using System.Buffers.Text;
using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Server.Tests.Permissions;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using PermissionType = Quorate.Protocol.Permission.Types.Type;

namespace Quorate.Server.Tests.Dashboard;

/// <summary>The dashboard's routes for keys, leases and locks, at a real node with auth enabled.</summary>
public sealed class BrowseRouteTests(SecuredNode node) : IClassFixture<SecuredNode>
{
    [Fact]
    public async Task Key_listings_and_counts_include_only_keys_that_the_user_may_read()
    {
        var user = await node.AddUserAsync("org/team", PermissionType.Read);
        foreach (var key in (string[])["org/other/a", "org/team/a", "org/team/b/c", "org/team0", "org/z"])
        {
            await node.PutAsync(key);
        }

        var (root, org) = (await GetAsync("keys", user), await GetAsync($"keys?prefix={Url("org/")}&limit=1", user));
        var found = await GetAsync("keys/search?text=A&values", user);

        Assert.Equal([("org/", 2)], root["folders"]!.AsArray().Select(one => (Text(one!["key"]), (int)one["count"]!)));
        Assert.Equal(["org/team/"], Names(org["folders"]));
        Assert.Equal((2, 2, null), ((int)root["count"]!, (int)org["count"]!, (string?)org["cursor"]));
        Assert.Empty(Names(org["keys"]));
        Assert.Equal(["org/team/a", "org/team/b/c"], Names(found["keys"]));
        Assert.Equal(2, (int)found["count"]!);
        Assert.Equal(0, (int)(await GetAsync($"keys?prefix={Url("secret/")}", user))["count"]!);
        Assert.False((bool)(await GetAsync($"keys/history?key={Url("org/team/a")}", user))["writable"]!);
        Assert.Equal(5, (int)(await GetAsync($"keys?prefix={Url("org/")}", node.Root))["count"]!);
    }

    [Fact]
    public async Task Flat_listing_has_the_keys_of_subfolders_with_their_authors_and_permissions()
    {
        var user = await node.AddUserAsync("flat/team", PermissionType.Read);
        await node.PutAsync("flat/other");
        await node.PutAsync("flat/team/a/b");
        var path = $"keys?flat&prefix={Url("flat/")}";

        var (own, all) = (await GetAsync(path, user), await GetAsync(path, node.Root));

        var key = Assert.Single(own["keys"]!.AsArray())!;
        Assert.Equal(("flat/team/a/b", "root"), (Text(key["key"]), (string?)key["author"]));
        Assert.False((bool)key["writable"]!);
        Assert.Equal([true, true], all["keys"]!.AsArray().Select(static one => (bool)one!["writable"]!));
    }

    [Fact]
    public async Task User_who_may_only_write_sees_nothing()
    {
        var user = await node.AddUserAsync("inbox", PermissionType.Write);
        await node.PutAsync("inbox/a");

        var page = await GetAsync("keys", user);

        Assert.Equal(0, (int)page["count"]!);
        Assert.Empty(Names(page["folders"]));
    }

    [Fact]
    public async Task History_of_a_key_is_returned_in_pages_and_old_values_are_returned_unchanged()
    {
        var key = ByteString.CopyFrom([0xff, 0, 0xfe]);
        byte[] large = [.. Enumerable.Range(0, 300_000).Select(static i => (byte)i)];
        var first = await node.Kv.PutAsync(new() { Key = key, Value = ByteString.CopyFrom(large) }, node.Root);
        var deleted = await node.Kv.DeleteRangeAsync(new() { Key = key }, node.Root);
        await node.Kv.PutAsync(new() { Key = key, Lease = await GrantAsync(0x10) }, node.Root);
        var named = $"key={Base64Url.EncodeToString(key.Span)}";

        var newest = await GetAsync($"keys/history?{named}&limit=2", node.Root);
        var oldest = await GetAsync($"keys/history?{named}&before={deleted.Header.Revision}", node.Root);
        using var value = await SendAsync($"keys/value?{named}&revision={first.Header.Revision}", node.Root);
        using var none = await SendAsync($"keys/value?{named}&revision={deleted.Header.Revision}", node.Root);

        Assert.Equal([false, true], newest["versions"]!.AsArray().Select(static one => (bool)one!["deleted"]!));
        Assert.Equal((true, false), ((bool)newest["more"]!, (bool)oldest["more"]!));
        Assert.Equal(("10", 3600), ((string?)newest["versions"]![0]!["lease"], (int)newest["ttl"]!));
        Assert.Equal(large.Length, (int)Assert.Single(oldest["versions"]!.AsArray())!["valueSize"]!);
        Assert.Equal(large, await value.Content.ReadAsByteArrayAsync());
        Assert.Equal(HttpStatusCode.NotFound, none.StatusCode);
    }

    [Fact]
    public async Task Search_with_a_star_matches_whole_keys_like_get_with_match()
    {
        foreach (var key in (string[])["svc/a/health", "svc/a/b/health", "svc/a/healthy"])
        {
            await node.PutAsync(key);
        }

        var (one, any) = (await GetAsync("keys/search?text=svc/*/health", node.Root),
            await GetAsync("keys/search?text=svc/**/health", node.Root));

        Assert.Equal(["svc/a/health"], Names(one["keys"]));
        Assert.Equal(["svc/a/b/health", "svc/a/health"], Names(any["keys"]));
    }

    [Fact]
    public async Task Search_finds_a_deleted_key_after_a_compaction_if_a_policy_keeps_its_history()
    {
        var user = await node.AddUserAsync("trash");
        await new Protocol.V1.Policies.PoliciesClient(node.Channel).SetAsync(
            new() { Prefix = new() { Prefix = Bytes("trash/kept"), KeepHistorySeconds = 3600 } }, node.Root);
        var put = await node.Kv.PutAsync(new() { Key = Bytes("trash/kept"), Value = Bytes("needle") }, node.Root);
        await node.Kv.PutAsync(new() { Key = Bytes("trash/needle") }, node.Root);
        await node.Kv.DeleteRangeAsync(new() { Key = Bytes("trash/"), RangeEnd = Bytes("trash0") }, user);
        var last = await node.Kv.PutAsync(new() { Key = Bytes("trash/other") }, user);
        await node.Kv.CompactAsync(new() { Revision = last.Header.Revision, Physical = true }, node.Root);

        var found = await GetAsync("keys/search?text=needle&values&deleted", user);
        var history = await GetAsync($"keys/history?key={Url("trash/kept")}", user);
        using var value = await SendAsync($"keys/value?key={Url("trash/kept")}&revision={put.Header.Revision}", user);

        var versions = history["versions"]!.AsArray();
        Assert.Equal(["trash/kept"], Names(found["keys"]));
        Assert.Empty(Names((await GetAsync("keys/search?text=needle&values", user))["keys"]));
        Assert.Equal(["trash", "root"], versions.Select(static one => (string)one!["author"]!));
        Assert.True((DateTimeOffset)versions[0]!["time"]! >= (DateTimeOffset)versions[1]!["time"]!);
        Assert.True((long)history["oldestRevision"]! < put.Header.Revision);
        Assert.Equal("needle", await value.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task User_sees_a_lease_only_with_read_permission_for_all_of_its_keys()
    {
        var user = await node.AddUserAsync("leased");
        await GrantAsync(0x20);
        await PutAsync(await GrantAsync(0x21), "leased/a", "leased/b", "leased/c", "leased/d");
        await PutAsync(await GrantAsync(0x22), "leased/e", "hidden/f");
        await PutAsync(await GrantAsync(long.MaxValue), "leased/g");

        var first = await GetAsync("leases?limit=1", user);
        var second = await GetAsync($"leases?cursor={first["cursor"]}", user);
        var rest = await GetAsync($"leases?id=21&cursor={first["leases"]![0]!["cursor"]}", user);

        Assert.Equal([("21", 4)], LeasesOf(first));
        Assert.Equal([("7fffffffffffffff", 1)], LeasesOf(second));
        Assert.Equal((2, null), ((int)first["count"]!, (string?)second["cursor"]));
        Assert.Equal(["leased/d"], Names(rest["leases"]![0]!["keys"]));
        Assert.Empty(LeasesOf(await GetAsync("leases?id=22", user)));
        Assert.Equal(
            [("20", 0), ("21", 4), ("22", 2)], LeasesOf(await GetAsync("leases?cursor=20&limit=3", node.Root)));
    }

    [Fact]
    public async Task Lock_list_shows_only_readable_locks_with_each_queue_in_arrival_order()
    {
        var user = await node.AddUserAsync("jobs");
        var locks = new Protocol.Lock.LockClient(node.Channel);
        await locks.LockAsync(new() { Name = Bytes("jobs/a"), Lease = await GrantAsync(0x3f) }, user);
        await locks.LockAsync(new() { Name = Bytes("jobs/b"), Lease = 0x3f }, user);
        await locks.LockAsync(new() { Name = Bytes("private"), Lease = await GrantAsync(0x31) }, node.Root);
        await PutAsync(await GrantAsync(0x30), "jobs/a/30", "jobs/plain/31");

        var first = await GetAsync("locks?limit=1", user);
        var second = await GetAsync($"locks?cursor={first["cursor"]}", user);

        Assert.Equal(["jobs/a/3f", "jobs/a/30"], Names(first["locks"]![0]!["queue"]));
        Assert.Equal(["jobs/b"], Names(second["locks"], "name"));
        Assert.Equal(2, (int)first["count"]!);
        Assert.Equal(["jobs/a", "jobs/b", "private"], Names((await GetAsync("locks", node.Root))["locks"], "name"));
    }

    [Fact]
    public async Task Event_stream_carries_only_the_changes_that_its_user_may_read()
    {
        var user = await node.AddUserAsync("feed");
        using var response = await SendAsync("events?changes=", user);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync());
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        List<string> seen = [];

        await node.PutAsync("feed/first");
        await node.PutAsync("hidden/change");
        await node.PutAsync("feed/last");
        while (!seen.Contains("feed/last"))
        {
            if ((await lines.ReadLineAsync(deadline.Token))! == "event: changes")
            {
                var data = (await lines.ReadLineAsync(deadline.Token))!["data: ".Length..];
                seen.AddRange(Names(JsonNode.Parse(data)!["changes"]));
            }
        }

        Assert.Equal(["feed/first", "feed/last"], seen);
    }

    [Theory]
    [InlineData("keys?prefix=*", "prefix must be base64url")]
    [InlineData("keys?limit=101", "limit must be a number from 1 to 100")]
    [InlineData("keys?level=fast", "level must be")]
    [InlineData("keys?depth=2", "unknown parameter")]
    [InlineData("keys/search", "text must have")]
    [InlineData("keys/search?text=*a*", "invalid pattern")]
    [InlineData("keys/history", "key is required")]
    [InlineData("keys/value?key=YQ&revision=9223372036854775807", "revision must be")]
    [InlineData("leases?id=xyz", "id must be a lease id")]
    public async Task Error_names_the_invalid_parameter(string target, string message)
    {
        using var response = await SendAsync(target, node.Root);

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains(message, await response.Content.ReadAsStringAsync());
    }

    private static string Url(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private static string Text(JsonNode? base64) => Encoding.UTF8.GetString(Convert.FromBase64String((string)base64!));

    private static string[] Names(JsonNode? list, string field = "key") =>
        [.. list!.AsArray().Select(one => Text(one![field]))];

    private static (string, int)[] LeasesOf(JsonNode page) =>
        [.. page["leases"]!.AsArray().Select(static lease => ((string)lease!["id"]!, (int)lease["count"]!))];

    private async Task<long> GrantAsync(long id) =>
        (await node.Lease.LeaseGrantAsync(new() { ID = id, TTL = 3600 }, node.Root)).ID;

    private async Task PutAsync(long lease, params string[] keys)
    {
        foreach (var key in keys)
        {
            await node.Kv.PutAsync(new() { Key = Bytes(key), Lease = lease }, node.Root);
        }
    }

    private Task<HttpResponseMessage> SendAsync(string target, Metadata user) =>
        node.SendAsync("GET", $"/ui/api/{target}", user);

    private async Task<JsonNode> GetAsync(string target, Metadata user)
    {
        using var response = await SendAsync(target, user);
        return JsonNode.Parse(await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync())!;
    }
}
