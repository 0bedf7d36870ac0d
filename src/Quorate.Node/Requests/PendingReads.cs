using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Linearizable reads between their question and the moment their index is applied. The reads of one turn share one
/// question to the core. The node loop begins, confirms and refuses; the apply loop tells what has been applied.
/// </summary>
/// <param name="applied">What was applied before the start: nothing may follow that tells it again.</param>
/// <param name="readsMax">How many may wait.</param>
internal sealed class PendingReads(LogIndex applied, int readsMax)
{
    private readonly Lock _gate = new();
    private readonly List<Batch> _batches = [];
    private readonly Stack<Batch> _pool = new();
    private LogIndex _applied = applied;
    private ulong _lastId;
    private int _count;

    /// <summary>How many reads have not been told.</summary>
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

    /// <summary>Takes the reads of one turn and names their question; takes none, and is false, without room.</summary>
    public bool TryBegin(Queue<ReadRequest> reads, out ReadId question)
    {
        lock (_gate)
        {
            question = default;
            if (_count + reads.Count > readsMax)
            {
                return false;
            }

            _count += reads.Count;
            var batch = _pool.TryPop(out var pooled) ? pooled : new Batch();
            batch.Id = question = new ReadId(++_lastId);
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

    /// <summary>The index is known: told at once, or when it is applied.</summary>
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
                TellAll(batch, new ReadOutcome(true, null, index), completions);
            }
        }
    }

    /// <summary>There is no index.</summary>
    public void Refused(ReadId id, RefusalReason reason, Completions completions)
    {
        lock (_gate)
        {
            if (Find(id) is { } batch)
            {
                TellAll(batch, new ReadOutcome(false, reason, LogIndex.Zero), completions);
            }
        }
    }

    /// <summary>Everything up to this index is applied and can be seen.</summary>
    public void Applied(LogIndex upTo, Completions completions)
    {
        lock (_gate)
        {
            _applied = LogIndex.Max(_applied, upTo);
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                if (_batches[i].Index is { } index && index <= _applied)
                {
                    TellAll(_batches[i], new ReadOutcome(true, null, index), completions);
                }
            }
        }
    }

    /// <summary>Nothing more is applied for now: refuses reads that have an index and wait for it to be seen.</summary>
    public void RefuseUnapplied(RefusalReason reason, Completions completions)
    {
        lock (_gate)
        {
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                if (_batches[i].Index is not null)
                {
                    TellAll(_batches[i], new ReadOutcome(false, reason, LogIndex.Zero), completions);
                }
            }
        }
    }

    /// <summary>Tells what is due that no answer came in time.</summary>
    public void Advance(long tick, Completions completions)
    {
        lock (_gate)
        {
            for (var i = _batches.Count - 1; i >= 0; i--)
            {
                var batch = _batches[i];
                if (batch.EarliestDeadline <= tick)
                {
                    TellDue(batch, tick, completions);
                }
            }
        }
    }

    /// <summary>The node stops.</summary>
    public void Stopped(Completions completions)
    {
        lock (_gate)
        {
            while (_batches.Count > 0)
            {
                var outcome = new ReadOutcome(false, RefusalReason.ShuttingDown, LogIndex.Zero);
                TellAll(_batches[^1], outcome, completions);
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

    private void TellDue(Batch batch, long tick, Completions completions)
    {
        var kept = 0;
        batch.EarliestDeadline = long.MaxValue;
        for (var i = 0; i < batch.Reads.Count; i++)
        {
            var read = batch.Reads[i];
            if (read.DeadlineTick <= tick)
            {
                completions.Add(read.Waiter, new ReadOutcome(false, null, batch.Index ?? LogIndex.Zero));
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

    private void TellAll(Batch batch, in ReadOutcome outcome, Completions completions)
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
