using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>Waiting for a new member to catch up and become a voter.</summary>
public sealed class CatchUpTests
{
    private const string Url = "http://127.0.0.1:32380";
    private const string Added = "Member 00000000000000c3 added to cluster 0000000000000001000000000000000a\n";

    [Theory]
    [InlineData(0.2, "1s")]
    [InlineData(59.1, "1m")]
    [InlineData(93, "1m33s")]
    [InlineData(12, "12s")]
    public void Remaining_time_is_shown_in_whole_seconds(double seconds, string text) =>
        Assert.Equal(text, SpanText.Rounded(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData(0, "0 B")]
    [InlineData(1023, "1023 B")]
    [InlineData(1536, "1.5 KiB")]
    [InlineData(3 * 1024 * 1024, "3 MiB")]
    public void Size_is_shown_in_a_suitable_unit(long bytes, string text) => Assert.Equal(text, SizeText.Of(bytes));

    [Fact]
    public async Task Add_waits_until_the_member_is_a_voter()
    {
        await using var node = await NodeAsync(
            FakeCluster.List(FakeCluster.N1, FakeCluster.Learner),
            FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted).Replace("\"changing\":false", "\"changing\":true"),
            FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted));

        var run = await AddAsync(node);

        Assert.Equal((0, Added), (run.ExitCode, run.Out));
        Assert.Equal(3, node.Seen.Count(request => request.Target == "/members"));
        Assert.StartsWith("n3 (learner): 0 % of 3 MiB\n", run.Error);
    }

    [Fact]
    public async Task Progress_is_one_line_on_a_terminal()
    {
        await using var node = await NodeAsync(
            FakeCluster.List(FakeCluster.N1, FakeCluster.Learner),
            FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted));

        var run = await AddAsync(node, terminal: true);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Contains("\rn3 (learner): [-------------------] 0 % of 3 MiB", run.Out);
        Assert.Equal($"{Added}n3 has caught up and is now a voter\n", TerminalScreen.Of(run.Out));
    }

    [Fact]
    public async Task Json_output_is_only_the_final_member_list()
    {
        await using var node = await NodeAsync(
            FakeCluster.List(FakeCluster.N1, FakeCluster.Learner),
            FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted));

        var run = await AddAsync(node, terminal: true, "--json");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.StartsWith("{\"header\":", run.Out);
        Assert.EndsWith("""{"ID":195,"name":"n3","peerURLs":["http://127.0.0.1:32380"]}]}""" + "\n", run.Out);
    }

    [Fact]
    public async Task Member_add_asks_the_leader_for_catch_up_progress_if_its_endpoint_reports_none()
    {
        await using var leader = await FakeCluster.StartAsync(
            ("GET /members", 200, FakeCluster.List(FakeCluster.N1, FakeCluster.Learner)));
        var follower = FakeCluster.N1.Replace("127.0.0.1:2379", leader.Endpoint, StringComparison.Ordinal);
        await using var node = await NodeAsync(
            FakeCluster.List(follower, Unmeasured), FakeCluster.List(follower, FakeCluster.Promoted));

        var run = await AddAsync(node);

        Assert.Equal(0, run.ExitCode);
        Assert.StartsWith("n3 (learner): 0 % of 3 MiB\n", run.Error);
    }

    [Fact]
    public async Task Member_add_succeeds_without_progress_figures_if_the_leader_is_unreachable()
    {
        var gone = FakeCluster.N1.Replace("127.0.0.1:2379", Ports.TakeAddress(), StringComparison.Ordinal);
        await using var node = await NodeAsync(
            FakeCluster.List(gone, Unmeasured), FakeCluster.List(gone, FakeCluster.Promoted));

        var run = await AddAsync(node);

        Assert.Equal((0, "n3 (learner): catching up\n"), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Replace_waits_until_the_old_member_is_removed()
    {
        await using var node = await NodeAsync(
            FakeCluster.List(FakeCluster.N1, FakeCluster.N2),
            FakeCluster.List(FakeCluster.N1, FakeCluster.N2, FakeCluster.Learner),
            FakeCluster.List(FakeCluster.N1, FakeCluster.N2, FakeCluster.Promoted),
            FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted));

        var run = await TestRun.OfAsync(["member", "replace", "n2", "--peer-urls", Url, "--endpoints", node.Endpoint]);

        Assert.Equal(
            (0, $"Member 00000000000000c3 takes the place of 00000000000000b2 in cluster {FakeCluster.ClusterId}\n"),
            (run.ExitCode, run.Out));
        Assert.Equal(4, node.Seen.Count(request => request.Target == "/members"));
    }

    [Fact]
    public async Task Member_add_exits_with_5_if_the_new_member_does_not_catch_up_in_time()
    {
        await using var node = await NodeAsync(FakeCluster.List(FakeCluster.N1, FakeCluster.Learner));

        var run = await AddAsync(node, terminal: false, "--catch-up", "0s");

        Assert.Equal((5, Added), (run.ExitCode, run.Out));
        Assert.Contains("promoted automatically when it has. Run `quorate member list`", run.Error);
    }

    [Fact]
    public async Task Member_add_fails_if_the_new_member_is_removed_while_it_catches_up()
    {
        await using var node = await NodeAsync(FakeCluster.List(FakeCluster.N1));

        var run = await AddAsync(node);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("was removed while it was catching up", run.Error);
    }

    [Fact]
    public async Task Wait_continues_while_the_node_is_briefly_unreachable()
    {
        await using var node = await NodeAsync("", FakeCluster.List(FakeCluster.N1, FakeCluster.Promoted));

        var run = await AddAsync(node);

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("waiting: ", run.Error);
    }

    private static string Unmeasured => FakeCluster.Announced
        .Replace("\"name\":\"\"", "\"name\":\"n3\"", StringComparison.Ordinal)
        .Replace("announced", "learner", StringComparison.Ordinal);

    private static Task<TestRun> AddAsync(FakeNode node, bool terminal = false, params string[] more) =>
        TestRun.OfAsync(
            ["member", "add", "n3", "--peer-urls", Url, "--endpoints", node.Endpoint, .. more], terminal: terminal);

    // Starts a fake node that returns the given member lists, one per request, and then repeats the last. An empty
    // string produces a 503, as from a node without a leader.
    private static Task<FakeNode> NodeAsync(params string[] lists)
    {
        var asked = 0;
        return FakeNode.StartAsync((request, response) =>
        {
            var body = request.Target == "/status" ? FakeCluster.Status
                : request.Method != "GET" ? FakeCluster.Member(FakeCluster.Learner)
                : lists[Math.Min(asked++, lists.Length - 1)];
            if (body.Length == 0)
            {
                response.StatusCode = 503;
                body = FakeCluster.Refusal("no_leader", "no_leader", "because", retryable: true);
            }

            return response.WriteAsync(body);
        });
    }
}
