using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests;

public sealed class LeaseOverSocketTests(OneNode node) : LeaseTests(node.Client), IClassFixture<OneNode>;

public sealed class LeaseInProcessTests(OneNode node) : LeaseTests(node.InProcess), IClassFixture<OneNode>;

/// <summary>Granting, renewing and losing leases.</summary>
public abstract class LeaseTests(QuorateClient client)
{
    private readonly ILeaseClient _leases = client.Lease;

    [Fact]
    public async Task Lease_lifecycle_works_from_grant_to_revocation()
    {
        var granted = await _leases.GrantAsync(TimeSpan.FromMinutes(5), new LeaseId(77));
        await client.Kv.PutAsync("leased", "v", new PutOptions { Lease = granted.Id });

        var look = await _leases.GetAsync(granted.Id, withKeys: true);
        var renewed = await _leases.RenewAsync(granted.Id);
        var all = await _leases.ListAsync();
        var twice = await Assert.ThrowsAsync<QuorateException>(
            () => _leases.GrantAsync(TimeSpan.FromMinutes(5), granted.Id));
        await _leases.RevokeAsync(granted.Id);

        Assert.Equal((new LeaseId(77), TimeSpan.FromMinutes(5)), (granted.Id, granted.TimeToLive));
        Assert.Equal((Bytes)"leased", Assert.Single(look.Keys));
        Assert.InRange(look.Remaining, TimeSpan.Zero, look.Granted);
        Assert.Equal(TimeSpan.FromMinutes(5), renewed.TimeToLive);
        Assert.Contains(granted.Id, all.Ids);
        Assert.Equal(QuorateErrorReason.LeaseExists, twice.Reason);
        Assert.Null((await client.Kv.GetAsync("leased")).First);
    }

    [Fact]
    public async Task Lease_that_has_ended_is_not_found()
    {
        var none = new LeaseId(99);

        foreach (var call in (Func<Task>[])
        [
            () => _leases.GetAsync(none), () => _leases.RenewAsync(none), () => _leases.RevokeAsync(none),
        ])
        {
            var refused = await Assert.ThrowsAsync<QuorateException>(call);
            Assert.Equal(QuorateErrorReason.LeaseNotFound, refused.Reason);
        }
    }

    [Fact]
    public async Task Kept_alive_lease_outlives_its_ttl_and_is_revoked_on_disposal()
    {
        // The TTL allows for a slow machine: the client reports a lease as lost after a stall of about half its TTL.
        var lease = await _leases.KeepNewAsync(TimeSpan.FromSeconds(5));
        await client.Kv.PutAsync("alive", "", new PutOptions { Lease = lease.Id });
        var other = await _leases.GrantAsync(lease.TimeToLive);

        // The other lease is never renewed, so its expiry shows that a full TTL has passed.
        await Wait.UntilAsync(async () => !(await _leases.ListAsync()).Ids.Contains(other.Id));

        Assert.False(lease.Lost.IsCancellationRequested);
        Assert.NotNull((await client.Kv.GetAsync("alive")).First);
        await lease.DisposeAsync();
        Assert.True(lease.Lost.IsCancellationRequested);
        Assert.Null((await client.Kv.GetAsync("alive")).First);
    }

    [Fact]
    public async Task Kept_alive_lease_is_reported_lost_when_revoked()
    {
        await using var lease = await _leases.KeepNewAsync(TimeSpan.FromSeconds(9));

        await _leases.RevokeAsync(lease.Id);

        await Eventually.IsCancelledAsync(lease.Lost);
    }
}
