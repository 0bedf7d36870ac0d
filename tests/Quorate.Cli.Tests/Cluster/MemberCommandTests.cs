using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>The <c>member</c> commands.</summary>
public sealed class MemberCommandTests
{
    private const string Url = "http://127.0.0.1:32380";

    [Fact]
    public async Task List_prints_lines_in_the_same_format_as_etcdctl()
    {
        await using var node = await FakeCluster.StartAsync(
            ("GET /members", 200, FakeCluster.List(FakeCluster.N1, FakeCluster.N2, FakeCluster.Announced)));

        var run = await TestRun.OfAsync(["member", "list", "--endpoints", node.Endpoint]);

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(
            "00000000000000a1, started, n1, http://127.0.0.1:2380, http://127.0.0.1:2379, false\n"
            + "00000000000000b2, started, n2, http://127.0.0.1:22380, , false\n"
            + "00000000000000c3, unstarted, , http://127.0.0.1:32380, , true\n",
            run.Out);
    }

    [Fact]
    public async Task List_from_a_follower_omits_leader_only_columns()
    {
        var (first, second) = (WithoutProgress(FakeCluster.N1), WithoutProgress(FakeCluster.N2));
        await using var node = await FakeCluster.StartAsync(("GET /members", 200, FakeCluster.List(first, second)));
        string[] words = ["member", "list", "--endpoints", node.Endpoint];

        var run = await TestRun.OfAsync(words, terminal: true);
        var wide = await TestRun.OfAsync([.. words, "-o", "wide"], terminal: true);

        Assert.Contains("clients", run.Out);
        Assert.DoesNotContain("lag", run.Out);
        Assert.Contains("lag", wide.Out);
    }

    [Fact]
    public async Task List_prints_a_table_on_a_terminal()
    {
        await using var node = await FakeCluster.StartAsync(
            ("GET /members", 200, FakeCluster.List(FakeCluster.N1, FakeCluster.Learner)));

        var run = await TestRun.OfAsync(["member", "list", "--endpoints", node.Endpoint], terminal: true);

        Assert.Contains("peers", run.Out);
        Assert.Contains("learner", run.Out);
    }

    [Fact]
    public async Task List_tries_the_next_endpoint_if_a_node_has_not_joined_a_cluster()
    {
        await using var waiting = await FakeCluster.StartAsync(("GET /members", 200, FakeCluster.List()));
        await using var member = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(
            ["member", "list", "--endpoints", $"{waiting.Endpoint},{member.Endpoint}"]);
        var alone = await TestRun.OfAsync(["member", "list", "--endpoints", waiting.Endpoint]);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("n1, http://127.0.0.1:2380", run.Out);
        Assert.Equal((6, ""), (alone.ExitCode, alone.Out));
        Assert.Contains($"{waiting.Endpoint} has not joined a cluster yet", alone.Error);
    }

    [Fact]
    public async Task List_prints_json_in_the_same_format_as_etcdctl()
    {
        await using var node = await FakeCluster.StartAsync(
            ("GET /members", 200, FakeCluster.List(FakeCluster.N1, FakeCluster.Announced)));

        var run = await TestRun.OfAsync(["member", "list", "--json", "--endpoints", node.Endpoint]);

        Assert.Equal(
            """
            {"header":{"cluster_id":10,"member_id":161,"raft_term":3},"members":[
            {"ID":161,"name":"n1","peerURLs":["http://127.0.0.1:2380"],"clientURLs":["http://127.0.0.1:2379"]},
            {"ID":195,"peerURLs":["http://127.0.0.1:32380"],"isLearner":true}]}
            """.Replace("\n", "", StringComparison.Ordinal) + "\n",
            run.Out);
    }

    [Theory]
    [InlineData("POST /members?timeout=5000ms {\"name\":\"n3\",\"peerUrls\":[\"http://127.0.0.1:32380\"]}",
        "add", "n3", "--no-wait", "--peer-urls", Url)]
    [InlineData("POST /members?timeout=5000ms&force {\"name\":\"n3\",\"peerUrls\":[\"http://a:1\",\"http://b:2\"]}",
        "add", "n3", "--no-wait", "--force", "--peer-urls=http://a:1/, b:2")]
    [InlineData(
        "POST /members?timeout=5000ms {\"name\":\"n3\",\"peerUrls\":[\"http://127.0.0.1:32380\"],\"learner\":true}",
        "add", "n3", "--learner", "--peer-urls", Url)]
    [InlineData("POST /members?timeout=5000ms {\"peerUrls\":[\"http://127.0.0.1:32380\"],\"announce\":true}",
        "add", "n3", "--announce", "--peer-urls", Url)]
    [InlineData("DELETE /members/n2?timeout=1000ms", "remove", "n2", "--timeout", "1s")]
    [InlineData("DELETE /members/a%2Fb%2E?timeout=5000ms&force", "remove", "a/b.", "--force")]
    [InlineData("PUT /members/n2?timeout=5000ms {\"peerUrls\":[\"http://127.0.0.1:32380\"]}",
        "update", "n2", "--peer-urls", Url)]
    [InlineData("POST /members/00000000000000b2/promote?timeout=5000ms", "promote", "00000000000000b2")]
    [InlineData(
        "POST /members/00000000000000b2/replace?timeout=5000ms "
        + "{\"name\":\"n3\",\"peerUrls\":[\"http://127.0.0.1:32380\"]}",
        "replace", "n2", "--no-wait", "--name", "n3", "--peer-urls", Url)]
    public async Task Each_membership_command_sends_the_expected_http_request(string request, params string[] words)
    {
        await using var node = await AnsweringAsync(FakeCluster.Learner);

        var run = await TestRun.OfAsync(["member", .. words, "--endpoints", node.Endpoint]);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal([request], FakeCluster.Changes(node));
    }

    [Theory]
    [InlineData(200, "")]
    [InlineData(404, "warning: cannot drain n2: ")]
    public async Task Remove_drains_the_member_first_and_continues_if_it_cannot(int drainStatus, string warning)
    {
        const string Drain = "POST /members/00000000000000b2/drain";
        await using var node = await FakeCluster.StartAsync(
            (Drain, drainStatus, """{"code":"not_found","message":"no such path"}"""),
            ("DELETE /members/n2", 200, FakeCluster.Member(FakeCluster.N2)));

        var run = await TestRun.OfAsync(["member", "remove", "n2", "--drain", "5ms", "--endpoints", node.Endpoint]);

        Assert.Equal((0, warning.Length > 0), (run.ExitCode, run.Error.Length > 0));
        Assert.StartsWith(warning, run.Error);
        Assert.Equal(
            [$"{Drain}?timeout=5000ms&duration=30005ms", "DELETE /members/n2?timeout=5000ms"],
            FakeCluster.Changes(node));
    }

    [Fact]
    public async Task Remove_ends_the_drain_if_the_removal_fails()
    {
        const string Drain = "/members/00000000000000b2/drain";
        await using var node = await FakeCluster.StartAsync(
            ($"POST {Drain}", 200, ""), ($"DELETE {Drain}", 200, ""),
            ("DELETE /members/n2", 409, FakeCluster.Refusal("conflict", "would_lose_quorum", "too few voters")));

        var run = await TestRun.OfAsync(["member", "remove", "n2", "--drain", "5ms", "--endpoints", node.Endpoint]);

        Assert.Contains("too few voters", run.Error);
        Assert.Equal($"DELETE {Drain}?timeout=5000ms", FakeCluster.Changes(node)[^1]);
    }

    [Fact]
    public async Task Ctrl_C_ends_the_drain_and_removes_nothing()
    {
        const string Drain = "/members/00000000000000b2/drain";
        await using var node = await FakeCluster.StartAsync(($"POST {Drain}", 200, ""), ($"DELETE {Drain}", 200, ""));
        using var command = LongRun.StartAt(
            node.Endpoint, ["member", "remove", "n2", "--drain", "20m"], environment: []);
        await Wait.UntilAsync(() => FakeCluster.Changes(node).Length > 0);

        var run = await command.StopAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("interrupted; n2 was not removed", run.Error);
        Assert.Equal([$"DELETE {Drain}?timeout=5000ms"], FakeCluster.Changes(node)[1..]);
    }

    [Theory]
    [InlineData("added to",
        "add", "n3", "--no-wait", "--peer-urls", Url)]
    [InlineData("removed from", "remove", "n3")]
    [InlineData("updated in", "update", "n3", "--peer-urls", Url)]
    [InlineData("promoted in", "promote", "n3")]
    [InlineData("takes the place of 00000000000000b2 in",
        "replace", "n2", "--no-wait", "--peer-urls", Url)]
    public async Task Membership_change_prints_the_same_output_as_etcdctl(string deed, params string[] words)
    {
        await using var node = await AnsweringAsync(FakeCluster.Learner);

        var run = await TestRun.OfAsync(["member", .. words, "--endpoints", node.Endpoint]);

        Assert.Equal(
            (0, $"Member 00000000000000c3 {deed} cluster {FakeCluster.ClusterId}\n"), (run.ExitCode, run.Out));
    }

    [Theory]
    [InlineData("add", "n3", "--no-wait", "--peer-urls", Url)]
    [InlineData("remove", "n3")]
    [InlineData("replace", "n2", "--no-wait", "--peer-urls", Url)]
    public async Task Json_output_of_a_membership_change_has_the_changed_member_and_the_member_list(
        params string[] words)
    {
        await using var node = await AnsweringAsync(FakeCluster.Learner);

        var run = await TestRun.OfAsync(["member", .. words, "--json", "--endpoints", node.Endpoint]);

        using var json = JsonDocument.Parse(run.Out);
        Assert.Equal(195, json.RootElement.GetProperty("member").GetProperty("ID").GetInt32());
        Assert.True(json.RootElement.GetProperty("member").GetProperty("isLearner").GetBoolean());
        Assert.Equal(2, json.RootElement.GetProperty("members").GetArrayLength());
        Assert.Equal(10, json.RootElement.GetProperty("header").GetProperty("cluster_id").GetInt32());
    }

    [Fact]
    public async Task Add_with_the_announce_flag_prints_the_startup_variables_of_the_new_member()
    {
        await using var node = await AnsweringAsync(FakeCluster.Announced);

        var run = await TestRun.OfAsync(
            ["member", "add", "n3", "--announce", "--peer-urls", Url, "--endpoints", node.Endpoint]);

        Assert.Equal(
            """
            Member 00000000000000c3 added to cluster 0000000000000001000000000000000a

            ETCD_NAME="n3"
            ETCD_INITIAL_CLUSTER="n1=http://127.0.0.1:2380,n2=http://127.0.0.1:22380,n3=http://127.0.0.1:32380"
            ETCD_INITIAL_ADVERTISE_PEER_URLS="http://127.0.0.1:32380"
            ETCD_INITIAL_CLUSTER_STATE="existing"

            """,
            run.Out);
    }

    [Fact]
    public async Task Add_looks_up_the_new_member_if_the_response_omits_it()
    {
        await using var node = await FakeCluster.StartAsync(
            ("POST /members", 200, ""),
            ("GET /members", 200, FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted)));

        var run = await TestRun.OfAsync(["member", "add", "n3", "--peer-urls", Url, "--endpoints", node.Endpoint]);

        Assert.Equal(
            (0, $"Member 00000000000000c3 added to cluster {FakeCluster.ClusterId}\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Error_for_an_unknown_member_lists_the_members()
    {
        var words = """member \"n7\" not found; the members are \"n1\", \"n2\" """.TrimEnd();
        await using var node = await FakeCluster.StartAsync(
            ("DELETE /members/n7", 404, FakeCluster.Refusal("not_found", "no_such_member", words)));

        var run = await TestRun.OfAsync(["member", "remove", "n7", "--endpoints", node.Endpoint]);

        Assert.Equal((1, ""), (run.ExitCode, run.Out));
        Assert.Equal(
            $"error: {node.Endpoint}: member \"n7\" not found; the members are \"n1\", \"n2\"\n", run.Error);
    }

    [Theory]
    [InlineData(503, "unconfigured", "unconfigured", 6, "because\n")]
    [InlineData(503, "no_leader", "no_leader", 6, "run `quorate status` to see which members are up")]
    [InlineData(503, "no_leader", "not_ready", 6, "add --wait 10s to wait for a leader")]
    [InlineData(503, "unconfigured", "removed", 6, "use --endpoints to connect to another member")]
    [InlineData(503, "shutting_down", "shutting_down", 1, "use --endpoints to connect to another member")]
    [InlineData(429, "too_many_requests", "overloaded", 1, "add --wait 30s to keep retrying")]
    [InlineData(409, "conflict", "change_under_way", 1, "add --wait 30s to keep retrying")]
    [InlineData(409, "conflict", "busy", 1, "add --wait 30s to keep retrying")]
    [InlineData(409, "conflict", "not_caught_up", 1, "`quorate member list` to see its progress")]
    [InlineData(409, "conflict", "url_taken", 1, "`quorate member update` to change one")]
    [InlineData(409, "conflict", "other_protocol", 1, "run a version on that node that is compatible")]
    [InlineData(409, "conflict", "unreachable", 1, "because\n")]
    [InlineData(409, "name_taken", "name_taken", 1, "to see the names in use")]
    [InlineData(409, "has_data", "has_data", 1, "nothing was changed, and that node keeps its data")]
    [InlineData(409, "other_cluster", "other_cluster", 1, "nothing was changed")]
    [InlineData(409, "other_cluster", "other_directory", 1, "nothing was changed")]
    [InlineData(412, "precondition_failed", "last_voter", 1, "add another member first")]
    [InlineData(412, "precondition_failed", "would_lose_quorum", 1, "to see which members are up")]
    [InlineData(412, "precondition_failed", "not_a_learner", 1, "there is nothing to do")]
    [InlineData(412, "precondition_failed", "too_many", 1, "remove a member first")]
    [InlineData(400, "invalid_argument", "invalid", 1, "because\n")]
    public async Task Error_for_a_rejected_removal_suggests_what_to_do(
        int status, string code, string refusal, int exitCode, string advice)
    {
        await using var node = await FakeCluster.StartAsync(
            ("DELETE /members/n2", status, FakeCluster.Refusal(code, refusal, "because", retryable: status >= 429)));

        var run = await TestRun.OfAsync(["member", "remove", "n2", "--endpoints", node.Endpoint]);

        Assert.Equal((exitCode, ""), (run.ExitCode, run.Out));
        Assert.StartsWith($"error: {node.Endpoint}: because", run.Error);
        Assert.Contains(advice, run.Error);
    }

    [Fact]
    public async Task Error_for_a_forbidden_add_suggests_running_the_command_on_a_member_host()
    {
        await using var node = await FakeCluster.StartAsync(
            ("POST /members", 403, """{"code":"forbidden","message":"only members may","outcome":"not_done"}"""));

        var run = await TestRun.OfAsync(["member", "add", "n3", "--peer-urls", Url, "--endpoints", node.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("only members may; run the command on a member's host", run.Error);
    }

    [Fact]
    public async Task Unknown_outcome_exits_with_5_and_says_that_repeating_is_harmless()
    {
        await using var node = await FakeCluster.StartAsync(
            ("POST /members", 504, """{"code":"timeout","message":"not known in time","outcome":"unknown"}"""));

        var run = await TestRun.OfAsync(["member", "add", "n3", "--peer-urls", Url, "--endpoints", node.Endpoint]);

        Assert.Equal(5, run.ExitCode);
        Assert.Contains("not known in time; the change may still take effect; check with", run.Error);
        Assert.Contains("it is safe to repeat the command", run.Error);
        Assert.Single(FakeCluster.Changes(node));
    }

    [Fact]
    public async Task Internal_server_error_during_a_removal_exits_with_the_unknown_outcome_code()
    {
        await using var node = await FakeCluster.StartAsync(
            ("DELETE /members/n2", 500, """{"code":"internal","message":"a fault","outcome":"unknown"}"""));

        var run = await TestRun.OfAsync(["member", "remove", "n2", "--endpoints", node.Endpoint]);

        Assert.Equal(5, run.ExitCode);
        Assert.Contains("; see that node's log for the cause", run.Error);
    }

    [Fact]
    public async Task Change_whose_connection_broke_is_not_sent_again()
    {
        using var first = new BreakingNode();
        await using var second = await AnsweringAsync(FakeCluster.Learner);

        var run = await TestRun.OfAsync(
            ["member", "remove", "n2", "--endpoints", $"{first.Endpoint},{second.Endpoint}"]);

        Assert.Equal((5, 1), (run.ExitCode, first.Requests));
        Assert.Empty(FakeCluster.Changes(second));
        Assert.Contains("it is safe to repeat the command", run.Error);
    }

    [Fact]
    public async Task Remove_is_retried_on_the_next_endpoint_after_a_no_leader_error()
    {
        await using var first = await FakeCluster.StartAsync(
            ("DELETE /members/n2", 503, FakeCluster.Refusal("no_leader", "no_leader", "none", retryable: true)));
        await using var second = await AnsweringAsync(FakeCluster.N2);

        var run = await TestRun.OfAsync(
            ["member", "remove", "n2", "--endpoints", $"{first.Endpoint},{second.Endpoint}"]);

        Assert.Equal(0, run.ExitCode);
        Assert.Single(FakeCluster.Changes(second));
    }

    [Theory]
    [InlineData("quorate member: a subcommand is required: list, add, remove, update, promote, replace (see")]
    [InlineData("quorate member: unknown command 'ad', did you mean 'add'? (see", "ad")]
    [InlineData("quorate member add: Option '--peer-urls' is required", "add", "n3")]
    [InlineData("quorate member add: --peer-urls needs at least one URL", "add", "n3", "--peer-urls", ",")]
    [InlineData("quorate member add: NAME is empty", "add", "", "--peer-urls", Url)]
    [InlineData("quorate member remove: NAME|ID is missing", "remove")]
    [InlineData("--catch-up 'soon' is not a duration", "add", "n3", "--peer-urls", Url, "--catch-up", "soon")]
    [InlineData("unknown option '--lerner', did you mean '--learner'?", "add", "n3", "--peer-urls", Url, "--lerner")]
    public async Task Usage_error_exits_with_2_and_one_line(string expected, params string[] words)
    {
        var run = await TestRun.OfAsync(["member", .. words]);

        Assert.Equal((2, ""), (run.ExitCode, run.Out));
        Assert.Contains(expected, run.Error);
        Assert.Single(run.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries));
    }

    [Fact]
    public async Task List_fails_if_the_server_is_not_a_Quorate_node()
    {
        await using var node = await FakeNode.StartAsync(200, "{}");

        var run = await TestRun.OfAsync(["member", "list", "--endpoints", node.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("not a Quorate node", run.Error);
    }

    // Starts a node that returns the given member in response to every membership change.
    private static Task<FakeNode> AnsweringAsync(string member) => FakeNode.StartAsync((request, response) =>
    {
        response.Headers["Quorate-Term"] = "3";
        return response.WriteAsync(request.Method != "GET" ? FakeCluster.Member(member)
            : request.Target == "/status" ? FakeCluster.Status
            : FakeCluster.List(FakeCluster.N1, FakeCluster.N2));
    });

    private static string WithoutProgress(string member) =>
        member[..member.IndexOf("\"match\"", StringComparison.Ordinal)].TrimEnd().TrimEnd(',') + "}";
}
