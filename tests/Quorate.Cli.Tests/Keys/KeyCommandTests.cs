using Quorate.Cli.Tests.Fakes;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Keys;

/// <summary>Tests <c>put</c>, <c>get</c> and <c>del</c> of one key, including when nodes fail.</summary>
public sealed class KeyCommandTests(RealNode node) : IClassFixture<RealNode>
{
    private const string NoLeader = "etcdserver: no leader";
    private const string Late = "etcdserver: request timed out";

    [Fact]
    public async Task Value_is_written_read_and_deleted()
    {
        var put = await node.RunAsync("put", "one/color", "green");
        var get = await node.RunAsync("get", "one/color");
        var del = await node.RunAsync("del", "one/color");
        var again = await node.RunAsync("del", "one/color");

        Assert.Equal(("OK\n", "one/color\ngreen\n", "1\n", "0\n"), (put.Out, get.Out, del.Out, again.Out));
    }

    [Theory]
    [InlineData("piped", new byte[] { 0, 255, 10 }, "-")]
    [InlineData("not given", new byte[] { 0, 255, 10 })]
    [InlineData("empty", new byte[0], "-")]
    public async Task Value_is_read_from_standard_input(string key, byte[] value, params string[] words)
    {
        await using var store = await FakeStore.StartAsync();

        var run = await TestRun.OfAsync(["put", key, .. words, "--endpoints", store.Endpoint], input: value);

        Assert.Equal((0, "OK\n"), (run.ExitCode, run.Out));
        Assert.Equal(value, Assert.IsType<PutRequest>(Assert.Single(store.Seen)).Value.ToByteArray());
    }

    [Theory]
    [InlineData("a/b")]
    [InlineData("..")]
    [InlineData("grün x")]
    [InlineData("@file")]
    [InlineData("/h")]
    [InlineData("-5")]
    public async Task Put_sends_the_key_to_the_node_unchanged(string key)
    {
        await using var store = await FakeStore.StartAsync();

        await TestRun.OfAsync(["put", key, "v", "--endpoints", store.Endpoint]);

        Assert.Equal(key, Assert.IsType<PutRequest>(Assert.Single(store.Seen)).Key.ToStringUtf8());
    }

    [Fact]
    public async Task Terminal_shows_a_table_and_the_revision()
    {
        await using var store = await FakeStore.StartAsync("foo");

        var put = await TestRun.OfAsync(["put", "foo", "bar", "--endpoints", store.Endpoint], terminal: true);
        var get = await TestRun.OfAsync(["get", "foo", "--endpoints", store.Endpoint], terminal: true);

        Assert.Equal("OK, revision 17\n", put.Out);
        Assert.Contains("changed", get.Out);
    }

    [Theory]
    [InlineData(0, "get", "missing")]
    [InlineData(3, "get", "missing", "--fail-missing")]
    [InlineData(3, "get", "missing", "--prefix", "--fail-missing")]
    public async Task A_missing_key_prints_nothing(int exitCode, params string[] words)
    {
        var run = await node.RunAsync(words);

        Assert.Equal((exitCode, "", ""), (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public async Task Put_can_keep_the_existing_value_or_lease()
    {
        await node.RunAsync("put", "kept", "old");
        var lease = (await node.RunAsync("lease", "grant", "600")).Out.Split(' ')[1];

        var leased = await node.RunAsync("put", "kept", "--ignore-value", "--lease", lease, "--prev-kv");
        var changed = await node.RunAsync("put", "kept", "new", "--ignore-lease");
        var read = await node.RunAsync("get", "kept", "-w", "fields");

        Assert.Equal(("OK\nkept\nold\n", "OK\n"), (leased.Out, changed.Out));
        Assert.Contains($"\"Value\" : \"new\"\n\"Lease\" : {Convert.ToInt64(lease, 16)}\n", read.Out);
    }

    [Theory]
    [InlineData("--ignore-value cannot be combined with VALUE", "a", "b", "--ignore-value")]
    [InlineData("--ignore-lease cannot be combined with --lease", "a", "b", "--ignore-lease", "--lease", "1")]
    [InlineData("'xyz' is not a lease ID", "a", "b", "--lease", "xyz")]
    [InlineData("VALUE is missing", "a")]
    public async Task Invalid_put_arguments_are_a_usage_error(string expected, params string[] words)
    {
        var run = await TestRun.OfAsync(["put", .. words]);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
    }

    [Theory]
    [InlineData(5, "compact", "5")]
    [InlineData(5, "compaction", "5")]
    [InlineData(17, "compact")]
    public async Task Compact_uses_the_given_revision_or_the_latest_one(long revision, params string[] words)
    {
        await using var store = await FakeStore.StartAsync();

        var run = await TestRun.OfAsync(["--endpoints", store.Endpoint, .. words]);

        Assert.Equal((0, $"compacted revision {revision}\n"), (run.ExitCode, run.Out));
        Assert.Equal(revision, Assert.IsType<CompactionRequest>(store.Seen.Last()).Revision);
    }

    [Fact]
    public async Task Compact_without_a_revision_succeeds_if_no_history_is_left()
    {
        var revision = (await node.Client.Kv.PutAsync("compacted", "1")).Header.Revision;
        await node.Client.Kv.CompactAsync(revision);

        var run = await node.RunAsync("compact");

        Assert.Equal((0, $"compacted revision {revision}\n"), (run.ExitCode, run.Out));
        Assert.Contains("already been compacted", (await node.RunAsync("compact", $"{revision}")).Error);
    }

    [Theory]
    [InlineData("put", "foo", "bar")]
    [InlineData("get", "foo")]
    [InlineData("del", "foo")]
    public async Task Command_fails_if_the_server_is_not_a_Quorate_node(params string[] words)
    {
        await using var stranger = await FakeNode.StartAsync(200, "{}");

        var run = await TestRun.OfAsync([.. words, "--endpoints", stranger.Endpoint]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("not a Quorate node; check --endpoints", run.Error);
    }

    [Fact]
    public async Task Wait_continues_if_a_server_without_the_HTTP_API_starts_just_after_an_attempt()
    {
        await using var etcd = await FakeStore.StartAsync("foo");
        using var link = new FaultyLink(etcd.Endpoint) { ResetAt = 1 };

        var run = await TestRun.OfAsync(["get", "foo", "--wait", "1m", "--endpoints", link.Endpoint]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Theory]
    [InlineData("get", "foo")]
    [InlineData("put", "foo", "bar")]
    [InlineData("del", "foo")]
    public async Task The_next_endpoint_is_tried_when_one_is_down(params string[] words)
    {
        await using var store = await FakeStore.StartAsync("foo");

        var run = await TestRun.OfAsync([.. words, "--endpoints", $"{Ports.TakeAddress()},{store.Endpoint}"]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Put_is_retried_on_the_next_endpoint_after_a_no_leader_error()
    {
        await using var first = (await FakeStore.StartAsync()).ThatSays(NoLeader);
        await using var second = await FakeStore.StartAsync();

        var run = await TestRun.OfAsync(["put", "foo", "bar", "--endpoints", $"{first.Endpoint},{second.Endpoint}"]);

        Assert.Equal((0, 1), (run.ExitCode, second.Seen.Count));
    }

    [Theory]
    [InlineData("put", "foo", "bar")]
    [InlineData("del", "foo")]
    public async Task A_write_whose_connection_broke_is_never_repeated(params string[] words)
    {
        await using var first = (await FakeStore.StartAsync()).ThatHangsUp();
        await using var second = await FakeStore.StartAsync();

        var run = await TestRun.OfAsync(
            [.. words, "--wait", "5s", "--endpoints", $"{first.Endpoint},{second.Endpoint}"]);

        Assert.Equal((5, 1, 0), (run.ExitCode, first.Seen.Count, second.Seen.Count));
        Assert.Contains("read the keys before retrying", run.Error);
    }

    [Fact]
    public async Task A_read_whose_connection_broke_goes_to_the_next_endpoint()
    {
        await using var first = (await FakeStore.StartAsync()).ThatHangsUp();
        await using var second = await FakeStore.StartAsync("foo");

        var run = await TestRun.OfAsync(["get", "foo", "--endpoints", $"{first.Endpoint},{second.Endpoint}"]);

        Assert.Equal((0, "foo\nfoo\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task A_write_that_times_out_exits_with_5()
    {
        await using var store = (await FakeStore.StartAsync()).ThatSays(Late);

        var run = await TestRun.OfAsync(["put", "foo", "bar", "--endpoints", store.Endpoint]);

        Assert.Equal((5, 1), (run.ExitCode, store.Seen.Count));
        Assert.Contains("read the keys before retrying", run.Error);
    }

    [Fact]
    public async Task A_write_to_a_hung_node_times_out_with_an_unknown_outcome()
    {
        using var hanging = new SilentNode();

        var run = await TestRun.OfAsync(["put", "foo", "bar", "--timeout", "50ms", "--endpoints", hanging.Endpoint]);

        // The CLI timed out before it sent the put, while asking whether the node deduplicates retried writes. It still
        // exits with code 5, "outcome unknown".
        Assert.Equal(5, run.ExitCode);
        Assert.Contains($"timed out waiting for a response from {hanging.Endpoint}", run.Error);
    }

    [Fact]
    [Trait("Tier", "Extended")]
    public async Task A_read_fails_over_from_a_hung_node()
    {
        using var hanging = new SilentNode();
        await using var store = await FakeStore.StartAsync("foo");

        var run = await TestRun.OfAsync(
            ["get", "foo", "--timeout", "9s", "--endpoints", $"{hanging.Endpoint},{store.Endpoint}"]);

        Assert.Equal((0, "foo\nfoo\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task No_leader_exits_with_6()
    {
        await using var store = (await FakeStore.StartAsync()).ThatSays(NoLeader);

        var run = await TestRun.OfAsync(["put", "foo", "bar", "--endpoints", store.Endpoint]);

        Assert.Equal(6, run.ExitCode);
        Assert.Contains("no leader", run.Error);
        Assert.Contains("add --wait 10s to wait for a leader", run.Error);
    }

    [Theory]
    [InlineData("get", "foo")]
    [InlineData("get", "foo", "--prefix")]
    [InlineData("put", "foo", "bar")]
    [InlineData("watch", "foo")]
    [InlineData("lease", "list")]
    [InlineData("lock", "foo")]
    [InlineData("elect", "foo", "-l")]
    public async Task Unreachable_cluster_exits_with_1_and_gives_advice(params string[] words)
    {
        var run = await TestRun.OfAsync([.. words, "--endpoints", Ports.TakeAddress()]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("connection refused; use --endpoints to reach another member", run.Error);
        Assert.DoesNotContain("quorate serve", run.Error);
    }

    [Fact]
    public async Task Wait_flag_retries_a_put_until_there_is_a_leader()
    {
        await using var store = (await FakeStore.StartAsync()).ThatSays(NoLeader, NoLeader);

        var run = await TestRun.OfAsync(["put", "foo", "bar", "--wait", "10s", "--endpoints", store.Endpoint]);

        Assert.Equal((0, 3), (run.ExitCode, store.Seen.Count));
    }

    [Fact]
    public async Task Put_sent_to_the_peer_port_fails_with_an_error_that_identifies_the_port()
    {
        var run = await TestRun.OfAsync(["put", "foo", "bar", "--endpoints", node.PeerEndpoint]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("this is the Raft peer port of \"n1\"", run.Error);
    }
}
