using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Quorate.Client.Tests.Nodes;

/// <summary>
/// One address in front of several members, like a Kubernetes Service: a new connection goes to the current target, and
/// an open one stays where it is.
/// </summary>
internal sealed class LoadBalancer : IDisposable
{
    private readonly TcpListener _listener;
    private readonly CancellationTokenSource _disposed = new();
    private int _accepted;
    private int _closed;

    public LoadBalancer(TestNode target, IPEndPoint? local = null)
    {
        Target = target;
        _listener = new(local ?? new(IPAddress.Loopback, 0));
        _listener.Start();
        _ = AcceptAsync();
    }

    public TestNode Target { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Addresses that the next connections go to instead of the target, one connection each.</summary>
    public ConcurrentQueue<string> Detours { get; } = new();

    public IPEndPoint Address => (IPEndPoint)_listener.LocalEndpoint;

    /// <summary>The number of connections so far.</summary>
    public int Accepted => Volatile.Read(ref _accepted);

    public int Open => Accepted - Volatile.Read(ref _closed);

    public void Dispose()
    {
        _disposed.Cancel();
        _listener.Dispose();
    }

    private async Task AcceptAsync()
    {
        while (true)
        {
            _ = RelayAsync(await _listener.AcceptTcpClientAsync(_disposed.Token));
        }
    }

    private async Task RelayAsync(TcpClient accepted)
    {
        var target = Detours.TryDequeue(out var detour) ? detour : Target.Endpoint;
        Interlocked.Increment(ref _accepted);
        using var near = accepted;
        using var far = new TcpClient(AddressFamily.InterNetwork) { NoDelay = true };
        try
        {
            near.NoDelay = true;
            await far.ConnectAsync(IPEndPoint.Parse(target), _disposed.Token);
            var (client, member) = (near.GetStream(), far.GetStream());
            await Task.WhenAny(
                client.CopyToAsync(member, _disposed.Token), member.CopyToAsync(client, _disposed.Token));
        }
        finally
        {
            Interlocked.Increment(ref _closed);
        }
    }
}
