using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Simulator;

/// <summary>
/// A client's watch stream at one machine. Responses wait in a small queue until the client reads them, and are lost
/// when the stream closes.
/// </summary>
internal sealed class WatchStream(SimCluster cluster, SimRandom random, SimNode node, WatchClient client) : IWatchOwner
{
    private const int WaitingMax = 8;
    private readonly Queue<Action> _waiting = new();
    private readonly Queue<Action<WatchHub>> _requests = new();
    private readonly WatchRoom _room = new(WaitingMax);
    private readonly SimProcess _life = node.Process!;
    private readonly WatchHub _hub = node.Member!.Watches;
    private StateMachine _machine = node.Member.Machine;
    private bool _isEnded;

    public SimNode Node => node;

    /// <summary>The time of the client's next scheduled read, or of its last read if none is scheduled.</summary>
    public long ReadsAtUs { get; private set; }

    /// <summary>Closes the stream.</summary>
    public void End() => _isEnded = true;

    /// <summary>
    /// Sends a request to the node. As on a gRPC stream, the request stays queued while the response buffer is full.
    /// </summary>
    public void Ask(Action<WatchHub> request)
    {
        _requests.Enqueue(request);
        AcceptRequests();
    }

    /// <inheritdoc/>
    public void Added(Watcher watcher, Revision at) => Send(() => client.Added(watcher, at.Value));

    /// <inheritdoc/>
    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        NoteSnapshot();
        if (_room.IsFull())
        {
            cluster.Table.Count(FaultKind.WatcherSlow);
            return false;
        }

        Send(() => client.Changed(watcher, changes, upTo.Value));
        return true;
    }

    /// <inheritdoc/>
    public void Reached(Watcher? watcher, Revision revision) => Send(() => client.Reached(watcher, revision.Value));

    /// <inheritdoc/>
    public void Compacted(Watcher watcher, Revision oldest) => Send(() => client.Compacted(watcher, oldest.Value));

    /// <inheritdoc/>
    public void Failed(Watcher watcher, Revision at, Exception cause)
    {
        node.ReadFailed(cause);
        cluster.Table.Count(FaultKind.WatchFailed);
        Send(client.Failed);
    }

    private void AcceptRequests()
    {
        while (_requests.Count > 0 && (_isEnded || !_room.IsFull()))
        {
            CallHub(_requests.Dequeue());
        }
    }

    private void CallHub(Action<WatchHub> call) => node.Enter(_life, () =>
    {
        // A member that detects corruption closes its WatchHub, which serves its watches, so do not call the hub then.
        // This stream ends when that member is replaced.
        if (node.Member!.Watches == _hub && node.Member.Corruption is null)
        {
            call(_hub);
        }
    });

    private void Send(Action read)
    {
        _room.Take(1);
        _waiting.Enqueue(read);
        if (_waiting.Count == 1)
        {
            ReadLater();
        }
    }

    private void ReadLater()
    {
        var isSlow = cluster.IsFaulty && cluster.Plan.Has(FaultKind.WatcherSlow) && random.Chance(0.05);
        ReadsAtUs = cluster.Events.Now + random.Below(isSlow ? 3_000_000 : 1000);
        cluster.Events.At(ReadsAtUs, Read);
    }

    private void Read()
    {
        if (_isEnded)
        {
            return;
        }

        _waiting.Peek()();
        _waiting.Dequeue();
        if (_room.Return(1))
        {
            CallHub(hub => hub.Resume(this));
            AcceptRequests();
        }

        if (_waiting.Count > 0)
        {
            ReadLater();
        }
    }

    private void NoteSnapshot()
    {
        if (node.Member!.Machine is var machine && machine != _machine)
        {
            _machine = machine;
            cluster.Table.Count(FaultKind.WatchOverSnapshot);
        }
    }
}
