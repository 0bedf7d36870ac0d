using System.Net;
using System.Net.Sockets;

namespace Quorate.TestKit;

/// <summary>Forwards to a node. While frozen, it accepts connections and data but passes nothing on.</summary>
public sealed class FreezingProxy : IDisposable
{
    private readonly TcpListener _listener = new(IPAddress.Loopback, 0);
    private volatile TaskCompletionSource? _thawed;
    private volatile CancellationTokenSource _connections = new();
    private volatile string _target;
    private int _held;

    public FreezingProxy(string target)
    {
        _target = target;
        _listener.Start();
        Endpoint = $"{_listener.LocalEndpoint}";
        _ = AcceptAsync();
    }

    public string Endpoint { get; }

    /// <summary>How many chunks of data the proxy has held back because it was frozen.</summary>
    public int Held => Volatile.Read(ref _held);

    public void Freeze() => _thawed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Thaw() => Interlocked.Exchange(ref _thawed, null)?.SetResult();

    /// <summary>
    /// Drops all connections and their undelivered data, unfreezes the proxy, and forwards new connections to
    /// <paramref name="target"/>.
    /// </summary>
    public void Reconnect(string target)
    {
        _target = target;
        Interlocked.Exchange(ref _connections, new()).Cancel();
        Thaw();
    }

    public void Dispose()
    {
        _listener.Dispose();
        _connections.Cancel();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = ForwardAsync(await _listener.AcceptTcpClientAsync(), _connections.Token);
        }
    }

    private async Task ForwardAsync(TcpClient accepted, CancellationToken dropped)
    {
        using var client = accepted;
        using var node = new TcpClient { NoDelay = true };
        client.NoDelay = true;
        await node.ConnectAsync(IPEndPoint.Parse(_target), dropped);
        await Task.WhenAny(
            CopyAsync(client.GetStream(), node.GetStream(), dropped),
            CopyAsync(node.GetStream(), client.GetStream(), dropped));
    }

    private async Task CopyAsync(Stream from, Stream to, CancellationToken dropped)
    {
        var buffer = new byte[16 * 1024];
        while (await from.ReadAsync(buffer, dropped) is > 0 and var count)
        {
            if (_thawed is { } thawed)
            {
                Interlocked.Increment(ref _held);
                await thawed.Task.WaitAsync(dropped);
            }

            await to.WriteAsync(buffer.AsMemory(0, count), dropped);
        }
    }
}
