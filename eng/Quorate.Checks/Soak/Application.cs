using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Extensions;

namespace Quorate.Checks;

/// <summary>A .NET host with one client, which has the default timeouts and lives for the whole soak run.</summary>
internal sealed class Application : IAsyncDisposable
{
    /// <summary>No fault lasts half as long as this, so no such lease may be lost.</summary>
    public static readonly TimeSpan LongTtl = TimeSpan.FromSeconds(30);

    private const int Leases = 50, PrefixedEvery = 3, SyncingEvery = 5;
    private const string Job = "job";

    private static readonly TimeSpan ShortTtl = TimeSpan.FromSeconds(4), LockTtl = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SyncInterval = TimeSpan.FromSeconds(5);
    private readonly string _name, _prefix;
    private readonly Tenant _tenant;
    private readonly Timeline _timeline;
    private readonly Random _random;
    private readonly QuorateClient _client;
    private readonly TestLog _logger;
    private IHost? _host;
    private IKeptLease[] _leases = [];
    private byte[]? _large;
    private int _logins;

    public Application(int number, Tenant tenant, Deployment deployment, Timeline timeline, int seed)
    {
        (_name, _tenant, _timeline, _random) = ($"app{number}", tenant, timeline, new Random(seed));
        _logger = timeline.NewClientLog(_name, deployment.PathOf($"{_name}.log"));
        _prefix = number % PrefixedEvery == 0 ? $"{tenant.Name}/" : "";
        var endpoints = deployment.Endpoints;
        _random.Shuffle(endpoints);

        // Some applications know only one member, and must learn the others to survive its faults.
        var learnsMembers = number % SyncingEvery == SyncingEvery - 1;
        _client = new QuorateClient(new QuorateClientOptions
        {
            Endpoints = learnsMembers ? endpoints[..1] : endpoints,
            AutoSyncInterval = learnsMembers ? SyncInterval : TimeSpan.Zero,
            Prefix = _prefix,
            PreferLeader = number % 2 == 0,
            Tls = deployment.TlsOf("app"),
            LoggerFactory = new LoggerFactory([_logger]),
            Credentials = ClientCredentials.FromCallback(_ => Interlocked.Increment(ref _logins) % 3 == 0
                ? throw new HttpRequestException("The secret store is unavailable.")
                : ValueTask.FromResult(ClientCredentials.FromPassword(tenant.Name, tenant.Password))),
        });
    }

    public async Task StartAsync(Workloads workloads)
    {
        await _client.ConnectAsync();
        _host = await Task.Factory.StartNew(BuildHost, TaskCreationOptions.LongRunning);
        await _host.StartAsync();
        _leases = await Task.WhenAll(Enumerable.Range(0, Leases).Select(_ => _client.Lease.KeepNewAsync(LongTtl)));

        var seeds = new Random(_random.Next());
        workloads.Run($"The watch of {_name}", WatchJournalAsync);
        workloads.Repeat(_name, "put", 1, seeds, PutAsync);
        workloads.Repeat(_name, "get", 1, seeds, GetAsync);
        workloads.Repeat(_name, "large put", 30, seeds, PutLargeAsync);
        workloads.Repeat(_name, "watch", 10, seeds, AwaitEventAsync);
        workloads.Repeat(_name, "lease", 30, seeds, AwaitRenewalAsync);
        workloads.Repeat(_name, "lock", 3, seeds, LockAsync);
        workloads.Repeat(_name, "election", 10, seeds, CampaignAsync);
        workloads.Repeat(_name, "cache", 5, seeds, UseCacheAsync);
        workloads.Repeat(_name, "configuration", 10, seeds, ReconfigureAsync);
        workloads.Repeat(_name, "health", 10, seeds, CheckHealthAsync);

        var copy = new JournalCopy(_name, _client, WithoutPrefix(_tenant.Journal), _timeline);
        workloads.Run($"The filtered watch of {_name}", copy.WatchAsync);
        workloads.Repeat(_name, "filtered watch", 10, seeds, copy.CompareAsync);
    }

    public async ValueTask DisposeAsync()
    {
        using (_host)
        {
            await (_host?.StopAsync() ?? Task.CompletedTask);
        }

        await _client.DisposeAsync();
    }

    private IHost BuildHost()
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        PassiveLifetime.AddTo(builder.Services);
        builder.Logging.AddProvider(_logger).AddFilter("Microsoft.Extensions.Diagnostics.HealthChecks", LogLevel.None);
        builder.Configuration.AddQuorate(KeyOf("config/"), _client);
        builder.Services.AddSingleton<IQuorateClient>(_client);
        builder.Services.AddQuorateDistributedCache(cache => cache.Prefix = KeyOf("cache/"));
        builder.Services.AddLeaderElectedHostedService(KeyOf(Job), _ => new ElectedJob(_tenant));
        builder.Services.AddHealthChecks().AddQuorate();
        return builder.Build();
    }

    private string KeyOf(string path) => WithoutPrefix($"{_tenant.Name}/{path}");

    private string WithoutPrefix(string storedKey) => storedKey[_prefix.Length..];

    private Task<long> PutAsync(CancellationToken stop) => _tenant.AppendAsync(async (key, value) =>
        (await _client.Kv.PutAsync(WithoutPrefix(key), value, options: null, stop)).Header.Revision);

    // The key was usually written by another client, through another member.
    private async Task GetAsync(CancellationToken stop)
    {
        await Workloads.UntilAsync(() => _tenant.LastKey is not null, stop);
        var key = _tenant.LastKey!;
        var value = await _client.Kv.GetStringAsync(WithoutPrefix(key), stop);
        _timeline.Require(value == Tenant.ValueOf(key), $"Stale read of {key}.");
    }

    // A put with an unknown outcome may still be applied later, so each put is conditional.
    private async Task PutLargeAsync(CancellationToken stop)
    {
        var key = KeyOf($"large/{_name}");
        var stored = (await _client.Kv.GetAsync(key, options: null, stop)).First;
        _timeline.Require(_large is null || stored?.Value == _large, $"{key} lost its acknowledged value.");

        var value = new byte[_random.Next(20) == 0 ? 1_400_000 : _random.Next(30_000, 100_000)];
        _random.NextBytes(value);
        _large = null;
        var isStored = stored is null
            ? await _client.Kv.PutIfAbsentAsync(key, value, options: null, stop)
            : await _client.Kv.PutIfUnchangedAsync(stored, value, options: null, stop);
        _large = isStored ? value : throw new Workloads.UnavailableException($"{key} changed after it was read.");
    }

    private async Task WatchJournalAsync(CancellationToken stop)
    {
        var journal = KeyRange.Prefix(WithoutPrefix(_tenant.Journal));
        await foreach (var response in _client.Watch.WatchAsync(journal, new() { StartRevision = 1 }, stop))
        {
            foreach (var change in response.Events)
            {
                _tenant.OnEvent(_name, change.Revision);
            }
        }
    }

    private async Task AwaitEventAsync(CancellationToken stop)
    {
        var revision = await PutAsync(stop);
        await Workloads.UntilAsync(() => _tenant.RevisionOf(_name) >= revision, stop);
    }

    // Waits until the remaining time of a new lease goes up, which shows that background renewals reach the leader.
    private async Task AwaitRenewalAsync(CancellationToken stop)
    {
        var lost = _leases.Count(kept => kept.Lost.IsCancellationRequested);
        _timeline.Require(lost == 0, $"{_name} lost {lost} leases of {LongTtl.TotalSeconds} s.");

        await using var lease = await _client.Lease.KeepNewAsync(ShortTtl, stop);
        for (var before = ShortTtl; !lease.Lost.IsCancellationRequested; await Task.Delay(150, stop))
        {
            var remaining = (await _client.Lease.GetAsync(lease.Id, withKeys: false, stop)).Remaining;
            if (remaining > before)
            {
                return;
            }

            before = remaining;
        }

        throw new Workloads.UnavailableException("The lease was not renewed.");
    }

    private async Task LockAsync(CancellationToken stop)
    {
        await using var held = await _client.Lock.AcquireAsync(KeyOf("lock"), new() { TimeToLive = LockTtl }, stop);
        _tenant.OnAcquired("lock", held.FencingToken, held.Lost);
        await Task.Delay(100, stop);
    }

    // The lease outlives the campaign, so a key that a failure leaves behind would block the election for good.
    private async Task CampaignAsync(CancellationToken stop)
    {
        await Workloads.UntilAsync(() => _tenant.IsHeld(Job), stop);
        await using var leadership =
            await _client.Election.CampaignAsync(KeyOf("election"), _name, new() { Lease = _leases[0] }, stop);
        _tenant.OnAcquired("election", leadership.FencingToken, leadership.Lost);
        await leadership.ProclaimAsync($"{_name} leads", stop);
    }

    private async Task UseCacheAsync(CancellationToken stop)
    {
        var (cache, key) = (_host!.Services.GetRequiredService<IDistributedCache>(), $"{_name}-{_timeline.Now}");
        await cache.SetStringAsync(key, key, new() { SlidingExpiration = LongTtl }, stop);
        _timeline.Require(await cache.GetStringAsync(key, stop) == key, $"The cache lost {key}.");
        await cache.RemoveAsync(key, stop);
    }

    private async Task ReconfigureAsync(CancellationToken stop)
    {
        var configuration = _host!.Services.GetRequiredService<IConfiguration>();
        var count = await _client.Kv.IncrementAsync(KeyOf($"config/{_name}"), 1, stop);
        await Workloads.UntilAsync(() => configuration.GetValue<long>(_name) >= count, stop);
    }

    private async Task CheckHealthAsync(CancellationToken stop)
    {
        var report = await _host!.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(stop);
        if (report.Status != HealthStatus.Healthy)
        {
            var worst = report.Entries.Values.MinBy(static entry => entry.Status);
            throw new Workloads.UnavailableException($"{report.Status}: {worst.Description}");
        }
    }

    private sealed class ElectedJob(Tenant tenant) : LeaderElectedBackgroundService
    {
        protected override Task ExecuteAsLeaderAsync(LeaderContext context, CancellationToken cancellationToken)
        {
            tenant.OnAcquired(Job, context.FencingToken, cancellationToken);
            return Task.Delay(Timeout.Infinite, cancellationToken);
        }
    }
}
