using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

/// <summary>The HTTP routes that are compatible with balsa, raftdb and EASC.</summary>
public sealed class OtherSystemsTests
{
    [Theory]
    [InlineData("GET", "/set?key=a%20b&value=1+2", "")]
    [InlineData("POST", "/set", "key=a+b&value=1%202")]
    public async Task Set_stores_the_key_and_value_from_the_query_or_form(string method, string target, string form)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var body = form.Length > 0 ? new StringContent(form, Encoding.UTF8, "application/x-www-form-urlencoded") : null;

        var answer = await api.SendAsync(new HttpMethod(method), target, body);

        Assert.Equal((HttpStatusCode.OK, ""), (answer.Status, answer.Text));
        var put = Assert.IsType<PutCommand>(Assert.Single(api.Member.Proposed));
        Assert.Equal("a b", Encoding.UTF8.GetString(put.Key.Span));
        Assert.Equal("1 2", Encoding.UTF8.GetString(put.Value.Span));
    }

    [Fact]
    public async Task Get_and_remove_routes_read_the_key_from_the_query_string()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store("a"u8.ToArray(), "1"u8.ToArray());

        Assert.Equal("""{"a":"1"}""", (await api.GetAsync("/get?key=a")).Text);
        Assert.Equal(HttpStatusCode.NotFound, (await api.GetAsync("/get?key=b")).Status);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/remove?key=a")).Status);

        Assert.IsType<DeleteRangeCommand>(Assert.Single(api.Member.Proposed));
    }

    [Fact]
    public async Task Raftdb_reads_a_missing_key_as_empty()
    {
        await using var api = await StartAsync(Compat.Raftdb);

        var answer = await api.GetAsync("/key/nobody");

        Assert.Equal((HttpStatusCode.OK, """{"nobody":""}"""), (answer.Status, answer.Text));
    }

    [Fact]
    public async Task Follower_in_raftdb_mode_redirects_a_write_to_the_leader_with_its_path_and_query()
    {
        await using var api = await StartAsync(Compat.Raftdb);
        api.Member.Status = FakeMember.StatusOf(FakeMember.Other) with
        {
            Published = FakeMember.Publishing(FakeMember.Other, "n2", "http://127.0.0.1:22379"),
        };

        var answer = await api.PostAsync("/key?verbose", """{"a":"1"}""");

        Assert.Equal(HttpStatusCode.TemporaryRedirect, answer.Status);
        Assert.Equal("http://127.0.0.1:22379/key?verbose", answer.Header("Location"));
        Assert.Empty(api.Member.Proposed);
    }

    [Fact]
    public async Task Follower_rejects_a_write_in_balsa_compatibility_mode()
    {
        await using var api = await StartAsync(Compat.Balsa);
        api.Member.Status = FakeMember.StatusOf(FakeMember.Other);

        var answer = await api.GetAsync("/set?key=a&value=1");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "not_leader"), (answer.Status, answer.Code));
        Assert.Empty(api.Member.Proposed);
    }

    [Fact]
    public async Task Init_route_resets_the_node_and_kill_route_stops_it()
    {
        await using var api = await ApiUnderTest.StartAsync();

        Assert.Equal(HttpStatusCode.OK, (await api.PostAsync("/init", "")).Status);
        Assert.Equal(HttpStatusCode.OK, (await api.PostAsync("/kill", "")).Status);

        await api.AwaitStopAsync();
        Assert.Equal(["init", "stop"], api.Member.Asked);
    }

    [Fact]
    public async Task Init_route_returns_409_if_the_node_already_has_data()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Become = ChangeOutcome.NotDone(ChangeRefusal.HasData, "it already has data");

        var answer = await api.PostAsync("/init", "");

        Assert.Equal((HttpStatusCode.Conflict, "has_data"), (answer.Status, answer.Code));
    }

    [Fact]
    public async Task Info_route_returns_the_leader_address()
    {
        await using var api = await ApiUnderTest.StartAsync();
        Assert.Equal("""{"leaderAddr":"127.0.0.1:2380"}""", (await api.GetAsync("/info")).Text);

        api.Member.Status = FakeMember.StatusOf(leader: 0);
        Assert.Equal("""{"leaderAddr":""}""", (await api.GetAsync("/info")).Text);
    }

    [Fact]
    public async Task Cluster_shutdown_stops_all_members_and_reports_an_already_stopped_member_as_gone()
    {
        // Use a reserved port. After this node stops, another test's node could take over an ephemeral port and receive
        // the second shutdown request.
        await using var other = await ApiUnderTest.StartAsync(
            new ServerOptions { ListenClientUrls = [$"http://{Ports.TakeAddress()}"] });
        await using var api = await LeaderBesideAsync(other);
        other.Member.Status = FakeMember.StatusOfOther();

        var first = await api.PostAsync("/shutdown", "");
        await Task.WhenAll(api.AwaitStopAsync(), other.AwaitStopAsync());
        await other.DisposeAsync();
        var second = await api.PostAsync("/shutdown", "");

        await api.AwaitStopAsync();
        Assert.Equal(["stop"], other.Member.Asked);
        Assert.Equal(["stop", "stop"], api.Member.Asked);
        Assert.Equal("ok", first.Json.GetProperty("nodes")[0].GetProperty("result").GetString());
        Assert.Equal("gone", second.Json.GetProperty("nodes")[0].GetProperty("result").GetString());
        Assert.Equal(
            ["a request from 127.0.0.1, for member \"n1\", during a cluster shutdown started by a request from "
                + "127.0.0.1"],
            other.StopsAskedBy);
    }

    public static TheoryData<string, string> Strangers => new()
    {
        { "another cluster", "is \"n2\" of a different cluster and was left running" },
        { "another member", "is \"n3\" and was left running" },
    };

    // If a member's address is outdated or mistyped, an unrelated node may be listening there. It must not be stopped.
    [Theory]
    [MemberData(nameof(Strangers))]
    public async Task Cluster_shutdown_skips_and_reports_a_node_with_an_unexpected_cluster_or_member_id(
        string who, string words)
    {
        await using var other = await ApiUnderTest.StartAsync();
        await using var api = await LeaderBesideAsync(other);
        var status = FakeMember.StatusOfOther();
        other.Member.Status = who == "another cluster"
            ? status with { ClusterId = 99 }
            : status with { Name = "n3", Raft = status.Raft with { Self = new NodeId(0xc3) } };

        var answer = await api.PostAsync("/shutdown", "");

        var node = answer.Json.GetProperty("nodes")[0];
        Assert.Equal(("n2", "stranger"), (node.GetProperty("id").GetString(), node.GetProperty("result").GetString()));
        Assert.Contains(words, node.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.Empty(other.Member.Asked);
        await api.AwaitStopAsync();
        Assert.Equal(["stop"], api.Member.Asked);
    }

    [Theory]
    [InlineData("n7", "127.0.0.1:2380")]
    [InlineData("n1", "127.0.0.1:9")]
    public async Task Shutdown_request_that_describes_another_cluster_is_rejected(string id, string raftAddress)
    {
        await using var other = await ApiUnderTest.StartAsync();
        await using var api = await LeaderBesideAsync(other);
        other.Member.Status = FakeMember.StatusOfOther();

        var answer = await api.PostAsync("/shutdown", $$"""
            {"leaderAddr":"127.0.0.1:1","leaderRaftAddr":"{{raftAddress}}","leaderId":"{{id}}",
             "clientAddrs":["{{other.Client.BaseAddress!.Authority}}"],"clientRaftAddrs":["127.0.0.1:22380"],
             "clientIds":["n2"]}
            """);

        Assert.Equal((HttpStatusCode.Conflict, "other_cluster"), (answer.Status, answer.Code));
        Assert.Contains("this node (\"n1\" at http://127.0.0.1:2380", answer.Message, StringComparison.Ordinal);
        Assert.Empty(other.Member.Asked);
        Assert.Empty(api.Member.Asked);
    }

    [Theory]
    [InlineData("""{"clusterId":"00000000000000000000000000000063"}""", 409)]
    [InlineData("""{"memberId":"00000000000000b2"}""", 409)]
    [InlineData("""{"memberID":"00000000000000a1"}""", 400)]
    public async Task Kill_request_addressed_to_another_node_is_rejected(string body, int status)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.PostAsync("/kill", body);

        Assert.Equal(status, (int)answer.Status);
        Assert.Empty(api.Member.Asked);
    }

    [Fact]
    public async Task Setup_adds_a_node_with_the_data_directory_id_that_the_node_reported()
    {
        await using var other = await ApiUnderTest.StartAsync();
        other.Member.Status = FakeMember.StatusOfOther() with { NodeState = NodeState.Unconfigured };
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Alone };

        await api.PostAsync("/setup", $$"""
            {"leaderAddr":"127.0.0.1:2379","leaderRaftAddr":"127.0.0.1:2380","leaderId":"1",
             "clientAddrs":["{{other.Client.BaseAddress!.Authority}}"],"clientRaftAddrs":["127.0.0.1:22380"],
             "clientIds":["2"]}
            """);

        Assert.Equal((UInt128)9, Assert.IsType<MemberChange.Add>(Assert.Single(api.Member.Changes)).Directory);
    }

    [Theory]
    [InlineData("""["2"]""", """["h:1"]""", """[]""", "must have the same length")]
    [InlineData("""["1"]""", """["h:1"]""", """["h:2"]""", "duplicate id \"1\"")]
    [InlineData("""["2","3"]""", """["h:1","h:2"]""", """["h:3","h:3"]""", "duplicate Raft address http://h:3")]
    [InlineData("""[]""", """[]""", """[]""", "send the setup request to the intended leader")]
    public async Task Invalid_setup_request_gets_400_and_changes_nothing(
        string ids, string clients, string peers, string words)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var answer = await api.PostAsync("/setup", $$"""
            {"leaderAddr":"h:9","leaderRaftAddr":"127.0.0.1:1","leaderId":"1",
             "clientAddrs":{{clients}},"clientRaftAddrs":{{peers}},"clientIds":{{ids}}}
            """);

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains(words, answer.Message, StringComparison.Ordinal);
        Assert.Empty(api.Member.Asked);
    }

    [Fact]
    public async Task Setup_with_a_node_down_changes_nothing_and_names_the_node()
    {
        var url = Ports.TakeAddress();
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Alone };

        var answer = await api.PostAsync("/setup", $$"""
            {"leaderAddr":"127.0.0.1:2379","leaderRaftAddr":"127.0.0.1:2380","leaderId":"1",
             "clientAddrs":["{{url}}"],"clientRaftAddrs":["127.0.0.1:22380"],"clientIds":["2"]}
            """);

        Assert.Equal((HttpStatusCode.Conflict, "conflict"), (answer.Status, answer.Code));
        Assert.True(answer.Json.GetProperty("retryable").GetBoolean());
        Assert.Equal("failed", answer.Json.GetProperty("nodes")[0].GetProperty("result").GetString());
        Assert.Empty(api.Member.Asked);
        Assert.Empty(api.Member.Changes);
    }

    [Fact]
    public async Task Setup_route_reports_an_unknown_outcome_if_it_starts_a_cluster_but_cannot_add_a_node()
    {
        await using var other = await ApiUnderTest.StartAsync();
        other.Member.Status = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Unconfigured };
        var url = other.Client.BaseAddress!.Authority;
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Status = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Alone };
        api.Member.Change = static _ => ChangeOutcome.NotDone(ChangeRefusal.Unreachable, "it went away");

        var answer = await api.PostAsync("/setup", $$"""
            {"leaderAddr":"127.0.0.1:2379","leaderRaftAddr":"127.0.0.1:2380","leaderId":"1",
             "clientAddrs":["{{url}}"],"clientRaftAddrs":["127.0.0.1:22380"],"clientIds":["2"]}
            """);

        Assert.Equal(["begin 1 http://127.0.0.1:2380"], api.Member.Asked);
        Assert.Equal((HttpStatusCode.Conflict, "unknown"), (answer.Status, answer.Outcome));
        Assert.Equal("failed", answer.Json.GetProperty("nodes")[0].GetProperty("result").GetString());
    }

    [Fact]
    public async Task Setup_reports_an_unknown_outcome_if_one_member_add_fails_and_another_is_indeterminate()
    {
        await using var second = await ApiUnderTest.StartAsync();
        await using var third = await ApiUnderTest.StartAsync();
        var free = FakeMember.StatusOf(leader: 0) with { NodeState = NodeState.Unconfigured };
        (second.Member.Status, third.Member.Status) = (free, free);
        var urls = $"\"{second.Client.BaseAddress!.Authority}\",\"{third.Client.BaseAddress!.Authority}\"";
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Change = static change => change is MemberChange.Add { Name: "n1" }
            ? ChangeOutcome.NotDone(ChangeRefusal.Unreachable, "it went away")
            : ChangeOutcome.Unknown(new NodeId(3));

        var answer = await api.PostAsync("/setup", $$"""
            {"leaderAddr":"127.0.0.1:2379","leaderRaftAddr":"127.0.0.1:2380","leaderId":"n2",
             "clientAddrs":[{{urls}}],"clientRaftAddrs":["127.0.0.1:22380","127.0.0.1:32380"],"clientIds":["n1","n3"]}
            """);

        Assert.Empty(api.Member.Asked);
        Assert.Equal((HttpStatusCode.Conflict, "unknown"), (answer.Status, answer.Outcome));
    }

    // Starts a leader that believes that the given node is its member "n2", by using that node's client URL for "n2".
    private static async Task<ApiUnderTest> LeaderBesideAsync(ApiUnderTest other)
    {
        var api = await ApiUnderTest.StartAsync();
        var url = other.Client.BaseAddress!.ToString().TrimEnd('/');
        api.Member.Status = FakeMember.StatusOf(FakeMember.Self) with
        {
            Published = FakeMember.Publishing(FakeMember.Other, "n2", url),
        };
        return api;
    }

    private static Task<ApiUnderTest> StartAsync(Compat compat) => ApiUnderTest.StartAsync(
        new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], Compat = compat });
}
