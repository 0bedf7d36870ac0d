using System.Net;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

/// <summary><c>POST /members/NAME/drain</c>.</summary>
public sealed class DrainTests
{
    [Fact]
    public async Task Draining_member_fails_only_its_readiness_probe_and_only_for_the_duration()
    {
        await using var api = await ApiUnderTest.StartAsync();

        Assert.Equal(HttpStatusCode.OK, (await api.PostAsync("/members/n1/drain?duration=1h", "")).Status);

        var probe = await api.GetAsync("/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, probe.Status);
        Assert.Contains("this member is draining", probe.Text);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/livez")).Status);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/health")).Status);
        Assert.Equal(HttpStatusCode.OK, (await api.PostAsync("/key", """{"a":"1"}""")).Status);

        await api.SendAsync(HttpMethod.Delete, "/members/n1/drain");
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/readyz")).Status);

        await api.PostAsync("/members/n1/drain?duration=1h", "");
        await api.PostAsync("/members/n1/drain?duration=1ms", "");
        await Wait.UntilAsync(async () => (await api.GetAsync("/readyz")).Status == HttpStatusCode.OK);
    }

    [Fact]
    public async Task Another_member_redirects_and_stays_ready()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var published = FakeMember.Publishing(FakeMember.Other, "n2", "http://127.0.0.1:22379");
        api.Member.Status = api.Member.Status with { Published = published };

        var response = await api.PostAsync("/members/n2/drain?duration=1h", "");

        Assert.Equal(HttpStatusCode.TemporaryRedirect, response.Status);
        Assert.Equal("http://127.0.0.1:22379/members/n2/drain?duration=1h", response.Header("Location"));
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/readyz")).Status);
    }

    [Fact]
    public async Task Member_that_the_quorum_needs_does_not_drain()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var (status, dead) = (api.Member.Status, new MemberInfo(new NodeId(0xc3), "n3", ["http://127.0.0.1:32380"]));
        api.Member.Status = status with
        {
            Members = [.. status.Members, dead],
            Away = [new PeerAway(dead.Id, Refused: null, IsByPeer: false)],
        };

        var response = await api.PostAsync("/members/n1/drain?duration=1h", "");

        Assert.Contains("only 1 of 2 voters would be connected", response.Message);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/readyz")).Status);
    }

    [Theory]
    [InlineData("n1/drain", "duration is missing")]
    [InlineData("n1/drain?duration=soon", "duration must be a duration")]
    [InlineData("n1/drain?duration=2h", "duration must be at most")]
    [InlineData("n7/drain?duration=1h", "member \"n7\" not found")]
    [InlineData("n2/drain?duration=1h", "is not known to this member")]
    [InlineData("n1/drain?duration=1h", "the last voter cannot drain")]
    public async Task Rejected_drain_leaves_the_member_ready(string target, string message)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var config = new ClusterConfig([new NodeId(FakeMember.Self)], learners: [new NodeId(FakeMember.Other)]);
        api.Member.Status = api.Member.Status with { Raft = api.Member.Raft with { Config = config } };

        Assert.Contains(message, (await api.PostAsync($"/members/{target}", "")).Message);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/readyz")).Status);
    }
}
