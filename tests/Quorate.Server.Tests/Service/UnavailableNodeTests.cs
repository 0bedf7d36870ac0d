using System.Net;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Service;

/// <summary>Tests that all APIs report the same cause for an unavailable node, and the command that fixes it.</summary>
public sealed class UnavailableNodeTests
{
    private static readonly NodeId Other = new(FakeMember.Other);

    public static TheoryData<string, string, string[]> Outages => new()
    {
        {
            "quorum lost", "quorum_lost",
            [
                "quorum is lost: 2 of 2 voters are required, but \"n2\" (http://127.0.0.1:22380) is unreachable",
                "restart it",
            ]
        },
        {
            "first start", "first_start",
            ["\"n1\" is bootstrapping and waiting for \"n2\" (http://127.0.0.1:22380)"]
        },
        {
            "lost directory", "directory_lost",
            [
                "\"n1\" has lost its data directory",
                "`quorate member replace na1 --peer-urls http://127.0.0.1:2380` against a current member",
            ]
        },
        {
            "another name", "other_cluster",
            ["not in the same cluster", "`quorate member replace OLD --peer-urls http://127.0.0.1:2380 --name n1`"]
        },
        {
            "another token", "other_cluster",
            ["not in the same cluster as \"n2\" (http://127.0.0.1:22380): the tokens differ"]
        },
        {
            "removed", "removed",
            ["\"n1\" was removed from its cluster", "`quorate reset --data-dir none`", "`quorate member add n1 "]
        },
    };

    [Theory]
    [MemberData(nameof(Outages))]
    public async Task Every_api_reports_the_cause_of_an_outage_and_its_fix(string outage, string word, string[] words)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = StatusOf(outage);
        var why = outage == "removed" ? RefusalReason.Removed : RefusalReason.NoLeader;
        api.Member.Propose = () => ProposeOutcome.NotDone(why);
        api.Member.ReadIndex = () => new ReadOutcome(false, why, LogIndex.Zero);
        api.Member.Change = static _ => ChangeOutcome.NotDone(ChangeRefusal.NoLeader, "no leader;");

        var write = await api.PostAsync("/key", """{"a":"1"}""");
        var read = await api.GetAsync("/key/a");
        var removal = await api.SendAsync(HttpMethod.Delete, "/members/n2?force");
        var transfer = await api.PostAsync("/leader/step-down", "");
        var ready = await api.GetAsync("/readyz");
        var status = (await api.GetAsync("/status")).Json.GetProperty("trouble").GetString();

        Assert.All(words, text => Assert.Contains(text, status, StringComparison.Ordinal));
        Assert.DoesNotContain("quorate recover", status);
        foreach (var refused in new[] { write, read, removal, transfer })
        {
            Assert.Equal((HttpStatusCode.ServiceUnavailable, status), (refused.Status, refused.Message));
            Assert.Equal(word, refused.Json.GetProperty("refusal").GetString());
        }

        Assert.Contains($"[-]linearizable_read failed: {status}", ready.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(NodeState.WentBack, 0, "`quorate member replace na1 --peer-urls ")]
    [InlineData(NodeState.Unconfigured, 0xc3, "`quorate member replace nc3 --peer-urls ")]
    [InlineData(NodeState.Unconfigured, 0, "`quorate member replace` with its ID from `quorate member list`")]
    public void Suggested_replacement_never_identifies_the_member_by_name(NodeState state, int formerId, string words)
    {
        using var member = new FakeMember();
        var settings = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "none",
            InitialCluster = [new("n1", ["http://127.0.0.1:2380"]), new("n2", ["http://127.0.0.1:22380"])],
        };
        var status = FakeMember.StatusOf(leader: 0) with { NodeState = state, FormerId = new NodeId((ulong)formerId) };

        var outage = new Services.Outages(member, settings, static () => "").Of(status);

        Assert.Contains(words, outage?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Write_that_times_out_without_a_quorum_reports_an_unknown_outcome_and_the_lost_quorum()
    {
        await using var api = await ApiUnderTest.StartAsync();

        // The member still believes that it is the leader.
        api.Member.Status = FakeMember.StatusOf(FakeMember.Self) with { Away = [new PeerAway(Other, null, false)] };
        api.Member.Propose = static () => ProposeOutcome.Unknown();

        var answer = await api.PostAsync("/key", """{"a":"1"}""");

        Assert.Equal((HttpStatusCode.GatewayTimeout, "unknown"), (answer.Status, answer.Outcome));
        Assert.StartsWith("the write timed out", answer.Message, StringComparison.Ordinal);
        Assert.Contains("quorum is lost", answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Election_is_not_reported_as_a_lost_quorum()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var status = FakeMember.StatusOf(leader: 0);
        var three = new ClusterConfig([new NodeId(FakeMember.Self), Other, new NodeId(0xc3)]);
        api.Member.Status = status with
        {
            Raft = status.Raft with { Config = three },
            Away = [new PeerAway(Other, null, false)],
        };
        api.Member.Propose = static () => ProposeOutcome.NotDone(RefusalReason.NoLeader);

        var answer = await api.PostAsync("/key", """{"a":"1"}""");

        Assert.Equal("no leader; an election may be in progress", answer.Message);
        Assert.Null((await api.GetAsync("/status")).Json.GetProperty("trouble").GetString());
    }

    [Fact]
    public async Task Unconfigured_node_rejects_a_write_and_explains_how_to_join_a_cluster()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Unconfigured, Members = [] };
        api.Member.Propose = static () => ProposeOutcome.NotDone(RefusalReason.Unconfigured);

        var answer = await api.PostAsync("/key", """{"a":"1"}""");
        api.JoinResponse = "127.0.0.1:9 says: \"n1\" has that name";
        var asking = await api.PostAsync("/key", """{"a":"1"}""");

        Assert.Equal("unconfigured", answer.Code);
        Assert.Equal(
            "\"n1\" is not a member of a cluster yet: to add it to a cluster, run `quorate member add n1 --peer-urls "
            + "http://127.0.0.1:2380` against a member, or `quorate member replace OLD "
            + "--peer-urls http://127.0.0.1:2380 --name n1` to replace a lost member; to start a new, empty cluster, "
            + "run `quorate raft-add n1 127.0.0.1:2380 --cluster-id 0` against this node",
            answer.Message);
        Assert.EndsWith("is trying to join one: 127.0.0.1:9 says: \"n1\" has that name", asking.Message);
    }

    [Theory]
    [InlineData(true, "promote it with `quorate member promote nb2`")]
    [InlineData(false, "wait for it to be promoted automatically once it has caught up")]
    public async Task Transfer_to_a_learner_is_rejected_with_advice(bool staysLearner, string words)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var status = FakeMember.StatusOf(FakeMember.Self);
        api.Member.Status = status with
        {
            Raft = status.Raft with { Config = new ClusterConfig([new NodeId(FakeMember.Self)], learners: [Other]) },
            Members = [status.Members[0], status.Members[1] with { StaysLearner = staysLearner }],
        };

        var answer = await api.PostAsync("/leader", """{"to":"n2"}""");

        Assert.Equal(HttpStatusCode.PreconditionFailed, answer.Status);
        Assert.StartsWith(
            "\"n2\" is a learner, and only a voter can become leader", answer.Message, StringComparison.Ordinal);
        Assert.Contains(words, answer.Message, StringComparison.Ordinal);
    }

    private static MemberStatus StatusOf(string outage)
    {
        var status = FakeMember.StatusOf(leader: 0) with { Away = [new PeerAway(Other, null, false)] };
        var first = status with { NodeState = NodeState.FirstStart, WaitingFor = ["n2"] };
        return outage switch
        {
            "quorum lost" => status,
            "first start" => first,
            "lost directory" => first with { Away = [new PeerAway(Other, RefusedBecause.OtherDirectory, true)] },
            "another name" => first with { Away = [new PeerAway(Other, RefusedBecause.ForeignCluster, true)] },
            "another token" => first with
            {
                Away = [new PeerAway(Other, RefusedBecause.ForeignCluster, true) { Message = "the tokens differ" }],
            },
            _ => status with { NodeState = NodeState.Removed },
        };
    }
}
