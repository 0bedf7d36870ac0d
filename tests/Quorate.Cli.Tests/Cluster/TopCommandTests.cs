using System.Text.Json.Nodes;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

public sealed class TopCommandTests(RealNode node) : IClassFixture<RealNode>
{
    private const string Report = """
        {"windowSeconds":10,"members":[{"id":"1","name":"n1"},{"id":"2","name":"n2","error":"timed out"}],
         "users":[{"name":"a b\u001b[2J","requests":25,"bytes":20480,"seconds":0.5,"rejected":10}],
         "addresses":[],"prefixes":[]}
        """;

    [Fact]
    public async Task Piped_top_command_prints_one_report_and_warns_about_members_that_timed_out()
    {
        await using var fake = await FakeCluster.StartAsync(("GET /top", 200, Report));

        var text = await TestRun.OfAsync(["top", "--endpoints", fake.Endpoint]);
        var json = await TestRun.OfAsync(["top", "-w", "json", "--endpoints", fake.Endpoint], terminal: true);

        Assert.Matches(@"\nuser +a\\x20b\\x1b\[2J +2\.5 +2\.0 +50\.0 +1\.0\r?\n$", text.Out);
        Assert.Contains("n2 is not included: timed out", text.Error);
        Assert.True(JsonNode.DeepEquals(JsonNode.Parse(Report), JsonNode.Parse(json.Out)), json.Out);
    }

    [Fact]
    public async Task Top_refreshes_the_terminal_until_interrupted()
    {
        using var top = LongRun.StartOnTerminal(node, "top");
        await top.AwaitAsync("1 of 1 member");

        await node.RunAsync("put", "odd\u001b[5m/k", "v");
        await top.AwaitAsync("odd\\x1b[5m/");
        var run = await top.StopAsync();

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("\u001b[?1049l", run.Out);
    }
}
