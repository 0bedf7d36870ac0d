using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Streams;

/// <summary>
/// Checks the table in docs/concepts/streams.md: how each long-lived call behaves in each member state, over each
/// transport.
/// </summary>
public sealed class LongCallTests
{
    private const string Open = "open";
    private const string NoLeader = "Unavailable etcdserver: no leader";
    private const string Stopped = "Unavailable etcdserver: server stopped";

    // The first column is the member's state. The others are the expected results of:
    // 1. Watch and Observe
    // 2. LeaseKeepAlive
    // 3. Watch, Observe and LeaseKeepAlive with the hasleader header
    // 4. Lock and Campaign
    // 5. GET /watch
    public static TheoryData<string, string, string, string, string, string> Table => new()
    {
        { "removed", Stopped, Stopped, NoLeader, NoLeader, "unconfigured" },
        { "went back", Stopped, Stopped, NoLeader, NoLeader, "no_leader" },
        { "corrupt", Stopped, Stopped, NoLeader, NoLeader, "no_leader" },
        { "unconfigured", Stopped, Stopped, NoLeader, NoLeader, "unconfigured" },
        { "joins a cluster", Stopped, Stopped, NoLeader, NoLeader, "no_leader" },
        { "no leader", Open, Open, NoLeader, NoLeader, "no_leader" },
        { "leader is silent", Open, Open, NoLeader, NoLeader, "no_leader" },
        { "disk full", Stopped, Open, NoLeader, NoLeader, "no_leader" },
        { "disk stalled", Stopped, Open, NoLeader, NoLeader, "no_leader" },
        { "stopping", Stopped, Stopped, Stopped, Stopped, "shutting_down" },
        { "snapshot installed", Open, Open, Open, Open, Open },
        { "corrupt alarm", Open, Open, Open, Open, Open },
    };

    [Theory]
    [MemberData(nameof(Table))]
    public async Task Long_lived_call_fails_if_the_member_cannot_serve_it_and_otherwise_stays_open(
        string state, string watch, string keepAlive, string withLeader, string wait, string events)
    {
        await using var api = await StartAsync();
        using var client = new LongCallClient(api.Url, api.Grpc.InProcess);
        var expected = new Dictionary<string, string> { ["GET /watch"] = events };
        foreach (var transport in LongCallClient.Transports)
        {
            expected[$"{transport} Watch"] = expected[$"{transport} Observe"] = watch;
            expected[$"{transport} Watch hasleader"] = expected[$"{transport} Observe hasleader"] = withLeader;
            expected[$"{transport} Lock"] = expected[$"{transport} Campaign"] = wait;
            expected[$"{transport} LeaseKeepAlive"] = keepAlive;

            // A disk problem does not end lease renewal streams, because the member forwards renewals to the leader.
            expected[$"{transport} LeaseKeepAlive hasleader"] = state.StartsWith("disk") ? Open : withLeader;
        }

        var calls = expected.Keys.ToDictionary(name => name, name => client.Begin(name, Grant(api)));
        await Task.WhenAll(calls.Values.Select(static call => call.Started));
        await Wait.UntilAsync(() => CountKeys(api, "lock/") == 7);

        Enter(api, state);
        Elapse(api);

        var failing = expected.Keys.Where(name => expected[name] != Open).ToArray();
        Assert.Equal(
            failing.Select(name => $"{name}: {expected[name]}"),
            await Task.WhenAll(failing.Select(async name => $"{name}: {await calls[name].Ended}")));

        // Repeating a failed call must give the same error. If the member's only problem is that it has no leader, skip
        // Lock and Campaign: like any write, they would first wait for a leader.
        var again = failing.Where(name => watch != Open || !LongCallClient.IsWait(name)).ToArray();
        Assert.Equal(
            again.Select(name => $"{name}: {expected[name]}"),
            await Task.WhenAll(again.Select(async name => $"{name}: {await client.Begin(name, Grant(api)).Ended}")));

        // The calls that stayed open must still work. Each stream gets a response, and the waiting Lock and Campaign
        // calls succeed one after another.
        var open = expected.Keys.Except(failing).ToLookup(LongCallClient.IsWait);
        api.Member.Store("chair/0"u8.ToArray(), []);
        foreach (var name in open[false])
        {
            Assert.True(await calls[name].IsServedAsync(), name);
        }

        api.Member.Apply(new DeleteRangeCommand("lock/0"u8.ToArray()));
        await foreach (var holder in Task.WhenEach(open[true].Select(name => HoldAsync(calls[name]))))
        {
            api.Member.Apply(new LeaseRevokeCommand(await holder));
        }
    }

    [Theory]
    [InlineData("gRPC Watch")]
    [InlineData("gRPC LeaseKeepAlive")]
    [InlineData("gateway Watch")]
    [InlineData("gateway LeaseKeepAlive")]
    public async Task Undecodable_message_ends_its_stream(string name)
    {
        await using var api = await StartAsync();
        using var client = new LongCallClient(api.Url, api.Grpc.InProcess);
        var call = client.Begin(name, lease: 0);
        await call.Started;

        await call.SendGarbageAsync();

        Assert.Matches("^(Internal|InvalidArgument) ", await call.Ended);
    }

    [Fact]
    public async Task Lease_renewal_that_requires_a_leader_fails_immediately_when_there_is_none()
    {
        await using var api = await StartAsync(electionTimeout: TimeSpan.FromHours(1));
        using var client = new LongCallClient(api.Url, api.Grpc.InProcess);
        var call = client.Begin("gRPC LeaseKeepAlive hasleader", lease: 0);
        await call.Started;
        var waiting = new TaskCompletionSource();
        api.Member.WaitForLeader = cancellationToken =>
        {
            waiting.TrySetResult();
            return new TaskCompletionSource<bool>().Task.WaitAsync(cancellationToken);
        };

        api.Member.Status = FakeMember.StatusOf(leader: 0);
        await Task.WhenAny(call.RenewAsync(Grant(api)), call.Ended);
        await Task.WhenAny(waiting.Task, call.Ended);

        Assert.Equal(NoLeader, await call.Ended);
    }

    private static async Task<ApiUnderTest> StartAsync(TimeSpan? electionTimeout = null)
    {
        var api = await ApiUnderTest.StartAsync(electionTimeout: electionTimeout);
        api.Member.Status = FakeMember.StatusOf(FakeMember.Other);
        api.Member.ActLikeAStore();
        api.Member.Apply(new FeatureLevelCommand(FeatureLevels.Latest));
        api.Member.Store("lock/0"u8.ToArray(), []);
        api.Member.Store("chair/0"u8.ToArray(), []);
        return api;
    }

    private static async Task<long> HoldAsync(LongCall call)
    {
        Assert.Equal(LongCall.Succeeded, await call.Ended);
        return call.Lease;
    }

    private static long Grant(ApiUnderTest api) =>
        api.Member.Execute(new LeaseGrantCommand(api.Member.Log.Count + 1000, 600)).Lease.Id;

    private static long CountKeys(ApiUnderTest api, string prefix)
    {
        var key = System.Text.Encoding.UTF8.GetBytes(prefix);
        using var view = api.Member.OpenView();
        return view.Range(new RangeQuery(key, KeyRange.PrefixEnd(key)) { CountOnly = true }).Count;
    }

    // Simulates a long wait. The monitor of long-lived calls measures time by counting its periodic checks, so run
    // enough checks to exceed all its timeouts.
    private static void Elapse(ApiUnderTest api)
    {
        for (var i = 0; i < 1000; i++)
        {
            api.Services.LongCalls.Monitor.Check();
        }
    }

    private static void Enter(ApiUnderTest api, string state)
    {
        var (member, status) = (api.Member, api.Member.Status);
        member.Status = state switch
        {
            "removed" => status with { NodeState = NodeState.Removed },
            "went back" => status with { NodeState = NodeState.WentBack },
            "corrupt" => status with { Corruption = "its hash differs", IsCorrupt = true },
            "unconfigured" => status with { NodeState = NodeState.Unconfigured },
            "no leader" => status with { Raft = status.Raft with { Leader = NodeId.None } },
            "leader is silent" => status with { Raft = status.Raft with { TicksSinceLeader = 10_000 } },
            "disk full" => status with { NoSpace = true },
            "disk stalled" => status with { Raft = status.Raft with { Persisted = new LogIndex(41) } },
            "corrupt alarm" => status with { IsCorrupt = true, Alarms = [new Alarm(0, AlarmKind.Corrupt)] },
            _ => status,
        };
        switch (state)
        {
            case "joins a cluster":
                member.Watches.Close();
                break;
            case "stopping":
                api.Services.BeginStop();
                break;
            case "snapshot installed":
                member.Watches.SnapshotInstalled();
                break;
        }
    }
}
