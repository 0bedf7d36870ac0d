using Quorate.Mvcc;

namespace Quorate.Simulator;

/// <summary>The clients that compete for a lock, and the check that at most one of them holds it.</summary>
internal sealed class LockClients
{
    private const string Name = "OneHolder";
    private readonly SimCluster _cluster;
    private readonly List<LockClient> _clients;
    private readonly LockEditor? _editor;
    private IReadOnlyList<SimNode>? _healed;
    private int? _holder;
    private long _fence;
    private bool _isRunning;
    private bool _isFinished;

    public LockClients(SimCluster cluster, Workload workload, SimRandom random)
    {
        _cluster = cluster;
        _clients = [.. Enumerable.Range(1, workload.LockClients)
            .Select(at => new LockClient(cluster, this, at, random.Fork($"{at}")))];
        _editor = workload.EditsLocks ? new LockEditor(cluster, this, random.Fork("editor")) : null;
    }

    public long Lease => _editor is null ? 0 : LockEditor.Lease;

    public void Begin()
    {
        (_healed, _isFinished) = (null, false);
        if (!_isRunning)
        {
            _isRunning = true;
            _clients.ForEach(static client => client.Acquire());
            _editor?.Schedule();
        }
    }

    /// <summary>A running member to send a request to; null if the one that was drawn is unavailable.</summary>
    public SimNode? PickNode(SimRandom random) =>
        !_isFinished && (_healed ?? _cluster.WatchedNodes) is { Count: > 0 } nodes
        && random.Pick(nodes) is { IsUp: true, IsForeign: false, Member: not null } node ? node : null;

    /// <summary>Called when a client is notified that it holds the lock.</summary>
    public void Acquired(int client, LockTicket ticket)
    {
        _cluster.Trace($"client {client} holds the lock with fencing token {ticket.Created}");
        _cluster.Table.Count(FaultKind.LockAcquired);
        if (_holder is { } other)
        {
            throw new CheckerException(Name, $"client {client} acquired the lock while client {other} holds it");
        }

        if (ticket.Created <= _fence)
        {
            throw new CheckerException(Name, $"client {client} got fencing token {ticket.Created} after {_fence}");
        }

        (_holder, _fence) = (client, ticket.Created);
    }

    /// <summary>The holder has left its critical section.</summary>
    public void Releasing() => _holder = null;

    /// <summary>Checks that every client acquires the lock again once the cluster is healed.</summary>
    public void RequireProgress(IReadOnlyList<SimNode> core)
    {
        _healed = core;
        var before = _clients.ConvertAll(static client => client.Acquisitions);
        _cluster.RunUntil(
            () => _clients.Zip(before).All(static pair => pair.First.Acquisitions > pair.Second),
            60_000_000 + (100 * _cluster.Plan.ElectionTimeoutUs), "acquisition of the lock by every client");
        _isFinished = true;
    }
}
