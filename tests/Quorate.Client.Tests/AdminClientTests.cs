using Quorate.Client.Admin;
using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

/// <summary>Tests <see cref="IAdminClient"/> against real nodes. The CLI tests cover unexpected responses.</summary>
public sealed class AdminClientTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task Status_includes_both_typed_fields_and_the_raw_json()
    {
        var status = await node.Client.Admin.GetStatusAsync();

        Assert.Equal(("n1", "leader", "n1"), (status.Me?.Name, status.Role, status.Leader?.Name));
        Assert.Equal(node.Client.Endpoints[0], status.Endpoint);
        Assert.Contains("\"directoryId\":", status.Json, StringComparison.Ordinal);
        Assert.Equal(status.MemberId, Assert.Single((await node.Client.Admin.GetMembersAsync()).Members).Id);
    }

    [Fact]
    public async Task Rejection_carries_the_machine_readable_reason()
    {
        var fault = await Assert.ThrowsAsync<QuorateException>(() => node.Client.Admin.RemoveMemberAsync("n1"));

        Assert.Equal(QuorateErrorReason.Refused, fault.Reason);
        Assert.Equal(("precondition_failed", "last_voter"), (fault.Details?.Code, fault.Details?.Refusal));
    }

    [Fact]
    public async Task In_process_client_reports_that_admin_calls_are_unsupported()
    {
        var fault = await Assert.ThrowsAsync<QuorateException>(() => node.InProcess.Admin.GetStatusAsync());

        Assert.Equal(QuorateErrorReason.Unsupported, fault.Reason);
    }

    [Fact]
    public async Task Error_names_every_endpoint_that_cannot_be_reached()
    {
        string[] closed = [Ports.TakeAddress(), Ports.TakeAddress()];
        await using var client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = closed,
            LeaderTimeout = TimeSpan.Zero,
            CallTimeout = TimeSpan.FromMinutes(2),
        });

        var fault = await Assert.ThrowsAsync<QuorateException>(() => client.Admin.StepDownAsync());

        Assert.Equal(QuorateErrorReason.Unreachable, fault.Reason);
        Assert.All(closed, endpoint => Assert.Contains(endpoint, fault.Message, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Step_down_tries_the_endpoints_until_it_finds_the_leader()
    {
        await using var nodes = new CalmNodes();
        var first = await nodes.StartFirstAsync();
        var second = await nodes.GrowAsync(first, "n2");
        var admin = nodes.NewClient(Ports.TakeAddress(), second.Endpoint, first.Endpoint).Admin;

        var fault = await Assert.ThrowsAsync<QuorateException>(() => second.Client.Admin.StepDownAsync());
        await admin.StepDownAsync();

        Assert.Equal("not_leader", fault.Details?.Code);
        await Wait.UntilAsync(() => first.Raft.Leader.Value == second.Id);
    }

    [Fact]
    public async Task Replacing_a_member_adds_the_new_voter_and_removes_the_old_one()
    {
        await using var nodes = new CalmNodes();
        var (first, url) = (await nodes.StartFirstAsync(), CalmNodes.NewPeerUrl());
        var second = await nodes.GrowAsync(first, "n2");
        await nodes.StartAsync("n3", url);

        var change = await first.Client.Admin.ReplaceMemberAsync("n2", new NewMember { PeerUrls = [url] });

        Assert.Equal("n3", change.Member?.Name);
        await Wait.UntilAsync(() =>
            first.Raft is { IsChanging: false, Config.Voters.Length: 2 } raft && !raft.Config.IsVoter(new(second.Id)));
    }
}
