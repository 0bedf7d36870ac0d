using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Changes of the members that were asked for and are in no log yet: those of our own callers and, on a leader, those
/// that other members passed on. Owned by the node loop.
/// </summary>
/// <remarks>
/// Rules: a change is passed on to one leader, once. A leader asks the address in question before it proposes, and a
/// quorum before it says that there is nothing to do. A change
/// that still waits for its turn at its deadline is refused, and was certainly not done. A caller is told exactly once:
/// by the table of proposals, when the log has decided; or from here, when the change was refused or there was nothing
/// to do.
/// </remarks>
internal sealed class ChangeQueue
{
    private const int WaitingMax = 64;
    private readonly GroupContext _context;
    private readonly CoreView _core;
    private readonly ProposalTable _proposals;
    private readonly PeerHub _hub;
    private readonly GroupLink _link;
    private readonly MembershipState _standing;
    private readonly IRandomSource _random;
    private readonly List<PendingChange> _waiting = [];
    private readonly List<ChangeTicket> _tickets = [];
    private PendingChange? _proposed;
    private int _at;
    private ulong _lastToken;

    /// <param name="context">What the owners of the group share.</param>
    /// <param name="core">The core as it can be seen.</param>
    /// <param name="proposals">Where callers wait while the log decides.</param>
    /// <param name="hub">Asks who is at an address.</param>
    /// <param name="link">Takes changes to the leader, and answers back.</param>
    /// <param name="standing">What this node is to a cluster.</param>
    /// <param name="random">Draws the ids of new members.</param>
    public ChangeQueue(
        GroupContext context, CoreView core, ProposalTable proposals, PeerHub hub, GroupLink link,
        MembershipState standing, IRandomSource random)
    {
        _context = context;
        _core = core;
        _proposals = proposals;
        _hub = hub;
        _link = link;
        _standing = standing;
        _random = random;
    }

    /// <summary>Whether somebody is being asked to join, so that this node itself may not.</summary>
    public bool IsInviting => _waiting.Exists(pending => pending.Token != 0 || pending.Found is not null);

    private NodeId Self => _context.Self;

    private long Now => _context.Clock.Now;

    /// <summary>A caller of this node asks.</summary>
    public void Ask(MemberChange change, bool force, long deadlineTick, IChangeWaiter waiter)
    {
        var ticket = new ChangeTicket(change, waiter);

        // While the change waits here, this queue keeps its deadline. The later one of the table is for a change that
        // was passed on or proposed.
        ticket.Proposal = _proposals.Add(ticket, deadlineTick + _context.Options.ElectionTicks);
        _tickets.RemoveAll(other => other.IsTold);
        _tickets.Add(ticket);
        Take(new PendingChange(ticket.Proposal, Self, change, force, deadlineTick) { Ticket = ticket });
    }

    /// <summary>A member passes on what it was asked, for the first time.</summary>
    public void Requested(NodeId from, ChangeRequest request)
    {
        // The leader gives up a little before the member that asked, so that its refusal, with its reason, arrives in
        // time.
        var ticks = _context.Options.Ticks(TimeSpan.FromMilliseconds(request.TimeoutMs));
        var deadline = Now + ticks - Math.Min(ticks / 4, _context.Options.ElectionTicks);
        Take(new PendingChange(request.Proposal, from, request.Change, request.Force, deadline));
    }

    /// <summary>The leader answers what we passed on.</summary>
    public void Answered(ChangeAnswer answer)
    {
        if (_tickets.Find(ticket => ticket.Proposal == answer.Proposal) is not { IsTold: false } ticket)
        {
            return;
        }

        ticket.Member = answer.Member;
        switch (answer.Verdict)
        {
            case ChangeVerdict.NothingToDo:
                Tell(ticket, ChangeOutcome.Done(answer.Member));
                break;
            case ChangeVerdict.Refused:
                Tell(ticket, ChangeOutcome.NotDone(answer.Refused!.Value, answer.Words));
                break;
        }
    }

    /// <summary>
    /// A change that we passed on is in our log. The entry itself says whom it is about, since the leader's answer may
    /// be lost.
    /// </summary>
    public void Placed(in EntryHeader entry)
    {
        var proposal = entry.Proposal;
        if (entry.Kind != EntryKind.ConfigChange
            || _tickets.Find(ticket => ticket.Proposal == proposal) is not { IsTold: false } ticket)
        {
            return;
        }

        var before = Roster.Of(_core.ConfigAt(entry.Id.Index.Previous).Config);
        var changed = Roster.Of(_core.ConfigAt(entry.Id.Index).Config).FindChanged(before);
        ticket.Member = MemberChanger.Subject(ticket.Change) ?? changed?.Id ?? NodeId.None;
    }

    /// <summary>An inquiry at an address has ended. False when it was not ours.</summary>
    public bool InquiryEnded(ulong token, in InquiryResult result)
    {
        if (_waiting.Find(pending => pending.Token == token) is not { } pending)
        {
            return false;
        }

        pending.Token = 0;
        if (result.Found is { } found)
        {
            pending.Found = found;
            _context.Facts.Reached(found, MsOf(Now - pending.AskedAt), _context.Options.HeartbeatInterval);
            return true;
        }

        var why = result.IsOtherProtocol ? ChangeRefusal.OtherProtocol : ChangeRefusal.Unreachable;
        var url = pending.Urls[pending.UrlAt++];
        if (pending.UrlAt < pending.Urls.Count)
        {
            return true;
        }

        Refuse(pending, why, result.IsOtherProtocol
            ? result.Why
            : $"no node responds at {url} ({result.Why}); start the node first, or correct the address");
        return true;
    }

    /// <summary>A quorum has confirmed that this member led after the change was asked for.</summary>
    public void Confirmed(ProposalId proposal)
    {
        if (_waiting.Find(pending => pending.Proposal == proposal) is { } pending)
        {
            pending.IsLeadConfirmed = true;
        }
    }

    /// <summary>
    /// Looks at the waiting changes in the order in which they were asked for, and returns the next one that can be
    /// proposed. Called until it returns null: then each was looked at once.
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

            GoOnBehind(pending);
        }

        _at = 0;
        return null;
    }

    /// <summary>What the core says of the proposal that was handed out last.</summary>
    public void Proposed(in ConfigOutcome outcome)
    {
        var pending = _proposed!;
        switch (outcome.Refused)
        {
            case null:
                Conclude(pending, ChangeVerdict.Taken, outcome.Entry);
                break;
            case ConfigRefusal.LastVoter:
                Refuse(pending, ChangeRefusal.LastVoter, "cannot remove the last voter");
                break;
            case ConfigRefusal.WouldLoseQuorum:
                Refuse(
                    pending, ChangeRefusal.WouldLoseQuorum,
                    "the cluster would lose quorum, because too few of the remaining voters are connected; bring them "
                    + "back first, or remove the unreachable ones; a forced change would stop the cluster");
                break;
            case ConfigRefusal.NotALearner or ConfigRefusal.StillAVoter:
                const string Why = "only a learner can be promoted, and a voter cannot be demoted";
                Refuse(pending, ChangeRefusal.NotALearner, Why);
                break;
            case { } later:
                pending.Waits = Explain(later);
                break;
        }

        _proposed = null;
        GoOnBehind(pending);
    }

    /// <summary>Refuses everything that waits.</summary>
    public void RefuseAll(ChangeRefusal why, string words)
    {
        while (_waiting.Count > 0)
        {
            Refuse(_waiting[0], why, words);
        }
    }

    /// <summary>A number for an inquiry, never used twice.</summary>
    public ulong NextToken() => ++_lastToken;

    /// <inheritdoc/>
    public override string ToString() => $"{_waiting.Count} changes wait, {_tickets.Count} callers";

    private static (ChangeRefusal Why, string Words) Explain(ConfigRefusal refused) => refused switch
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

    private void Take(PendingChange pending)
    {
        _waiting.Add(pending);
        if (pending.Change.FindFault() is { } fault)
        {
            Refuse(pending, ChangeRefusal.Invalid, fault);
        }
        else if (_waiting.Count > WaitingMax)
        {
            Refuse(pending, ChangeRefusal.Overloaded, "too many membership changes are pending; try again");
        }
    }

    // If the change has left the list, the next one has moved to its place already.
    private void GoOnBehind(PendingChange pending) =>
        _at += _at < _waiting.Count && ReferenceEquals(_waiting[_at], pending) ? 1 : 0;

    private ClusterConfig? StepOne(PendingChange pending)
    {
        if (pending.Ticket is { IsTold: true })
        {
            _waiting.Remove(pending);
        }
        else if (Now >= pending.DeadlineTick)
        {
            Refuse(pending, pending.Waits.Why, pending.Waits.Words);
        }
        else if (_core.Leader == Self)
        {
            return Lead(pending);
        }
        else if (pending.Asker != Self)
        {
            Refuse(pending, ChangeRefusal.NoLeader, $"\"{_context.Identity.Name}\" is no longer the leader");
        }
        else
        {
            PassOn(pending);
        }

        return null;
    }

    private void PassOn(PendingChange pending)
    {
        if (_context.Identity.ClusterId == UInt128.Zero)
        {
            Refuse(pending, ChangeRefusal.Unconfigured, "this node is not a member of a cluster yet");
        }
        else if (_standing.State == NodeState.Removed)
        {
            Refuse(pending, ChangeRefusal.Removed, "this node was removed from its cluster");
        }
        else if (_core.Leader == NodeId.None)
        {
            pending.Waits = (ChangeRefusal.NoLeader, _core.Config.Config.Voters.IsEmpty
                ? "this node is joining a cluster and has not heard from the leader yet"
                : "no leader; an election may be in progress");
            if (pending.Change is MemberChange.Update moved)
            {
                // When many have moved there may be no leader until they find each other.
                _hub.Hint(moved.Member, moved.PeerUrls);
            }
        }
        else if (IsFirstToPassOn(pending)
            && _link.SendChange(_core.Leader, pending.ToRequest(MsOf(pending.DeadlineTick - Now))))
        {
            // From here on only the leader and the log can say what became of it.
            _proposals.Forwarded(pending.Proposal, _core.Term);
            _waiting.Remove(pending);
        }
    }

    // Changes are passed on in order, since the leader drops what comes out of order. One that finds no room on the
    // link holds up those behind it.
    private bool IsFirstToPassOn(PendingChange pending) => _waiting.Find(other => other.Asker == Self) == pending;

    private ClusterConfig? Lead(PendingChange pending)
    {
        if (pending.Found is null && !IsReached(pending))
        {
            return null;
        }

        // Planned on a committed configuration only: an uncommitted one may still be undone, and then "nothing to do"
        // would be wrong.
        if (_core.IsChanging)
        {
            pending.Waits = Explain(ConfigRefusal.ChangeUnderWay);
            return null;
        }

        var changer = new MemberChanger(_context.Identity.ClusterId, _core.Config.Config)
        {
            LevelInForce = _standing.FeatureLevel,
        };
        pending.NewId = pending.NewId == NodeId.None ? DrawId() : pending.NewId;
        var plan = changer.Plan(pending.Change, pending.Found, pending.NewId);
        pending.Member = plan.Member;
        if (plan.Refused is { } refused)
        {
            Refuse(pending, refused, plan.Words);
        }
        else if (plan.Target is null && IsLeadConfirmed(pending))
        {
            Conclude(pending, ChangeVerdict.NothingToDo, EntryId.Zero);
        }

        return plan.Target;
    }

    // A node that is to be added, or has moved, must answer before anything is proposed. So a wrong address does no
    // harm. A forced update is etcd's way to move a member: first the record, then the restart.
    private bool IsReached(PendingChange pending)
    {
        if (pending is { Force: true, Change: MemberChange.Update })
        {
            return true;
        }

        if (pending.Urls.Count == 0)
        {
            pending.Urls = MemberChanger.UrlsToReach(pending.Change, Roster.Of(_core.Config.Config));
            if (pending.Urls.Count == 0)
            {
                return true;
            }

            pending.Waits =
                (ChangeRefusal.Unreachable, $"timed out waiting for a response from {string.Join(',', pending.Urls)}");
        }

        if (pending.Token == 0)
        {
            (pending.Token, pending.AskedAt) = (NextToken(), Now);
            _hub.Inquire(pending.Urls[pending.UrlAt], pending.Token);
        }

        return false;
    }

    // A deposed leader does not know yet what others have changed since. So what it has is the truth only if a quorum
    // followed it after the question had come: as for a read.
    private bool IsLeadConfirmed(PendingChange pending)
    {
        if (!pending.IsLeadConfirmed && Now >= pending.ConfirmAgainAt)
        {
            pending.ConfirmAgainAt = Now + _context.Options.ElectionTicks;
            pending.Waits = (ChangeRefusal.NoLeader, "the leader cannot reach a majority of the voters; try again");
            _context.Inbox.TryPost(new ReadRequest(
                pending.DeadlineTick, new LeadWaiter(_context.Inbox, pending.Proposal)));
        }

        return pending.IsLeadConfirmed;
    }

    private void Conclude(PendingChange pending, ChangeVerdict verdict, EntryId entry)
    {
        _waiting.Remove(pending);
        if (pending.Ticket is not { } ticket)
        {
            _link.SendChangeAnswer(
                pending.Asker, new ChangeAnswer(pending.Proposal, verdict, null, pending.Member, ""));
            return;
        }

        ticket.Member = pending.Member;
        if (verdict == ChangeVerdict.Taken)
        {
            _proposals.Placed(pending.Proposal, entry);
        }
        else
        {
            Tell(ticket, ChangeOutcome.Done(pending.Member));
        }
    }

    private void Refuse(PendingChange pending, ChangeRefusal why, string words)
    {
        _waiting.Remove(pending);
        if (pending.Ticket is { } ticket)
        {
            Tell(ticket, ChangeOutcome.NotDone(why, words));
        }
        else
        {
            _link.SendChangeAnswer(
                pending.Asker,
                new ChangeAnswer(pending.Proposal, ChangeVerdict.Refused, why, NodeId.None, words));
        }
    }

    private void Tell(ChangeTicket ticket, in ChangeOutcome outcome)
    {
        if (_proposals.TryTake(ticket.Proposal))
        {
            _tickets.Remove(ticket);
            _context.Completions.Add(ticket.Waiter, outcome);
        }
    }

    private uint MsOf(long ticks) =>
        (uint)Math.Clamp(ticks * _context.Options.TickInterval.TotalMilliseconds, 1, uint.MaxValue);

    // Told on any thread.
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

    // A member id that nobody has or had.
    private NodeId DrawId()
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
