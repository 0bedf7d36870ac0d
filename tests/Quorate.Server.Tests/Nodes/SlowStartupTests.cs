using System.Net;
using Google.Protobuf;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Server.Tests.Nodes;

/// <summary>What probes and clients see while a node loads its store.</summary>
public sealed class SlowStartupTests : IAsyncLifetime
{
    private readonly RunningNode _node = new();
    private readonly TestCertificates _ca = new();
    private readonly TaskCompletionSource _loaded = new();
    private readonly int[] _ports = Ports.Take(2);

    private string Plain => _node.ClientUrl;

    private string Tls => $"https://127.0.0.1:{_ports[0]}";

    private string Metrics => $"http://127.0.0.1:{_ports[1]}";

    [Fact]
    public async Task Health_probes_report_loading_progress_while_client_requests_wait_for_startup()
    {
        var starting = await StartAsync();

        // Like curl and the kubelet, this client offers both HTTP/1.1 and HTTP/2 over TLS.
        using var http = new HttpClient(_ca.Handler()) { DefaultRequestVersion = HttpVersion.Version20 };
        using var channel = GrpcChannel.ForAddress(Tls, new GrpcChannelOptions { HttpHandler = _ca.Handler() });
        using var call = new Maintenance.MaintenanceClient(channel).StatusAsync(new StatusRequest());
        Task[] waiting = [call.ResponseAsync, http.GetStringAsync($"{Tls}/version"), PutAsync()];
        foreach (var url in new[] { Plain, Tls, Metrics })
        {
            using var ready = await http.GetAsync($"{url}/readyz/linearizable_read");
            Assert.Equal(
                (HttpStatusCode.ServiceUnavailable, "[-]linearizable_read failed: loading the store (0%)\n"),
                (ready.StatusCode, await ready.Content.ReadAsStringAsync()));
            Assert.Equal("ok\n", await http.GetStringAsync($"{url}/livez"));
        }

        Assert.DoesNotContain(waiting, static request => request.IsCompleted);
        _loaded.SetResult();
        await starting;
        await Task.WhenAll(waiting);
        await Wait.UntilAsync(async () =>
        {
            using var ready = await http.GetAsync($"{Metrics}/readyz");
            return ready.IsSuccessStatusCode;
        });

        async Task PutAsync()
        {
            using var plain = GrpcChannel.ForAddress(Plain);
            await new KV.KVClient(plain).PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("k") });
        }
    }

    [Fact]
    public async Task Failed_load_closes_the_waiting_connections_and_the_ports()
    {
        var starting = await StartAsync();
        using var http = new HttpClient(_ca.Handler());
        var waiting = http.GetAsync($"{Plain}/version");
        Assert.Equal("ok\n", await http.GetStringAsync($"{Plain}/livez"));

        _loaded.SetException(new IOException("unreadable"));

        Assert.Equal("unreadable", (await Assert.ThrowsAsync<IOException>(() => starting)).Message);
        await Assert.ThrowsAsync<HttpRequestException>(() => waiting);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync($"{Metrics}/livez"));
    }

    [Fact]
    public async Task Progress_of_loading_and_replaying_is_logged_periodically()
    {
        await using var api = await Http.ApiUnderTest.StartAsync();
        var (log, clock, interval) = (new TestLog(), new FakeTimeProvider(), TimeSpan.FromSeconds(3));
        using var progress = new StartupProgress(log.CreateLogger(), clock);

        progress.OnLoading(done: 1, total: 4);
        Assert.Empty(log.Lines);
        clock.Advance(interval);
        await log.AwaitAsync("Still starting: loading the store (25%).");
        api.Member.ReplayPercent = 7;
        progress.OnLoaded(api.Services.Health);
        clock.Advance(interval);

        await log.AwaitAsync("Still starting: replaying the log (7%).");
    }

    public Task InitializeAsync() => Task.CompletedTask;

    public async Task DisposeAsync()
    {
        _loaded.TrySetCanceled();
        await _node.DisposeAsync();
        _ca.Dispose();
    }

    // Starts the node and returns its unfinished startup. The member creates a logger just before it opens the data
    // directory, so blocking there until _loaded completes simulates a slow load.
    private async Task<Task> StartAsync()
    {
        var (own, entered) = (_ca.Node(), new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        (_node.ClientUrls, _node.MetricsUrls) = ([Plain, Tls], [Metrics]);
        _node.ClientTls = new TlsOptions { CertFile = own.CertFile, KeyFile = own.KeyFile };
        _node.Log = new TestLog { OnCreateLogger = Block };
        var starting = Task.Run(_node.StartAsync);
        await await Task.WhenAny(starting, entered.Task);
        return starting;

        void Block(string category)
        {
            if (category == "Quorate.Node" && entered.TrySetResult())
            {
                _loaded.Task.GetAwaiter().GetResult();
            }
        }
    }
}
