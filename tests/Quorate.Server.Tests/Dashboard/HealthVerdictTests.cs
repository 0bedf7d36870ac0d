using System.Text.Json.Nodes;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Dashboard;

/// <summary>The table of health problems, and the verdict that the dashboard receives.</summary>
public sealed class HealthVerdictTests
{
    [Fact]
    public void Every_problem_has_a_heading_and_an_alert_or_a_reason_for_none()
    {
        var headings = Read("docs/troubleshooting/troubleshooting.md").Split('\n')
            .Where(line => line.StartsWith("### ")).Select(line => line[4..].Trim());
        var alerts = Read("deploy/monitoring/alerts.yaml").ReplaceLineEndings("\n");

        Assert.Equal(ProblemKind.All.Select(kind => kind.Code), headings);
        Assert.All(ProblemKind.All, kind => Assert.True(
            kind.Alert is null ? kind.WhyNoAlert is [_, ..] : alerts.Contains($"- alert: {kind.Alert}\n"), kind.Code));
    }

    [Fact]
    public void Alerts_have_the_thresholds_of_the_verdict()
    {
        var alerts = Read("deploy/monitoring/alerts.yaml");
        FormattableString[] conditions =
        [
            $"/ quorate_store_quota_bytes > {MemberChecks.NearlyFull}",
            $"/ quorate_store_memory_limit_bytes > {MemberChecks.NearlyFull}",
            $"({1 - MemberChecks.NearlyFull:F1} * quorate_disk_size_bytes, {MemberChecks.AmpleDiskBytes >> 30} * 2^30)",
            $"time() < {MemberChecks.CertificateNoticeDays} * 86400",
        ];

        Assert.All(conditions, condition => Assert.Contains(FormattableString.Invariant(condition), alerts));
    }

    [Fact]
    public async Task Dashboard_is_degraded_near_the_quota()
    {
        await using var node = new RunningNode { QuotaBytes = 1_000_000 };
        await node.StartAsync();
        await node.Server.Ready;
        await WaitForAsync(node, "Healthy: tolerates no failures");

        (await node.Client.PutAsync("/key/large", new ByteArrayContent(new byte[850_000]))).EnsureSuccessStatusCode();

        var health = await WaitForAsync(node, "Degraded: 1 problem needs attention; tolerates no failures");
        var problem = Assert.Single(health["problems"]!.AsArray())!;
        Assert.Equal(
            "quota_nearly_full degraded n1 the store uses 85% of its quota",
            $"{problem["code"]} {problem["severity"]} {problem["member"]} {problem["text"]}");
    }

    [Fact]
    public async Task Dashboard_follows_the_loss_of_members()
    {
        var nodes = RunningNode.Cluster("n1", "n2", "n3");
        try
        {
            await RunningNode.StartWithStableLeaderAsync(nodes);
            await WaitForAsync(nodes[0], "Healthy: tolerates 1 failure");

            await nodes[2].StopAsync();
            var degraded = await WaitForAsync(nodes[0], "Degraded: n3 is unreachable; tolerates no failures");
            await nodes[1].StopAsync();
            var lost = await WaitForAsync(nodes[0], "No quorum: 1 of 3 voters reachable, 2 needed");

            Assert.Equal(("degraded", "unwritable"), ($"{degraded["verdict"]}", $"{lost["verdict"]}"));

            // Members are listed by id, which depends on their ports.
            Assert.Equal(["n2", "n3"], lost["down"]!.AsArray().Select(static name => $"{name}").Order());
        }
        finally
        {
            await RunningNode.DisposeAllAsync(nodes);
        }
    }

    [Fact]
    public async Task Root_path_names_some_routes()
    {
        await using var node = new RunningNode();
        await node.StartAsync();

        var response = await node.GetAsync("/");

        Assert.Equal(System.Net.HttpStatusCode.NotFound, response.Status);
        Assert.Contains("GET /status", response.Text);
    }

    private static string Read(string path) => File.ReadAllText(Path.Combine(Checkout.Root, path));

    private static async Task<JsonNode> WaitForAsync(RunningNode node, string headline)
    {
        using var limit = new CancellationTokenSource(Wait.Limit);
        using var events = new StreamReader(await node.Client.GetStreamAsync("/ui/api/events", limit.Token));
        while (await events.ReadLineAsync(limit.Token) is { } line)
        {
            var health = line.StartsWith("data: {") ? JsonNode.Parse(line["data: ".Length..])!["health"] : null;
            if (health is not null && $"{health["label"]}: {health["summary"]}" == headline)
            {
                return health;
            }
        }

        throw new IOException("The event stream has ended.");
    }
}
