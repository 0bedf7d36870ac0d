using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Notifies an <c>IPeerSink</c> when peers connect or disconnect: in order, one at a time, and without holding a lock.
/// </summary>
/// <remarks>No lock is held because the sink may run the node loop inline, which may send messages.</remarks>
internal sealed class LinkNotifier
{
    private readonly Lock _gate = new();
    private readonly Queue<Item> _items = new();
    private bool _isDelivering;

    public void AddUp(NodeId peer, PeerHello hello) => Add(new Item(peer, hello, Rejected: false));

    public void AddDown(NodeId peer, bool rejected) => Add(new Item(peer, null, rejected));

    /// <summary>Delivers all queued notifications. Returns immediately if another thread is delivering them.</summary>
    public void Deliver(IPeerSink sink)
    {
        lock (_gate)
        {
            if (_isDelivering)
            {
                return;
            }

            _isDelivering = true;
        }

        while (TryTake(out var item))
        {
            if (item.Hello is not null)
            {
                sink.LinkUp(item.Peer, item.Hello);
            }
            else
            {
                sink.LinkDown(item.Peer, item.Rejected);
            }
        }
    }

    private void Add(Item item)
    {
        lock (_gate)
        {
            _items.Enqueue(item);
        }
    }

    private bool TryTake(out Item item)
    {
        lock (_gate)
        {
            _isDelivering = _items.TryDequeue(out item);
            return _isDelivering;
        }
    }

    private readonly record struct Item(NodeId Peer, PeerHello? Hello, bool Rejected);
}
