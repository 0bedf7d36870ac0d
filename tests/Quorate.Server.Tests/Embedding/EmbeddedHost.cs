using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Embedding;

/// <summary>A web application with an in-memory node, on ports that the system chooses.</summary>
internal sealed class EmbeddedHost(WebApplication app, TestLog log) : IAsyncDisposable
{
    public WebApplication App => app;

    public TestLog Log => log;

    public string Url => app.Urls.Single();

    public EmbeddedNode Node => app.Services.GetRequiredService<EmbeddedNode>();

    public IQuorateClient Client => app.Services.GetRequiredService<IQuorateClient>();

    public HttpClient Http { get; } = new(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });

    /// <summary>Starts the application, and does not wait for a leader.</summary>
    /// <param name="map">Adds the middleware and the routes.</param>
    /// <param name="add">Adds services after the node.</param>
    /// <param name="settings">Settings of the <c>Quorate</c> section, as <c>Key=value</c>.</param>
    public static async Task<EmbeddedHost> StartAsync(
        Action<WebApplication>? map = null, Action<WebApplicationBuilder>? add = null, params string[] settings)
    {
        string[] all =
        [
            "InMemory=true", "ListenClientUrls=http://127.0.0.1:0", "ListenPeerUrls=http://127.0.0.1:0",
            "Client:CallTimeout=2m", "Client:LeaderTimeout=2m", .. settings,
        ];
        var builder = WebApplication.CreateSlimBuilder([.. all.Select(static setting => $"Quorate:{setting}")]);
        var log = new TestLog();
        builder.Services.AddSingleton<ILoggerFactory>(log);
        builder.WebHost.ConfigureKestrel(
            static kestrel => kestrel.Listen(IPAddress.Loopback, 0, static listen => listen.UseHttp2WithoutTls()));
        builder.AddQuorateServer();
        add?.Invoke(builder);
        var host = new EmbeddedHost(builder.Build(), log);
        try
        {
            map?.Invoke(host.App);
            await host.App.StartAsync();
            return host;
        }
        catch
        {
            await host.App.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sends a request to the application with its target exactly as written.</summary>
    public async Task<(HttpStatusCode Status, string Text)> SendAsync(string method, string target, string body = "")
    {
        var uri = new Uri(Url + target, new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        using var request = new HttpRequestMessage(new HttpMethod(method), uri) { Content = new StringContent(body) };
        using var response = await Http.SendAsync(request);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    /// <summary>Waits until the node's health check has a status, and returns its description.</summary>
    public async Task<string?> WaitForHealthAsync(HealthStatus status)
    {
        var entry = default(HealthReportEntry);
        await Wait.UntilAsync(async () =>
        {
            var report = await app.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            entry = report.Entries["quorate-server"];
            return entry.Status == status;
        });
        return entry.Description;
    }

    /// <summary>Waits until each member has published client URLs, and returns them.</summary>
    public async Task<string[]> WaitForClientUrlsAsync()
    {
        await WaitForHealthAsync(HealthStatus.Healthy);
        IReadOnlyList<ClusterMember> members = [];
        await Wait.UntilAsync(async () =>
        {
            members = (await Client.Cluster.GetMembersAsync()).Members;
            return members.All(static member => member.ClientUrls.Count > 0);
        });
        return [.. members.SelectMany(static member => member.ClientUrls)];
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await app.StopAsync();
        await app.DisposeAsync();
    }
}
