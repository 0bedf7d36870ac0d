using Medallion.Threading;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Server;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>Each way to set a key prefix, with real settings instead of the <see cref="TestPrefix"/>.</summary>
[Trait("Prefix", "Own")]
public sealed class PrefixSettingTests(OneNode node) : IClassFixture<OneNode>
{
    private const string Patient = "Timeout=2m;LeaderTimeout=2m";

    private static readonly QuorateClientOptions Unprefixed = new() { Prefix = Bytes.Empty, CallTimeout = Wait.Limit };

    private readonly string _prefix = $"{Guid.NewGuid():N}/";
    private readonly TestLog _log = new();

    // The registration, the origin that the log names, and the settings.
    public static TheoryData<string, string, string> Ways => new()
    {
        { "string", "the connection string", "" },
        { "section", "Quorate:Prefix", "Quorate:ConnectionString=UP Quorate:Prefix=PREFIX" },
        { "section", "Quorate:ConnectionString", "Quorate:ConnectionString=UP;Prefix=PREFIX" },
        { "callback", "the application's code", "" },
        { "binder", "Quorate:Prefix", "Quorate:Endpoints=HOST Quorate:Prefix=PREFIX" },
        { "name", "Aspire:Quorate:Prefix", "ConnectionStrings:kv=UP Aspire:Quorate:Prefix=PREFIX" },
        { "name", "Aspire:Quorate:kv:Prefix", "ConnectionStrings:kv=UP Aspire:Quorate:kv:Prefix=PREFIX" },
        { "name", "ConnectionStrings:kv", "ConnectionStrings:kv=UP;Prefix=PREFIX Aspire:Quorate:Prefix=other/" },
        { "keyed", "Aspire:Quorate:Prefix", "ConnectionStrings:kv=UP Aspire:Quorate:Prefix=PREFIX" },
        { "embedded", "Quorate:Client:Prefix", "Quorate:Client:Prefix=PREFIX" },
    };

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Every_integration_keeps_its_keys_under_the_prefix(string way, string origin, string settings)
    {
        var key = way == "keyed" ? "kv" : null;
        var builder = CreateBuilder(way, settings);
        builder.Services.AddQuorateDistributedCache(options => options.ClientKey = key)
            .AddQuorateDistributedLock(options => options.ClientKey = key)
            .AddLeaderElectedHostedService<Idle>("election", options => options.ClientKey = key)
            .AddQuorateScheduledJob<Idle>("job", "@yearly", options => options.ClientKey = key)
            .AddQuorateRegistration("orders", options =>
            {
                options.Addresses.Add("http://127.0.0.1:1");
                options.DrainDelay = TimeSpan.Zero;
                options.ClientKey = key;
            })
            .AddDataProtection().PersistKeysToQuorate(clientKey: key);
        await using var app = new App(builder.Build());

        await app.Host.StartAsync();
        await app.Get<IDistributedCache>().SetStringAsync("entry", "1");
        await using var held = await app.Get<IDistributedLockProvider>().AcquireLockAsync("lock");

        var calls = app.Host.Services.GetService<EmbeddedNode>()?.CallInvoker ?? node.Server.CallInvoker;
        await using var store = new QuorateClient(calls, Unprefixed);
        string[] folders = ["cache/", "dataprotection/", "election/", "lock/", "scheduled-jobs/", "services/orders/"];
        foreach (var folder in folders)
        {
            await Wait.UntilAsync(async () => (await store.Kv.GetAsync(KeyRange.Prefix(_prefix + folder))).Count > 0);
            Assert.Equal(0, (await store.Kv.GetAsync(KeyRange.Prefix(folder))).Count);
        }

        Assert.Single(_log.Lines, line => line.Contains(origin) && line.Contains(_prefix));
    }

    [Theory]
    [MemberData(nameof(Ways))]
    public async Task Prefix_is_logged_once_at_startup_with_its_origin(string way, string origin, string settings)
    {
        await using var app = new App(CreateBuilder(way, settings).Build());

        await app.Host.StartAsync();

        var record = Assert.Single(_log.Records, one => one.Message.Contains(_prefix));
        Assert.Equal(LogLevel.Information, record.Level);
        Assert.Contains($"set by {origin}.", record.Message);
    }

    [Theory]
    [InlineData(null, "Quorate:Prefix", "Quorate:ConnectionString=UP Quorate:Prefix=PREFIX")]
    [InlineData(null, "ConnectionStrings:Quorate", "ConnectionStrings:Quorate=UP;Prefix=PREFIX")]
    [InlineData("kv", "Aspire:Quorate:Prefix", "ConnectionStrings:kv=UP Aspire:Quorate:Prefix=PREFIX")]
    [InlineData("UP;Prefix=PREFIX", "the connection string", "")]
    public async Task Configuration_source_uses_and_logs_its_prefix(string? cluster, string origin, string settings)
    {
        await using var store = new QuorateClient(node.Server.CallInvoker, Unprefixed);
        await store.Kv.PutAsync(_prefix + "app/A", "1");
        var builder = CreateBuilder(way: null, settings);

        builder.Configuration.AddQuorate(
            "app/", source => source.ConnectionString = cluster is null ? null : Fill(cluster));
        using var host = builder.Build();

        Assert.Equal("1", builder.Configuration["A"]);
        Assert.Contains($"set by {origin}.", Assert.Single(_log.Lines, line => line.Contains(_prefix)));
    }

    [Theory]
    [InlineData("embedded", "string", "the connection string", "")]
    [InlineData("instance", "string", "the connection string", "")]
    [InlineData("plain", "embedded in code", "EmbeddedNodeOptions.Client", "")]
    [InlineData("plain", null, "Quorate:Prefix", "Quorate:Prefix=PREFIX")]
    [InlineData("plain", null, "Aspire:Quorate:Prefix", "Aspire:Quorate:Prefix=PREFIX")]
    [InlineData("embedded", null, "Aspire:Quorate:Prefix", "Aspire:Quorate:Prefix=PREFIX")]
    [InlineData("source", null, "Quorate:Prefix", "ConnectionStrings:Quorate=UP Quorate:Prefix=PREFIX")]
    public async Task Prefix_that_is_dropped_causes_a_warning(
        string first, string? second, string origin, string settings)
    {
        var builder = CreateBuilder(first, settings);
        Register(builder, second);
        await using var app = new App(builder.Build());

        await app.Host.StartAsync();

        var record = Assert.Single(_log.Records, one => one.Message.Contains(_prefix));
        Assert.Equal(LogLevel.Warning, record.Level);
        Assert.Contains($"set by {origin}, is not used", record.Message);
    }

    [Fact]
    public async Task Client_that_cannot_be_created_at_startup_does_not_fail_it()
    {
        await using var app = await App.StartAsync(client: null, services => services
            .AddScoped<IQuorateClient>(_ => node.Client).AddQuorateClient(Fill("UP;Prefix=PREFIX")));

        Assert.True(app.Get<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested);
    }

    private string Fill(string text) => text.Replace("PREFIX", _prefix).Replace("HOST", node.Endpoint)
        .Replace("UP", $"{node.Endpoint};{Patient}");

    private HostApplicationBuilder CreateBuilder(string? way, string settings)
    {
        var builder = Host.CreateEmptyApplicationBuilder(
            new() { Args = Fill(settings).Split(' ', StringSplitOptions.RemoveEmptyEntries) });
        builder.Logging.AddProvider(_log);
        Register(builder, way);
        return builder;
    }

    private void Register(HostApplicationBuilder builder, string? way)
    {
        var section = builder.Configuration.GetSection("Quorate");
        _ = way switch
        {
            "plain" => builder.Services.AddQuorateClient(Fill("UP")),
            "string" => builder.Services.AddQuorateClient(Fill("UP;Prefix=PREFIX")),
            "section" => builder.Services.AddQuorateClient(section),
            "callback" => builder.Services.AddQuorateClient(Fill("UP")).AddQuorateClient(to => to.Prefix = _prefix),
            "binder" => builder.Services.AddQuorateClient(to => section.Bind(to)),
            "name" => builder.AddQuorateClient("kv"),
            "keyed" => builder.AddKeyedQuorateClient("kv"),
            "instance" => builder.Services.AddSingleton<IQuorateClient>(node.Client),
            "source" => builder.Configuration.AddQuorate("app/"),
            "embedded" => Embed(builder, configure: null),
            "embedded in code" => Embed(builder, to => to.Client = to.Client with { Prefix = _prefix }),
            _ => (object?)null,
        };
    }

    private static HostApplicationBuilder Embed(HostApplicationBuilder builder, Action<EmbeddedNodeOptions>? configure)
    {
        builder.Configuration.AddCommandLine(
        [
            "Quorate:InMemory=true", "Quorate:ListenClientUrls=", "Quorate:ListenPeerUrls=http://127.0.0.1:0",
            "Quorate:Client:CallTimeout=2m", "Quorate:Client:LeaderTimeout=2m",
        ]);
        return builder.AddQuorateServer(configure);
    }

    private sealed class Idle : BackgroundService, IScheduledJob
    {
        public Task RunAsync(ScheduledJobContext context, CancellationToken cancellationToken) => Task.CompletedTask;

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
