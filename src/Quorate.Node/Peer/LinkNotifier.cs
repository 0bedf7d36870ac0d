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
    private bool _telling;

    public void AddUp(NodeId peer, PeerHello hello) => Add(new Item(peer, hello, Refused: false));

    public void AddDown(NodeId peer, bool refused) => Add(new Item(peer, null, refused));

    /// <summary>Delivers all queued notifications. Returns immediately if another thread is delivering them.</summary>
    public void Tell(IPeerSink sink)
    {
        lock (_gate)
        {
            if (_telling)
            {
                return;
            }

            _telling = true;
        }

        while (TryTake(out var item))
        {
            if (item.Hello is not null)
            {
                sink.LinkUp(item.Peer, item.Hello);
            }
            else
            {
                sink.LinkDown(item.Peer, item.Refused);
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
            _telling = _items.TryDequeue(out item);
            return _telling;
        }
    }

    private readonly record struct Item(NodeId Peer, PeerHello? Hello, bool Refused);
}
