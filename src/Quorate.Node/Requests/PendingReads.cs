using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tracks linearizable reads until their read index is applied. The reads of one node loop iteration share one read
/// index request. The node loop starts, confirms and rejects them; the apply loop reports its progress.
/// </summary>
/// <param name="applied">
/// The applied index at startup. It is passed in because an idle apply loop may never report an index.
/// </param>
/// <param name="readsMax">The maximum number of pending reads.</param>
internal sealed class PendingReads(LogIndex applied, int readsMax)
{
    private readonly Lock _gate = new();
    private readonly List<Batch> _batches = [];
    private readonly Stack<Batch> _pool = new();
    private LogIndex _applied = applied;
    private ulong _lastId;
    private int _count;

    /// <summary>The number of pending reads.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _count;
            }
        }
    }

    /// <summary>
    /// Adds the reads of one node loop iteration under a new request id. Returns false, and adds none, if they exceed
    /// the limit.
    /// </summary>
    public bool TryBegin(Queue<ReadRequest> reads, out ReadId readId)
    {
        lock (_gate)
        {
            readId = default;
            if (_count + reads.Count > readsMax)
            {
                return false;
            }

            _count += reads.Count;
            var batch = _pool.TryPop(out var pooled) ? pooled : new Batch();
            readId = new ReadId(++_lastId);
            batch.Id = readId;
            batch.Index = null;
            batch.EarliestDeadline = long.MaxValue;
            while (reads.TryDequeue(out var read))
            {
                batch.Reads.Add(read);
                batch.EarliestDeadline = Math.Min(batch.EarliestDeadline, read.DeadlineTick);
            }

            _batches.Add(batch);
            return true;
        }
    }

    /// <summary>Sets a request's read index. Its reads complete as soon as that index is applied.</summary>
    public void Confirmed(ReadId id, LogIndex index, Completions completions)
    {
        lock (_gate)
        {
            if (Find(id) is not { } batch)
            {
                return;
            }

            batch.Index = index;
            if (_applied >= index)
            {
                CompleteAll(batch, new ReadOutcome(Confirmed: true, Refused: null, index), completions);
            }
        }
    }

    /// <summary>Fails the reads of a rejected read index request.</summary>
    public void Rejected(ReadId id, RefusalReason reason, Completions completions)
    {
        lock (_gate)
        {
            if (Find(id) is { } batch)
            {
                CompleteAll(batch, new ReadOutcome(Confirmed: false, reason, LogIndex.Zero), completions);
            }
        }
    }

    /// <summary>Completes the reads whose index is now applied and visible.</summary>
    public void Applied(LogIndex upTo, Completions completions)
    {
        lock (_gate)
        {
            _applied = LogIndex.Max(_applied, upTo);
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                if (_batches[i].Index is { } index && index <= _applied)
                {
                    CompleteAll(_batches[i], new ReadOutcome(Confirmed: true, Refused: null, index), completions);
                }
            }
        }
    }

    /// <summary>
    /// Rejects the reads that are waiting for their index to be applied, because apply cannot make progress.
    /// </summary>
    public void RejectUnapplied(RefusalReason reason, Completions completions)
    {
        lock (_gate)
        {
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                if (_batches[i].Index is not null)
                {
                    CompleteAll(_batches[i], new ReadOutcome(Confirmed: false, reason, LogIndex.Zero), completions);
                }
            }
        }
    }

    /// <summary>Times out the reads whose deadline has passed.</summary>
    public void Advance(long tick, Completions completions)
    {
        lock (_gate)
        {
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                var batch = _batches[i];
                if (batch.EarliestDeadline <= tick)
                {
                    CompleteDue(batch, tick, completions);
                }
            }
        }
    }

    /// <summary>Rejects all pending reads, because the node is stopping.</summary>
    public void Stopped(Completions completions)
    {
        lock (_gate)
        {
            while (_batches.Count > 0)
            {
                var outcome = new ReadOutcome(Confirmed: false, RefusalReason.ShuttingDown, LogIndex.Zero);
                CompleteAll(_batches[^1], outcome, completions);
            }
        }
    }

    private Batch? Find(ReadId id)
    {
        foreach (var batch in _batches)
        {
            if (batch.Id == id)
            {
                return batch;
            }
        }

        return null;
    }

    private void CompleteDue(Batch batch, long tick, Completions completions)
    {
        var kept = 0;
        batch.EarliestDeadline = long.MaxValue;
        for (var i = 0; i < batch.Reads.Count; i++)
        {
            var read = batch.Reads[i];
            if (read.DeadlineTick <= tick)
            {
                var timedOut = new ReadOutcome(Confirmed: false, Refused: null, batch.Index ?? LogIndex.Zero);
                completions.Add(read.Waiter, timedOut);
                continue;
            }

            batch.Reads[kept++] = read;
            batch.EarliestDeadline = Math.Min(batch.EarliestDeadline, read.DeadlineTick);
        }

        _count -= batch.Reads.Count - kept;
        batch.Reads.RemoveRange(kept, batch.Reads.Count - kept);
        if (kept == 0)
        {
            Recycle(batch);
        }
    }

    private void CompleteAll(Batch batch, in ReadOutcome outcome, Completions completions)
    {
        foreach (var read in batch.Reads)
        {
            completions.Add(read.Waiter, outcome);
        }

        Recycle(batch);
    }

    private void Recycle(Batch batch)
    {
        _count -= batch.Reads.Count;
        _batches.Remove(batch);
        batch.Reads.Clear();
        _pool.Push(batch);
    }

    private sealed class Batch
    {
        public ReadId Id { get; set; }

        public LogIndex? Index { get; set; }

        public long EarliestDeadline { get; set; }

        public List<ReadRequest> Reads { get; } = [];
    }
}
