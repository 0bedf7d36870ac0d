namespace Quorate.Raft;

/// <summary>Handles local and forwarded proposals. The leader appends or rejects each exactly once.</summary>
public sealed partial class RaftCore
{
    // Small batches may exceed a backlog limit by a quarter, so that one client's large values do not block other
    // clients' small writes. A batch is small if it is below 1/1024 of the limit, so at least 256 fit in that headroom.
    private const int HeadroomDivisor = 4;
    private const int SmallBatchDivisor = 1024;

    /// <summary>
    /// Submits local proposals. The whole batch is appended (on a leader), marked for forwarding (on a follower), or
    /// rejected.
    /// </summary>
    public StepOutcome Propose(IReadOnlyList<ProposalHeader> proposals) => Submit(proposals, isUrgent: false);

    /// <summary>
    /// Like <see cref="Propose"/>, but a leader appends urgent proposals even if its backlog is full. The caller must
    /// keep those few and small.
    /// </summary>
    internal StepOutcome Submit(IReadOnlyList<ProposalHeader> proposals, bool isUrgent)
    {
        ArgumentNullException.ThrowIfNull(proposals);
        foreach (var proposal in proposals)
        {
            if (proposal.Kind != EntryKind.Command)
            {
                throw new ArgumentException("Every proposal must be a command.", nameof(proposals));
            }
        }

        if (_role is RoleState.Leader leader)
        {
            if (CheckCanAppend(leader, proposals, isUrgent) is { } why)
            {
                return StepOutcome.None with { Refused = why };
            }

            return AppendProposals(proposals, skipped: 0);
        }

        return LeaderId != NodeId.None
            ? StepOutcome.None with { ForwardTo = LeaderId }
            : StepOutcome.None with { Refused = NoLeaderReason };
    }

    /// <summary>
    /// Rejects forwarded proposals because the node's queue is full, and notifies the sender that they were not
    /// applied. The proposals are still recorded as seen, in order. Otherwise, a duplicate message could get them
    /// applied after all.
    /// </summary>
    public void RefuseForwards(Message.ForwardedProposals request)
    {
        ArgumentNullException.ThrowIfNull(request);
        HandleForwards(request, RefusalReason.Overloaded);
    }

    private RefusalReason NoLeaderReason =>
        _log.Config.Voters.IsEmpty ? RefusalReason.Unconfigured : RefusalReason.NoLeader;

    private RefusalReason? CheckCanAppend(
        RoleState.Leader leader, IReadOnlyList<ProposalHeader>? proposals = null, bool isUrgent = false)
    {
        var isTransferring = leader.StallTransferStartedAt != 0 || leader.Transfer is not null;
        if (isTransferring)
        {
            return RefusalReason.Transferring;
        }

        var unpersisted = _log.BytesBetween(_writes.Persisted, _log.LastIndex);
        var unapplied = _log.BytesBetween(_applied, _log.LastIndex);
        var isOverloaded = IsOverLimit(unpersisted, _options.UnpersistedBytesMax, proposals)
            || IsOverLimit(unapplied, _options.UnappliedBytesMax, proposals);
        return isOverloaded && !isUrgent ? RefusalReason.Overloaded : null;
    }

    // Whether the backlog of unpersisted or unapplied bytes is too large to accept these proposals.
    private static bool IsOverLimit(long bytes, long limit, IReadOnlyList<ProposalHeader>? proposals)
    {
        if (bytes < limit)
        {
            return false;
        }

        if (proposals is null || bytes - limit >= limit / HeadroomDivisor)
        {
            return true;
        }

        var batchBytes = proposals.Sum(static proposal => (long)proposal.Length);
        return batchBytes >= limit / SmallBatchDivisor;
    }

    private StepOutcome AppendProposals(IReadOnlyList<ProposalHeader> proposals, int skipped)
    {
        var first = _log.LastIndex.Next;
        var term = _hard.Term;
        for (var i = skipped; i < proposals.Count; i++)
        {
            var proposal = proposals[i];
            var id = new EntryId(term, _log.LastIndex.Next);
            AppendToLog(new EntryHeader(id, proposal.Kind, proposal.Id, proposal.Length));
        }

        return new StepOutcome(skipped, first, proposals.Count - skipped, term, null, NodeId.None);
    }

    // Appends or rejects the proposals that another member forwarded. `rejected` is set if the node is overloaded.
    private StepOutcome HandleForwards(Message.ForwardedProposals request, RefusalReason? rejected)
    {
        var proposals = request.Proposals;
        if (FindFault(request) is { } fault)
        {
            Reject(request, fault);
            return StepOutcome.None;
        }

        // The first `seen` proposals may already have been appended, so they are dropped without a rejection.
        var seen = proposals.Count == 0 ? 0 : _forwards.CountSeenAndRecord(proposals);
        if (seen > 0)
        {
            Report(new RaftFact.ProposalsDropped(request.From, seen));
        }

        if (seen == proposals.Count)
        {
            return StepOutcome.None;
        }

        if (_role is not RoleState.Leader leader)
        {
            SendProposalsRefused(request, seen, RefusalReason.NotLeader);
            return StepOutcome.None;
        }

        var why = rejected ?? CheckCanAppend(leader, proposals);
        if (why is null)
        {
            return AppendProposals(proposals, skipped: seen);
        }

        SendProposalsRefused(request, seen, why.Value);
        return StepOutcome.None;
    }

    private void SendProposalsRefused(Message.ForwardedProposals request, int skipped, RefusalReason why)
    {
        var rejected = new ProposalId[request.Proposals.Count - skipped];
        for (var i = 0; i < rejected.Length; i++)
        {
            rejected[i] = request.Proposals[skipped + i].Id;
        }

        SendNow(new Message.ProposalsRefused(_self, request.From, _hard.Term, rejected, why));
    }

    // Returns why a request is malformed, or null. Duplicates are detected by sequence number, so the proposals must
    // come in order from one process of the sender, which the boot nonce identifies.
    private static string? FindFault(Message.ForwardedProposals request)
    {
        for (var i = 0; i < request.Proposals.Count; i++)
        {
            var proposal = request.Proposals[i];
            var first = request.Proposals[0].Id;
            if (proposal.Kind != EntryKind.Command || proposal.Length < 0)
            {
                return $"proposal {proposal.Id} is not a command";
            }

            if (proposal.Id.Member != request.From || proposal.Id.BootNonce != first.BootNonce)
            {
                return $"proposal {proposal.Id} belongs to another member";
            }

            // Sequence numbers start at 1.
            if (proposal.Id.Sequence == 0 || (i > 0 && proposal.Id.Sequence <= request.Proposals[i - 1].Id.Sequence))
            {
                return $"proposal {proposal.Id} is out of order";
            }
        }

        return null;
    }
}
