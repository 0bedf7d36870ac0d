using System.Net;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Protocol;

namespace Quorate.Server.Tests.Nodes;

/// <summary>What probes and clients see while a node loads its store.</summary>
public sealed class SlowStartupTests : IDisposable
{
    private readonly TempDirectory _directory = new();
    private readonly TestCertificates _ca = new();
    private readonly HeldLoader _loader = new();
    private readonly int[] _ports = [.. Ports.Take(4)];

    private string Plain => $"http://127.0.0.1:{_ports[0]}";

    private string Tls => $"https://127.0.0.1:{_ports[1]}";

    private string Metrics => $"http://127.0.0.1:{_ports[2]}";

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
        _loader.Result.SetResult();
        await using var server = await starting;
        await Task.WhenAll(waiting);
        await Eventually.HoldsAsync(async () =>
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

        _loader.Result.SetException(new IOException("unreadable"));

        Assert.Equal("unreadable", (await Assert.ThrowsAsync<IOException>(() => starting)).Message);
        await Assert.ThrowsAsync<HttpRequestException>(() => waiting);
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync($"{Metrics}/livez"));
    }

    [Fact]
    public async Task Progress_of_loading_and_replaying_is_logged_periodically()
    {
        await using var api = await Http.ApiUnderTest.StartAsync();
        var (log, timer) = (new LineLog(), new ManualTimer());
        using var progress = new StartupProgress(log, timer);

        progress.OnLoading(done: 1, total: 4);
        Assert.Empty(log.Lines);
        timer.Fire();
        await log.AwaitAsync("Still starting: loading the store (25%).");
        api.Member.ReplayPercent = 7;
        progress.OnLoaded(api.Services.Health);
        timer.Fire();

        await log.AwaitAsync("Still starting: replaying the log (7%).");
    }

    public void Dispose()
    {
        _loader.Result.TrySetCanceled();
        _ca.Dispose();
        _directory.Dispose();
    }

    // Starts a server, waits until HeldLoader has blocked its startup, and returns the unfinished startup task.
    private async Task<Task<QuorateServer>> StartAsync()
    {
        var (own, peerUrl) = (_ca.Node(), $"http://127.0.0.1:{_ports[3]}");
        var options = new ServerOptions
        {
            ListenClientUrls = [Plain, Tls],
            ListenMetricsUrls = [Metrics],
            ListenPeerUrls = [peerUrl],
            ClientTls = new TlsOptions { CertFile = own.CertFile, KeyFile = own.KeyFile },
        };
        var settings = new MemberOptions
        {
            Name = "n1",
            DataDirectory = Path.Join(_directory.Path, "n1"),
            InitialCluster = [new StartMember("n1", [peerUrl])],
        };
        var starting = Task.Run(() => QuorateServer.StartAsync(options, settings, _loader, meters: null, default));
        await await Task.WhenAny(starting, _loader.Entered.Task);
        return starting;
    }

    /// <summary>
    /// Simulates a slow startup by blocking in <c>CreateLogger</c>, which the member calls just before it opens the
    /// data directory.
    /// </summary>
    private sealed class HeldLoader : ILoggerFactory
    {
        public TaskCompletionSource Entered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Result { get; } = new();

        public ILogger CreateLogger(string categoryName)
        {
            if (categoryName == "Quorate.Node" && Entered.TrySetResult())
            {
                Result.Task.GetAwaiter().GetResult();
            }

            return NullLogger.Instance;
        }

        public void AddProvider(ILoggerProvider provider)
        {
        }

        public void Dispose()
        {
        }
    }

    private sealed class ManualTimer : TimeProvider
    {
        public Action Fire { get; private set; } = static () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Fire = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
