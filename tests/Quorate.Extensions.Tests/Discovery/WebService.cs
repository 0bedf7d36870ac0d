using Grpc.HealthCheck;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;
using Quorate.ServiceDiscovery;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>A registered web application that responds with its own address.</summary>
internal sealed class WebService(WebApplication app) : IAsyncDisposable
{
    public WebApplication App => app;

    public string Address { get; } = new Uri(app.Urls.Single()).Authority;

    public static async Task<WebService> StartAsync(
        IQuorateClient client, string name, Action<IServiceCollection>? add = null,
        Action<ServiceRegistrationOptions>? configure = null, bool isGrpc = false)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0").ConfigureKestrel(kestrel => kestrel
            .ConfigureEndpointDefaults(one => one.Protocols = isGrpc ? HttpProtocols.Http2 : HttpProtocols.Http1));
        builder.Services.AddSingleton(client).AddSingleton<HealthServiceImpl>().AddGrpc();
        builder.Services.AddQuorateRegistration(name, configure ?? (static options =>
            (options.CheckInterval, options.DrainDelay) = (TimeSpan.FromMilliseconds(50), TimeSpan.Zero)));
        add?.Invoke(builder.Services);
        var app = builder.Build();
        app.Map("/", () => new Uri(app.Urls.Single()).Authority);
        app.MapGrpcService<HealthServiceImpl>();
        await app.StartAsync();
        return new(app);
    }

    /// <summary>Runs the service "orders" with the default options until it reads a line or the end of input.</summary>
    public static async Task RunAsync(string cluster)
    {
        await using var client = new QuorateClient(cluster);
        await using var service = await StartAsync(
            client, "orders", static services => services.AddHealthChecks().AddQuorate(), static _ => { });
        Console.WriteLine(service.Address);
        await Task.Run(Console.In.ReadLine);
    }

    public async ValueTask DisposeAsync()
    {
        await app.StopAsync();
        await app.DisposeAsync();
    }
}
