using System.Collections.Concurrent;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Net.WebSockets;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Http;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Tls;

/// <summary>Tests the listeners of one node that serves clients on http, https, unix and unixs URLs.</summary>
public sealed class TlsListenerTests(TlsListenerTests.Node node) : IClassFixture<TlsListenerTests.Node>
{
    [Theory]
    [InlineData("https")]
    [InlineData("http")]
    [InlineData("shared https")]
    [InlineData("shared http")]
    [InlineData("unix")]
    [InlineData("unixs")]
    public async Task Every_kind_of_URL_serves_gRPC_and_HTTP(string kind)
    {
        using var handler = node.Handler(kind, out var url);
        using var channel = GrpcChannel.ForAddress(url, new GrpcChannelOptions { HttpHandler = handler });
        using var http = new HttpClient(node.Handler(kind, out _));

        // The value is large enough to span several TLS records.
        var (key, value) = (kind.Replace(' ', '-'), new string('v', 200_000));
        await new KV.KVClient(channel).PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) });
        using var written = await http.PostAsync($"{url}/key", new StringContent($"{{\"{key}2\":\"{value}\"}}"));

        Assert.Equal(HttpStatusCode.OK, written.StatusCode);
        Assert.Equal($"{{\"{key}\":\"{value}\"}}", await http.GetStringAsync($"{url}/key/{key}"));
    }

    [Fact]
    public async Task Gateway_works_over_a_secure_WebSocket()
    {
        using var invoker = new HttpMessageInvoker(node.Handler("https", out var url));
        using var socket = new ClientWebSocket();
        await socket.ConnectAsync(new Uri($"wss{url["https".Length..]}/v3/watch"), invoker, default);

        await socket.SendAsync(
            """{"create_request":{"key":"dw=="}}"""u8.ToArray(), WebSocketMessageType.Text, true, default);
        var response = new byte[4096];
        var received = await socket.ReceiveAsync(response, default);

        Assert.Contains("\"created\":true", Encoding.UTF8.GetString(response, 0, received.Count));
    }

    [Fact]
    public async Task Without_ALPN_the_first_bytes_choose_the_protocol()
    {
        await using var http1 = await node.ConnectAsync();
        await using var http2 = await node.ConnectAsync();

        await http1.WriteAsync("GET /version HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n"u8.ToArray());
        await http2.WriteAsync("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\u0004\0\0\0\0\0"u8.ToArray());
        var frame = new byte[9];
        await http2.ReadExactlyAsync(frame);

        Assert.StartsWith("HTTP/1.1 200 OK", await new StreamReader(http1).ReadToEndAsync());
        Assert.Equal(4, frame[3]);
    }

    [Fact]
    public async Task Plain_HTTP_on_a_TLS_port_and_TLS_on_a_plain_port_fail_and_log_the_cause()
    {
        using var http = new HttpClient(node.Handler("https", out var secure));
        node.Handler("http", out var plain).Dispose();

        using var response = await http.GetAsync(secure.Replace("https", "http"));
        await Assert.ThrowsAsync<HttpRequestException>(() => http.GetAsync(plain.Replace("http", "https")));

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
        Assert.Contains("use https:// instead of http://", await response.Content.ReadAsStringAsync());
        await node.Log.AwaitAsync("it sent plain HTTP to a TLS port");
        await node.Log.AwaitAsync("it tried TLS on a plaintext port");
    }

    [Fact]
    public async Task Metrics_listener_rejects_a_revoked_certificate_and_serves_TLS_metrics()
    {
        var url = $"{node.Server.MetricsUrls.Single()}/metrics";
        using var revoked = new HttpClient(node.Ca.Handler(node.Revoked));
        using var http = new HttpClient(node.Handler("https", out _));

        await Assert.ThrowsAsync<HttpRequestException>(() => revoked.GetAsync(url));
        var metrics = await http.GetStringAsync(url);

        var expiry = new DateTimeOffset(node.Certificate.Certificate.NotAfter).ToUnixTimeSeconds();
        Assert.Contains($"quorate_tls_certificate_expiry_timestamp_seconds{{flag=\"cert-file\"}} {expiry}\n", metrics);
        Assert.Matches("handshake_failures_total{role=\"client\",reason=\"revoked\"} [1-9]", metrics);
    }

    [Fact]
    public async Task Status_and_log_warn_of_an_expiring_certificate()
    {
        using var http = new HttpClient(node.Handler("https", out var url));

        using var status = JsonDocument.Parse(await http.GetStringAsync($"{url}/status"));

        var certificate = status.RootElement.GetProperty("certificates")[0];
        var warning = status.RootElement.GetProperty("warnings").EnumerateArray().Single().GetString()!;
        Assert.Equal("cert-file", certificate.GetProperty("flag").GetString());
        Assert.Equal(node.Certificate.Certificate.NotAfter, certificate.GetProperty("notAfter").GetDateTimeOffset());
        Assert.StartsWith("The certificate \"CN=expiring\" (--cert-file) expires at", warning);
        Assert.Single(node.Log.Lines, warning);
    }

    [Theory]
    [InlineData("https", "1.1", "https alice 127.0.0.1")]
    [InlineData("https", "2.0", "https alice 127.0.0.1")]
    [InlineData("unix", "1.1", "http  127.0.0.1")]
    [InlineData("unix", "2.0", "http  127.0.0.1")]
    [InlineData("unixs", "1.1", "https alice 127.0.0.1")]
    public async Task Request_handler_sees_the_connection_details_and_a_client_disconnect(
        string scheme, string version, string expected)
    {
        var left = new TaskCompletionSource();
        var path = Path.Join(node.Ca.Directory, $"{scheme}{version}");
        using var listener = await node.ListenAsync(
            scheme == "https" ? "https://127.0.0.1:0" : $"{scheme}://{path}",
            async context =>
            {
                var user = context.Features.Get<VerifiedCertificate>()?.CommonName;
                context.RequestAborted.Register(left.SetResult);
                await context.Response.WriteAsync(
                    $"{context.Request.Scheme} {user} {context.Connection.RemoteIpAddress}\n");
                await context.Response.Body.FlushAsync();
                await left.Task;
            });
        var handler = node.Handler(listener.Urls[0], out var url);
        handler.MaxResponseDrainSize = 0;
        using var http = new HttpClient(handler)
        {
            DefaultRequestVersion = Version.Parse(version),
            DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact,
        };

        using (var body = new StreamReader(await http.GetStreamAsync(url)))
        {
            Assert.Equal(expected, await body.ReadLineAsync());
        }

        await left.Task.WaitAsync(TimeSpan.FromMinutes(2));
    }

    [Fact]
    public async Task Stalled_handshake_does_not_count_toward_the_connection_limit()
    {
        var budget = new MemoryBudget(1L << 30);
        var connections = new ConnectionLimit(budget, max: 1);
        using var listener = await node.ListenAsync(
            "https://127.0.0.1:0", static context => context.Response.WriteAsync("served"), connections);
        using var http = new HttpClient(node.Handler(listener.Urls[0], out var url));
        using var stalled = new TcpClient();
        await stalled.ConnectAsync(IPAddress.Loopback, new Uri(url).Port);
        await stalled.GetStream().WriteAsync(new byte[] { 22, 3, 1 });

        Assert.Equal("served", await http.GetStringAsync(url));
        Assert.Equal(1, budget.Connections.Count);
        Assert.InRange(budget.Connections.Used, 56 << 10, 256 << 10);
    }

    public sealed class Node : IAsyncLifetime
    {
        private readonly RunningNode _running = new();
        private readonly Dictionary<string, string> _urls = [];
        private readonly ConcurrentBag<NodeTls> _contexts = [];
        private TestCertificate _alice = null!;
        private TlsOptions _tls = null!;

        internal TestCertificates Ca { get; } = new();

        internal TestLog Log => _running.Log;

        internal TestCertificate Certificate { get; private set; } = null!;

        internal TestCertificate Revoked { get; private set; } = null!;

        internal QuorateServer Server => _running.Server;

        private MemberOptions Settings { get; set; } = null!;

        public async Task InitializeAsync()
        {
            var (now, ports) = (DateTimeOffset.UtcNow, Ports.Take(4));
            Certificate = Ca.Issue("expiring", [], ["localhost", "127.0.0.1"], now.AddDays(-300), now.AddDays(10));
            (_alice, Revoked) = (Ca.Client("alice"), Ca.Client("revoked"));
            _tls = TlsEnd.Options(Certificate, Ca) with
            {
                ClientCertAuth = true,
                CrlFile = Ca.Revoke(Revoked.Certificate),
            };
            _urls["https"] = $"https://127.0.0.1:{ports[0]}";
            _urls["http"] = $"http://127.0.0.1:{ports[1]}";
            _urls["shared https"] = $"https://127.0.0.1:{ports[2]}";
            _urls["shared http"] = $"http://127.0.0.1:{ports[2]}";
            _urls["unix"] = $"unix://{Path.Join(Ca.Directory, "plain")}";
            _urls["unixs"] = $"unixs://{Path.Join(Ca.Directory, "tls")}";
            string[] peerUrls = [$"https://127.0.0.1:{ports[3]}"];
            Settings = new MemberOptions
            {
                Name = "n1",
                DataDirectory = Path.Join(Ca.Directory, "data"),
                InitialCluster = [new StartMember("n1", peerUrls)],
                AdvertisePeerUrls = peerUrls,
                AdvertiseClientUrls = [_urls["https"]],
            };

            // AutoTls writes certificates to the data directory before it is initialized. Enabling it here checks that
            // startup still accepts the directory as new.
            var options = new ServerOptions
            {
                ListenClientUrls = [.. _urls.Values],
                ListenMetricsUrls = ["https://127.0.0.1:0"],
                ListenPeerUrls = peerUrls,
                ClientTls = _tls,
                PeerTls = new() { AutoTls = true },
                RequestTimeout = TimeSpan.FromMinutes(1),
            };
            await _running.StartAsync(options, Settings);
            await Log.AwaitAsync("ready to serve client requests");
            Assert.Equal(_urls.Values, Server.ClientUrls);
        }

        public async Task DisposeAsync()
        {
            await _running.DisposeAsync();
            foreach (var context in _contexts)
            {
                context.Dispose();
            }

            Ca.Dispose();
        }

        /// <summary>
        /// Creates an HTTP handler for a listener, given its URL or its name in this fixture, such as "https".
        /// <paramref name="url"/> receives the URL to send requests to.
        /// </summary>
        internal SocketsHttpHandler Handler(string target, out string url)
        {
            var handler = Ca.Handler(_alice);
            url = _urls.GetValueOrDefault(target, target);
            Assert.Null(ListenUrl.Parse(url, out var parsed));
            if (parsed.SocketPath is { } path)
            {
                url = parsed.IsTls ? "https://localhost" : "http://localhost";
                handler.ConnectCallback = async (_, cancellationToken) =>
                {
                    var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                    await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
                    return new NetworkStream(socket, ownsSocket: true);
                };
            }

            return handler;
        }

        /// <summary>Connects without ALPN.</summary>
        internal async Task<SslStream> ConnectAsync()
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, new Uri(_urls["https"]).Port);
            var (tls, options) = (new SslStream(new NetworkStream(socket, ownsSocket: true)), Ca.ClientOptions(_alice));
            options.TargetHost = "localhost";
            await tls.AuthenticateAsClientAsync(options);
            return tls;
        }

        /// <summary>Starts a separate listener with the node's certificates and a handler of the test's own.</summary>
        internal async Task<ClientListener> ListenAsync(
            string url, RequestDelegate serve, ConnectionLimit? connections = null)
        {
            var options = new ServerOptions { ListenClientUrls = [url], ClientTls = _tls };
            var tls = NodeTls.Open(options, Settings, NullLogger.Instance, TimeProvider.System);
            _contexts.Add(tls);
            var strays = new StrayMembers(Settings, TimeProvider.System, NullLogger.Instance);
            var listener = new ClientListener(
                ClientPorts.Open([url]), ApiHandlers.For(serve, findDirect: null, strays, NullLogger.Instance), options,
                NullLoggerFactory.Instance, connections, tls);
            await listener.StartAsync(CancellationToken.None);
            return listener;
        }
    }
}
