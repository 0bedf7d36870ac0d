using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Quorate.Checks;

/// <summary>
/// A TCP proxy in front of each node's peer port. It can partition a node without root privileges, while clients still
/// reach it. Traffic stalls silently, as with an unplugged cable.
/// </summary>
internal sealed class PeerRelays : IDisposable
{
    private readonly CancellationTokenSource _ends = new();
    private readonly IReadOnlyList<ClusterNode> _nodes;
    private volatile ClusterNode? _cutOff;

    /// <summary>
    /// Listens on each node's peer port, and moves the node to the next port. The nodes must not have started yet.
    /// </summary>
    public PeerRelays(IReadOnlyList<ClusterNode> nodes)
    {
        _nodes = nodes;
        foreach (var node in nodes)
        {
            var port = new Uri(node.PeerUrl).Port;
            node.ListenPeerUrl = $"http://127.0.0.1:{port + 1}";
            var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            _ = AcceptAsync(listener, node, port + 1);
        }
    }

    /// <summary>The node that is cut off, or null.</summary>
    public ClusterNode? CutOff { get => _cutOff; set => _cutOff = value; }

    public void Dispose() => _ends.Cancel();

    private async Task AcceptAsync(TcpListener listener, ClusterNode called, int port)
    {
        using (listener)
        {
            while (true)
            {
                _ = RelayAsync(await listener.AcceptTcpClientAsync(_ends.Token), called, port);
            }
        }
    }

    // Any failure closes both sides; a relay has no other way to report it.
    private async Task RelayAsync(TcpClient accepted, ClusterNode called, int port)
    {
        using var near = accepted;
        using var far = new TcpClient();
        near.NoDelay = far.NoDelay = true;
        await far.ConnectAsync(IPAddress.Loopback, port, _ends.Token);
        ClusterNode? caller = null;
        await Task.WhenAny(CopyAsync(near.GetStream(), far.GetStream()), CopyAsync(far.GetStream(), near.GetStream()));

        async Task CopyAsync(Stream from, Stream to)
        {
            var buffer = new byte[64 << 10];
            while (await from.ReadAsync(buffer, _ends.Token) is var length and > 0)
            {
                // Identify the connecting node by its peer URL, which it sends at the start of the handshake.
                caller ??= _nodes.FirstOrDefault(node =>
                    node != called && buffer.AsSpan(0, length).IndexOf(Encoding.ASCII.GetBytes(node.PeerUrl)) >= 0);
                while (_cutOff is { } cut && (cut == called || cut == caller))
                {
                    await Task.Delay(20, _ends.Token);
                }

                await to.WriteAsync(buffer.AsMemory(0, length), _ends.Token);
            }
        }
    }
}
