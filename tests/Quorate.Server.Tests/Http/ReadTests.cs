using System.Buffers.Text;
using System.Net;
using System.Text;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

public sealed class ReadTests
{
    private static readonly byte[] Odd = [0xff, 0x00, 0x2f];

    [Fact]
    public async Task Read_returns_a_json_object_that_maps_the_key_to_its_value()
    {
        await using var api = await StartAsync("a/b", "1 \"é\""u8.ToArray());

        var answer = await api.GetAsync("/key/a%2Fb");

        Assert.Equal(HttpStatusCode.OK, answer.Status);
        Assert.Equal("application/json", answer.Header("Content-Type"));
        Assert.Equal("{\"a/b\":\"1 \\\"é\\\"\"}", answer.Text);
        Assert.Equal("2", answer.Header("Quorate-Revision"));
        Assert.Equal("3", answer.Header("Quorate-Term"));
        Assert.Null(answer.Header("Quorate-Index"));
    }

    [Fact]
    public async Task Error_names_the_missing_key()
    {
        await using var api = await StartAsync("a", []);

        var answer = await api.GetAsync("/key/A");

        Assert.Equal((HttpStatusCode.NotFound, "not_found"), (answer.Status, answer.Code));
        Assert.Equal("the key \"A\" does not exist", answer.Message);
        Assert.Null(answer.Outcome);
    }

    [Fact]
    public async Task Verbose_read_includes_the_revisions()
    {
        await using var api = await StartAsync("a", "1"u8.ToArray());

        var answer = await api.GetAsync("/key/a?verbose&level=consistent");

        Assert.Equal(
            "{\"key\":\"a\",\"value\":\"1\",\"createRevision\":2,\"modRevision\":2,\"version\":1,\"revision\":2,"
            + "\"level\":\"consistent\"}",
            answer.Text);
    }

    [Fact]
    public async Task Stale_read_needs_no_quorum_and_reports_the_time_since_the_last_leader_contact()
    {
        await using var api = await StartAsync("a", "1"u8.ToArray());
        api.Member.ReadIndex = static () => throw new InvalidOperationException("A stale read asks nobody.");
        api.Member.Status = FakeMember.StatusOf(FakeMember.Other) with { MsSinceLeader = 70 };

        var answer = await api.GetAsync("/key/a?level=STALE&verbose");

        Assert.Equal("1", answer.Json.GetProperty("value").GetString());
        Assert.Equal(1, answer.Json.GetProperty("index").GetInt64());
        Assert.Equal(70, answer.Json.GetProperty("ageMs").GetInt64());
        Assert.Equal("1", answer.Header("Quorate-Index"));
        Assert.Equal("70", answer.Header("Quorate-Age-Ms"));
    }

    [Fact]
    public async Task Read_with_the_wait_parameter_is_retried_while_there_is_no_leader()
    {
        await using var api = await StartAsync("a", "1"u8.ToArray());
        var (refusals, confirmed) = (2, api.Member.ReadIndex);
        api.Member.ReadIndex = () => refusals-- > 0
            ? new ReadOutcome(false, RefusalReason.NoLeader, LogIndex.Zero)
            : confirmed();

        var answer = await api.GetAsync("/key/a?wait=1m");

        Assert.Equal("{\"a\":\"1\"}", answer.Text);
    }

    [Fact]
    public async Task Stale_read_omits_the_age_header_if_no_leader_was_ever_seen()
    {
        await using var api = await StartAsync("a", "1"u8.ToArray());
        api.Member.Status = FakeMember.StatusOf(leader: 0);

        var answer = await api.GetAsync("/key/a?level=stale&redirect=true&wait=1s");

        Assert.Equal("{\"a\":\"1\"}", answer.Text);
        Assert.Equal("1", answer.Header("Quorate-Index"));
        Assert.Null(answer.Header("Quorate-Age-Ms"));
        Assert.Null(api.Member.LastWait);
    }

    [Fact]
    public async Task Binary_value_can_be_read_only_as_base64_or_raw_bytes()
    {
        await using var api = await StartAsync("a", Odd);

        var refused = await api.GetAsync("/key/a");
        var encoded = await api.GetAsync("/key/a?encoding=base64");
        var raw = await api.SendAsync(HttpMethod.Get, "/key/a", accept: "application/octet-stream");

        Assert.Equal((HttpStatusCode.NotAcceptable, "not_acceptable"), (refused.Status, refused.Code));
        Assert.Contains("?encoding=base64", refused.Message, StringComparison.Ordinal);
        Assert.Equal("{\"a\":\"/wAv\"}", encoded.Text);
        Assert.Equal(Odd, raw.Bytes);
        Assert.Equal("application/octet-stream", raw.Header("Content-Type"));
    }

    [Fact]
    public async Task Binary_key_can_be_given_in_base64url()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store(Odd, "1"u8.ToArray());
        var name = Base64Url.EncodeToString(Odd);

        var encoded = await api.GetAsync($"/key?key={name}&encoding=base64");
        var refused = await api.GetAsync($"/key?key={name}");
        var raw = await api.SendAsync(HttpMethod.Get, $"/key?key={name}", accept: "application/octet-stream");

        Assert.Equal($"{{\"{name}\":\"MQ==\"}}", encoded.Text);
        Assert.Equal(HttpStatusCode.NotAcceptable, refused.Status);
        Assert.Equal("1", raw.Text);
    }

    [Fact]
    public async Task Value_that_looks_like_an_http_response_is_returned_unchanged()
    {
        var value = "HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"u8.ToArray();
        await using var api = await StartAsync("a", value);

        var answer = await api.SendAsync(HttpMethod.Get, "/key/a", accept: "application/octet-stream");

        Assert.Equal(value, answer.Bytes);
    }

    [Fact]
    public async Task Large_values_are_returned_in_full()
    {
        var value = Encoding.ASCII.GetBytes(new string('x', 1_500_000));
        await using var api = await StartAsync("a", value);

        var json = await api.GetAsync("/key/a");
        var raw = await api.SendAsync(HttpMethod.Get, "/key/a", accept: "application/octet-stream");

        Assert.Equal(1_500_000, json.Json.GetProperty("a").GetString()!.Length);
        Assert.Equal(value, raw.Bytes);
    }

    [Theory]
    [InlineData("/key")]
    [InlineData("/key/")]
    [InlineData("/key?key=")]
    [InlineData("/key/a?key=YQ")]
    [InlineData("/key/a?level=stael")]
    [InlineData("/key/a?unknown=1")]
    public async Task Failed_reads_return_no_data(string target)
    {
        await using var api = await StartAsync("a", "1"u8.ToArray());

        var answer = await api.GetAsync(target);

        Assert.Equal((HttpStatusCode.BadRequest, "invalid_argument"), (answer.Status, answer.Code));
    }

    [Fact]
    public async Task Status_response_keeps_its_json_format()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var json = (await api.GetAsync("/status")).Json;

        Assert.Equal("{\"id\":\"n1\",\"address\":\"127.0.0.1:2380\"}", json.GetProperty("me").GetRawText());
        Assert.Equal("{\"id\":\"n1\",\"address\":\"127.0.0.1:2380\"}", json.GetProperty("leader").GetRawText());
        Assert.Equal(
            "[{\"id\":\"n2\",\"address\":\"127.0.0.1:22380\",\"match\":40,\"next\":43,\"state\":\"replicate\","
            + "\"lastContactMs\":20,\"lag\":2}]",
            json.GetProperty("followers").GetRawText());
        Assert.Equal("leader", json.GetProperty("role").GetString());
        var numbers = new[] { "term", "commit", "applied", "first", "last", "persisted", "revision", "hashIndex" };
        Assert.Equal([3, 41, 40, 1, 42, 42, 17, 40], numbers.Select(name => json.GetProperty(name).GetInt64()));
        Assert.Equal("000000000000feed", json.GetProperty("hash").GetString());
        Assert.Equal(Environment.ProcessId, json.GetProperty("pid").GetInt32());
        Assert.Equal("00000000000000a1", json.GetProperty("memberId").GetString());
        Assert.Equal("00000000000000000000000000000007", json.GetProperty("clusterId").GetString());
    }

    [Theory]
    [InlineData(160, false)]
    [InlineData(295, true)]
    public async Task Status_reports_peers_and_warns_of_distance_but_not_of_a_pause(int ms, bool warns)
    {
        await using var api = await ApiUnderTest.StartAsync();
        var peer = new PeerFigures(new NodeId(FakeMember.Other), null!);
        peer.ProbeEchoed(TimeSpan.FromMilliseconds(ms));
        peer.ProbeEchoed(TimeSpan.FromSeconds(5));
        api.Member.Status = api.Member.Status with { Connected = [peer.Peer] };
        api.Member.Figures = new([peer], default!, default!, 0, (0, 0), (0, 0)) { LeaderPriorities = [(peer.Peer, 7)] };

        var json = (await api.GetAsync("/status")).Json;

        Assert.Equal($$"""[{"id":"n2","leaderPriority":7,"roundTripMs":{{ms}}}]""", $"{json.GetProperty("peers")}");
        Assert.Matches(warns ? "Set --election-timeout 3000 " : @"^\[\]$", $"{json.GetProperty("warnings")}");
    }

    [Fact]
    public async Task Status_reports_the_election_state()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var asking = FakeMember.StatusOf(leader: 0);
        api.Member.Status = asking with
        {
            Raft = asking.Raft with
            {
                Role = RaftRole.Candidate,
                HardState = new HardState(new Term(4), new NodeId(FakeMember.Self)),
                TicksInTerm = 25,
                TicksToElection = 12,
                VotesGranted = 1,
            },
        };

        var json = (await api.GetAsync("/status")).Json;

        var numbers = new[]
        {
            "termMs", "electionTimerMs", "votesGranted", "votesRequired", "hashTerm", "electionMs", "electionMaxMs",
            "requestTimeoutMs",
        };
        Assert.Equal(
            [250, 120, 1, 2, 3, 1000, 2000, 7000], numbers.Select(name => json.GetProperty(name).GetInt64()));
        Assert.Equal("n1", json.GetProperty("votedFor").GetString());
    }

    [Fact]
    public async Task Status_shows_null_for_a_missing_election_timer_or_vote()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var json = (await api.GetAsync("/status")).Json;

        Assert.Equal("null", json.GetProperty("votedFor").GetRawText());
        Assert.Equal("null", json.GetProperty("electionTimerMs").GetRawText());
    }

    [Fact]
    public async Task Status_lists_every_peer_except_the_leader_as_a_follower()
    {
        await using var api = await ApiUnderTest.StartAsync();

        api.Member.Status = FakeMember.StatusOf(FakeMember.Other);
        var follower = (await api.GetAsync("/status")).Json;
        api.Member.Status = FakeMember.StatusOf(leader: 0);
        var leaderless = (await api.GetAsync("/status")).Json;

        Assert.Equal("n2", follower.GetProperty("leader").GetProperty("id").GetString());
        Assert.Equal("[]", follower.GetProperty("followers").GetRawText());
        Assert.Equal("{\"id\":\"\",\"address\":\"\"}", leaderless.GetProperty("leader").GetRawText());
        Assert.Equal(
            "[{\"id\":\"n2\",\"address\":\"127.0.0.1:22380\"}]", leaderless.GetProperty("followers").GetRawText());
    }

    [Fact]
    public async Task Status_reports_detected_damage()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var whole = (await api.GetAsync("/status")).Json;

        api.Member.Status = FakeMember.StatusOf(FakeMember.Self) with { Damage = new DamageReport(2, "/x.damaged") };
        var damaged = (await api.GetAsync("/status")).Json;

        Assert.Equal("null", whole.GetProperty("damaged").GetRawText());
        Assert.Equal("{\"files\":2,\"latest\":\"/x.damaged\"}", damaged.GetProperty("damaged").GetRawText());
    }

    [Fact]
    public async Task Health_response_has_the_etcd_format()
    {
        await using var api = await ApiUnderTest.StartAsync();

        Assert.Equal("{\"health\":\"true\",\"reason\":\"\"}", (await api.GetAsync("/health")).Text);

        api.Member.ReadIndex = static () => new ReadOutcome(false, null, LogIndex.Zero);
        var slow = await api.GetAsync("/health");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, slow.Status);
        Assert.StartsWith("RANGE ERROR:", slow.Json.GetProperty("reason").GetString(), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/health?serializable=true")).Status);

        api.Member.Status = FakeMember.StatusOf(leader: 0);
        Assert.Equal("{\"health\":\"false\",\"reason\":\"RAFT NO LEADER\"}", (await api.GetAsync("/health")).Text);

        api.Member.Status = FakeMember.StatusOf(FakeMember.Self, noSpace: true);
        Assert.Equal("{\"health\":\"false\",\"reason\":\"ALARM NOSPACE\"}", (await api.GetAsync("/health")).Text);
        Assert.Equal(HttpStatusCode.OK, (await api.GetAsync("/health?serializable=true&exclude=NOSPACE")).Status);
    }

    [Fact]
    public async Task Readiness_and_liveness_probes_list_their_checks()
    {
        await using var api = await ApiUnderTest.StartAsync();

        Assert.Equal("ok\n", (await api.GetAsync("/readyz")).Text);
        Assert.Equal(
            "[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\nok\n",
            (await api.GetAsync("/readyz?verbose")).Text);

        api.Member.ReadIndex = static () => new ReadOutcome(false, RefusalReason.NoLeader, LogIndex.Zero);
        var unready = await api.GetAsync("/readyz");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, unready.Status);
        Assert.Contains("[-]linearizable_read failed: no leader;", unready.Text, StringComparison.Ordinal);
        Assert.Equal("ok\n", (await api.GetAsync("/readyz?exclude=linearizable_read")).Text);
        Assert.Equal("ok\n", (await api.GetAsync("/readyz/serializable_read")).Text);
        Assert.Equal(HttpStatusCode.NotFound, (await api.GetAsync("/readyz/nonsense")).Status);
        Assert.Equal("ok\n", (await api.GetAsync("/livez")).Text);
    }

    [Fact]
    public async Task Cluster_version_is_reported_as_not_decided_before_the_first_term()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var decided = (await api.GetAsync("/version")).Json;
        var status = FakeMember.StatusOf(leader: 0);
        var raft = status.Raft with { HardState = new HardState(Term.Zero, NodeId.None) };
        api.Member.Status = status with { Raft = raft };
        var undecided = (await api.GetAsync("/version")).Json;

        Assert.NotEqual("not_decided", decided.GetProperty("etcdcluster").GetString());
        Assert.Equal("not_decided", undecided.GetProperty("etcdcluster").GetString());
        Assert.NotEmpty(undecided.GetProperty("quorate").GetString()!);
    }

    private static async Task<ApiUnderTest> StartAsync(string key, byte[] value)
    {
        var api = await ApiUnderTest.StartAsync();
        api.Member.Store(Encoding.UTF8.GetBytes(key), value);
        return api;
    }
}
