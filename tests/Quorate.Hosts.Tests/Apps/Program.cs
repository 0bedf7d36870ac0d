using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Quorate.Hosts.Tests;

/// <summary>The applications that the system tests start as processes.</summary>
internal static class Program
{
    public static string Path => typeof(Program).Assembly.Location;

    public static Task Main(string[] args) => args[0] switch
    {
        "silo" => RunSiloAsync(args[1..]),
        "aspire-silo" => RunAspireSiloAsync(),
        _ => RunWebAsync(),
    };

    private static Task RunWebAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.AddQuorateClient("kv");
        var app = builder.Build();
        app.MapHealthChecks("/");
        app.MapGet("/settings/{name}", (string name) => app.Configuration[name]);
        app.MapGet("/{key}", (IQuorateClient client, string key) => client.Kv.GetStringAsync(key));
        app.MapPut("/{key}", async (IQuorateClient client, string key, string value) =>
            (await client.Kv.PutAsync(key, value)).Header.Revision);
        return app.RunAsync($"http://127.0.0.1:{builder.Configuration["PORT"]}");
    }

    // The silo of the Aspire README's Orleans example. The app host supplies all of its configuration.
    private static Task RunAspireSiloAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.UseOrleans().Services.AddHealthChecks().AddQuorate();
        builder.Services.Configure<ReminderOptions>(options => options.MinimumReminderPeriod = CounterGrain.Period);
        var app = builder.Build();
        app.MapHealthChecks("/");
        app.MapGet("/pid", () => Environment.ProcessId);
        app.MapGet("/text", async (IGrainFactory grains) => (await grains.GetGrain<ICounterGrain>(0).GetAsync()).Text);
        app.MapPut("/text", async (IGrainFactory grains, string value) =>
        {
            await grains.GetGrain<ICounterGrain>(0).SetAsync(value);
            await grains.GetGrain<ICounterGrain>(0).StartCountingAsync();
        });
        return app.RunAsync($"http://127.0.0.1:{builder.Configuration["PORT"]}");
    }

    private static async Task RunSiloAsync(string[] args)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { Args = args });
        builder.Logging.AddSimpleConsole(console => (console.SingleLine, console.TimestampFormat) = (true, "mm:ss "))
            .SetMinimumLevel(LogLevel.Warning);
        builder.UseOrleans(silo => silo
            .UseQuorateClustering()
            .AddQuorateGrainStorageAsDefault()
            .UseQuorateReminderService()
            .Configure<ReminderOptions>(options => options.MinimumReminderPeriod = CounterGrain.Period)
            .Configure<ClusterMembershipOptions>(options =>
            {
                options.ProbeTimeout = TimeSpan.FromSeconds(2);
                options.TableRefreshTimeout = TimeSpan.FromSeconds(5);
            }));
        _ = builder.Configuration.GetConnectionString("kv") is { } connectionString
            ? builder.Services.AddQuorateClient(connectionString)
            : builder.Services.AddQuorateServer();

        using var host = builder.Build();
        await host.StartAsync();
        Console.WriteLine("silo started");

        // Standard input also closes if the test process dies.
        await Task.Run(Console.ReadLine);
        await host.StopAsync();
    }
}
