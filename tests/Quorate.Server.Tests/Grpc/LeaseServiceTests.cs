using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Tests.Nodes;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>etcd's Lease service on a real node.</summary>
public sealed class LeaseServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Expired_lease_deletes_its_keys()
    {
        var clock = new ShiftedClock { IsPaused = true };
        await using var own = await GrpcNode.StartAsync(running => running.Clock = clock);
        using var watch = own.Watch.Watch();
        await watch.RequestStream.WriteAsync(new WatchRequest
        {
            CreateRequest = new WatchCreateRequest { Key = Bytes("short/"), RangeEnd = Bytes("short0") },
        });
        Assert.True(await watch.ResponseStream.MoveNext() && watch.ResponseStream.Current.Created);
        var lease = await own.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1 });
        await own.Kv.PutAsync(new PutRequest { Key = Bytes("short/a"), Lease = lease.ID });
        await own.Kv.PutAsync(new PutRequest { Key = Bytes("short/b"), Lease = lease.ID });
        clock.IsPaused = false;

        var gone = new List<Event>();
        while (gone.Count == 0 && await watch.ResponseStream.MoveNext(CancellationToken.None))
        {
            gone.AddRange(watch.ResponseStream.Current.Events.Where(
                static change => change.Type == Event.Types.EventType.Delete));
        }

        // The shortest time to live is one and a half election timeouts.
        Assert.Equal(2, lease.TTL);
        Assert.Equal(["short/a", "short/b"], gone.Select(static change => change.Kv.Key.ToStringUtf8()));
        Assert.Single(gone.Select(static change => change.Kv.ModRevision).Distinct());
    }

    [Fact]
    public async Task Renewed_lease_does_not_expire()
    {
        var clock = new ShiftedClock { IsPaused = true };
        await using var own = await GrpcNode.StartAsync(running => running.Clock = clock);
        var lease = await own.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 4 });
        var longer = await own.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 5 });
        await own.Kv.PutAsync(new PutRequest { Key = Bytes("renewed"), Lease = lease.ID });
        await own.Kv.PutAsync(new PutRequest { Key = Bytes("not renewed"), Lease = longer.ID });
        using var renewals = own.Lease.LeaseKeepAlive();

        // Renew until the longer lease has expired. The steps are small, because a node counts a jump as an outage.
        await Wait.UntilAsync(async () =>
        {
            await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID });
            Assert.True(await renewals.ResponseStream.MoveNext(CancellationToken.None));
            Assert.Equal((lease.ID, 4L), (renewals.ResponseStream.Current.ID, renewals.ResponseStream.Current.TTL));
            clock.AdvanceTimestamp(TimeSpan.FromMilliseconds(100));
            return (await own.Kv.RangeAsync(new RangeRequest { Key = Bytes("not renewed") })).Count == 0;
        });

        Assert.Equal(1, (await own.Kv.RangeAsync(new RangeRequest { Key = Bytes("renewed") })).Count);
    }

    [Fact]
    public async Task Renewal_of_a_missing_lease_returns_a_zero_ttl()
    {
        using var renewals = node.Lease.LeaseKeepAlive();
        await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = 4711 });

        Assert.True(await renewals.ResponseStream.MoveNext(CancellationToken.None));
        Assert.Equal((4711L, 0L), (renewals.ResponseStream.Current.ID, renewals.ResponseStream.Current.TTL));
    }

    [Fact]
    public async Task Lease_can_be_read_listed_and_revoked()
    {
        await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 100, ID = 77 });
        await PutAsync("looked", 77);

        var look = await node.Lease.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 77, Keys = true });
        var list = await node.Lease.LeaseLeasesAsync(new LeaseLeasesRequest());
        await node.Lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 77 });
        var gone = await node.Lease.LeaseTimeToLiveAsync(new LeaseTimeToLiveRequest { ID = 77 });

        Assert.Equal((100L, "looked"), (look.GrantedTTL, look.Keys.Single().ToStringUtf8()));
        Assert.InRange(look.TTL, 50, 100);
        Assert.Contains(list.Leases, static lease => lease.ID == 77);
        Assert.Equal((-1L, 0L), (gone.TTL, gone.GrantedTTL));
        Assert.Equal(0, (await node.Kv.RangeAsync(new RangeRequest { Key = Bytes("looked") })).Count);
    }

    [Fact]
    public async Task Invalid_requests_get_etcd_errors()
    {
        await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 100, ID = 5 });

        Assert.Equal(
            (StatusCode.FailedPrecondition, "etcdserver: lease already exists"),
            await RefusalOfAsync(node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 100, ID = 5 })));
        Assert.Equal(
            (StatusCode.OutOfRange, "etcdserver: too large lease TTL"),
            await RefusalOfAsync(node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 9_000_000_001 })));
        Assert.Equal(
            (StatusCode.NotFound, "etcdserver: requested lease not found"),
            await RefusalOfAsync(node.Lease.LeaseRevokeAsync(new LeaseRevokeRequest { ID = 4711 })));
    }

    [Fact]
    public async Task Leases_are_listed_in_expiry_order()
    {
        await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 9000, ID = 81 });
        await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1000, ID = 82 });

        var list = await node.Lease.LeaseLeasesAsync(new LeaseLeasesRequest());

        Assert.Equal([82, 81], list.Leases.Select(static lease => lease.ID).Where(static id => id is 81 or 82));
    }

    private async Task PutAsync(string key, long lease) =>
        await node.Kv.PutAsync(new PutRequest { Key = Bytes(key), Value = ByteString.Empty, Lease = lease });
}
