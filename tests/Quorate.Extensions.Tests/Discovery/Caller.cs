using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;
using Quorate.Extensions.Tests.Integrations;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>Starts applications that call services. They use no DNS, and connect only to loopback addresses.</summary>
internal static class Caller
{
    public static Task<App> StartAsync(IQuorateClient? client, Action<IServiceCollection>? add = null) =>
        App.StartAsync(client, services =>
        {
            services.AddQuorateServiceEndpointProvider().ConfigureHttpClientDefaults(static http => http
                .AddServiceDiscovery().UseSocketsHttpHandler(static (handler, _) =>
                    (handler.UseProxy, handler.ConnectCallback) = (false, ConnectAsync)));
            add?.Invoke(services);
        });

    public static ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context, CancellationToken cancellationToken) => ConnectAsync(
        new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true }, context.DnsEndPoint, cancellationToken);

    public static async ValueTask<Stream> ConnectAsync(Socket socket, DnsEndPoint to, CancellationToken token)
    {
        var address = IPAddress.TryParse(to.Host, out var parsed) && IPAddress.IsLoopback(parsed)
            ? parsed
            : throw new SocketException((int)SocketError.HostNotFound);
        await socket.ConnectAsync(address, to.Port, token);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Returns a connection whose listener has closed without accepting it.</summary>
    public static async ValueTask<Stream> ConnectAndResetAsync()
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        using (var listener = new TcpListener(IPAddress.Loopback, 0))
        {
            listener.Start();
            await socket.ConnectAsync(listener.LocalEndpoint);
        }

        socket.Poll(Timeout.InfiniteTimeSpan, SelectMode.SelectRead);
        return new NetworkStream(socket, ownsSocket: true);
    }

    /// <summary>Replaces DNS with a map from a host and a port to a loopback port, or to null if unknown.</summary>
    public static void UseDns(IServiceCollection services, Func<string, int, int?> resolve) => services
        .AddHttpClient("").UseSocketsHttpHandler((handler, _) => handler.ConnectCallback = async (to, token) =>
        {
            var port = resolve(to.DnsEndPoint.Host, to.DnsEndPoint.Port)
                ?? throw new SocketException((int)SocketError.HostNotFound);
            var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
            await socket.ConnectAsync(IPAddress.Loopback, port, token);
            return new NetworkStream(socket, ownsSocket: true);
        });

    public static async Task<string[]> ResolveAsync(this App caller, string url, CancellationToken token = default) =>
    [
        .. (await caller.Get<ServiceEndpointResolver>().GetEndpointsAsync(url, token)).Endpoints
            .Select(static endpoint => $"{endpoint.EndPoint}"),
    ];

    /// <summary>Waits until the caller has seen all changes that were made so far.</summary>
    public static async Task CatchUpAsync(this App caller)
    {
        var host = $"m{Guid.NewGuid():N}.invalid";
        await caller.Get<IQuorateClient>().Kv.PutAsync("services/marker/1", $$"""{"Addr":"{{host}}:1"}""");
        await Wait.UntilAsync(async () => (await caller.ResolveAsync("http://marker"))[0].Contains(host));
    }

    /// <summary>Returns the body of the response, or null if the request failed.</summary>
    public static async Task<string?> TrySendAsync(this App caller, HttpMethod method, string url, string? body = null)
    {
        try
        {
            using var request = new HttpRequestMessage(method, url);
            request.Content = body is null ? null : new StringContent(body);
            using var response = await caller.Get<HttpClient>().SendAsync(request);
            return await response.Content.ReadAsStringAsync();
        }
        catch (HttpRequestException)
        {
            return null;
        }
    }

    public static Task<string?> TryGetAsync(this App caller, string url) => caller.TrySendAsync(HttpMethod.Get, url);
}
