using System.Text;

namespace Quorate.Checks;

/// <summary>
/// A TCP proxy in front of each node's peer port. It can partition a node without root privileges, while clients still
/// reach it. Traffic stalls silently, as with an unplugged cable.
/// </summary>
internal sealed class PeerRelays : IDisposable
{
    private readonly List<FaultyLink> _links = [];
    private volatile ClusterNode? _cutOff;

    /// <summary>
    /// Listens on each node's peer port, and moves the node to the next port. The nodes must not have started yet.
    /// </summary>
    public PeerRelays(IReadOnlyList<ClusterNode> nodes)
    {
        foreach (var node in nodes)
        {
            var port = new Uri(node.PeerUrl).Port;
            node.ListenPeerUrl = $"http://127.0.0.1:{port + 1}";
            _links.Add(new FaultyLink($"127.0.0.1:{port + 1}", port) { CreateStallRule = () => RuleFor(node, nodes) });
        }
    }

    /// <summary>The node that is cut off, or null.</summary>
    public ClusterNode? CutOff { get => _cutOff; set => _cutOff = value; }

    public void Dispose() => _links.ForEach(link => link.Dispose());

    private Predicate<byte[]> RuleFor(ClusterNode called, IReadOnlyList<ClusterNode> nodes)
    {
        ClusterNode? caller = null;
        return piece =>
        {
            // Identify the connecting node by its peer URL, which it sends at the start of the handshake.
            caller ??= nodes.FirstOrDefault(node =>
                node != called && piece.AsSpan().IndexOf(Encoding.ASCII.GetBytes(node.PeerUrl)) >= 0);
            return _cutOff is { } cut && (cut == called || cut == caller);
        };
    }
}
