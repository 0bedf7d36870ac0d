using System.Runtime.InteropServices;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tracks this process's pending proposals and determines their outcomes. The node loop adds proposals, and records
/// their log positions or rejects them. The apply loop completes them. Both loops take the same lock, once per batch.
/// </summary>
/// <remarks>
/// Invariants: each waiter is completed exactly once, by this table or by the caller of <see cref="TryTake"/>. The
/// outcome is "done" only if the entry was applied; "not done" only if it was rejected or never sent, or an entry of
/// another term was applied at its index; and "unknown" in every other case.
/// </remarks>
internal sealed class ProposalTable(NodeId self, ulong bootNonce)
{
    private const int PooledMax = 4096;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, Pending> _bySequence = [];
    private readonly Dictionary<ulong, Pending> _byIndex = [];
    private readonly DeadlineWheel<Pending> _deadlines = new();
    private readonly Stack<Pending> _pool = new();
    private readonly List<Pending> _scratch = [];
    private ulong _lastSequence;

    /// <summary>The number of pending proposals.</summary>
    public int Count
    {
        get
        {
            lock (_gate)
            {
                return _bySequence.Count;
            }
        }
    }

    /// <summary>Whether this process created the proposal.</summary>
    public bool IsOurs(in ProposalId id) => id.Member == self && id.BootNonce == bootNonce;

    /// <summary>Registers a waiter and returns a new proposal id.</summary>
    public ProposalId Add(IProposalWaiter waiter, long deadlineTick)
    {
        lock (_gate)
        {
            var pending = _pool.TryPop(out var pooled) ? pooled : new Pending();
            pending.Sequence = ++_lastSequence;
            pending.Waiter = waiter;
            pending.DeadlineTick = deadlineTick;
            _bySequence.Add(pending.Sequence, pending);
            _deadlines.Add(pending);
            return new ProposalId(self, bootNonce, pending.Sequence);
        }
    }

    /// <summary>Records a proposal's position in the local log. Applying that index determines its outcome.</summary>
    public void Placed(in ProposalId id, EntryId at)
    {
        lock (_gate)
        {
            if (_bySequence.TryGetValue(id.Sequence, out var pending))
            {
                RemoveFromIndex(pending);
                pending.At = at;
                ref var head = ref CollectionsMarshal.GetValueRefOrAddDefault(_byIndex, at.Index.Value, out _);
                (pending.NextAtSameIndex, head) = (head, pending);
            }
        }
    }

    /// <summary>Records that a proposal was forwarded to the leader of a term.</summary>
    public void Forwarded(in ProposalId id, Term term)
    {
        lock (_gate)
        {
            if (_bySequence.TryGetValue(id.Sequence, out var pending))
            {
                pending.ForwardTerm = term;
            }
        }
    }

    /// <summary>Completes a proposal as "not done", because it was rejected or never sent.</summary>
    public void Reject(in ProposalId id, RefusalReason reason, Completions completions)
    {
        lock (_gate)
        {
            if (_bySequence.TryGetValue(id.Sequence, out var pending))
            {
                Complete(pending, ProposeOutcome.NotDone(reason), completions);
            }
        }
    }

    /// <summary>
    /// Removes a waiter, which the caller must then complete. Returns false if it is already completed.
    /// </summary>
    public bool TryTake(in ProposalId id)
    {
        lock (_gate)
        {
            if (!_bySequence.TryGetValue(id.Sequence, out var pending))
            {
                return false;
            }

            Remove(pending);
            return true;
        }
    }

    /// <summary>Completes the proposals whose deadline has passed as "unknown".</summary>
    public void Advance(long tick, Completions completions)
    {
        lock (_gate)
        {
            _deadlines.Advance(tick, _scratch);
            CompleteScratchAsUnknown(completions);
        }
    }

    /// <summary>
    /// Gives up on proposals that were forwarded to the leader of an earlier term and have not appeared in our log.
    /// They complete with the outcome "unknown".
    /// </summary>
    public void ForwardsLost(Term current, Completions completions)
    {
        lock (_gate)
        {
            _deadlines.RemoveWhere(
                pending => pending.At == EntryId.Zero
                    && pending.ForwardTerm != Term.Zero
                    && pending.ForwardTerm < current,
                _scratch);
            CompleteScratchAsUnknown(completions);
        }
    }

    /// <summary>
    /// Completes as "unknown" the proposals at indexes that a snapshot replaced, since it may or may not include them.
    /// </summary>
    public void SnapshotPassed(LogIndex upTo, Completions completions)
    {
        lock (_gate)
        {
            _deadlines.RemoveWhere(
                pending => pending.At != EntryId.Zero && pending.At.Index <= upTo, _scratch);
            CompleteScratchAsUnknown(completions);
        }
    }

    /// <summary>Completes all proposals as "unknown", because the node is stopping or cannot apply entries.</summary>
    public void GiveUp(Completions completions)
    {
        lock (_gate)
        {
            _deadlines.RemoveWhere(_ => true, _scratch);
            CompleteScratchAsUnknown(completions);
        }
    }

    /// <summary>
    /// Completes the proposals in an applied batch as "done", and those whose index was taken by an entry of another
    /// term as "not done".
    /// </summary>
    public void CompleteBatch(
        ReadOnlySpan<EntryHeader> headers, ReadOnlySpan<ApplyResult> results, StateInUse state,
        Completions completions)
    {
        lock (_gate)
        {
            for (var i = 0; i < headers.Length && _bySequence.Count > 0; i++)
            {
                ref readonly var header = ref headers[i];
                if (IsOurs(header.Proposal) && _bySequence.TryGetValue(header.Proposal.Sequence, out var ours))
                {
                    results[i].Pending?.Attach(state.OpenView());
                    Complete(ours, ProposeOutcome.Done(results[i], header.Id), completions);
                }

                CompleteReplaced(header.Id, completions);
            }
        }
    }

    private void CompleteReplaced(EntryId applied, Completions completions)
    {
        _byIndex.TryGetValue(applied.Index.Value, out var placed);
        while (placed is not null)
        {
            var next = placed.NextAtSameIndex;
            if (placed.At.Term != applied.Term)
            {
                Complete(placed, ProposeOutcome.NotDone(refused: null), completions);
            }

            placed = next;
        }
    }

    private void CompleteScratchAsUnknown(Completions completions)
    {
        foreach (var pending in _scratch)
        {
            Complete(pending, ProposeOutcome.Unknown(), completions);
        }

        _scratch.Clear();
    }

    private void Complete(Pending pending, in ProposeOutcome outcome, Completions completions)
    {
        completions.Add(pending.Waiter!, outcome);
        Remove(pending);
    }

    private void Remove(Pending pending)
    {
        RemoveFromIndex(pending);
        _bySequence.Remove(pending.Sequence);
        if (pending.Slot >= 0)
        {
            _deadlines.Remove(pending);
        }

        pending.Waiter = null;
        pending.ForwardTerm = Term.Zero;
        if (_pool.Count < PooledMax)
        {
            _pool.Push(pending);
        }
    }

    // Removes a proposal from the linked list of those at its log index, if it has been given an index.
    private void RemoveFromIndex(Pending pending)
    {
        if (pending.At == EntryId.Zero)
        {
            return;
        }

        var index = pending.At.Index.Value;
        _byIndex.Remove(index, out var head);
        for (var other = head; other is not null && other != pending; other = other.NextAtSameIndex)
        {
            if (other.NextAtSameIndex == pending)
            {
                other.NextAtSameIndex = pending.NextAtSameIndex;
            }
        }

        var newHead = head == pending ? pending.NextAtSameIndex : head;
        if (newHead is not null)
        {
            _byIndex.Add(index, newHead);
        }

        pending.At = EntryId.Zero;
        pending.NextAtSameIndex = null;
    }

    private sealed class Pending : Timed<Pending>
    {
        public ulong Sequence { get; set; }

        public IProposalWaiter? Waiter { get; set; }

        public EntryId At { get; set; }

        /// <summary>
        /// Links the pending proposals that were appended at the same log index, each in a different term.
        /// </summary>
        public Pending? NextAtSameIndex { get; set; }

        public Term ForwardTerm { get; set; }
    }
}
