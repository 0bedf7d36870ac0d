using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>The commands that show and transfer leadership.</summary>
public sealed class LeaderCommandTests
{
    private const string NoLeader = """{"leader":null,"term":3}""";

    [Fact]
    public async Task Leader_is_printed_by_name()
    {
        await using var node = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(["leader", "--endpoints", node.Endpoint]);

        Assert.Equal((0, "n1\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Leader_command_prints_a_table_on_a_terminal()
    {
        await using var node = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(["leader", "--endpoints", node.Endpoint], terminal: true);

        Assert.Contains("clients", run.Out);
        Assert.Contains("00000000000000a1", run.Out);
    }

    [Fact]
    public async Task Json_output_describes_the_leader_as_a_member_object()
    {
        await using var node = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(["leader", "--json", "--endpoints", node.Endpoint]);

        using var json = JsonDocument.Parse(run.Out);
        Assert.Equal("n1", json.RootElement.GetProperty("leader").GetProperty("name").GetString());
        Assert.Equal(3, json.RootElement.GetProperty("header").GetProperty("raft_term").GetInt32());
    }

    [Theory]
    [InlineData("leader")]
    [InlineData("leader", "step-down")]
    public async Task No_leader_exits_with_6(params string[] words)
    {
        await using var node = await FakeCluster.StartAsync(("GET /leader", 200, NoLeader));

        var run = await TestRun.OfAsync([.. words, "--endpoints", node.Endpoint]);

        Assert.Equal((6, ""), (run.ExitCode, run.Out));
        Assert.Contains($"{node.Endpoint} has no leader; run `quorate status`", run.Error);
    }

    [Fact]
    public async Task Wait_flag_waits_for_a_leader()
    {
        var asked = 0;
        await using var node = await FakeNode.StartAsync((_, response) =>
            response.WriteAsync(++asked < 3 ? NoLeader : FakeCluster.Leader(FakeCluster.N1)));

        var run = await TestRun.OfAsync(["leader", "--wait", "30s", "--endpoints", node.Endpoint]);

        Assert.Equal((0, "n1\n", 3), (run.ExitCode, run.Out, asked));
    }

    [Theory]
    [InlineData("Leadership transferred from n1 to n2\n", "leader", "transfer", "n2")]
    [InlineData("Leadership transferred from n1 to n2\n", "leader", "transfer", "b2")]
    [InlineData("Leadership transferred from n1 to n2\n", "leader", "transfer", "nb2")]
    [InlineData("Leadership transferred from 00000000000000a1 to 00000000000000b2\n", "move-leader", "b2")]
    public async Task Transfer_prints_the_old_and_the_new_leader(string output, params string[] words)
    {
        await using var node = await FakeCluster.StartAsync(("POST /leader", 200, FakeCluster.Leader(FakeCluster.N2)));

        var run = await TestRun.OfAsync([.. words, "--endpoints", node.Endpoint]);

        Assert.Equal((0, output), (run.ExitCode, run.Out));
        Assert.Equal(
            ["POST /leader?timeout=5000ms {\"to\":\"00000000000000b2\"}"], FakeCluster.Changes(node));
    }

    [Fact]
    public async Task Transfer_to_the_current_leader_reports_that_it_already_leads()
    {
        await using var node = await FakeCluster.StartAsync(("POST /leader", 200, FakeCluster.Leader(FakeCluster.N1)));

        var run = await TestRun.OfAsync(["leader", "transfer", "n1", "--endpoints", node.Endpoint]);

        Assert.Equal((0, "n1 is already the leader\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Transfer_to_an_unknown_member_lists_the_members()
    {
        await using var node = await FakeCluster.StartAsync();

        var run = await TestRun.OfAsync(["leader", "transfer", "n7", "--endpoints", node.Endpoint]);

        Assert.Equal(
            (1, "error: member \"n7\" not found; the members are \"n1\", \"n2\"\n"), (run.ExitCode, run.Error));
        Assert.Empty(FakeCluster.Changes(node));
    }

    [Fact]
    public async Task Step_down_prints_the_new_leader()
    {
        await using var node = await FakeCluster.StartAsync(
            ("POST /leader/step-down", 200, FakeCluster.Leader(FakeCluster.N2)));

        var run = await TestRun.OfAsync(["leader", "step-down", "--endpoints", node.Endpoint]);

        Assert.Equal((0, "n1 stepped down; the new leader is n2\n"), (run.ExitCode, run.Out));
    }

    [Fact]
    public async Task Transfer_request_is_resent_to_the_leader_with_its_body_after_a_redirect()
    {
        await using var leader = await FakeCluster.StartAsync(
            ("POST /leader", 200, FakeCluster.Leader(FakeCluster.N2)));
        await using var follower = await RedirectingAsync(leader.Endpoint);

        var run = await TestRun.OfAsync(["leader", "transfer", "n2", "--endpoints", follower.Endpoint]);

        Assert.Equal(0, run.ExitCode);
        Assert.Equal(["POST /leader?timeout=5000ms {\"to\":\"00000000000000b2\"}"], FakeCluster.Changes(leader));
    }

    [Fact]
    public async Task Error_for_an_unreachable_leader_names_the_redirecting_node()
    {
        var gone = Ports.TakeAddress();
        await using var follower = await RedirectingAsync(gone);

        var run = await TestRun.OfAsync(["leader", "transfer", "n2", "--endpoints", follower.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(
            $"{follower.Endpoint} redirected to the leader; cannot reach {gone}", run.Error);
        Assert.DoesNotContain("start a node", run.Error);
    }

    [Fact]
    public async Task Redirect_loop_ends_with_an_error()
    {
        FakeNode? second = null;
        await using var first = await FakeNode.StartAsync((request, response) =>
            AnswerOrRedirect(request, response, () => second!.Endpoint));
        await using var other = second = await RedirectingAsync(first.Endpoint);

        var run = await TestRun.OfAsync(["leader", "transfer", "n2", "--endpoints", first.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("is not the leader and redirects to", run.Error);
    }

    [Theory]
    [InlineData(412, "precondition_failed", "no_such_voter", "`quorate member list` to see the voters")]
    [InlineData(409, "conflict", "under_way", "because\n")]
    public async Task Error_for_a_rejected_transfer_suggests_what_to_do(
        int status, string code, string refusal, string advice)
    {
        await using var node = await FakeCluster.StartAsync(
            ("POST /leader", status, FakeCluster.Refusal(code, refusal, "because")));

        var run = await TestRun.OfAsync(["leader", "transfer", "n2", "--endpoints", node.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains(advice, run.Error);
    }

    private static Task<FakeNode> RedirectingAsync(string leader) => FakeNode.StartAsync((request, response) =>
        AnswerOrRedirect(request, response, () => leader));

    // Serves reads and redirects other requests to the leader.
    private static Task AnswerOrRedirect(SeenRequest request, HttpResponse response, Func<string> leader)
    {
        if (request.Method == "GET")
        {
            return response.WriteAsync(FakeCluster.List(FakeCluster.N1, FakeCluster.N2));
        }

        response.StatusCode = 307;
        response.Headers.Location = $"http://{leader()}{request.Target}";
        return Task.CompletedTask;
    }
}
