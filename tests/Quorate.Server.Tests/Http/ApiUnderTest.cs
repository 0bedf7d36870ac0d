using System.Net;
using System.Net.Http.Headers;
using System.Net.Sockets;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Tests.Http;

/// <summary>The HTTP API on a real Kestrel over a fake member.</summary>
internal sealed class ApiUnderTest : INodeControl, IAsyncDisposable
{
    private readonly SemaphoreSlim _stops = new(0);
    private readonly ClientListener _listener;
    private readonly ServerMetrics _metrics;

    private ApiUnderTest(ServerOptions options, long? quotaBytes, TimeSpan? electionTimeout)
    {
        _metrics = new ServerMetrics(meterFactory: null);
        var settings = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "none",
            InitialCluster = [],
            AdvertisePeerUrls = ["http://127.0.0.1:2380"],
            QuotaBytes = quotaBytes,
            ElectionTimeout = electionTimeout ?? TimeSpan.FromSeconds(1),
        };
        var services = new HttpApiServices(TimeProvider.System, _metrics, NullLogger.Instance);
        Services = new ServiceLayer(Member, options, settings, TimeProvider.System, this, NullLogger.Instance);
        Api = new HttpApi(Services, options, settings, services, Faults.Add);
        var strays = new StrayMembers(settings, TimeProvider.System, NullLogger.Instance);
        Grpc = new GrpcApi(Services, options, TimeProvider.System, _metrics, Faults.Add, NullLoggerFactory.Instance);
        _listener = new ClientListener(
            ClientPorts.Open(options.ListenClientUrls),
            ApiHandlers.For(new Router(options.Web, Api, Grpc).HandleAsync, null, strays, NullLogger.Instance),
            options, NullLoggerFactory.Instance);
        Client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
    }

    public FakeMember Member { get; } = new();

    public ServiceLayer Services { get; }

    public HttpApi Api { get; }

    public GrpcApi Grpc { get; }

    public List<Exception> Faults { get; } = [];

    /// <summary>The server's address.</summary>
    public string Url => _listener.Urls[0];

    public HttpClient Client { get; }

    /// <summary>The requester of each shutdown, as the API passed it to <c>BeginStop</c>.</summary>
    public List<string> StopsAskedBy { get; } = [];

    /// <summary>The response to the node's join request.</summary>
    public string JoinResponse { get; set; } = "";

    public void BeginStop(string askedBy)
    {
        Member.Asked.Add("stop");
        StopsAskedBy.Add(askedBy);
        _stops.Release();
    }

    /// <summary>
    /// Waits until the API asks the node to stop. The API does so only after responding to the stop request.
    /// </summary>
    public async Task AwaitStopAsync() => Assert.True(await _stops.WaitAsync(TimeSpan.FromMinutes(1)));

    public static async Task<ApiUnderTest> StartAsync(
        ServerOptions? options = null, long? quotaBytes = null, TimeSpan? electionTimeout = null)
    {
        options ??= new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"] };
        var api = new ApiUnderTest(options, quotaBytes, electionTimeout);
        await api._listener.StartAsync(CancellationToken.None);
        api.Client.BaseAddress = new Uri(api.Url);
        return api;
    }

    public async Task<Answer> SendAsync(
        HttpMethod method, string target, HttpContent? body = null, string? accept = null)
    {
        using var request = new HttpRequestMessage(method, target) { Content = body };
        if (accept is not null)
        {
            request.Headers.Accept.Add(MediaTypeWithQualityHeaderValue.Parse(accept));
        }

        using var response = await Client.SendAsync(request);
        return await Answer.ReadAsync(response);
    }

    public Task<Answer> GetAsync(string target) => SendAsync(HttpMethod.Get, target);

    public Task<Answer> PostAsync(string target, string body) =>
        SendAsync(HttpMethod.Post, target, new ByteArrayContent(Encoding.UTF8.GetBytes(body)));

    /// <summary>Sends bytes as they are and reads until the server closes.</summary>
    public async Task<string> SendRawAsync(string request)
    {
        using var socket = new TcpClient();
        await socket.ConnectAsync(IPAddress.Loopback, Client.BaseAddress!.Port);
        var stream = socket.GetStream();
        await stream.WriteAsync(Encoding.UTF8.GetBytes(request));
        using var reader = new StreamReader(stream, Encoding.UTF8);
        return await reader.ReadToEndAsync();
    }

    public Task<string> GetRawAsync(string target) =>
        SendRawAsync($"GET {target} HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

    public async ValueTask DisposeAsync()
    {
        Client.Dispose();
        await _listener.StopAsync(new CancellationToken(canceled: true));
        _listener.Dispose();
        await Grpc.DisposeAsync();
        Services.Dispose();
        _metrics.Dispose();
        Member.Dispose();
    }
}

/// <summary>A fully read response.</summary>
internal sealed record Answer(HttpStatusCode Status, IReadOnlyDictionary<string, string> Headers, byte[] Bytes)
{
    public string Text => Encoding.UTF8.GetString(Bytes);

    public JsonElement Json => JsonDocument.Parse(Bytes).RootElement;

    public string? Code => Json.GetProperty("code").GetString();

    public string? Message => Json.GetProperty("message").GetString();

    public string? Outcome => Json.GetProperty("outcome").GetString();

    public string? Header(string name) => Headers.GetValueOrDefault(name);

    public static async Task<Answer> ReadAsync(HttpResponseMessage response)
    {
        var all = response.Headers.Concat(response.Content.Headers);
        var headers = all.ToDictionary(
            pair => pair.Key, pair => string.Join(", ", pair.Value), StringComparer.OrdinalIgnoreCase);
        return new Answer(response.StatusCode, headers, await response.Content.ReadAsByteArrayAsync());
    }
}
