using System.Collections.Concurrent;
using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Proposes the expiry of leases on the leader. Each lease is queued by the earliest time at which it can expire and is
/// checked again then, so a renewal needs no queue update and a tick visits only the leases that are due. Owned by the
/// node loop.
/// </summary>
internal sealed class LeaseExpirer(LeaseClock clock) : IProposalWaiter
{
    // Leases expire this much later than their TTL, because the client starts counting later than the leader. The
    // leader starts when it applies a renewal; the client starts when it gets the response, possibly from a follower.
    private const int MarginMs = 50;

    // The maximum number of pending expiry proposals. Client writes are rejected when too many entries wait to be
    // applied, so this stays well below that threshold.
    private const int InFlightMax = 2048;
    private const int LeasesPerTick = 8192;
    private const int RetryMs = 250;
    private const int SpareEntries = 1024;

    // An outage restarts the leases whose TTL it exceeds, and no TTL is shorter than a second.
    private const int OutageMsMin = 1000;

    private readonly ConcurrentQueue<long> _granted = new();
    private PriorityQueue<long, long> _queue = new();
    private (LeaseTable Leases, int Next, long OutageMs) _scan = (LeaseTable.Empty, 0, 0);
    private ulong _term;
    private int _inFlight;

    /// <summary>Whether this member is the one that expires leases. Thread-safe.</summary>
    public bool IsActive => Volatile.Read(ref _term) != 0;

    /// <summary>The time from the last tick until a lease must be checked.</summary>
    public long MsUntilDue
    {
        get
        {
            if (_scan.Next > 0 || !_granted.IsEmpty)
            {
                return 0;
            }

            return _queue.TryPeek(out _, out var dueMs) ? dueMs - clock.NowMs : long.MaxValue;
        }
    }

    /// <summary>Queues a new lease for expiry. Call it once the grant is visible in the state. Thread-safe.</summary>
    public void OnGranted(long id)
    {
        // This member may be becoming the leader concurrently. The barrier ensures that the lease is not missed: either
        // this thread sees IsActive and queues it, or the first scan of all leases finds it.
        Interlocked.MemoryBarrier();
        if (IsActive)
        {
            _granted.Enqueue(id);
        }
    }

    /// <summary>
    /// Stops expiring leases and clears the queue. Called while this member cannot act as the leader.
    /// </summary>
    public void Deactivate()
    {
        if (IsActive)
        {
            Volatile.Write(ref _term, 0);
            _granted.Clear();
            BeginScan(LeaseTable.Empty, outageMs: 0);
        }
    }

    /// <summary>The commands to propose now, on a leader that has applied an entry of its own term.</summary>
    public List<byte[]> Next(StateInUse store, ulong term, long clusterTimeMs)
    {
        var isNewTerm = Interlocked.Exchange(ref _term, term) != term;

        // Count the grants before reading the state, so that the state has every lease that is dequeued below.
        var granted = _granted.Count;
        var state = store.Root;
        var leases = state.Tables.Leases;
        var checkpoints = state.Tables.LeaseCheckpoints;

        // Rebuild the expiry queue in a new term, after a cluster outage, or when most queued leases have been revoked.
        // A revoked lease would otherwise stay queued until its expiry time.
        var outageMs = clock.IsRunning ? clock.TakeOutageMs(checkpoints) : 0;
        if (isNewTerm || outageMs >= OutageMsMin || _queue.Count > (2 * leases.Leases.Count) + SpareEntries)
        {
            BeginScan(leases, outageMs);
        }

        for (; granted > 0 && _granted.TryDequeue(out var id); granted--)
        {
            _queue.Enqueue(id, clock.NowMs);
        }

        List<byte[]> commands = [];
        Scan(state, commands);

        // No lease expires while it could not be renewed: during an outage, or while an alarm stops writes.
        if (clock.IsRunning && !state.Tables.Alarms.StopsWrites)
        {
            var supportsStamps = state.FeatureLevel >= Stamp.FirstLevel;
            ExpireDue(leases, checkpoints, stampMs: supportsStamps ? clusterTimeMs : 0, commands);
        }

        Interlocked.Add(ref _inFlight, commands.Count);
        return commands;
    }

    /// <inheritdoc/>
    public void Completed(in ProposeOutcome outcome) => Interlocked.Decrement(ref _inFlight);

    private void BeginScan(LeaseTable leases, long outageMs)
    {
        _queue = new();
        _scan = (leases, 0, outageMs);
    }

    // Adds the next batch of leases to the expiry queue that is being rebuilt. If the cluster was unavailable for a
    // lease's whole TTL, that TTL starts over, because the holder may need that long to reconnect.
    private void Scan(StoreRoot state, List<byte[]> commands)
    {
        var (leases, next, outageMs) = _scan;
        List<long> restarted = [];
        for (var end = Math.Min(leases.Leases.Count, next + LeasesPerTick); next < end; next++)
        {
            var lease = leases.Leases[next];
            var startsOver = LeaseClock.TimeToLiveMs(lease) <= outageMs;
            _queue.Enqueue(lease.Id, clock.NowMs + (startsOver ? LeaseClock.TimeToLiveMs(lease) : 0));
            if (startsOver)
            {
                restarted.Add(lease.Id);
            }
        }

        _scan = next < leases.Leases.Count ? (leases, next, outageMs) : (LeaseTable.Empty, 0, 0);
        if (restarted.Count > 0 && state.FeatureLevel >= LeaseTable.BatchLevel)
        {
            commands.Add(CommandCodec.ToBytes(new LeaseRenewBatchCommand(restarted, IsAfterOutage: true)));
        }
    }

    // Adds a revoke command for each expired lease, and requeues those that were renewed. The command names the last
    // renewal, so that it has no effect if a later one is applied first.
    private void ExpireDue(LeaseTable leases, LeaseCheckpoints checkpoints, long stampMs, List<byte[]> commands)
    {
        var nowMs = clock.NowMs;
        var commandsMax = InFlightMax - Volatile.Read(ref _inFlight);
        for (var left = LeasesPerTick; left > 0 && commands.Count < commandsMax; left--)
        {
            if (!_queue.TryPeek(out var id, out var dueMs) || dueMs > nowMs)
            {
                return;
            }

            if (!leases.TryGet(id, out var lease))
            {
                // The lease was revoked after it was queued.
                _queue.Dequeue();
                continue;
            }

            var waitMs = clock.MsLeft(lease, checkpoints) + MarginMs;
            if (waitMs <= 0)
            {
                var stamp = Stamp.OfExpiry(stampMs, id);
                commands.Add(CommandCodec.ToBytes(new LeaseRevokeCommand(id, lease.RenewedAt), head: default, stamp));
            }

            // Keep the lease queued even after proposing its expiry: the proposal may be lost, or a renewal may be
            // applied first.
            _queue.DequeueEnqueue(id, nowMs + (waitMs > 0 ? waitMs : RetryMs));
        }
    }
}
