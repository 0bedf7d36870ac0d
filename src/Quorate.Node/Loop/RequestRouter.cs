using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Tracks proposals and reads until they have an outcome. It validates proposals, registers their completion callbacks,
/// forwards them to the leader, and detects when a forwarded proposal is lost. Owned by the node loop.
/// </summary>
internal sealed class RequestRouter
{
    private const long NotScheduled = long.MaxValue;

    private const int ProposalBytesPerCall = 1024 * 1024;
    private const int Few = 2;
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly GroupWaiters _waiters;
    private readonly Membership _membership;
    private readonly StateInUse _store;
    private readonly GroupWriter _log;
    private readonly GroupLink _link;
    private readonly RenewalBatcher _renewals;
    private readonly List<ProposalHeader> _headers = [];
    private readonly List<ReadOnlyMemory<byte>> _payloads = [];
    private long _forwardsCheckTick = NotScheduled;
    private Term _termSeen;
    private long? _noSpaceSince;

    public RequestRouter(
        GroupContext context, CoreView core, GroupWaiters waiters, Membership membership, StateInUse store,
        GroupWriter log, GroupLink link)
    {
        _context = context;
        _core = core;
        _waiters = waiters;
        _membership = membership;
        _store = store;
        _log = log;
        _link = link;
        _renewals = new RenewalBatcher(context, store);
        _termSeen = core.Term;
    }

    /// <summary>Whether more than two proposals and reads are pending, which suggests several active clients.</summary>
    public bool HasManyPending => _waiters.Proposals.Count + _waiters.Reads.Count > Few;

    /// <summary>Whether no request is pending.</summary>
    public bool IsIdle => _waiters.Proposals.Count + _waiters.Reads.Count == 0;

    /// <summary>The headers of the current batch of proposals.</summary>
    public IReadOnlyList<ProposalHeader> Headers => _headers;

    /// <summary>The commands of the current batch.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Payloads => _payloads;

    /// <summary>Whether the commands of the current batch are urgent. Either all of them are, or none.</summary>
    public bool IsUrgent { get; private set; }

    /// <inheritdoc cref="RenewalBatcher.Merge"/>
    public void MergeRenewals(Queue<ProposalRequest> proposals) => _renewals.Merge(proposals);

    /// <summary>
    /// Validates queued proposals, registers their waiters and collects one batch for the core. Returns false if none
    /// remain. Report the core's result to <see cref="Proposed"/> before the next call.
    /// </summary>
    public bool TryGather(Queue<ProposalRequest> asked)
    {
        _headers.Clear();
        _payloads.Clear();
        var bytes = 0;
        while (asked.TryPeek(out var proposal) && (_headers.Count == 0 || FitsInBatch(proposal, bytes)))
        {
            asked.Dequeue();
            if (ValidateBeforeProposing(proposal) is { } rejection)
            {
                _context.Completions.Add(proposal.Waiter, ProposeOutcome.NotDone(rejection));
                continue;
            }

            var id = _waiters.Proposals.Add(proposal.Waiter, proposal.DeadlineTick);
            _headers.Add(new ProposalHeader(id, EntryKind.Command, EntryRecord.SizeOf(proposal.Command.Length)));
            _payloads.Add(proposal.Command);
            bytes += proposal.Command.Length;
            IsUrgent = proposal.IsUrgent;
        }

        return _headers.Count > 0;
    }

    /// <summary>Handles the core's result for the last batch: appended, to be forwarded, or rejected.</summary>
    public void Proposed(in StepOutcome outcome)
    {
        if (outcome.Refused is { } reason)
        {
            RejectAll(_membership.Explain(reason));
        }
        else if (outcome.ForwardTo != NodeId.None)
        {
            Forward(outcome.ForwardTo);
        }
        else
        {
            for (var i = 0; i < outcome.Count; i++)
            {
                _waiters.Proposals.Placed(_headers[i].Id, new EntryId(outcome.Term, outcome.First + i));
            }
        }
    }

    /// <summary>
    /// Finds the proposals that this member forwarded among the leader's entries, and records their log positions.
    /// </summary>
    public void Placed(IReadOnlyList<EntryHeader> entries, in StepOutcome taken)
    {
        for (var i = taken.Skipped; i < taken.Skipped + taken.Count; i++)
        {
            var entry = entries[i];
            if (_waiters.Proposals.IsOurs(entry.Proposal))
            {
                _membership.Placed(entry);
                _waiters.Proposals.Placed(entry.Proposal, entry.Id);
            }
        }
    }

    /// <summary>Batches the queued reads into one read index request.</summary>
    public bool TryBeginReads(Queue<ReadRequest> asked, out ReadId readId)
    {
        readId = default;
        if (asked.Count == 0)
        {
            return false;
        }

        var rejection = _membership.ReadRejection;
        if (rejection is null && _waiters.Reads.TryBegin(asked, out readId))
        {
            return true;
        }

        RejectReads(asked, rejection ?? RefusalReason.Overloaded);
        asked.Clear();
        return false;
    }

    /// <summary>Expires requests, and checks for lost forwarded proposals and a full disk.</summary>
    public void Tick()
    {
        _waiters.Proposals.Advance(_context.Clock.Now, _context.Completions);
        _waiters.Reads.Advance(_context.Clock.Now, _context.Completions);
        WatchForLostForwards();
        WatchForSpace();
    }

    /// <summary>
    /// Called at the end of a node loop iteration. If this member has been removed, fails the pending requests, because
    /// the member will never learn their outcomes.
    /// </summary>
    public void EndTurn()
    {
        if (_membership.HasLeft)
        {
            FailPendingRequests(RefusalReason.Removed);
        }
    }

    /// <summary>Handles the core's response to a read index request.</summary>
    public void OnReadIndex(in ReadAnswer read)
    {
        if (read.Refused is { } reason)
        {
            _waiters.Reads.Rejected(read.Id, _membership.Explain(reason), _context.Completions);
        }
        else
        {
            _waiters.Reads.Confirmed(read.Id, read.Index, _context.Completions);
        }
    }

    /// <summary>Completes forwarded proposals that the leader has rejected.</summary>
    public void Rejected(Message.ProposalsRefused rejected)
    {
        foreach (var id in rejected.Proposals)
        {
            if (_waiters.Proposals.IsOurs(id))
            {
                _waiters.Proposals.Reject(id, rejected.Reason, _context.Completions);
            }
        }
    }

    /// <summary>Called when a snapshot replaces the log up to this index.</summary>
    public void SnapshotPassed(LogIndex upTo) => _waiters.Proposals.SnapshotPassed(upTo, _context.Completions);

    /// <summary>Rejects requests that were still queued when the node stopped.</summary>
    public void Reject(Queue<ProposalRequest> proposals, Queue<ReadRequest> reads)
    {
        _renewals.Stop(proposals);
        while (proposals.TryDequeue(out var proposal))
        {
            _context.Completions.Add(proposal.Waiter, ProposeOutcome.NotDone(RefusalReason.ShuttingDown));
        }

        RejectReads(reads, RefusalReason.ShuttingDown);
        reads.Clear();
    }

    /// <summary>Completes all pending requests, because the node is stopping.</summary>
    public void Stop()
    {
        _waiters.Proposals.GiveUp(_context.Completions);
        _waiters.Reads.Stopped(_context.Completions);
    }

    /// <inheritdoc/>
    public override string ToString() =>
        $"{_waiters.Proposals.Count} proposals and {_waiters.Reads.Count} reads wait";

    private bool FitsInBatch(in ProposalRequest proposal, int batchBytes) =>
        proposal.IsUrgent == IsUrgent && batchBytes + proposal.Command.Length <= ProposalBytesPerCall;

    private RefusalReason? ValidateBeforeProposing(in ProposalRequest proposal)
    {
        if (_membership.ProposalRejection is { } why)
        {
            return why;
        }

        if (_log.NoSpace)
        {
            return RefusalReason.NoSpace;
        }

        // Only the proposing member checks that the cluster's feature level allows the command. That is enough: the
        // level never decreases, and every member applies the entry that raised it before this command.
        if (!_store.Allows(proposal.Command.Span))
        {
            return RefusalReason.FeatureLevel;
        }

        // Reject an entry that is too large for an older member to receive: replication to it would stall forever.
        if (proposal.Command.Length > PeerFrame.SmallFrameCommandBytesMax
            && _link.NeedsSmallFrames(_core.Config.Config))
        {
            return RefusalReason.FeatureLevel;
        }

        // A proposal whose deadline has passed has waited too long in the queue.
        return proposal.DeadlineTick <= _context.Clock.Now ? RefusalReason.Overloaded : null;
    }

    private void Forward(NodeId leader)
    {
        var forward = new Message.ForwardedProposals(_context.Self, leader, _core.Term, _headers.ToArray());
        if (!_link.SendForward(forward, _payloads))
        {
            // Nothing was sent, so the proposals can never commit and it is safe to report them as rejected.
            RejectAll(_link.IsUp(leader) ? RefusalReason.Overloaded : _membership.Explain(RefusalReason.NoLeader));
            return;
        }

        foreach (var header in _headers)
        {
            _waiters.Proposals.Forwarded(header.Id, _core.Term);
        }
    }

    private void RejectAll(RefusalReason reason)
    {
        foreach (var header in _headers)
        {
            _waiters.Proposals.Reject(header.Id, reason, _context.Completions);
        }
    }

    private void RejectReads(IEnumerable<ReadRequest> reads, RefusalReason why)
    {
        foreach (var read in reads)
        {
            _context.Completions.Add(read.Waiter, new ReadOutcome(Confirmed: false, why, LogIndex.Zero));
        }
    }

    // Fails the pending requests once the log has been out of disk space for an election timeout. They would otherwise
    // time out, because this member cannot apply entries that it cannot store, even if they commit.
    private void WatchForSpace()
    {
        if (!_log.NoSpace)
        {
            _noSpaceSince = null;
            return;
        }

        _noSpaceSince ??= _context.Clock.Now;
        if (_context.Clock.Now - _noSpaceSince >= _context.Options.ElectionTicks)
        {
            FailPendingRequests(RefusalReason.NoSpace);
        }
    }

    // Fails the proposals and reads that wait for entries to be applied, when this member cannot apply any more.
    private void FailPendingRequests(RefusalReason why)
    {
        _waiters.Proposals.GiveUp(_context.Completions);
        _waiters.Reads.RejectUnapplied(why, _context.Completions);
    }

    // After a leader change, a proposal that was forwarded to the old leader may never reach our log. Wait one election
    // timeout for such proposals, then report their outcome as "unknown". Shorten the wait once our log has an entry of
    // the new term, because no entry from the old leader can follow that one.
    private void WatchForLostForwards()
    {
        var now = _context.Clock.Now;
        if (_core.Term > _termSeen)
        {
            _termSeen = _core.Term;
            _forwardsCheckTick = now + _context.Options.ElectionTicks;
        }

        if (_forwardsCheckTick != NotScheduled && _core.Last.Term == _termSeen)
        {
            var grace = _context.Options.ForwardGrace ?? _context.Options.HeartbeatInterval;
            _forwardsCheckTick = Math.Min(_forwardsCheckTick, now + _context.Options.Ticks(grace));
        }

        if (now >= _forwardsCheckTick)
        {
            _forwardsCheckTick = NotScheduled;
            _waiters.Proposals.ForwardsLost(_termSeen, _context.Completions);
        }
    }
}
