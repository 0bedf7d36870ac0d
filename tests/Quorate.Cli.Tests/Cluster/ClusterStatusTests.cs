using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Cluster;

/// <summary>
/// Runs <c>status</c> against follower n2 of three nodes, and checks the members, the quorum and the exit code.
/// </summary>
public sealed class ClusterStatusTests : IAsyncLifetime
{
    // A time since last contact that makes a member count as down. It is longer than any test runs.
    private const long LongAgoMs = 3_600_000;

    private readonly FakeNode[] _nodes = new FakeNode[3];
    private readonly string?[] _advertised = new string?[3];
    private readonly string[] _states = ["voter", "voter", "voter"];
    private readonly string[] _leaders = ["n1", "n1", "n1"];
    private readonly string[] _fields = ["", "", ""];
    private long _contactMs = LongAgoMs;
    private Action _onMembers = () => { };

    public async Task InitializeAsync()
    {
        foreach (var i in Enumerable.Range(0, 3))
        {
            _nodes[i] = await FakeNode.StartAsync(
                (request, response) => response.WriteAsync(request.Target == "/status" ? Status(i) : Members()));
            _advertised[i] = _nodes[i].Endpoint;
        }
    }

    public Task DisposeAsync() => Task.WhenAll(_nodes.Select(node => node.DisposeAsync().AsTask()));

    [Theory]
    [InlineData]
    [InlineData("--cluster")]
    public async Task Status_prints_one_line_per_member_starting_with_the_queried_node(params string[] options)
    {
        var run = await RunAsync(options);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(
            [_nodes[1].Endpoint, _nodes[0].Endpoint, _nodes[2].Endpoint, "cluster"],
            run.Out.TrimEnd().Split('\n').Select(line => line.Split(' ')[0]));
        Assert.EndsWith("\ncluster quorum=ok voters=3 up=3\n", run.Out);
    }

    [Fact]
    public async Task Status_exits_with_1_if_one_member_is_down()
    {
        var dead = _advertised[2] = Ports.TakeAddress();

        var (piped, shown) = (await RunAsync(), await RunAsync("-o", "wide"));

        Assert.Equal((1, 1), (piped.ExitCode, shown.ExitCode));
        Assert.EndsWith($"\n{dead} error name=n3\ncluster quorum=ok voters=3 up=2 down=n3\n", piped.Out);
        Assert.Contains($"error: n3: cannot reach {dead}: connection refused\n", piped.Error);
        Assert.Matches($"{dead} +n3 +no-answer", shown.Out);
        Assert.Contains(
            "\nQuorum at risk: 2 of 3 voters are up (2 needed); the leader is n1; down: n3.\n", shown.Out);
    }

    [Theory]
    [InlineData(1, "quorum=ok voters=3 up=2 stalled=n3", "Quorum at risk", "n3")]
    [InlineData(6, "quorum=stalled voters=3 up=1 stalled=n2,n3", "Quorum stalled", "n2", "n3")]
    public async Task Stalled_member_is_named_and_does_not_count_as_up(
        int exitCode, string line, string title, params string[] stalled)
    {
        var list = stalled.Select(name => $$"""{"id":"{{name}}","cause":"link","description":"gets no data"}""");
        _fields[0] = $"\"stalled\":[{string.Join(',', list)}],";

        var (piped, check) = (await RunAsync(), await RunAsync("--check"));

        Assert.Equal((exitCode, exitCode), (piped.ExitCode, check.ExitCode));
        Assert.EndsWith($"\ncluster {line}\n", piped.Out);
        Assert.Matches($"{title}: .* n3 gets no data", check.Out);
    }

    [Theory]
    [InlineData("n3", "disk", 1, "^degraded\nQuorum at risk: 2 of 3")]
    [InlineData("n1", "slow", 6, "^unwritable\nQuorum stalled")]
    public async Task Full_follower_counts_once_and_a_slow_leader_stalls_the_quorum(
        string name, string cause, int exitCode, string pattern)
    {
        _fields[0] = $"\"stalled\":[{{\"id\":\"{name}\",\"cause\":\"{cause}\"}}],";
        _fields[2] = "\"noSpace\":true,";

        var run = await RunAsync("--check");

        Assert.Matches(pattern, run.Out);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Fact]
    public async Task Node_with_an_identity_conflict_is_unwritable_but_has_no_quorum_to_lose()
    {
        _fields[1] = "\"identityConflict\":true,";

        var run = await RunAsync("--check");

        Assert.Equal(6, run.ExitCode);
        Assert.DoesNotContain("Quorum", run.Out);
    }

    [Fact]
    public async Task Check_reports_two_followers_that_do_not_reach_each_other()
    {
        _fields[0] = "\"connected\":[\"n2\",\"n3\"],";
        _fields[1] = _fields[2] = "\"connected\":[\"n1\"],";

        Assert.Matches("^degraded\nn2 and n3 cannot reach each other", (await RunAsync("--check")).Out);
        Assert.Equal(0, (await RunAsync()).ExitCode);
    }

    [Fact]
    public async Task Members_without_their_files_do_not_count_as_up_while_there_is_no_leader()
    {
        Array.Fill(_leaders, "");
        _fields[1] = _fields[2] = "\"filesMissing\":true,";

        Assert.Contains("\ncluster quorum=lost voters=3 up=1", (await RunAsync()).Out);
    }

    [Fact]
    public async Task Upgrade_is_not_finalized_while_any_member_knows_of_another_build()
    {
        foreach (var (i, state) in ((string[])["finalized", "finalized", "mixed"]).Index())
        {
            _fields[i] = $$"""
                "featureLevel":{"current":8,"supported":8,"state":"{{state}}"},
                """;
        }

        var (piped, shown) = (await RunAsync(), await RunAsync("-o", "wide"));

        Assert.DoesNotContain("finalized", piped.Out + shown.Out);
        Assert.Contains("the members run different builds", shown.Out);
    }

    [Fact]
    public async Task Status_with_the_cluster_flag_off_queries_only_the_given_endpoints()
    {
        _advertised[2] = Ports.TakeAddress();

        var run = await RunAsync("--cluster=false");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Single(run.Out.TrimEnd().Split('\n'));
        Assert.Empty(_nodes[0].Seen);
    }

    [Theory]
    [InlineData("")]
    [InlineData("n1")]
    public async Task Status_exits_with_6_on_quorum_loss_even_if_the_node_still_reports_a_leader(string leader)
    {
        (_advertised[0], _advertised[2], _leaders[1]) = (Ports.TakeAddress(), Ports.TakeAddress(), leader);

        var run = await RunAsync();

        Assert.Equal(6, run.ExitCode);
        Assert.EndsWith("\ncluster quorum=lost voters=3 up=1 down=n1,n3\n", run.Out);
        Assert.Contains("Quorum lost: 1 of 3 voters is up (2 needed); down: n1, n3.", run.Error);
    }

    [Fact]
    public async Task Status_without_a_leader_exits_with_6_unless_asked_to_wait_for_one()
    {
        Array.Fill(_leaders, "");

        var before = await RunAsync();
        var polls = 0;
        _onMembers = () => Array.Fill(_leaders, ++polls < 2 ? "" : "n1");
        var after = await RunAsync("--wait", "5m");

        Assert.Equal((6, 0), (before.ExitCode, after.ExitCode));
        Assert.EndsWith("\ncluster quorum=no-leader voters=3 up=3\n", before.Out);
    }

    [Fact]
    public async Task Member_that_responds_but_is_cut_off_from_the_leader_is_down()
    {
        _leaders[2] = "";

        var run = await RunAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.EndsWith(" up=2 down=n3\n", run.Out);
    }

    // The CLI cannot always reach a member at its advertised client URL: a container may advertise an internal URL, or
    // every host may advertise "localhost".
    [Theory]
    [InlineData("closed")]
    [InlineData("another member")]
    [InlineData("none")]
    public async Task Member_with_an_unusable_client_url_is_up_if_the_leader_hears_from_it(string url)
    {
        _advertised[2] = url switch { "closed" => Ports.TakeAddress(), "none" => null, _ => _nodes[1].Endpoint };

        var silent = await RunAsync();
        _contactMs = 0;
        var heard = await RunAsync();

        Assert.Equal((1, 0), (silent.ExitCode, heard.ExitCode));
        Assert.EndsWith(" unreachable name=n3\ncluster quorum=ok voters=3 up=3\n", heard.Out);
        Assert.DoesNotContain("error", heard.Error);
    }

    [Fact]
    public async Task Quorum_is_ok_if_the_follower_can_reach_the_leader_but_the_client_cannot()
    {
        (_advertised[0], _advertised[2], _contactMs) = (Ports.TakeAddress(), Ports.TakeAddress(), 0);

        var run = await RunAsync();

        Assert.Equal(1, run.ExitCode);
        Assert.EndsWith("\ncluster quorum=ok voters=3 up=2 down=n3\n", run.Out);
    }

    [Fact]
    public async Task Members_connected_to_the_queried_follower_count_as_up()
    {
        (_advertised[0], _advertised[2], _contactMs) = (Ports.TakeAddress(), _nodes[1].Endpoint, 0);
        _fields[1] = "\"connected\":[\"n1\",\"n3\"],";

        var run = await RunAsync("-o", "wide");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("Quorum OK: 3 of 3 voters are up (2 needed); the leader is n1.", run.Out);
    }

    [Theory]
    [InlineData("\"warnings\":[\"no TLS\"],\"stateBytes\":79,\"quotaBytes\":100", 3, 0, "^healthy\n$")]
    [InlineData("\"stateBytes\":81,\"quotaBytes\":100", 1, 1, "^degraded\nn1: .*81% of its quota")]
    [InlineData("\"stateBytes\":99,\"freeableBytes\":20,\"quotaBytes\":100", 3, 0, "^healthy\n$")]
    [InlineData("\"storeMemoryBytes\":9,\"storeMemoryLimitBytes\":10", 1, 1, "90% of the memory")]
    [InlineData("\"diskHeadroomBytes\":1,\"diskSizeBytes\":10", 1, 1, "above its reserve")]
    [InlineData("\"certificates\":[{\"flag\":\"cert-file\",\"notAfter\":\"2020-01-01\"}]", 1, 1, "--cert-file")]
    [InlineData("\"walGap\":\"A WAL file was missing.\"", 1, 1, "^degraded\nn1: A WAL file was missing")]
    [InlineData("\"noSpace\":true", 1, 1, "n1: the disk is full")]
    [InlineData("\"noSpace\":true", 2, 6, "^unwritable\n")]
    [InlineData("\"alarms\":[\"NOSPACE\"]", 3, 6, "^unwritable\nNOSPACE")]
    [InlineData("\"alarms\":[\"CORRUPT\"]", 3, 1, "^degraded\n")]
    [InlineData("\"alarms\":[\"CORRUPT\"],\"corrupt\":true", 3, 6, "^unwritable\n")]
    public async Task Check_flag_prints_a_health_verdict_with_the_reason(
        string fields, int members, int exitCode, string pattern)
    {
        Array.Fill(_fields, $"{fields},", 0, members);

        var run = await RunAsync("--check");

        Assert.Matches(pattern, run.Out);
        Assert.Equal(exitCode, run.ExitCode);
    }

    [Theory]
    [InlineData("--cluster=true")]
    [InlineData("--cluster=false")]
    public async Task Only_the_check_flag_fails_if_the_endpoints_belong_to_several_clusters(string option)
    {
        const string OtherStatus = """
            {"me":{"id":"n1"},"leader":{"id":"n1"},"clusterId":"d","memberId":"b1","role":"leader","nodeState":"alone"}
            """;
        var members = FakeCluster.List(["""{"name":"n1","id":"b1","state":"voter"}"""]);
        await using var other = await FakeNode.StartAsync(
            (request, response) => response.WriteAsync(request.Target == "/status" ? OtherStatus : members));
        var own = $"{_nodes[0].Endpoint},{_nodes[1].Endpoint}";

        var one = await TestRun.OfAsync(["status", option, "--check", "--endpoints", own]);
        var two = await TestRun.OfAsync(["status", option, "--check", "--endpoints", $"{own},{other.Endpoint}"]);
        var shown = await TestRun.OfAsync(["status", option, "--endpoints", $"{own},{other.Endpoint}"]);

        Assert.Equal((0, 1, 0), (one.ExitCode, two.ExitCode, shown.ExitCode));
        Assert.StartsWith("degraded\nThe endpoints belong to 2 separate clusters", two.Out);
        Assert.Contains($"{_nodes[1].Endpoint} (cluster c); {other.Endpoint} (cluster d)", two.Out);
        Assert.Contains(" cluster=d ", shown.Out);
    }

    [Theory]
    [InlineData("\"0a\"", 0)]
    [InlineData("\"0b\"", 1)]
    [InlineData("null", 1)]
    public async Task Check_fails_if_the_members_have_different_backup_keys(string lastKey, int exitCode)
    {
        Array.Fill(_fields, BackupField("\"0a\""));
        _fields[2] = BackupField(lastKey);

        var run = await RunAsync("--check");

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(exitCode == 0 ? "healthy" : "different backup keys: 0a on n1, n2;", run.Out);

        static string BackupField(string key) => $$""" "backup":{"keyId":{{key}}}, """;
    }

    [Fact]
    public async Task Check_flag_distinguishes_a_degraded_cluster_from_a_lost_quorum()
    {
        _advertised[2] = Ports.TakeAddress();
        var one = await RunAsync("--check", "--json");
        _advertised[0] = Ports.TakeAddress();
        var two = await RunAsync("--check");
        var all = await TestRun.OfAsync(["status", "--check", "--endpoints", Ports.TakeAddress()]);

        Assert.Equal((1, 6, 6), (one.ExitCode, two.ExitCode, all.ExitCode));
        Assert.StartsWith("""{"health":"degraded","problems":["Quorum at risk""", one.Out);
        Assert.Contains("""{"code":"member_down","severity":"degraded","member":null,"text":"Quorum at""", one.Out);
        Assert.Contains("""{"code":"no_status","severity":"degraded","member":"n3",""", one.Out);
        Assert.Contains("quorate member remove a3", one.Out);
        Assert.DoesNotContain("member remove", two.Out);
    }

    [Theory]
    [InlineData("learner", 1, " voters=2 up=2 down=n3\n")]
    [InlineData("announced", 0, " voters=2 up=2\n")]
    public async Task Non_voter_does_not_count_toward_the_quorum(string state, int exitCode, string ending)
    {
        (_states[2], _advertised[2]) = (state, null);

        var run = await RunAsync();

        Assert.Equal(exitCode, run.ExitCode);
        Assert.EndsWith($"quorum=ok{ending}", run.Out);
    }

    [Fact]
    public async Task Json_output_is_an_array_of_nodes_with_member_and_quorum_fields()
    {
        _advertised[2] = Ports.TakeAddress();

        var run = await RunAsync("--json");

        var nodes = JsonDocument.Parse(run.Out).RootElement;
        Assert.Equal((1, 3), (run.ExitCode, nodes.GetArrayLength()));
        Assert.Equal("follower", nodes[0].GetProperty("Node").GetProperty("role").GetString());
        Assert.Equal(3, nodes[0].GetProperty("Status").GetProperty("raftTerm").GetInt32());
        Assert.Equal(
            """{"state":"ok","leader":"n1","voters":3,"needed":2,"up":2,"down":["n3"]}""",
            nodes[0].GetProperty("Quorum").GetRawText());
        Assert.Equal("n3", nodes[2].GetProperty("Member").GetProperty("name").GetString());
        Assert.Contains("connection refused", nodes[2].GetProperty("Error").GetString());
        Assert.Single(JsonDocument.Parse(run.Error).RootElement.EnumerateObject());
    }

    [Theory]
    [InlineData("status")]
    [InlineData("get", "a")]
    [InlineData("member", "list")]
    [InlineData("endpoint", "health")]
    public async Task Connection_error_mentions_the_default_ports_11000_and_2379(params string[] words)
    {
        var run = await TestRun.OfAsync([.. words, "--endpoints", Ports.TakeAddress()]);

        Assert.Equal(1, run.ExitCode);
        Assert.Matches("default port is 2379, or 11000", run.Out + run.Error);
    }

    [Fact]
    public async Task Missing_member_list_is_an_error_and_not_a_healthy_cluster()
    {
        await using var node = await FakeCluster.StartAsync(("GET /members", 200, "{}"));

        var run = await TestRun.OfAsync(["status", "--endpoints", node.Endpoint]);

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("cannot list the members", run.Error);
    }

    private Task<TestRun> RunAsync(params string[] options) =>
        TestRun.OfAsync(["status", "--endpoints", _nodes[1].Endpoint, .. options]);

    private string Status(int i) =>
        $$"""
        {"me":{"id":"n{{i + 1}}"},"leader":{"id":"{{_leaders[i]}}"},"term":3,"clusterId":"c","memberId":"a{{i + 1}}",
         "role":"{{(_leaders[i] == $"n{i + 1}" ? "leader" : "follower")}}","nodeState":"member","heartbeatMs":1,
         {{_fields[i]}}"leaderContactMs":{{_contactMs}}}
        """;

    private string Members()
    {
        _onMembers();
        return FakeCluster.List([.. _advertised.Select((endpoint, i) =>
            $$"""
            {"name":"n{{i + 1}}","id":"a{{i + 1}}","state":"{{_states[i]}}","lastContactMs":{{_contactMs}},
             "clientUrls":[{{(endpoint is null ? "" : $"\"http://{endpoint}\"")}}]}
            """)]);
    }
}
