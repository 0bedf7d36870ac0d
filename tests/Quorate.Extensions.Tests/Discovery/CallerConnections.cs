using System.Collections.Concurrent;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;

namespace Quorate.Extensions.Tests.Discovery;

/// <summary>
/// Lets a test break a caller's connections, as the exit of the called process would. A web server that stops inside
/// this process can leave the connection that it was just accepting open and unanswered.
/// </summary>
internal sealed class CallerConnections
{
    private readonly ConcurrentDictionary<Socket, int> _ports = [];

    public void AddTo(IServiceCollection services) => services.ConfigureHttpClientDefaults(http =>
        http.UseSocketsHttpHandler((handler, _) => handler.ConnectCallback = ConnectAsync));

    public void Close(int port)
    {
        foreach (var (socket, _) in _ports.Where(open => open.Value == port))
        {
            _ports.TryRemove(socket, out _);
            socket.Dispose();
        }
    }

    private async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken token)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        _ports[socket] = context.DnsEndPoint.Port;
        return await Caller.ConnectAsync(socket, context.DnsEndPoint, token);
    }
}
