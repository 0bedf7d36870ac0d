using System.Buffers.Binary;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Batches lease renewals, so that many share one log entry. While two batches are in flight, new renewals wait for one
/// to complete. The wait ends at the next tick at the latest, so that a lost batch cannot block them. Owned by the node
/// loop.
/// </summary>
internal sealed class RenewalBatcher(GroupContext context, StateInUse store)
{
    // The most renewals in one log entry. A single thread notifies all of their callers, and it may be an I/O thread,
    // which must not be kept busy for long.
    private const int RenewalsMax = 512;

    // New renewals wait while this many batches are in flight. The number matches how many Raft append messages the
    // leader keeps in flight.
    private const int InFlightMax = 2;

    private readonly List<ProposalRequest> _waiting = [];
    private long _proposedTick;
    private int _inFlight;

    /// <summary>
    /// Takes the individual lease renewals out of the proposal queue. Enqueues them again as batches, unless they must
    /// wait for earlier batches to complete.
    /// </summary>
    public void Merge(Queue<ProposalRequest> proposals)
    {
        if (HasRenewal(proposals) && store.FeatureLevel >= LeaseTable.BatchLevel)
        {
            TakeRenewals(proposals);
        }

        if (_waiting.Count == 0)
        {
            return;
        }

        // While enough batches are in flight, renewals gather until the next tick or until they fill a batch.
        var isAtLimit = Volatile.Read(ref _inFlight) >= InFlightMax;
        if (isAtLimit && _proposedTick == context.Clock.Now && _waiting.Count < RenewalsMax)
        {
            return;
        }

        // A log entry has a single deadline, so batch together only renewals whose deadlines are similar.
        foreach (var renewals in _waiting.GroupBy(TimeLeftClass).SelectMany(static alike => alike.Chunk(RenewalsMax)))
        {
            Interlocked.Increment(ref _inFlight);
            proposals.Enqueue(new ProposalRequest(
                CommandCodec.ToBytes(new LeaseRenewBatchCommand(Array.ConvertAll(renewals, IdOf))),
                renewals.Min(static renewal => renewal.DeadlineTick), new Batch(this, renewals)));
        }

        _waiting.Clear();
        _proposedTick = context.Clock.Now;
    }

    /// <summary>Puts the waiting renewals back in the proposal queue, because the node is stopping.</summary>
    public void Stop(Queue<ProposalRequest> proposals)
    {
        _waiting.ForEach(proposals.Enqueue);
        _waiting.Clear();
    }

    private static bool HasRenewal(Queue<ProposalRequest> proposals)
    {
        foreach (var proposal in proposals)
        {
            if (IsRenewal(proposal))
            {
                return true;
            }
        }

        return false;
    }

    // Whether a proposal is a lease renewal that can be batched. A renewal that has a request id or is malformed is
    // proposed as a separate log entry.
    private static bool IsRenewal(ProposalRequest proposal) =>
        proposal.Command.Length == CommandFormat.HeadBytes + sizeof(long)
        && proposal.Command.Span is [CommandFormat.Version, CommandFormat.LeaseRenew, 0, ..] && IdOf(proposal) != 0;

    private static long IdOf(ProposalRequest renewal) =>
        BinaryPrimitives.ReadInt64LittleEndian(renewal.Command.Span[CommandFormat.HeadBytes..]);

    private long TimeLeftClass(ProposalRequest renewal) =>
        long.LeadingZeroCount(Math.Max(0, renewal.DeadlineTick - context.Clock.Now));

    private void TakeRenewals(Queue<ProposalRequest> proposals)
    {
        for (var left = proposals.Count; left > 0; left--)
        {
            var proposal = proposals.Dequeue();
            if (IsRenewal(proposal))
            {
                _waiting.Add(proposal);
            }
            else
            {
                proposals.Enqueue(proposal);
            }
        }
    }

    // Called when a batch completes. Posts an empty "applied" notification only to wake the node loop, which then
    // proposes the waiting renewals.
    private void OnCompleted()
    {
        Interlocked.Decrement(ref _inFlight);
        context.Inbox.PostApplied(LogIndex.Zero, batch: 0);
    }

    private sealed class Batch(RenewalBatcher batcher, ProposalRequest[] renewals) : IProposalWaiter
    {
        public bool IsBrief { get; } = Array.TrueForAll(renewals, static renewal => renewal.Waiter.IsBrief);

        public void Completed(in ProposeOutcome outcome)
        {
            batcher.OnCompleted();
            for (var at = 0; at < renewals.Length; at++)
            {
                renewals[at].Waiter.Completed(outcome.Result.Renewed is { } leases ? Of(leases[at], outcome) : outcome);
            }
        }

        private static ProposeOutcome Of(Lease lease, in ProposeOutcome batch) => ProposeOutcome.Done(
            new ApplyResult
            {
                Revision = batch.Result.Revision,
                Lease = lease,
                Error = lease.Id == 0 ? ApplyError.LeaseNotFound : ApplyError.None,
            },
            batch.At);
    }
}
