using System.Net;
using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Node;
using Quorate.Server.Tests.Http;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Joining;

/// <summary>A node's join requests, its handling of the responses, and its log messages.</summary>
public sealed class JoinAskerTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly FakeMember _member = new();
    private readonly TestLog _log = new(LogLevel.Trace);
    private readonly CancellationTokenSource _stop = new();

    public JoinAskerTests() => Become(NodeState.Unconfigured);

    [Theory]
    [InlineData(200, "", JoinResponseKind.Accepted, "yes")]
    [InlineData(503, "{\"message\":\"no leader\",\"retryable\":true}", JoinResponseKind.NotYet, "no leader")]
    [InlineData(502, "<html>", JoinResponseKind.NotYet, "HTTP status 502")]
    [InlineData(409, "{\"message\":\"taken\",\"retryable\":false}", JoinResponseKind.Rejected, "taken")]
    [InlineData(409, "{\"message\":\"busy\",\"retryable\":true}", JoinResponseKind.NotYet, "busy")]
    [InlineData(409, "{\"message\":\"?\",\"refusal\":\"unreachable\"}", JoinResponseKind.Unreachable, "?")]
    [InlineData(404, "[1]", JoinResponseKind.Rejected, "HTTP status 404")]
    [InlineData(400, "{\"message\":7,\"retryable\":\"x\"}", JoinResponseKind.Rejected, "HTTP status 400")]
    public void Join_response_is_classified_from_its_http_status_and_body(
        int status, string body, object kind, string words) =>
        Assert.Equal(
            new JoinResponse((JoinResponseKind)kind, words),
            JoinCall.Classify((HttpStatusCode)status, Encoding.UTF8.GetBytes(body)));

    [Theory]
    [InlineData("host:11000", "http://host:11000/join")]
    [InlineData(":11000", "http://127.0.0.1:11000/join")]
    [InlineData("[::1]:11000", "http://[::1]:11000/join")]
    [InlineData("http://host:11000/", "http://host:11000/join")]
    [InlineData("https://:11000", "https://127.0.0.1:11000/join")]
    public void Join_target_may_omit_the_host(string target, string url)
    {
        Assert.Null(JoinOptions.ParseTarget(target, out var parsed));

        Assert.Equal(url, parsed.ToString());
    }

    [Theory]
    [InlineData("host")]
    [InlineData("host:")]
    [InlineData("host:0")]
    [InlineData("ftp://host:1")]
    public void Invalid_target_is_rejected(string target) =>
        Assert.Equal($"'{target}' is not HOST:PORT or :PORT", JoinOptions.ParseTarget(target, out _));

    [Fact]
    public async Task Join_retries_until_it_succeeds_and_logs_each_failure_once()
    {
        const string Answer = "{\"message\":\"no leader\",\"retryable\":true}";
        using var target = new JoinTarget(3, 503, Answer, () => Become(NodeState.Member));

        await AskAsync([target.Address], ["me:12000"]).WaitAsync(Patience);

        Assert.Equal(4, target.Bodies.Count);
        Assert.All(target.Bodies, body => Assert.Equal("{\"id\":\"n1\",\"addr\":\"me:12000\"}", body));
        Assert.Equal(
            [
                $"Cannot join the cluster through {target.Address} yet: no leader. Retrying.",
                "Joined the cluster as \"n1\".",
            ],
            _log.Lines);
    }

    [Fact]
    public async Task Joining_node_offers_its_next_address_if_the_cluster_cannot_reach_the_first()
    {
        const string Answer = "{\"message\":\"nobody there\",\"retryable\":true,\"refusal\":\"unreachable\"}";
        using var target = new JoinTarget(1, 409, Answer, () => Become(NodeState.Member));

        await AskAsync([target.Address], ["box:12000", ":12000"]).WaitAsync(Patience);

        Assert.Equal(
            ["{\"id\":\"n1\",\"addr\":\"box:12000\"}", "{\"id\":\"n1\",\"addr\":\":12000\"}"], target.Bodies);
    }

    [Theory]
    [InlineData(NodeState.Member)]
    [InlineData(NodeState.Removed)]
    public async Task Existing_or_removed_member_sends_no_join_request(NodeState state)
    {
        Become(state);

        await AskAsync([Ports.TakeAddress()], ["me:12000"]).WaitAsync(Patience);

        Assert.Empty(_log.Lines);
    }

    [Fact]
    public async Task Member_without_a_leader_keeps_sending_its_address_to_the_join_target()
    {
        const string Answer = "{\"message\":\"no leader\",\"retryable\":true}";
        _member.Status = FakeMember.StatusOf(leader: 0) with { Name = "n1" };
        using var target = new JoinTarget(2, 503, Answer, () => Become(NodeState.Member));

        await AskAsync([target.Address], ["me:12000"]).WaitAsync(Patience);

        Assert.Equal(Enumerable.Repeat("{\"id\":\"n1\",\"addr\":\"me:12000\"}", 3), target.Bodies);
        Assert.StartsWith(
            $"No contact with a leader. Sending this member's address to {target.Address} in case",
            Assert.Single(_log.Lines), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Repeated_rejections_of_a_member_address_are_logged_only_once()
    {
        _member.Status = FakeMember.StatusOf(leader: 0) with { Name = "n1" };
        using var target = new JoinTarget(3, 403, "{\"message\":\"only members\"}", () => Become(NodeState.Member));

        await AskAsync([target.Address], ["me:12000"]).WaitAsync(Patience);

        Assert.Equal($"{target.Address} rejected this member's address: only members.", _log.Lines[1]);
        Assert.Equal(2, _log.Lines.Count);
    }

    [Fact]
    public async Task Rejected_join_is_logged_once_and_retried_until_the_node_stops()
    {
        using var target = new JoinTarget(int.MaxValue, 409, "{\"message\":\"name taken\"}", () => { });
        var asking = AskAsync([target.Address], ["me:12000"]);

        await Wait.UntilAsync(() => target.Bodies.Count > 2);
        Assert.Contains("name taken", Assert.Single(_log.Lines));
        await _stop.CancelAsync();

        await asking.WaitAsync(Patience);
    }

    public void Dispose()
    {
        _stop.Dispose();
        _member.Dispose();
    }

    private void Become(NodeState state) =>
        _member.Status = FakeMember.StatusOf(leader: FakeMember.Self) with { NodeState = state, Name = "n1" };

    private Task AskAsync(string[] targets, string[] addresses)
    {
        var options = new JoinOptions
        {
            Targets = targets,
            Addresses = addresses,
            PauseMin = TimeSpan.FromMilliseconds(1),
            PauseWhenRefused = TimeSpan.FromMilliseconds(1),
            LeaderTimeout = TimeSpan.FromMilliseconds(1),
        };
        var logger = _log.CreateLogger();
        return new JoinClient(options, _member, new(tls: null), new CryptoRandom(), TimeProvider.System, logger)
            .RunAsync(_stop.Token);
    }
}
