using System.Collections.Concurrent;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.Checks;

/// <summary>
/// Three instances of a web service that register themselves, and a caller with the standard resilience handler. No
/// request of the caller may fail, whatever happens to the cluster.
/// </summary>
internal sealed class ServiceFleet(Tenant tenant, Deployment deployment, Timeline timeline) : IAsyncDisposable
{
    public const int Size = 3;

    /// <summary>This is shorter than the default, so that an outage can outlast it.</summary>
    public static readonly TimeSpan LeaseDuration = TimeSpan.FromSeconds(5);

    private readonly TestLog _logger = timeline.NewClientLog("discovery", deployment.PathOf("discovery.log"));
    private readonly ConcurrentQueue<WebApplication> _instances = [];
    private readonly ConcurrentDictionary<string, double> _respondedAt = [];
    private IHost? _caller;

    private string Prefix => $"{tenant.Name}/services/";

    public async Task StartAsync(Workloads workloads, Random seeds)
    {
        await Task.WhenAll(Enumerable.Range(0, Size).Select(_ => AddInstanceAsync()));
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        AddClient(builder);
        builder.Services.AddQuorateServiceEndpointProvider(options => options.Prefix = Prefix);
        builder.Services.AddHttpClient("").UseSocketsHttpHandler((handler, _) => handler.UseProxy = false)
            .AddServiceDiscovery().AddStandardResilienceHandler();
        _caller = builder.Build();
        await _caller.StartAsync();
        using var limit = new CancellationTokenSource(Deployment.RecoveryLimit);
        await UntilRegisteredAsync(limit.Token);
        workloads.Run("A request to a discovered service", CallAsync);
        workloads.Repeat("the caller", "discovery", 10, seeds, UntilAllRespondAsync);
    }

    /// <summary>Starts a new instance, and then stops the oldest one.</summary>
    public async Task ReplaceOldestAsync()
    {
        await AddInstanceAsync();
        using var limit = new CancellationTokenSource(Deployment.RecoveryLimit);
        await UntilAllRespondAsync(limit.Token);
        _instances.TryDequeue(out var oldest);
        await StopAsync(oldest!);
    }

    /// <summary>Stops the oldest instance as a crash would: its connections break, and it stays registered.</summary>
    public async Task CrashOldestAsync()
    {
        _instances.TryDequeue(out var oldest);
        await oldest!.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true));
        await oldest.Services.GetRequiredService<IQuorateClient>().DisposeAsync();
        await StopAsync(oldest);
    }

    public async Task AddInstanceAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        AddClient(builder);
        builder.Services.AddHealthChecks().AddQuorate();
        builder.Services.AddQuorateRegistration(
            "orders", options => (options.Prefix, options.LeaseDuration) = (Prefix, LeaseDuration));
        var app = builder.Build();
        app.Run(context => context.Response.WriteAsync(AddressOf(app)));
        await app.StartAsync();
        _instances.Enqueue(app);
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_instances.Select(StopAsync));
        await (_caller is null ? Task.CompletedTask : StopAsync(_caller));
    }

    private static string AddressOf(WebApplication app) => new Uri(app.Urls.Single()).Authority;

    private static async Task StopAsync(IHost host)
    {
        await host.StopAsync();
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    private void AddClient(IHostApplicationBuilder builder)
    {
        PassiveLifetime.AddTo(builder.Services);
        builder.Logging.AddProvider(_logger)
            .AddFilter((category, _) => category!.StartsWith("Quorate", StringComparison.Ordinal));
        builder.Services.AddSingleton<IQuorateClient>(services => new QuorateClient(services, new()
        {
            Endpoints = deployment.Endpoints,
            Tls = deployment.TlsOf("app"),
            Credentials = ClientCredentials.FromPassword(tenant.Name, tenant.Password),
        }));
    }

    private async Task CallAsync(CancellationToken stop)
    {
        using var http = _caller!.Services.GetRequiredService<HttpClient>();
        while (true)
        {
            var sentAt = timeline.Now;
            _respondedAt[await http.GetStringAsync("http://orders", stop)] = sentAt;
            await Task.Delay(100, stop);
        }
    }

    private async Task UntilRegisteredAsync(CancellationToken stop)
    {
        var kv = _caller!.Services.GetRequiredService<IQuorateClient>().Kv;
        while ((await kv.GetAsync(KeyRange.Prefix(Prefix), options: null, stop)).Count != _instances.Count)
        {
            await Task.Delay(200, stop);
        }
    }

    private async Task UntilAllRespondAsync(CancellationToken stop)
    {
        await UntilRegisteredAsync(stop);
        var since = timeline.Now;
        await Workloads.UntilAsync(
            () => _instances.All(app => _respondedAt.GetValueOrDefault(AddressOf(app)) > since), stop);
    }
}
