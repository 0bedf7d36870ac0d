using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Client;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>
/// Registered instances on chosen ports, which record the requests that they run. The path of a request selects what
/// happens after it has run, and its query identifies it.
/// </summary>
internal sealed class Fleet(IQuorateClient client) : IAsyncDisposable
{
    private readonly List<Instance> _instances = [];
    private readonly int _deadPort = Ports.Take();

    public ConcurrentQueue<(string Service, string Query)> Runs { get; } = [];

    /// <summary>Starts an instance with one or more names, and waits until it is registered.</summary>
    public Task<Instance> StartAsync(int port, params string[] names) => StartAsync(port, isExplicit: false, names);

    public async Task<Instance> StartAsync(int port, bool isExplicit, params string[] names)
    {
        var before = (await client.Kv.GetAsync("services/")).Header.Revision;
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls($"http://127.0.0.1:{port}");
        builder.Services.AddSingleton(client);
        foreach (var name in names)
        {
            // A crashed instance keeps its lease, but must not register again.
            builder.Services.AddQuorateRegistration(name, static options =>
                (options.CheckInterval, options.LeaseDuration, options.DrainDelay) =
                (TimeSpan.FromHours(1), TimeSpan.FromHours(1), TimeSpan.Zero));
            if (isExplicit)
            {
                builder.Services.AddQuorateRegistration(name, one => one.Addresses.Add($"http://127.0.0.1:{port}"));
            }
        }

        var instance = new Instance(builder.Build(), port);
        _instances.Add(instance);
        instance.App.Run(context => HandleAsync(context, names[0], instance));
        await instance.App.StartAsync();
        foreach (var key in names.Select(name => $"services/{name}/{instance.Address}"))
        {
            await Wait.UntilAsync(async () => (await client.Kv.GetAsync(key)).First?.ModRevision > before);
        }

        return instance;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var instance in _instances)
        {
            await instance.App.StopAsync();
            await instance.App.DisposeAsync();
        }
    }

    private async Task HandleAsync(HttpContext context, string service, Instance instance)
    {
        var (path, query) = (context.Request.Path.Value, $"{context.Request.QueryString}");
        if (path != "/result")
        {
            Runs.Enqueue((service, query));
        }

        if (path is "/drop" or "/crash")
        {
            // .NET resends a request after an orderly close, but not after a reset.
            context.Features.Get<IConnectionSocketFeature>()!.Socket.Shutdown(SocketShutdown.Send);
            _ = path == "/crash" ? instance.CrashAsync() : Task.CompletedTask;
        }
        else if (path == "/error")
        {
            context.Response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }
        else if (path == "/poll")
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted);
        }
        else if (path is "/redirect" or "/redirect-to-dead")
        {
            var target = path == "/redirect" ? "/result" : $"http://127.0.0.1:{_deadPort}/result";
            context.Response.Redirect(target, permanent: false, preserveMethod: context.Request.ContentLength > 0);
        }
        else
        {
            await context.Response.WriteAsync(instance.Address);
        }
    }

    internal sealed class Instance(WebApplication app, int port)
    {
        private readonly Lazy<Task> _crash = new(() =>
            app.Services.GetRequiredService<IServer>().StopAsync(new CancellationToken(canceled: true)));

        public WebApplication App => app;

        public string Address { get; } = $"127.0.0.1:{port}";

        /// <summary>Stops the web server, and leaves the registration in place.</summary>
        public Task CrashAsync() => _crash.Value;
    }
}
