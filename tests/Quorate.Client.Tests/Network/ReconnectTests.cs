using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Client.Tests.Nodes;
using Quorate.Protocol;

namespace Quorate.Client.Tests;

/// <summary>Tests when a connection is replaced, and what happens to its calls.</summary>
public sealed class ReconnectTests(OneNode node) : IClassFixture<OneNode>
{
    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);

    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void Elections_cause_no_reconnect()
    {
        var schedule = new ReconnectSchedule(_time);

        for (var election = 0; election < 5; election++)
        {
            Assert.Empty(FailFor(schedule, TimeSpan.FromSeconds(1.9)));
            _time.Advance(TimeSpan.FromMinutes(1));
        }
    }

    [Fact]
    public void Long_outage_causes_reconnects_at_growing_but_bounded_intervals()
    {
        var times = FailFor(new ReconnectSchedule(_time), TimeSpan.FromMinutes(5));

        var intervals = times.Zip(times.Prepend(0), static (later, earlier) => Math.Round(later - earlier, 1)).ToList();
        Assert.All(intervals[..3], static seconds => Assert.InRange(seconds, 2, 2.6));
        Assert.All(intervals[^10..], static seconds => Assert.InRange(seconds, 8, 10.1));
    }

    [Theory]
    [InlineData(7, false)]
    [InlineData(0, true)]
    public void Long_wait_or_lost_quorum_causes_one_reconnect_at_once(int waitedSeconds, bool hasLostQuorum)
    {
        var schedule = new ReconnectSchedule(_time);

        var reconnects = Enumerable.Range(0, 1000)
            .Select(_ => schedule.OnFailed(TimeSpan.FromSeconds(waitedSeconds), hasLostQuorum)).ToList();

        Assert.True(reconnects[0]);
        Assert.DoesNotContain(true, reconnects[1..]);
    }

    [Theory]
    [InlineData(StatusCode.Unavailable, "etcdserver: no leader", true)]
    [InlineData(StatusCode.Unavailable, "etcdserver: request timed out", true)]
    [InlineData(StatusCode.FailedPrecondition, "etcdserver: rpc not supported for learner", true)]
    [InlineData(StatusCode.ResourceExhausted, "etcdserver: too many requests", false)]
    [InlineData(StatusCode.Unavailable, "quorate: range reserved", false)]
    [InlineData(StatusCode.PermissionDenied, "etcdserver: permission denied", false)]
    public void Only_an_unavailable_member_is_worth_leaving(StatusCode code, string message, bool expected) =>
        Assert.Equal(
            expected, ReconnectSchedule.IsMemberUnavailable(CallFault.Of(new RpcException(new Status(code, message)))));

    [Fact]
    public async Task Replaced_connection_serves_its_stream_and_closes_after_it()
    {
        using var service = new LoadBalancer(node.Cluster.Nodes[0]);
        var address = EndpointAddress.Parse($"{service.Address}");
        using var channel = new ReconnectingChannel(
            route => Connections.ForGrpc(address, new() { ConnectTimeout = Wait.Limit }, new Traffic(), route),
            new Route(), static _ => { });
        await using var client = new QuorateClient(channel, new() { CallTimeout = Wait.Limit });
        var lease = await client.Lease.GrantAsync(TimeSpan.FromHours(1));
        var stream = new Lease.LeaseClient(channel).LeaseKeepAlive();
        await RenewAsync();

        channel.OnUnresponsive(waited: TimeSpan.FromSeconds(5));
        await client.Kv.PutAsync("reconnected", "1");
        await RenewAsync();

        Assert.Equal((2, 2), (service.Accepted, service.Open));
        stream.Dispose();
        await Wait.UntilAsync(() => service.Open == 1);

        async Task RenewAsync()
        {
            await stream.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.Id.Value });
            Assert.True(await stream.ResponseStream.MoveNext(CancellationToken.None));
        }
    }

    // Reports a failure at each step, and returns the seconds after which the schedule asked for a reconnect.
    private List<double> FailFor(ReconnectSchedule schedule, TimeSpan outage)
    {
        List<double> times = [];
        for (var elapsed = TimeSpan.Zero; elapsed <= outage; elapsed += Step)
        {
            if (schedule.OnFailed(TimeSpan.Zero, isUrgent: false))
            {
                times.Add(elapsed.TotalSeconds);
            }

            _time.Advance(Step);
        }

        return times;
    }
}
