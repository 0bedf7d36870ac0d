using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Notifies an <c>IPeerSink</c> when peers connect or disconnect: in order, one at a time, and without holding a lock.
/// </summary>
/// <remarks>No lock is held because the sink may run the node loop inline, which may send messages.</remarks>
internal sealed class LinkNotifier
{
    private readonly Lock _gate = new();
    private readonly Queue<Action<IPeerSink>> _items = new();
    private bool _isDelivering;

    public void AddUp(NodeId peer, PeerHello hello) => Add(sink => sink.LinkUp(peer, hello));

    public void AddDown(NodeId peer, bool rejected) => Add(sink => sink.LinkDown(peer, rejected));

    public void AddWentBack(NodeId peer) => Add(sink => sink.WentBack(peer));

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

        while (TakeNext() is { } notify)
        {
            notify(sink);
        }
    }

    private void Add(Action<IPeerSink> item)
    {
        lock (_gate)
        {
            _items.Enqueue(item);
        }
    }

    private Action<IPeerSink>? TakeNext()
    {
        lock (_gate)
        {
            _isDelivering = _items.TryDequeue(out var item);
            return item;
        }
    }
}
