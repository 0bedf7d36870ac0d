using Quorate.Client.Tests.Nodes;
using Quorate.Client.Tests.Security;

namespace Quorate.Client.Tests;

/// <summary>Resets the connection at each step of each kind of call, from connecting to the last response.</summary>
[Trait("Tier", "Extended")]
public sealed class ResetTests(SecureNode node) : IClassFixture<SecureNode>, IAsyncLifetime
{
    private const int StepsAtOnce = 24;

    private readonly QuorateClient _direct = new(node.Server.CallInvoker, OptionsFor("unused"));

    public async Task InitializeAsync()
    {
        if (!(await _direct.Auth.GetStatusAsync()).IsEnabled)
        {
            foreach (var key in "abc")
            {
                await _direct.Kv.PutAsync($"large/{key}", new byte[20_000]);
            }

            await _direct.Auth.AddUserAsync("root", "secret");
            await _direct.Auth.AddRoleAsync("root");
            await _direct.Auth.GrantRoleAsync("root", "root");
            await _direct.Auth.EnableAsync();
        }
    }

    public async Task DisposeAsync() => await _direct.DisposeAsync();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task Write_is_applied_once_and_read_back(bool usesTls) => AtEachStepAsync(
        async (client, key) =>
        {
            await client.Kv.PutAsync(key, "1");
            Assert.Equal(1, (await client.Kv.GetAsync(key)).First!.Version);
        },
        usesTls);

    [Fact]
    public Task Transaction_commits_once() => AtEachStepAsync(async (client, key) =>
    {
        await client.Transactions.RunAsync(
            async tx => tx.Put(key, $"{await tx.GetAsync(key)}"), new() { TimeLimit = Wait.Limit });
        Assert.Equal(1, (await _direct.Kv.GetAsync(key)).First!.Version);
    });

    [Fact]
    public Task Scan_returns_each_key_once() => AtEachStepAsync(async (client, _) => Assert.Equal(
        ["large/a", "large/b", "large/c"],
        await client.Kv.ScanAsync(KeyRange.Prefix("large/")).Select(static one => $"{one.Key}").ToListAsync()));

    [Fact]
    public Task History_returns_each_change_once() => AtEachStepAsync(async (client, _) =>
        Assert.Equal(3, await (await client.History.GetChangesAsync(KeyRange.Prefix("large/"))).Changes.CountAsync()));

    [Fact]
    public Task Watch_has_no_gap_or_duplicate() => AtEachStepAsync(async (client, key) =>
    {
        await using var changes = client.Watch.WatchAsync(key, new() { TellCreated = true }).GetAsyncEnumerator();
        await changes.MoveNextAsync();
        for (var i = 0; i < 3; i++)
        {
            var put = await _direct.Kv.PutAsync(key, "");
            await changes.MoveNextAsync();
            Assert.Equal(put.Header.Revision, Assert.Single(changes.Current.Events).Revision);
        }
    });

    [Fact]
    public Task Prefix_view_catches_up() => AtEachStepAsync(async (client, key) =>
    {
        await using var view = await client.OpenViewAsync(key);
        var put = await _direct.Kv.PutAsync(key, "");
        Assert.Single((await view.WaitForRevisionAsync(put.Header.Revision)).Values);
    });

    [Fact]
    public Task Single_renewal_succeeds() => AtEachStepAsync(async (client, _) =>
        await client.Lease.RenewAsync((await _direct.Lease.GrantAsync(TimeSpan.FromHours(1))).Id));

    [Fact]
    public Task Kept_lease_is_renewed() => AtEachStepAsync(async (client, _) =>
        await Eventually.IsRenewedAsync(await client.Lease.KeepNewAsync(TimeSpan.FromSeconds(12))));

    [Fact]
    public Task Kept_leases_survive_a_reset_during_a_burst_of_renewals() => Task.WhenAll(
        Enumerable.Range(0, 16).Select(async i =>
        {
            using var relay = new FaultyLink(node.Plain);
            await using var client = new QuorateClient(OptionsFor(relay.Endpoint));
            var leases = await Task.WhenAll(
                Enumerable.Range(0, 50).Select(_ => client.Lease.KeepNewAsync(TimeSpan.FromSeconds(15))));

            // Renew once by hand, which gives the keep-alive stream time to open.
            await client.Lease.RenewAsync(leases[0].Id);
            relay.ResetAt = relay.Steps + 1 + (i % 4);

            await Task.WhenAll(leases.Select(Eventually.IsRenewedAsync));
            Assert.Empty(LeaseClient.SupervisorOf(client.Lease).Failures);
        }));

    [Fact]
    public Task Lock_is_awaited_acquired_and_released() => AtEachStepAsync(async (client, key) =>
    {
        var first = await _direct.Lock.AcquireAsync(key);
        var held = await client.Lock.AcquireAsync(key, new() { OnWaiting = _ => first.ReleaseAsync() });
        Assert.True(first.Lost.IsCancellationRequested);
        Assert.False(held.Lost.IsCancellationRequested);
        await held.ReleaseAsync();
        Assert.Empty((await _direct.Kv.GetAsync(KeyRange.Prefix(key))).KeyValues);
    });

    [Fact]
    public Task Leadership_is_won_and_observed_and_its_loss_is_noticed() => AtEachStepAsync(async (client, key) =>
    {
        var observing = client.Election.ObserveAsync(key).FirstAsync().AsTask();
        var leadership = await client.Election.CampaignAsync(key, "me");
        await observing;
        Assert.False(leadership.Lost.IsCancellationRequested);
        await _direct.Kv.DeleteAsync(leadership.Key);
        await Eventually.IsCancelledAsync(leadership.Lost);
    });

    [Fact]
    public Task Admin_read_succeeds() => AtEachStepAsync((client, _) => client.Admin.GetStatusAsync());

    [Fact]
    public Task Admin_write_succeeds_or_reports_an_unknown_outcome() => AtEachStepAsync((client, _) =>
        RepeatOnceAfterAsync(QuorateErrorReason.OutcomeUnknown, () => client.Admin.DisarmAlarmsAsync()));

    [Fact]
    public Task Snapshot_succeeds_or_reports_the_lost_connection() => AtEachStepAsync(
        (client, _) => RepeatOnceAfterAsync(
            QuorateErrorReason.Unreachable,
            () => client.Maintenance.SaveSnapshotAsync(client.Endpoints[0], Stream.Null)),
        prefix: "");

    private static QuorateClientOptions OptionsFor(string endpoint) =>
        SecureNode.Patient(endpoint) with { Credentials = ClientCredentials.FromPassword("root", "secret") };

    private static async Task RepeatOnceAfterAsync(QuorateErrorReason reason, Func<Task> call)
    {
        try
        {
            await call();
        }
        catch (QuorateException error) when (error.Reason == reason)
        {
            await call();
        }
    }

    // Moves the reset later and later, until the scenario finishes before it.
    private async Task AtEachStepAsync(
        Func<QuorateClient, string, Task> scenario, bool usesTls = false, string? prefix = null)
    {
        var tls = usesTls ? node.TlsOf("root") : null;
        List<bool> resets = [];
        while (resets is [] or [.., true])
        {
            resets.AddRange(await Task.WhenAll(Enumerable.Range(resets.Count + 1, StepsAtOnce).Select(RunAsync)));
        }

        Assert.DoesNotContain(false, resets[..5]);

        async Task<bool> RunAsync(int step)
        {
            using var relay = new FaultyLink(usesTls ? node.Secure : node.Plain) { ResetAt = step };
            await using var client = new QuorateClient(
                OptionsFor(relay.Endpoint) with { Tls = tls, Prefix = prefix ?? TestPrefix.Text });
            await scenario(client, $"{Guid.NewGuid()}").WaitAsync(Wait.Limit);
            Assert.Empty(LeaseClient.SupervisorOf(client.Lease).Failures);
            return relay.HasReset;
        }
    }
}
