using System.Net;
using Quorate.Node;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

/// <summary>What a member serves while it has not caught up, and after it has left its cluster.</summary>
public sealed class ServingGateTests
{
    private static readonly string[] Reads =
        ["/key/secret?level=stale", "/key/secret", "/range?prefix=s&level=stale", "/watch?prefix=s", "/readyz"];

    private static readonly (string Path, string Body)[] Calls =
    [
        ("kv/range", """{"key":"c2VjcmV0","serializable":true}"""),
        ("kv/txn", """{"success":[{"request_range":{"key":"c2VjcmV0","serializable":true}}]}"""),
        ("kv/put", """{"key":"c2VjcmV0"}"""),
        ("watch", """{"create_request":{"key":"c2VjcmV0"}}"""),
        ("lease/keepalive", """{"ID":1}"""),
        ("maintenance/snapshot", "{}"),
        ("maintenance/hashkv", "{}"),
    ];

    [Theory]
    [InlineData(nameof(CatchUp.Joining), NodeState.Member)]
    [InlineData(nameof(CatchUp.Joining), NodeState.FirstStart)]
    [InlineData(nameof(CatchUp.Joining), NodeState.Unconfigured)]
    [InlineData(nameof(CatchUp.Restoring), NodeState.Member)]
    [InlineData(nameof(CatchUp.ConfirmingAuth), NodeState.Member)]
    [InlineData(nameof(CatchUp.Done), NodeState.Removed)]
    [InlineData(nameof(CatchUp.Done), NodeState.WentBack)]
    public async Task Unready_member_rejects_data_requests_but_passes_liveness_probes(string catchUp, NodeState state)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store("secret"u8.ToArray(), "value"u8.ToArray());

        api.Member.CatchUp = Enum.Parse<CatchUp>(catchUp);
        api.Member.Status = api.Member.Status with { NodeState = state };

        foreach (var target in Reads)
        {
            Assert.Equal((target, HttpStatusCode.ServiceUnavailable), (target, (await api.GetAsync(target)).Status));
        }

        foreach (var (path, body) in Calls)
        {
            Assert.Contains("code\":14", (await api.PostAsync($"/v3/{path}", body)).Text, StringComparison.Ordinal);
        }

        Assert.Empty(api.Member.Proposed);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/livez")).Status);
    }

    [Theory]
    [InlineData(nameof(CatchUp.Joining), true, true)]
    [InlineData(nameof(CatchUp.Restoring), true, false)]
    [InlineData(nameof(CatchUp.ConfirmingAuth), false, false)]
    [InlineData(nameof(CatchUp.Replaying), false, false)]
    public async Task Member_that_is_catching_up_rejects_admin_requests_if_auth_may_be_enabled(
        string catchUp, bool hasStatus, bool hasAdmin)
    {
        await using var api = await ApiUnderTest.StartAsync();
        await api.GetAsync("/status");

        api.Member.CatchUp = Enum.Parse<CatchUp>(catchUp);

        var (status, election) = (await api.GetAsync("/status"), await api.PostAsync("/election", ""));
        Assert.Equal((hasStatus ? 200 : 503, hasAdmin ? 200 : 503), ((int)status.Status, (int)election.Status));
    }

    [Theory]
    [InlineData(nameof(StallCause.Disk), true, HttpStatusCode.OK)]
    [InlineData(nameof(StallCause.Link), true, HttpStatusCode.OK)]
    [InlineData(nameof(StallCause.Link), false, HttpStatusCode.ServiceUnavailable)]
    public async Task Stalled_member_is_unready_only_if_the_others_can_write(
        string cause, bool blocksQuorum, HttpStatusCode expected)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var self = new StalledMember(api.Member.Status.Raft.Self, Enum.Parse<StallCause>(cause));

        api.Member.Status = api.Member.Status with { Stalls = new([self], blocksQuorum) };

        Assert.Equal(expected, (await api.GetAsync("/readyz")).Status);
    }

    [Theory]
    [InlineData(RefusedBecause.OtherDirectory, true, true)]
    [InlineData(RefusedBecause.OtherDirectory, false, false)]
    [InlineData(RefusedBecause.Unconfigured, false, false)]
    [InlineData(RefusedBecause.ForeignCluster, false, true)]
    [InlineData(RefusedBecause.Twin, false, true)]
    [InlineData(null, true, false)]
    public void Status_shows_a_member_as_rejected_if_it_is_wiped_or_duplicated_or_in_another_cluster(
        RefusedBecause? cause, bool isBootstrapping, bool isRejected)
    {
        var status = FakeMember.StatusOf(leader: 0) with
        {
            Away = [new PeerAway(new(FakeMember.Other), cause, IsByPeer: cause is not null)],
            WaitingFor = isBootstrapping ? ["n2"] : [],
        };

        Assert.Equal(isRejected, status.IsRejected);
    }
}
