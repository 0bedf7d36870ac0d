using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Queues membership changes that are not in the log yet: those of local callers and, on the leader, those that other
/// members forwarded. Owned by the node loop.
/// </summary>
/// <remarks>
/// Invariants: a change is forwarded once, to one leader. The leader probes the target address before it proposes, and
/// confirms its leadership with a quorum before it reports a no-op. A change that is still queued at its deadline is
/// rejected and never takes effect. Each caller completes exactly once: through the proposal table if the change
/// reached the log, or from here if it was rejected or a no-op.
/// </remarks>
internal sealed class ChangeQueue
{
    private const int WaitingMax = 64;
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly ProposalTable _proposals;
    private readonly PeerHub _hub;
    private readonly GroupLink _link;
    private readonly MembershipState _membership;
    private readonly IRandomSource _random;
    private readonly List<PendingChange> _waiting = [];
    private readonly List<ChangeTicket> _tickets = [];
    private PendingChange? _proposed;
    private int _at;
    private ulong _lastToken;

    public ChangeQueue(
        GroupContext context, CoreView core, ProposalTable proposals, PeerHub hub, GroupLink link,
        MembershipState membership, IRandomSource random)
    {
        _context = context;
        _core = core;
        _proposals = proposals;
        _hub = hub;
        _link = link;
        _membership = membership;
        _random = random;
    }

    /// <summary>Whether this node is adding a member, in which case it must not join another cluster itself.</summary>
    public bool IsInviting => _waiting.Exists(pending => pending.ProbeId != 0 || pending.Found is not null);

    public bool IsEmpty => _waiting.Count == 0;

    private NodeId Self => _context.Self;

    private long Now => _context.Clock.Now;

    /// <summary>Queues a change from a local caller.</summary>
    public void Ask(MemberChange change, bool force, long deadlineTick, IChangeWaiter waiter)
    {
        var ticket = new ChangeTicket(change, waiter);

        // Two deadlines apply. While the change waits in this queue, it times out at deadlineTick. Once it is forwarded
        // or proposed, _proposals times it out instead, one election timeout after deadlineTick.
        ticket.Proposal = _proposals.Add(ticket, deadlineTick + _context.Options.ElectionTicks);
        _tickets.RemoveAll(other => other.IsCompleted);
        _tickets.Add(ticket);
        EnqueueOrReject(new PendingChange(ticket.Proposal, Self, change, force, deadlineTick) { Ticket = ticket });
    }

    /// <summary>Queues a change that a peer forwarded. Duplicates are already filtered out.</summary>
    public void Requested(NodeId from, ChangeRequest request)
    {
        // Time out slightly before the forwarding member does, so that it receives the reason for the rejection before
        // its own deadline.
        var ticks = _context.Options.Ticks(TimeSpan.FromMilliseconds(request.TimeoutMs));
        var deadline = Now + ticks - Math.Min(ticks / 4, _context.Options.ElectionTicks);
        EnqueueOrReject(new PendingChange(request.Proposal, from, request.Change, request.Force, deadline));
    }

    /// <summary>Handles the leader's response to a forwarded change.</summary>
    public void OnResponse(ChangeAnswer answer)
    {
        if (_tickets.Find(ticket => ticket.Proposal == answer.Proposal) is not { IsCompleted: false } ticket)
        {
            return;
        }

        ticket.Member = answer.Member;

        // A change that the leader has appended (Taken) needs no case. It completes when its entry is applied.
        switch (answer.Verdict)
        {
            case ChangeVerdict.NothingToDo:
                Complete(ticket, ChangeOutcome.Done(answer.Member));
                break;
            case ChangeVerdict.Refused:
                Complete(ticket, ChangeOutcome.NotDone(answer.Refused!.Value, answer.Words));
                break;
        }
    }

    /// <summary>
    /// Called when a membership change that we forwarded appears in our log. Finds out from the entry which member was
    /// changed, because the leader's response with that member's id may never arrive.
    /// </summary>
    public void Placed(in EntryHeader entry)
    {
        var proposal = entry.Proposal;
        if (entry.Kind != EntryKind.ConfigChange
            || _tickets.Find(ticket => ticket.Proposal == proposal) is not { IsCompleted: false } ticket)
        {
            return;
        }

        var before = Roster.Of(_core.ConfigAt(entry.Id.Index.Previous).Config);
        var changed = Roster.Of(_core.ConfigAt(entry.Id.Index).Config).FindChanged(before);
        ticket.Member = MemberChanger.Subject(ticket.Change) ?? changed?.Id ?? NodeId.None;
    }

    /// <summary>Handles the result of an address probe. Returns false if this queue did not start it.</summary>
    public bool InquiryEnded(ulong token, in InquiryResult result)
    {
        if (_waiting.Find(pending => pending.ProbeId == token) is not { } pending)
        {
            return false;
        }

        pending.ProbeId = 0;
        if (result.Found is { } found)
        {
            pending.Found = found;
            _context.Facts.Reached(found, MsOf(Now - pending.AskedAt), _context.Options.HeartbeatInterval);
            return true;
        }

        var why = result.IsOtherProtocol ? ChangeRefusal.OtherProtocol : ChangeRefusal.Unreachable;
        var url = pending.Urls[pending.UrlAt];
        pending.UrlAt++;
        if (pending.UrlAt < pending.Urls.Count)
        {
            // The next step probes the next URL.
            return true;
        }

        Reject(pending, why, result.IsOtherProtocol
            ? result.Why
            : $"no node responds at {url} ({result.Why}); start the node first, or correct the address");
        return true;
    }

    /// <summary>
    /// Called when a quorum confirms that this member was still the leader after the change was requested.
    /// </summary>
    public void Confirmed(ProposalId proposal)
    {
        if (_waiting.Find(pending => pending.Proposal == proposal) is { } pending)
        {
            pending.IsLeadConfirmed = true;
        }
    }

    /// <summary>
    /// Returns the next queued change that can be proposed, in request order. Each call resumes where the last one
    /// stopped, so call it until it returns null to complete one pass over the queue.
    /// </summary>
    public ConfigProposal? NextProposal()
    {
        while (_at < _waiting.Count)
        {
            var pending = _waiting[_at];
            if (StepOne(pending) is { } target)
            {
                _proposed = pending;
                return new ConfigProposal(pending.Proposal, target, pending.Force);
            }

            AdvancePast(pending);
        }

        _at = 0;
        return null;
    }

    /// <summary>Handles the core's result for the last proposal from <see cref="NextProposal"/>.</summary>
    public void Proposed(in ConfigOutcome outcome)
    {
        var pending = _proposed!;
        switch (outcome.Refused)
        {
            case null:
                Conclude(pending, ChangeVerdict.Taken, outcome.Entry);
                break;
            case ConfigRefusal.LastVoter:
                Reject(pending, ChangeRefusal.LastVoter, "cannot remove the last voter");
                break;
            case ConfigRefusal.WouldLoseQuorum:
                Reject(
                    pending, ChangeRefusal.WouldLoseQuorum,
                    "the cluster would lose quorum, because too few of the remaining voters are connected; bring them "
                    + "back first, or remove the unreachable ones; a forced change would stop the cluster");
                break;
            case ConfigRefusal.NotALearner or ConfigRefusal.StillAVoter:
                const string Why = "only a learner can be promoted, and a voter cannot be demoted";
                Reject(pending, ChangeRefusal.NotALearner, Why);
                break;

            // The change stays queued, and is proposed again until its deadline.
            case { } temporary:
                pending.WaitReason = Explain(temporary);
                break;
        }

        _proposed = null;
        AdvancePast(pending);
    }

    /// <summary>Rejects all queued changes.</summary>
    public void RejectAll(ChangeRefusal why, string words)
    {
        while (_waiting.Count > 0)
        {
            Reject(_waiting[0], why, words);
        }
    }

    /// <summary>Returns a unique id for an address probe.</summary>
    public ulong NextToken() => ++_lastToken;

    /// <inheritdoc/>
    public override string ToString() => $"{_waiting.Count} changes wait, {_tickets.Count} callers";

    private static (ChangeRefusal Why, string Words) Explain(ConfigRefusal rejected) => rejected switch
    {
        ConfigRefusal.ChangeUnderWay =>
            (ChangeRefusal.ChangeUnderWay, "another membership change is still in progress; try again"),
        ConfigRefusal.NotCaughtUp => (
            ChangeRefusal.NotCaughtUp, "the member has not caught up with the leader; try again"),
        ConfigRefusal.Overloaded =>
            (ChangeRefusal.Overloaded, "too many requests are waiting to be written, committed or applied; try again"),
        ConfigRefusal.NotLeader => (ChangeRefusal.NoLeader, "the leader changed; try again"),
        _ => (ChangeRefusal.NotReady, "the leader was just elected or is transferring leadership; try again"),
    };

    private void EnqueueOrReject(PendingChange pending)
    {
        _waiting.Add(pending);
        if (pending.Change.FindFault() is { } fault)
        {
            Reject(pending, ChangeRefusal.Invalid, fault);
        }
        else if (_waiting.Count > WaitingMax)
        {
            Reject(pending, ChangeRefusal.Overloaded, "too many membership changes are pending; try again");
        }
    }

    // Advances the queue position (_at) past the given change. If that change was just removed from the queue, the
    // position already points to the next one.
    private void AdvancePast(PendingChange pending)
    {
        if (_at < _waiting.Count && ReferenceEquals(_waiting[_at], pending))
        {
            _at++;
        }
    }

    // Advances one change, and returns the configuration to propose, if any. Requester is the member whose caller asked
    // for it, and only that member forwards it.
    private ClusterConfig? StepOne(PendingChange pending)
    {
        if (pending.Ticket is { IsCompleted: true })
        {
            // The caller already has an outcome, such as a timeout.
            _waiting.Remove(pending);
        }
        else if (Now >= pending.DeadlineTick)
        {
            Reject(pending, pending.WaitReason.Why, pending.WaitReason.Words);
        }
        else if (_core.Leader == Self)
        {
            return PlanAsLeader(pending);
        }
        else if (pending.Requester != Self)
        {
            Reject(pending, ChangeRefusal.NoLeader, $"\"{_context.Identity.Name}\" is no longer the leader");
        }
        else
        {
            Forward(pending);
        }

        return null;
    }

    // Sends a local caller's change to the leader. It stays queued while there is no leader or it cannot be sent yet.
    private void Forward(PendingChange pending)
    {
        if (_context.Identity.ClusterId == UInt128.Zero)
        {
            Reject(pending, ChangeRefusal.Unconfigured, "this node is not a member of a cluster yet");
        }
        else if (_membership.State == NodeState.Removed)
        {
            Reject(pending, ChangeRefusal.Removed, "this node was removed from its cluster");
        }
        else if (_core.Leader == NodeId.None)
        {
            pending.WaitReason = (ChangeRefusal.NoLeader, _core.Config.Config.Voters.IsEmpty
                ? "this node is joining a cluster and has not heard from the leader yet"
                : "no leader; an election may be in progress");
            if (pending.Change is MemberChange.Update moved)
            {
                // Dial the member's new address even though the update cannot be proposed yet. If many members have
                // changed address, there may be no leader until they reconnect.
                _hub.Hint(moved.Member, moved.PeerUrls);
            }
        }
        else if (IsFirstToForward(pending)
            && _link.SendChange(_core.Leader, pending.ToRequest(MsOf(pending.DeadlineTick - Now))))
        {
            // The leader may now commit the change, so this queue must no longer reject it. The outcome comes from the
            // leader's response or from the log.
            _proposals.Forwarded(pending.Proposal, _core.Term);
            _waiting.Remove(pending);
        }
    }

    // Whether this is the oldest queued change from a local caller. Only that one may be forwarded, because the leader
    // drops changes that arrive out of order. If a full send buffer delays it, the later changes wait too.
    private bool IsFirstToForward(PendingChange pending) => _waiting.Find(other => other.Requester == Self) == pending;

    // Advances a change on the leader. Returns the configuration to propose, or null if the change waits or has ended.
    private ClusterConfig? PlanAsLeader(PendingChange pending)
    {
        var awaitsProbe = pending.Found is null && ProbeIfNeeded(pending);
        if (awaitsProbe)
        {
            return null;
        }

        // Plan only against a committed configuration. An uncommitted one may still be undone, and a response of
        // "nothing to do" would then be wrong.
        if (_core.IsChanging)
        {
            pending.WaitReason = Explain(ConfigRefusal.ChangeUnderWay);
            return null;
        }

        var changer = new MemberChanger(_context.Identity.ClusterId, _core.Config.Config)
        {
            LevelInForce = _membership.FeatureLevel,
            ClientUrl = TypedCommand.ClientUrlOf(_context.Options),
        };
        if (pending.NewId == NodeId.None)
        {
            pending.NewId = PickUnusedId();
        }

        var plan = changer.Plan(pending.Change, pending.Found, pending.NewId);
        pending.Member = plan.Member;
        if (plan.Rejected is { } rejected)
        {
            Reject(pending, rejected, plan.Words);
        }
        else if (plan.Target is null && PollLeadConfirmation(pending))
        {
            Conclude(pending, ChangeVerdict.NothingToDo, EntryId.Zero);
        }

        return plan.Target;
    }

    // A new or moved node must respond before anything is proposed, so that a wrong address does no harm. A forced
    // update skips this, to allow etcd's procedure: update the member's URLs first, then restart it.
    // Returns whether the change must wait for a probe.
    private bool ProbeIfNeeded(PendingChange pending)
    {
        if (pending is { Force: true, Change: MemberChange.Update })
        {
            return false;
        }

        if (pending.Urls.Count == 0)
        {
            pending.Urls = MemberChanger.UrlsToReach(pending.Change, Roster.Of(_core.Config.Config));
            if (pending.Urls.Count == 0)
            {
                return false;
            }

            pending.WaitReason =
                (ChangeRefusal.Unreachable, $"timed out waiting for a response from {string.Join(',', pending.Urls)}");
        }

        var isProbing = pending.ProbeId != 0;
        if (!isProbing)
        {
            pending.ProbeId = NextToken();
            pending.AskedAt = Now;
            _hub.Inquire(pending.Urls[pending.UrlAt], pending.ProbeId);
        }

        return true;
    }

    // Before the leader reports a change as a no-op, a quorum must confirm that it still led after the request arrived,
    // as for a linearizable read. Otherwise a deposed leader could respond from a stale configuration.
    private bool PollLeadConfirmation(PendingChange pending)
    {
        if (!pending.IsLeadConfirmed && Now >= pending.ConfirmAgainAt)
        {
            pending.ConfirmAgainAt = Now + _context.Options.ElectionTicks;
            pending.WaitReason =
                (ChangeRefusal.NoLeader, "the leader cannot reach a majority of the voters; try again");
            _context.Inbox.TryPost(new ReadRequest(
                pending.DeadlineTick, new LeadWaiter(_context.Inbox, pending.Proposal)));
        }

        return pending.IsLeadConfirmed;
    }

    // Dequeues a change that was appended (Taken) or is a no-op. A change without a ticket was forwarded by a peer.
    private void Conclude(PendingChange pending, ChangeVerdict verdict, EntryId entry)
    {
        _waiting.Remove(pending);
        if (pending.Ticket is not { } ticket)
        {
            _link.SendChangeAnswer(
                pending.Requester, new ChangeAnswer(pending.Proposal, verdict, null, pending.Member, ""));
            return;
        }

        ticket.Member = pending.Member;
        if (verdict == ChangeVerdict.Taken)
        {
            _proposals.Placed(pending.Proposal, entry);
        }
        else
        {
            Complete(ticket, ChangeOutcome.Done(pending.Member));
        }
    }

    private void Reject(PendingChange pending, ChangeRefusal why, string words)
    {
        _waiting.Remove(pending);
        if (pending.Ticket is { } ticket)
        {
            Complete(ticket, ChangeOutcome.NotDone(why, words));
        }
        else
        {
            _link.SendChangeAnswer(
                pending.Requester,
                new ChangeAnswer(pending.Proposal, ChangeVerdict.Refused, why, NodeId.None, words));
        }
    }

    private void Complete(ChangeTicket ticket, in ChangeOutcome outcome)
    {
        if (_proposals.TryTake(ticket.Proposal))
        {
            _tickets.Remove(ticket);
            _context.Completions.Add(ticket.Waiter, outcome);
        }
    }

    private uint MsOf(long ticks) =>
        (uint)Math.Clamp(ticks * _context.Options.TickInterval.TotalMilliseconds, 1, uint.MaxValue);

    // Waits for a quorum to confirm leadership. It may complete on any thread, so it posts the result to the node loop.
    private sealed class LeadWaiter(Inbox inbox, ProposalId change) : IReadWaiter
    {
        public void Completed(in ReadOutcome outcome)
        {
            if (outcome.Confirmed)
            {
                inbox.Post(new NodeInput.LeadConfirmed(change));
            }
        }
    }

    // Picks a random member id that no current or removed member has.
    private NodeId PickUnusedId()
    {
        var roster = Roster.Of(_core.Config.Config);
        while (true)
        {
            var id = new NodeId(_random.Next());
            if (id != NodeId.None && roster.Find(id) is null && !roster.Removed.Contains(id))
            {
                return id;
            }
        }
    }
}
