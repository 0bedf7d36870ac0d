using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Services;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;
using static Quorate.Server.Tests.Grpc.Http2Wire;
using Lease = Quorate.Protocol.Lease;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Which calls a member accepts, and which it rejects under load, using a fake member.</summary>
public sealed class GrpcEdgeTests : IAsyncLifetime
{
    private const int LongAgoTicks = 1_000_000;

    private static readonly Metadata WantsLeader = new() { { "hasleader", "true" } };
    private static readonly RangeRequest Stale = new() { Key = Bytes("a"), Serializable = true };

    private ApiUnderTest _api = null!;
    private GrpcChannel _channel = null!;

    private KV.KVClient Kv => new(_channel);

    private Lease.LeaseClient Leases => new(_channel);

    public async Task InitializeAsync()
    {
        _api = await ApiUnderTest.StartAsync(electionTimeout: TimeSpan.FromMilliseconds(110));
        _channel = GrpcChannel.ForAddress(_api.Url);
    }

    public async Task DisposeAsync()
    {
        _channel.Dispose();
        await _api.DisposeAsync();
    }

    [Fact]
    public async Task Call_that_requires_a_leader_is_rejected_without_one()
    {
        _api.Member.Status = FakeMember.StatusOf(leader: 0);

        var refused = await RefusalOfAsync(Kv.RangeAsync(Stale, WantsLeader));
        using var watch = new Watch.WatchClient(_channel).Watch(WantsLeader);
        var ended = await Assert.ThrowsAsync<RpcException>(() => watch.ResponseStream.MoveNext(default));

        Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), refused);
        Assert.Equal(refused, (ended.StatusCode, ended.Status.Detail));
        Assert.Equal(0, (await Kv.RangeAsync(Stale)).Count);
    }

    [Fact]
    public async Task Stream_that_requires_a_leader_ends_after_a_period_without_one()
    {
        var client = new Watch.WatchClient(_channel);
        using var wants = client.Watch(WantsLeader);
        using var patient = client.Watch();
        foreach (var watch in new[] { wants, patient })
        {
            await watch.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest() });
            Assert.True(await watch.ResponseStream.MoveNext(default));
        }

        _api.Member.Status = FakeMember.StatusOf(leader: 0);
        var ended = await Assert.ThrowsAsync<RpcException>(() => wants.ResponseStream.MoveNext(default));

        Assert.Equal((StatusCode.Unavailable, "etcdserver: no leader"), (ended.StatusCode, ended.Status.Detail));
        await patient.RequestStream.WriteAsync(new WatchRequest { CreateRequest = new WatchCreateRequest() });
        Assert.True(await patient.ResponseStream.MoveNext(default));
    }

    [Fact]
    public async Task Learner_rejects_puts_and_linearizable_ranges_but_serves_stale_reads()
    {
        const string Words = "etcdserver: rpc not supported for learner";
        var status = FakeMember.StatusOf(FakeMember.Other);
        var config = new ClusterConfig([new NodeId(FakeMember.Other)], learners: [new NodeId(FakeMember.Self)]);
        _api.Member.Status = status with { Raft = status.Raft with { Config = config } };

        // etcd's restrictions on learners apply only to members marked StaysLearner. This member is not marked yet: it
        // is just catching up to become a voter. So this read succeeds.
        await Kv.RangeAsync(new RangeRequest { Key = Bytes("a") });
        _api.Member.Status = _api.Member.Status with
        {
            Members = [.. status.Members.Select(one => one with { StaysLearner = config.IsLearner(one.Id) })],
        };

        Assert.Equal(
            (StatusCode.FailedPrecondition, Words),
            await RefusalOfAsync(Kv.RangeAsync(new RangeRequest { Key = Bytes("a") })));
        Assert.Equal(
            (StatusCode.FailedPrecondition, Words),
            await RefusalOfAsync(Kv.PutAsync(new PutRequest { Key = Bytes("a") })));
        using var renewals = Leases.LeaseKeepAlive();
        var ended = await Assert.ThrowsAsync<RpcException>(() => renewals.ResponseStream.MoveNext(default));
        Assert.Equal(Words, ended.Status.Detail);

        Assert.Equal(0, (await Kv.RangeAsync(Stale)).Count);
        Assert.True((await new Maintenance.MaintenanceClient(_channel).StatusAsync(new StatusRequest())).IsLearner);
        await new Protocol.V1.Transactions.TransactionsClient(_channel).BeginAsync(new());
    }

    [Theory]
    [InlineData("3.7.0", StatusCode.OK)]
    [InlineData("\u00c3\u00a9", StatusCode.OK)]
    [InlineData("\u00e9", StatusCode.InvalidArgument)]
    [InlineData("\u00c3", StatusCode.InvalidArgument)]
    public async Task Client_version_header_may_be_any_text(string version, StatusCode expected)
    {
        using var wire = await ConnectAsync(_api.Url);

        await wire.SendAsync(
            Frame(Headers, EndHeaders, 1, HeadersOf("/etcdserverpb.KV/Range", ("client-api-version", version))),
            Frame(Data, EndStream, 1, Message(Google.Protobuf.MessageExtensions.ToByteArray(Stale))));

        Assert.Equal((int)expected, await wire.StatusOfAsync(1));
    }

    [Fact]
    public async Task Member_with_a_large_apply_backlog_rejects_writes_but_accepts_lease_renewals()
    {
        var tooMany = (StatusCode.Unknown, "etcdserver: too many requests");
        var put = new PutRequest { Key = Bytes("a") };

        SetBacklog(5000);
        await Kv.PutAsync(put);
        SetBacklog(5001);
        Assert.Equal(tooMany, await RefusalOfAsync(Kv.PutAsync(put)));
        Assert.Equal(tooMany, await RefusalOfAsync(Leases.LeaseGrantAsync(new LeaseGrantRequest { TTL = 5 })));
        await Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 7 });
        SetBacklog(10_001);
        Assert.Equal(tooMany, await RefusalOfAsync(Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 7 })));

        using var renewals = Leases.LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 });
        Assert.True(await renewals.ResponseStream.MoveNext(default));
        Assert.Equal(
            [typeof(PutCommand), typeof(LeaseRevokeCommand), typeof(LeaseRenewCommand)],
            _api.Member.Proposed.Select(static command => command.GetType()));
    }

    [Fact]
    public async Task Overloaded_node_retries_a_lease_renewal_but_rejects_a_revoke()
    {
        var refusals = 3;
        _api.Member.Propose = () => refusals-- > 0
            ? ProposeOutcome.NotDone(RefusalReason.Overloaded)
            : ProposeOutcome.Done(default, default);

        var revoke = await RefusalOfAsync(Leases.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 8 }));
        using var renewals = Leases.LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 });

        Assert.Equal((StatusCode.ResourceExhausted, "etcdserver: too many requests"), revoke);
        Assert.True(await renewals.ResponseStream.MoveNext(default));
        Assert.Equal(4, _api.Member.Proposed.Count);
    }

    [Fact]
    public async Task Put_timeout_is_shortened_to_the_grpc_deadline_of_the_call()
    {
        var (limit, startedAt) = (TimeSpan.FromMilliseconds(5220), TimeProvider.System.GetTimestamp());
        await Kv.PutAsync(new PutRequest { Key = Bytes("a") });
        var (usual, elapsed) = (_api.Member.LastTimeout, TimeProvider.System.GetElapsedTime(startedAt));
        await Kv.PutAsync(new PutRequest { Key = Bytes("a") }, deadline: DateTime.UtcNow.AddSeconds(4));

        Assert.InRange(usual!.Value, limit - elapsed, limit);
        Assert.InRange(_api.Member.LastTimeout!.Value, TimeSpan.Zero, TimeSpan.FromSeconds(4.1));
    }

    [Theory]
    [InlineData(LongAgoTicks, 0, "")]
    [InlineData(LongAgoTicks, LongAgoTicks / 2, ", possibly due to connection lost")]
    [InlineData(0, 0, ", possibly due to previous leader failure")]
    public async Task Timeout_reports_its_likely_cause(int ticksInTerm, int sinceFollower, string cause)
    {
        // The cause depends on how many election timeouts the request really took, and a busy machine can take seconds.
        await using var api = await ApiUnderTest.StartAsync(electionTimeout: Wait.Limit);
        using var channel = GrpcChannel.ForAddress(api.Url);
        var status = FakeMember.StatusOf(FakeMember.Self);
        api.Member.Status = status with
        {
            Raft = status.Raft with
            {
                TicksInTerm = ticksInTerm,
                Followers = [status.Raft.Followers[0] with { TicksSinceContact = sinceFollower }],
            },
        };
        api.Member.Propose = static () => ProposeOutcome.Unknown();

        var refused = await RefusalOfAsync(new KV.KVClient(channel).PutAsync(new PutRequest { Key = Bytes("a") }));

        Assert.Equal((StatusCode.Unavailable, "etcdserver: request timed out" + cause), refused);
    }

    [Fact]
    public async Task Leadership_transfer_timeout_has_the_etcd_error()
    {
        _api.Member.Transfer = static _ => TransferRefusal.UnderWay;
        var move = new MoveLeaderRequest { TargetID = _api.Member.Status.Raft.Followers[0].Id.Value };

        var refused = await RefusalOfAsync(new Maintenance.MaintenanceClient(_channel).MoveLeaderAsync(move));

        Assert.Equal((StatusCode.Unknown, "etcdserver: request timed out, leader transfer took too long"), refused);
    }

    [Fact]
    public async Task Timeout_error_of_a_lagging_member_mentions_the_applied_index_for_LeaseTimeToLive_but_not_Range()
    {
        _api.Member.ReadIndex = static () => new ReadOutcome(Confirmed: false, Refused: null, new LogIndex(50));

        var look = await RefusalOfAsync(Leases.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 7 }));
        var range = await RefusalOfAsync(Kv.RangeAsync(new RangeRequest { Key = Bytes("a") }));

        Assert.Equal(
            (StatusCode.Unavailable, "etcdserver: request timed out, waiting for the applied index took too long"),
            look);
        Assert.DoesNotContain("applied index", range.Text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(RefusalReason.FeatureLevel, StatusCode.FailedPrecondition, "etcdserver: not capable")]
    [InlineData(RefusalReason.NotLeader, StatusCode.Unavailable, "etcdserver: leader changed")]
    [InlineData(RefusalReason.ShuttingDown, StatusCode.Unavailable, "etcdserver: server stopped")]
    public void Each_reason_for_rejecting_a_request_maps_to_an_etcd_error(
        RefusalReason reason, StatusCode code, string text) =>
        Assert.Equal(new Status(code, text), GrpcErrors.Of(Failures.Of(reason)).Status);

    private void SetBacklog(ulong entries)
    {
        var status = FakeMember.StatusOf(FakeMember.Self);
        var commit = new LogIndex(status.Raft.Applied.Value + entries);
        _api.Member.Status = status with { Raft = status.Raft with { Commit = commit } };
    }
}
