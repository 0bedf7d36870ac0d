using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>The instances are processes, and all settings of discovery and resilience are the defaults.</summary>
[Trait("Tier", "System")]
public sealed class RollingDeploymentTests(ThreeNodes nodes) : IClassFixture<ThreeNodes>, IDisposable
{
    private const string Keys = "services/orders/";

    private readonly List<TestProcess> _processes = [];
    private readonly ConcurrentDictionary<string, int> _responses = [];
    private readonly ConcurrentQueue<Exception> _failures = [];

    [Fact]
    [Trait("Tier", "Nightly")]
    public async Task No_get_fails_while_instances_are_replaced_one_is_killed_and_the_quorum_is_lost()
    {
        await Task.WhenAll(StartInstanceAsync(), StartInstanceAsync(), StartInstanceAsync());
        await nodes.UntilCountAsync(Keys, 3);
        await using var caller = await App.StartAsync(nodes.Cluster.CreateClient(), static services =>
        {
            services.AddQuorateServiceEndpointProvider().ConfigureHttpClientDefaults(static http =>
                http.UseSocketsHttpHandler(static (handler, _) => handler.UseProxy = false));
            services.AddHttpClient("discovery first").AddServiceDiscovery().AddStandardResilienceHandler();
            var resilienceFirst = services.AddHttpClient("resilience first");
            resilienceFirst.AddStandardResilienceHandler();
            resilienceFirst.AddServiceDiscovery();
        });
        using var stop = new CancellationTokenSource(10 * Wait.Limit);
        var calling = Task.WhenAll(Enumerable.Range(0, 16).Select(number => CallAsync(
            caller.Get<IHttpClientFactory>().CreateClient(number % 2 == 0 ? "discovery first" : "resilience first"),
            stop.Token)));

        foreach (var old in _processes.ToList())
        {
            var address = await StartInstanceAsync();
            await Wait.UntilAsync(() => _responses.ContainsKey(address));
            old.Type("stop");
            await old.AwaitExitAsync(10 * Wait.Limit);
            Assert.Equal(3, await nodes.CountAsync(Keys));
        }

        // The killed instance stays registered for the whole outage, and the others lose their leases.
        var longer = await nodes.Client.Lease.KeepNewAsync(TimeSpan.FromSeconds(16));
        _processes[^1].Kill();
        await Task.WhenAll(nodes.Cluster.Nodes.Skip(1).Select(static node => node.KillAsync()));
        await Wait.UntilAsync(() => longer.Lost.IsCancellationRequested);
        await Task.WhenAll(nodes.Cluster.Nodes.Skip(1).Select(static node => node.StartAsync()));
        await nodes.Cluster.WaitForLeaderAsync();
        await nodes.UntilCountAsync(Keys, 2);
        _responses.Clear();
        await Wait.UntilAsync(() => _responses.Count(static one => one.Value > 50) == 2 || !_failures.IsEmpty);
        await stop.CancelAsync();
        await calling;

        Assert.Empty(_failures);
    }

    public void Dispose() => _processes.ForEach(static process => process.Dispose());

    private Task<string> StartInstanceAsync()
    {
        _processes.Add(new TestProcess(nameof(WebService), nodes.Cluster.ConnectionString));
        return _processes[^1].ReadLineAsync();
    }

    private async Task CallAsync(HttpClient http, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!stop.IsCancellationRequested && await timer.WaitForNextTickAsync(CancellationToken.None))
        {
            try
            {
                var address = await http.GetStringAsync("http://orders", CancellationToken.None);
                _responses.AddOrUpdate(address, 1, static (_, count) => count + 1);
            }
            catch (Exception error)
            {
                _failures.Enqueue(error);
            }
        }
    }
}
