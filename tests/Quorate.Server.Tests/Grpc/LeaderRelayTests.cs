using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Tests how a follower whose disk is full relays calls to its leader.</summary>
public sealed class LeaderRelayTests : IAsyncLifetime
{
    private static readonly PutRequest Put = new() { Key = Bytes("a") };

    private ApiUnderTest _leader = null!;
    private ApiUnderTest _full = null!;
    private GrpcChannel _channel = null!;

    private KV.KVClient Kv => new(_channel);

    public async Task InitializeAsync()
    {
        (_leader, _full) = (await ApiUnderTest.StartAsync(), await ApiUnderTest.StartAsync());
        var status = FakeMember.StatusOf(leader: FakeMember.Other);
        _leader.Member.Status = status with { Raft = status.Raft with { Self = status.Raft.Leader } };
        _full.Member.Status = status with
        {
            Published = FakeMember.Publishing(FakeMember.Other, "n2", _leader.Url),
            NoSpace = true,
            Raft = status.Raft with { Commit = new LogIndex(1_000_000) },
        };
        _full.Member.Propose = static () => ProposeOutcome.NotDone(RefusalReason.NoSpace);
        _full.Member.ReadIndex = static () => new ReadOutcome(false, RefusalReason.NoSpace, LogIndex.Zero);
        _channel = GrpcChannel.ForAddress(_full.Url);
    }

    public async Task DisposeAsync()
    {
        _channel.Dispose();
        await _full.DisposeAsync();
        await _leader.DisposeAsync();
    }

    [Fact]
    public async Task Key_and_lease_calls_are_relayed_to_the_leader_and_its_errors_are_returned()
    {
        _leader.Member.Store([.. "a"u8], [.. "the leader's"u8]);

        await Kv.PutAsync(Put);
        var read = await Kv.RangeAsync(new RangeRequest { Key = Put.Key });
        var future = await RefusalOfAsync(Kv.RangeAsync(new RangeRequest { Key = Put.Key, Revision = 99 }));
        using var renewals = new Protocol.Lease.LeaseClient(_channel).LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 });

        Assert.True(await renewals.ResponseStream.MoveNext(default));
        Assert.Equal("the leader's", read.Kvs.Single().Value.ToStringUtf8());
        Assert.Equal(StatusCode.OutOfRange, future.Code);
        Assert.Equal(
            [typeof(PutCommand), typeof(LeaseRenewCommand)],
            _leader.Member.Proposed.Select(static command => command.GetType()));
    }

    [Fact]
    public async Task Keep_alive_stream_at_a_stalled_disk_ends_with_a_retryable_error_if_it_cannot_be_relayed()
    {
        _full.Member.DiskStall = DiskStall.Lasting;
        _leader.Member.Status = FakeMember.StatusOf(leader: 0);

        using var renewals = new Protocol.Lease.LeaseClient(_channel).LeaseKeepAlive([new("hasleader", "true")]);
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 7 });

        var ended = await Assert.ThrowsAsync<RpcException>(() => renewals.ResponseStream.MoveNext(default));
        Assert.Equal((StatusCode.Unavailable, "etcdserver: server stopped"), (ended.StatusCode, ended.Status.Detail));
    }

    [Fact]
    public async Task Relayed_error_keeps_the_code_and_outcome_that_the_leader_sent()
    {
        _leader.Member.Propose = static () => ProposeOutcome.Done(new() { Error = ApplyError.NoSpace }, default);

        var error = await Assert.ThrowsAsync<RpcException>(() => Kv.PutAsync(Put).ResponseAsync);

        Assert.Equal("code=quota_exceeded outcome=not_done retryable=false", error.Trailers.GetValue("quorate-error"));
    }

    [Fact]
    public async Task Write_relayed_to_the_leader_keeps_its_deduplication_id()
    {
        await Kv.PutAsync(Put, [new("quorate-write-id", $"{10:x16}{11:x16}{12:x16}")]);

        Assert.Equal(new CommandHead(Session: 10, Request: 11) { Floor = 12 }, _leader.Member.LastHead);
    }

    [Fact]
    public async Task Relayed_put_succeeds_on_the_leader_with_the_credentials_of_the_original_caller()
    {
        var hash = System.Text.Encoding.ASCII.GetBytes(BCrypt.Net.BCrypt.HashPassword("secret", workFactor: 4));
        foreach (var member in new[] { _leader.Member, _full.Member })
        {
            member.Execute(new FeatureLevelCommand(AuthTable.FeatureLevel));
            member.Execute(new AuthCommand.AddUser("root", hash));
            member.Execute(new AuthCommand.GrantRole("root", "root"));
            Assert.Equal(ApplyError.None, member.Execute(new AuthCommand.Enable()).Error);
        }

        await Kv.PutAsync(Put, [new("authorization", $"Basic {Convert.ToBase64String("root:secret"u8)}")]);

        Assert.IsType<PutCommand>(Assert.Single(_leader.Member.Proposed));
    }

    [Fact]
    public async Task Follower_returns_its_own_disk_full_error_if_an_invalid_leader_url_prevents_relaying()
    {
        _full.Member.Status = _full.Member.Status with
        {
            Published = FakeMember.Publishing(FakeMember.Other, "n2", "no url"),
        };

        Assert.Equal(StatusCode.ResourceExhausted, (await RefusalOfAsync(Kv.PutAsync(Put))).Code);
    }

    [Fact]
    public async Task Follower_does_not_relay_admin_calls_or_relay_to_a_leader_of_another_cluster()
    {
        var compact = await RefusalOfAsync(Kv.CompactAsync(new CompactionRequest { Revision = 1 }));
        _full.Member.Status = _full.Member.Status with { ClusterId = _leader.Member.Status.ClusterId + 1 };
        var put = await RefusalOfAsync(Kv.PutAsync(Put));

        Assert.Equal((StatusCode.ResourceExhausted, StatusCode.ResourceExhausted), (compact.Code, put.Code));
        Assert.Empty(_leader.Member.Proposed);
    }
}
