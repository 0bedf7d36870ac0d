using System.Net;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using Shared;

namespace Quorate.Server.Tests.Service;

/// <summary>
/// While a member restarts under a new identity, requests that it cannot serve return an error instead of throwing.
/// </summary>
public sealed class RestartingMemberTests
{
    [Fact]
    public async Task Read_fails_with_a_retryable_error_while_the_member_restarts()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.IsRestarting = true;

        var outcome = await api.Services.Kv.GetAsync([1], Options());

        Assert.Equal((FailureCode.NoLeader, true), (outcome.Rejected!.Code, outcome.Rejected.Retryable));
    }

    [Fact]
    public async Task Completed_membership_change_is_reported_as_successful_while_the_member_restarts()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.IsRestarting = true;

        var change = new Quorate.Node.MemberChange.Promote(new Quorate.Raft.NodeId(FakeMember.Other));

        Assert.Null((await api.Services.Cluster.ChangeAsync(change, force: false, Options())).Rejected);
        Assert.Null((await api.Services.Cluster.ElectAsync(Options())).Rejected);
    }

    [Fact]
    public async Task Liveness_check_fails_with_the_reason_while_the_member_restarts()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.IsRestarting = true;

        var answer = await api.GetAsync("/livez");

        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.Status);
        Assert.StartsWith("[-]serializable_read failed: this node is switching", answer.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Stop_request_is_executed_even_if_its_sender_has_disconnected()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var member = new Caller(new Credentials(IPAddress.Parse("192.0.2.1")));
        var gone = new CancellationToken(canceled: true);
        api.Member.Status = api.Member.Status with
        {
            Members = [new(new Quorate.Raft.NodeId(FakeMember.Self), "n1", ["http://192.0.2.1:2380"])],
        };

        var refused = await api.Services.Cluster.BeginStopAsync(
            StopOrder.OfAll, Options() with { Caller = member, CallerGone = gone });

        Assert.Null(refused);
        Assert.Equal(["stop"], api.Member.Asked);
    }

    // Until replay ends, the state may predate the enabling of auth, so serving it could bypass permission checks.
    [Fact]
    public async Task Member_serves_only_probes_until_it_has_replayed_its_log()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.CatchUp = Node.CatchUp.Replaying;

        Assert.Equal(HttpStatusCode.ServiceUnavailable, (await api.GetAsync("/key/a?level=stale")).Status);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/livez")).Status);

        api.Member.CatchUp = Node.CatchUp.Done;
        Assert.Equal(HttpStatusCode.NotFound, (await api.GetAsync("/key/a?level=stale")).Status);
    }

    [Fact]
    public async Task Member_that_replays_its_log_is_alive_and_reports_its_progress()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.ReplayPercent = 42;

        var (ready, live) = (await api.GetAsync("/readyz"), await api.GetAsync("/livez"));

        Assert.Equal((HttpStatusCode.ServiceUnavailable, HttpStatusCode.OK), (ready.Status, live.Status));
        Assert.Contains("[-]linearizable_read failed: replaying the log (42%)\n", ready.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_whose_replay_waits_for_a_damaged_value_says_so()
    {
        await using var api = await ApiUnderTest.StartAsync();
        (api.Member.ReplayPercent, api.Member.IsApplyBlocked) = (42, true);

        var ready = await api.GetAsync("/readyz");

        Assert.Contains("the log (42%), waiting for a damaged value\n", ready.Text, StringComparison.Ordinal);
    }

    private static CallOptions Options() =>
        new(Deadline.After(TimeProvider.System, TimeSpan.FromSeconds(5)), Caller.Node);
}
