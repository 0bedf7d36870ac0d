using Quorate.Cli.Tests.Fakes;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Keys;

/// <summary><c>get</c> and <c>del</c> of ranges, with etcdctl's arguments.</summary>
public sealed class RangeCommandTests
{
    [Theory]
    [InlineData(".. revision=17", "get", "--prefix", "")]
    [InlineData(".. revision=17", "get", "", "--from-key")]
    [InlineData("a/..a0 revision=17", "get", "a/", "--prefix")]
    [InlineData("a..b revision=17", "get", "a", "--prefix=true")]
    [InlineData("a..b revision=17", "get", "a", "--prefix=1", "--keys-only=0")]
    [InlineData("true..truf revision=17", "get", "--prefix", "true")]
    [InlineData("a.. revision=17", "get", "--from-key", "a")]
    [InlineData("a..c revision=17", "get", "a", "c")]
    [InlineData("a..c revision=17", "get", "a", "--range-end", "c")]
    [InlineData("a revision=5", "get", "a", "", "--rev", "5")]
    [InlineData("a..b revision=5", "get", "a", "--prefix", "--rev", "5")]
    [InlineData("a..b revision=17 keys", "get", "a", "--prefix", "--keys-only")]
    [InlineData("a..b count", "get", "a", "--prefix", "--count-only")]
    [InlineData(".. limit=1 Descend Key", "get", "--prefix", "", "--limit=1", "--order=DESCEND")]
    [InlineData(".. Ascend Mod", "get", "--prefix", "", "--sort-by", "modify")]
    [InlineData("a serializable", "get", "a", "--consistency", "s")]
    [InlineData("a serializable", "get", "a", "--level", "stale")]
    public async Task Etcdctl_style_arguments_select_the_expected_key_range(string range, params string[] words)
    {
        await using var store = await FakeStore.StartAsync("a");

        var run = await TestRun.OfAsync([.. words, "--endpoints", store.Endpoint]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(range, store.LastRange());
    }

    [Fact]
    public async Task Get_with_a_prefix_prints_every_key_in_the_range()
    {
        await using var node = await FakeStore.StartAsync("a", "b", "c", "d", "e");

        var run = await TestRun.OfAsync(["get", "--prefix", "", "--endpoints", node.Endpoint]);

        Assert.Equal((0, "a\na\nb\nb\nc\nc\nd\nd\ne\ne\n"), (run.ExitCode, run.Out));
    }

    [Theory]
    [InlineData("a\nb\nc\n", "--keys-only")]
    [InlineData("a\nb\nc\n", "--print-value-only")]
    [InlineData("abc", "--raw")]
    [InlineData("3\n", "--count-only")]
    [InlineData("a\na\nb\nb\n", "--limit", "2")]
    [InlineData("a\na\nb\nb\nc\nc\n", "-w", "simple")]
    public async Task Output_options_select_what_is_printed(string output, params string[] words)
    {
        await using var node = await FakeStore.StartAsync("a", "b", "c");
        var isForm = words[0] == "-w";

        var run = await TestRun.OfAsync(
            ["get", "--prefix", "", .. words, "--endpoints", node.Endpoint], terminal: isForm);

        Assert.Equal((0, output), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Json_output_merges_a_multipart_response_into_one_document()
    {
        await using var node = await FakeStore.StartAsync("a", "b", "c");

        var run = await TestRun.OfAsync(["get", "--prefix", "", "-w", "json", "--endpoints", node.Endpoint]);

        const string entry = ""","create_revision":2,"mod_revision":5,"version":3,"value":""";
        Assert.Equal(
            """{"header":{"cluster_id":10,"member_id":11,"revision":17,"raft_term":3},"kvs":["""
                + $$"""{"key":"YQ=="{{entry}}"YQ=="},{"key":"Yg=="{{entry}}"Yg=="},{"key":"Yw=="{{entry}}"Yw=="}]"""
                + ",\"count\":3}\n",
            run.Out);
    }

    [Fact]
    public async Task Json_output_sets_the_more_field_if_the_limit_flag_cuts_off_keys()
    {
        await using var node = await FakeStore.StartAsync("a", "b", "c");

        var run = await TestRun.OfAsync(
            ["get", "--prefix", "", "--json", "--limit", "2", "--endpoints", node.Endpoint]);

        Assert.EndsWith("],\"more\":true,\"count\":3}\n", run.Out);
    }

    [Theory]
    [InlineData("-w", "json")]
    [InlineData("--write-out=json")]
    public async Task Errors_are_printed_as_json_when_json_output_is_selected(params string[] words)
    {
        var run = await TestRun.OfAsync(["get", "a", "--limit", "few", .. words]);

        Assert.Equal(2, run.ExitCode);
        Assert.StartsWith("{\"error\":{\"code\":\"invalid_argument\"", run.Error);
    }

    [Fact]
    public async Task Fields_output_format_matches_etcdctl()
    {
        await using var node = await FakeStore.StartAsync("a\"\n");

        var run = await TestRun.OfAsync(["get", "--prefix", "a", "-w", "fields", "--endpoints", node.Endpoint]);

        Assert.Equal(
            """
            "ClusterID" : 10
            "MemberID" : 11
            "Revision" : 17
            "RaftTerm" : 3
            "Key" : "a\"\n"
            "CreateRevision" : 2
            "ModRevision" : 5
            "Version" : 3
            "Value" : "a\"\n"
            "Lease" : 0
            "More" : false
            "Count" : 1

            """,
            run.Out);
    }

    [Fact]
    public async Task Table_is_printed_on_a_terminal_or_on_request()
    {
        await using var node = await FakeStore.StartAsync("a", "b", "c");
        string[] words = ["get", "--prefix", "", "--endpoints", node.Endpoint];

        var shown = await TestRun.OfAsync(words, terminal: true);
        var piped = await TestRun.OfAsync([.. words, "--write-out=table"]);
        var keys = await TestRun.OfAsync([.. words, "--keys-only"], terminal: true);

        Assert.Contains("key  value  version  created  changed", shown.Out);
        Assert.StartsWith("key  value  version  created  changed\na    a", piped.Out);
        Assert.Contains("key  version  created  changed", keys.Out);
    }

    [Theory]
    [InlineData("a/..a0", "del", "a/", "--prefix")]
    [InlineData("a..\0", "del", "a", "--from-key")]
    [InlineData("a..c", "del", "a", "c")]
    [InlineData("\0..\0", "del", "--all")]
    [InlineData("\0..\0", "del", "", "--prefix", "--all")]
    public async Task Range_is_deleted_in_one_request(string range, params string[] words)
    {
        await using var store = await FakeStore.StartAsync("a", "b");

        var run = await TestRun.OfAsync([.. words, "--endpoints", store.Endpoint]);

        var request = Assert.Single(store.Seen.OfType<DeleteRangeRequest>());
        Assert.Equal(range, $"{request.Key.ToStringUtf8()}..{request.RangeEnd.ToStringUtf8()}");
        Assert.Equal("2\n", run.Out);
    }

    [Fact]
    public async Task Prefix_without_a_slash_is_deleted_in_one_request_after_a_read_of_its_keys()
    {
        await using var store = await FakeStore.StartAsync("a", "ab");

        var run = await TestRun.OfAsync(["del", "a", "--prefix", "--endpoints", store.Endpoint]);

        Assert.Collection(
            store.Seen,
            read => Assert.True(Assert.IsType<RangeRequest>(read).KeysOnly),
            delete => Assert.Equal("b", Assert.IsType<DeleteRangeRequest>(delete).RangeEnd.ToStringUtf8()));
        Assert.Equal(("2\n", ""), (run.Out, run.Error));
    }

    [Fact]
    public async Task Deleted_keys_are_printed_on_request()
    {
        await using var node = await FakeStore.StartAsync("a");
        string[] words = ["del", "a", "--prev-kv", "--endpoints", node.Endpoint];

        var lines = await TestRun.OfAsync(words);
        var json = await TestRun.OfAsync([.. words, "--json"]);
        var fields = await TestRun.OfAsync([.. words, "-w=fields"]);

        Assert.Equal("1\na\na\n", lines.Out);
        Assert.EndsWith(
            """
            "deleted":1,"prev_kvs":[{"key":"YQ==","create_revision":2,"mod_revision":5,"version":3,"value":"YQ=="}]}

            """,
            json.Out);
        Assert.Contains("\"Deleted\" : 1\n\"PrevKey\" : \"a\"\n", fields.Out);
    }

    [Theory]
    [InlineData("an empty KEY would select all keys; use --all", "del", "--prefix", "")]
    [InlineData("an empty KEY would select all keys; use --all", "del", "", "--from-key")]
    [InlineData("KEY is missing; use --all to delete all keys", "del")]
    [InlineData("--all cannot be combined with KEY", "del", "a", "--all")]
    [InlineData("KEY is missing", "get")]
    [InlineData("KEY must not be empty; use ls to browse the keys", "get", "")]
    [InlineData("--prefix and --from-key cannot be combined", "get", "a", "--prefix", "--from-key")]
    [InlineData("--prefix cannot be combined with RANGE_END", "get", "a", "b", "--prefix")]
    [InlineData("RANGE_END is given twice", "get", "a", "b", "--range-end", "c")]
    [InlineData("--keys-only and --count-only cannot be combined", "get", "a", "--keys-only", "--count-only")]
    [InlineData("--raw cannot be combined with --write-out json", "get", "a", "--raw", "-w", "json")]
    [InlineData("--level and --consistency set the same thing", "get", "a", "--level", "stale", "--consistency", "l")]
    [InlineData("--limit 'few' is not a whole number", "get", "a", "--limit", "few")]
    [InlineData("--rev '-1' is not a whole number", "get", "a", "--rev=-1")]
    [InlineData("'size'", "get", "a", "--sort-by", "size")]
    [InlineData("--json and --write-out table cannot be combined", "get", "a", "--json", "-w", "table")]
    [InlineData("does not support --write-out fields", "status", "-w", "fields")]
    [InlineData("--prefix must be true or false, not 'maybe'", "get", "a", "--prefix=maybe")]
    [InlineData("--json must be true or false, not 'z'", "get", "a", "--json=z")]
    public async Task Conflicting_options_are_reported(string words, params string[] args)
    {
        var run = await TestRun.OfAsync(args);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(words, run.Error);
        Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Theory]
    [InlineData("--endpoints", "NODE", "get", "--prefix", "a")]
    [InlineData("--endpoints=NODE", "get", "--prefix", "a")]
    [InlineData("-w", "simple", "--endpoints", "NODE", "get", "--prefix", "a")]
    [InlineData("get", "--endpoints", "NODE", "--prefix", "a")]
    public async Task Shared_options_may_precede_the_command(params string[] words)
    {
        await using var node = await FakeStore.StartAsync("a");

        var run = await TestRun.OfAsync([.. words.Select(word => word.Replace("NODE", node.Endpoint))]);

        Assert.Equal((0, "a\na\n", ""), (run.ExitCode, run.Out, run.Error));
    }

    [Fact]
    public async Task Shared_options_may_precede_a_nested_command()
    {
        await using var node = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(["--json", "member", "--endpoints", node.Endpoint, "list"]);

        Assert.Equal(0, run.ExitCode);
        Assert.StartsWith("{\"header\"", run.Out);
    }

    [Theory]
    [InlineData("unknown command 'gett', did you mean 'get'?", "--endpoints", "x", "gett", "a")]
    [InlineData("unknown option '--endpoints'", "--endpoints", "x", "dev")]
    public async Task Usage_error_after_shared_options_is_reported(string words, params string[] args)
    {
        var run = await TestRun.OfAsync(args);

        Assert.Contains(words, run.Error);
    }

    [Theory]
    [InlineData]
    [InlineData("get")]
    [InlineData("status")]
    public async Task Help_lists_the_environment_variables_that_set_the_endpoints(params string[] command)
    {
        var run = await TestRun.OfAsync([.. command, "--help"]);

        Assert.Contains("QUORATE_ENDPOINTS", run.Out);
        Assert.Contains("ETCDCTL_ENDPOINTS", run.Out);
    }

    [Theory]
    [InlineData("/", "; to list the keys with this prefix, run: quorate ls /\n", "/registry")]
    [InlineData("a b", "; to list the keys with this prefix, run: quorate ls 'a b'\n", "a bc")]
    [InlineData("x", "; the store is empty\n")]
    public async Task Missing_key_prints_a_hint_on_a_terminal(string key, string hint, params string[] keys)
    {
        var node = new RealNode();
        await node.InitializeAsync();
        foreach (var one in keys)
        {
            await node.RunAsync("put", one, "v");
        }

        string[] words = ["get", key, "--endpoints", node.Endpoint];
        var shown = await TestRun.OfAsync(words, terminal: true);
        var piped = await TestRun.OfAsync(words);
        await node.DisposeAsync();

        hint = OperatingSystem.IsWindows() ? hint.Replace('\'', '"') : hint;
        Assert.Equal((0, "", $"key not found{hint}"), (shown.ExitCode, shown.Out, shown.Error));
        Assert.Equal((0, "", ""), (piped.ExitCode, piped.Out, piped.Error));
    }

    [Theory]
    [InlineData("get")]
    [InlineData("del")]
    public async Task Unimplemented_call_is_an_error_and_not_an_empty_result(string command)
    {
        await using var older = (await FakeStore.StartAsync()).ThatDoesNotKnow();

        var run = await TestRun.OfAsync([command, "a", "--prefix", "--endpoints", older.Endpoint]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Contains("unknown service", run.Error);
    }
}
