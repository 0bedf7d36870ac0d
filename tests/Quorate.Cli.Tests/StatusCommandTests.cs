using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests;

public sealed class StatusCommandTests
{
    private const string Status =
        """
        {"me":{"id":"n1","address":"127.0.0.1:2380"},"leader":{"id":"n1"},"role":"leader","term":3,"commit":42,
         "followers":[{"id":"n2","address":"127.0.0.1:22380","match":40,"next":41,"state":"replicate",
         "lastContactMs":3,"lag":2}],
         "applied":42,"revision":17,"version":"0.1.0","clusterId":"0000000000000001000000000000000a","memberId":"b"}
        """;

    [Fact]
    public async Task Status_prints_a_line_for_each_endpoint()
    {
        await using var node = await FakeNode.StartAsync(200, Status);
        var dead = Ports.TakeAddress();

        var run = await TestRun.OfAsync(["status", "--cluster=false", "--endpoints", $"{node.Endpoint},{dead}"]);

        Assert.Equal(1, run.ExitCode);
        Assert.StartsWith($"{node.Endpoint} name=n1 role=leader leader=n1 term=3 commit=42 applied=42", run.Out);
        Assert.Contains($"{dead} error\n", run.Out);
        Assert.Contains($"cannot reach {dead}: connection refused", run.Error);
    }

    [Fact]
    public async Task Status_shows_leader_priorities_and_round_trips()
    {
        await using var node = await FakeNode.StartAsync(
            200,
            """
            {"me":{"id":"n1"},"role":"leader","leaderPriority":9,
             "peers":[{"id":"n2","roundTripMs":0.31},{"id":"n3","roundTripMs":80.2},{"id":"n4"}]}
            """);

        var piped = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);
        var table = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint, "-w", "table"]);

        Assert.Contains(" priority=9 round-trips=n2:0.3ms,n3:80ms\n", piped.Out);
        Assert.Matches("n1 +9 +0.3ms +80ms", table.Out);
    }

    [Theory]
    [InlineData("held", "held by n2, so a rollback is possible")]
    [InlineData("pending", "rises to 9 once")]
    [InlineData("finalized", null)]
    public async Task Status_shows_whether_an_upgrade_can_be_rolled_back(string state, string? expected)
    {
        await using var node = await FakeNode.StartAsync(
            200,
            $$"""{"featureLevel":{"current":8,"supported":9,"state":"{{state}}","heldBy":["n2"]},"role":"leader"}""");

        var piped = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);
        var table = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint, "-w", "table"]);

        Assert.Contains($" feature-level=8 upgrade={state}", piped.Out);
        Assert.Equal(expected is not null, table.Out.Contains($"feature level 8: {expected}"));
    }

    [Fact]
    public async Task Status_shows_warnings_and_the_first_certificate_to_expire()
    {
        await using var node = await FakeNode.StartAsync(
            200,
            """
            {"me":{"id":"n1"},"role":"leader","warnings":["It is insecure."],"certificates":[
             {"flag":"cert-file","subject":"CN=n1","notAfter":"2031-01-01T00:00:00Z"},
             {"flag":"peer-cert-file","subject":"CN=n1","notAfter":"2030-02-03T04:05:06Z"}]}
            """);

        var piped = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);
        var table = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint, "-w", "table"]);

        Assert.Contains(" cert-expires=2030-02-03T04:05:06Z", piped.Out);
        Assert.Contains($"{node.Endpoint}: warning: It is insecure.", piped.Error);
        Assert.Matches("n1 +cert-file +2031-01-01T00:00:00Z +CN=n1", table.Out);
    }

    [Theory]
    [InlineData("\"nodeState\":\"unconfigured\"", " state=unconfigured\n")]
    [InlineData("\"nodeState\":\"removed\"", " state=removed\n")]
    [InlineData("\"waitingFor\":[\"n2\",\"n3\"]", " waiting-for=n2,n3\n")]
    public async Task Status_prints_the_reason_that_the_node_gives_for_having_no_leader(string field, string ending)
    {
        await using var node = await FakeNode.StartAsync(
            200, $$"""{"me":{"id":"n1"},"role":"follower","trouble":"it waits: do something",{{field}}}""");

        var piped = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);
        var shown = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint], terminal: true);
        var json = await TestRun.OfAsync(["status", "--json", "--endpoints", node.Endpoint], terminal: true);

        var words = $"{node.Endpoint}: it waits: do something\n";
        Assert.EndsWith(ending, piped.Out);
        Assert.Equal((words, ""), (piped.Error, shown.Error));
        Assert.EndsWith(words, shown.Out);
        Assert.EndsWith("}]\n", json.Out);
        Assert.Contains("it waits: do something", json.Out);
    }

    [Fact]
    public async Task Status_reports_detected_damage()
    {
        await using var node = await FakeNode.StartAsync(
            200, """{"me":{"id":"n1"},"role":"leader","damaged":{"files":2,"latest":"/data/9.snap.damaged"}}""");

        var run = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);

        Assert.EndsWith(" damaged=2\n", run.Out);
        Assert.Equal(
            $"{node.Endpoint}: set aside 2 damaged files (latest: /data/9.snap.damaged) and is still running; "
            + "check its disk\n",
            run.Error);
    }

    [Fact]
    public async Task Status_shows_followers_on_a_terminal()
    {
        await using var node = await FakeNode.StartAsync(200, Status);

        var run = await TestRun.OfAsync(["status", "--cluster=false", "--endpoints", node.Endpoint], terminal: true);

        Assert.Contains("followers of n1", run.Out);
        Assert.Contains("replicate", run.Out);
    }

    [Theory]
    [InlineData("not json")]
    [InlineData("""{"revision":"*"}""")]
    [InlineData("null")]
    public async Task Status_fails_if_the_server_is_not_a_Quorate_node(string body)
    {
        await using var node = await FakeNode.StartAsync(200, body);

        var run = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("not a Quorate node", run.Error);
    }
}
