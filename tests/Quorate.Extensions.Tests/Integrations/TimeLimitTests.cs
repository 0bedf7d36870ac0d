using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.DistributedLock;

namespace Quorate.Extensions.Tests.Integrations;

/// <summary>
/// Tests that calls to an unresponsive member end when they time out or are canceled. All timeouts except the one under
/// test are longer than the test waits, so they cannot make it pass.
/// </summary>
public sealed class TimeLimitTests(OneNode node) : IClassFixture<OneNode>, IDisposable
{
    private static readonly TimeSpan Brief = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(14);

    private readonly FaultyLink _proxy = new(node.Cluster.ConnectionString);

    public void Dispose() => _proxy.Dispose();

    [Fact]
    public async Task Cache_calls_end_at_the_call_timeout()
    {
        await using var client = NewClient(Brief);
        await using var app = await App.StartAsync(client, services => services.AddQuorateDistributedCache());
        var cache = app.Get<IDistributedCache>();
        _proxy.IsCut = true;

        Task[] calls =
        [
            cache.SetAsync("k", [1]), cache.SetAsync("k", new byte[1000], options: new() { SlidingExpiration = Hour }),
            cache.RemoveAsync("k"), cache.GetAsync("k"), cache.RefreshAsync("k"),
        ];

        await Assert.AllAsync(calls, call => Assert.ThrowsAsync<QuorateException>(() => call.WaitAsync(Limit)));
    }

    [Fact]
    public async Task Lock_calls_to_an_unresponsive_member_honor_their_timeout_and_cancellation_token()
    {
        await using var client = NewClient(Hour);
        await using var other = await node.Client.Lock.AcquireAsync("taken");
        using var cancel = new CancellationTokenSource();
        var waiter = client.Lock.AcquireAsync("taken", null, cancel.Token);
        await node.UntilCountAsync("taken/", 2);
        _proxy.IsCut = true;

        var trying = new QuorateDistributedLock("free", client).TryAcquireAsync(Brief).AsTask();
        await cancel.CancelAsync();
        await Record.ExceptionAsync(() => Task.WhenAll(trying, waiter).WaitAsync(Limit));
        var ended = (trying.IsCompleted, waiter.IsCanceled);
        _proxy.IsCut = false;

        Assert.Equal((true, true), ended);
        Assert.Null(await trying);
        await node.UntilCountAsync("taken/", 1);
    }

    [Fact]
    public async Task Host_that_leads_ten_elections_shuts_down_promptly_when_the_cluster_is_unresponsive()
    {
        const int elections = 10;
        var jobs = new Jobs();
        var client = NewClient(Hour);
        var app = await App.StartAsync(client, services =>
        {
            services.Configure<HostOptions>(options => options.ShutdownTimeout = Hour);
            Enumerable.Range(0, elections).ToList().ForEach(index => jobs.Add(services, $"job{index}", "a", 3600));
        });
        await jobs.RunAsync(elections);
        _proxy.IsCut = true;

        await app.DisposeAsync().AsTask().WaitAsync(Limit);
        await client.DisposeAsync().AsTask().WaitAsync(Limit);

        Assert.All(jobs.Runs, static run => Assert.True(run.Token.IsCancellationRequested));
    }

    private QuorateClient NewClient(TimeSpan callTimeout) => new(new QuorateClientOptions
    {
        Endpoints = [_proxy.Endpoint],
        CallTimeout = callTimeout,
        ConnectTimeout = Hour,
        LeaderTimeout = Hour,
    });
}
