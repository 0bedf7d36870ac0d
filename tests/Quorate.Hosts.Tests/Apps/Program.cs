using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;
using Orleans.Configuration;

namespace Quorate.Hosts.Tests;

/// <summary>The applications that the system tests start as processes.</summary>
internal static class Program
{
    public static string Path => typeof(Program).Assembly.Location;

    public static Task Main(string[] args) => args[0] == "silo" ? RunSiloAsync(args[1..]) : RunWebAsync();

    private static Task RunWebAsync()
    {
        var builder = WebApplication.CreateSlimBuilder();
        builder.Services.AddQuorateClient(builder.Configuration.GetConnectionString("kv")!);
        var app = builder.Build();
        app.MapGet("/", () => "ok");
        app.MapGet("/{key}", (IQuorateClient client, string key) => client.Kv.GetStringAsync(key));
        app.MapPut("/{key}", async (IQuorateClient client, string key, string value) =>
            (await client.Kv.PutAsync(key, value)).Header.Revision);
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
