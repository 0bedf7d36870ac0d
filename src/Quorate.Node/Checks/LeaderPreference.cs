using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Moves leadership to the stable voter with the highest leader priority. Owned by the node loop; see
/// docs/raft/elections.md.
/// </summary>
/// <remarks>
/// Invariants: it only requests ordinary transfers, so it cannot prevent an election; each goes to a strictly higher
/// priority; and a member that repeatedly fails to take or keep leadership waits exponentially longer.
/// </remarks>
internal sealed class LeaderPreference(
    GroupContext context, CoreView core, StatusPublisher status, GroupLink link, ILogger logger)
{
    // In election timeouts: how long a member must be stable, how long an operator's transfer is respected, and how
    // long a member must lead until its failures are forgotten.
    private const int StableElections = 10, HoldElections = 300, ProvenElections = 600;
    private const int DoublingsMax = 6;

    private readonly int _electionTicks = context.Options.ElectionTicks;
    private readonly List<Candidate> _peers = [];
    private volatile (NodeId Member, int Priority)[] _priorities = [];
    private (NodeId Id, long Since) _leader;

    // The last transfer to this member. It is active if an operator asked for it, and then suspends automatic
    // transfers.
    private (NodeId From, Term Term, long Since, bool IsActive) _manualTransfer;
    private (bool IsReady, bool IsYielding) _own, _reported;
    private Candidate? _target;
    private Lag _applyLag;
    private bool _isStopping;

    /// <summary>The priorities that peers have reported. Thread-safe.</summary>
    public IReadOnlyList<(NodeId Member, int Priority)> Priorities => _priorities;

    /// <summary>Whether peers need a new health report now.</summary>
    public bool HasNews => _own != _reported;

    private long Now => context.Clock.Now;

    private bool Leads => core.Leader == context.Self;

    /// <summary>Returns this member's part of the health report that is about to be sent.</summary>
    public Candidacy Report()
    {
        _reported = _own;
        return new Candidacy(
            context.Options.LeaderPriority, _own.IsReady, _own.IsYielding,
            [.. context.Facts.Members.Select(static member => member.Id).Where(link.IsUp)]);
    }

    /// <summary>Records a member's health report.</summary>
    public void OnVitals(Vitals vitals)
    {
        _peers.RemoveAll(known => !core.Config.Config.Contains(known.Id));
        if (Find(vitals.Member) is not { } peer)
        {
            peer = new Candidate(vitals.Member);
            _peers.Add(peer);
        }

        peer.Report = vitals.Candidacy;
        peer.ReportedAt = Now;
        _priorities = [.. _peers.Select(static known => (known.Id, known.Priority))];

        // The request to take over uses another connection, and can overtake the report that gives its reason.
        if (peer.Id == _manualTransfer.From && peer.Report is { IsYielding: true }
            && Now - _manualTransfer.Since < _electionTicks)
        {
            _manualTransfer.IsActive = false;
        }
    }

    /// <summary>Called when the link to a peer breaks.</summary>
    public void OnLinkDown(NodeId id)
    {
        var peer = Find(id);
        peer?.StableSince = null;

        // A release without priorities does not say why it transferred leadership. It has turned out to be a shutdown.
        if (id == _manualTransfer.From && peer?.Report is null)
        {
            _manualTransfer.IsActive = false;
        }
    }

    /// <summary>Called after the core has processed a leader's request to take over.</summary>
    public void OnTimeoutNow(Message.TimeoutNow order)
    {
        var hasStartedElection = core.Leader == NodeId.None && core.Term > order.Term;
        if (hasStartedElection && order.Term > _manualTransfer.Term)
        {
            // A leader that transfers leadership by its own decision reports that it is yielding.
            var isByOperator = Find(order.From)?.Report is not { IsYielding: true };
            _manualTransfer = (order.From, order.Term, Now, isByOperator);
        }
    }

    /// <summary>Called when a graceful shutdown begins.</summary>
    public void OnStopping() => (_isStopping, _own) = (true, (IsReady: false, IsYielding: Leads));

    /// <summary>Picks the target of a transfer that names none. Returns none to leave the choice to the core.</summary>
    public NodeId Choose(NodeId asked) => asked != NodeId.None ? asked : FindBest(above: 0, Now)?.Id ?? NodeId.None;

    /// <summary>Tracks the stability of peers, and on the leader requests a transfer if one is due.</summary>
    /// <param name="isImpaired">Whether this member has a fault for which a leader gives up leadership.</param>
    /// <param name="isUnfit">Whether this member is low on disk space or memory, or its link is suspect.</param>
    public void Tick(bool isImpaired, bool isUnfit)
    {
        TrackLeader();
        foreach (var peer in _peers)
        {
            if (IsEligible(peer))
            {
                peer.StableSince ??= Now;
            }
            else
            {
                peer.StableSince = null;
            }
        }

        TransferIfDue();

        // This member reports whether it could take over (ready), and whether it is giving up leadership (yielding).
        var keepsUp = _applyLag.Measure(core.AppliedIndex, core.Commit, Now) < _electionTicks;
        var isReady = context.Options.LeaderPriority > 0 && keepsUp && !isImpaired && !isUnfit && !_isStopping;
        var isYielding = isImpaired || (_isStopping && Leads) || _target is not null;
        _own = (isReady, isYielding);
    }

    private void TransferIfDue()
    {
        var canTransfer = Leads && core.TransferTarget == NodeId.None && !core.IsChanging && !_isStopping;
        if (!canTransfer || _manualTransfer.IsActive)
        {
            return;
        }

        // Wait for a better candidate that will be due soon, instead of transferring twice.
        var best = FindBest(context.Options.LeaderPriority, Now + ElectionTimeouts(StableElections));
        if (best is not null && DueAt(best) <= Now)
        {
            _target = best;
            best.StableSince = null;
            logger.PrefersLeader(context.Facts.NameOf(best.Id), best.Priority, context.Options.LeaderPriority);
            context.Inbox.Post(new NodeInput.TransferWanted(best.Id));
        }
    }

    // Every member counts the failures of every other, because any of them may be the next leader.
    private void TrackLeader()
    {
        var leader = core.Leader;
        if (leader == NodeId.None)
        {
            return;
        }

        if (_target is not null && core.TransferTarget != _target.Id)
        {
            // The transfer has ended. It failed unless its target now leads.
            if (leader != _target.Id)
            {
                _target.Failures++;
            }

            _target = null;
        }

        if (leader != _leader.Id)
        {
            var priority = leader == context.Self ? context.Options.LeaderPriority : Find(leader)?.Priority ?? 0;
            if (Find(_leader.Id) is { } previous && previous.Priority > priority)
            {
                // Losing leadership to a lower priority is a failure. Leading for long enough cancels the earlier ones.
                var hasLedLong = Now - _leader.Since >= ElectionTimeouts(ProvenElections);
                previous.Failures = hasLedLong ? 1 : previous.Failures + 1;
            }

            _leader = (leader, Now);
        }

        // An operator's transfer to this member suspends automatic transfers for a while, so that they do not undo it.
        if (leader != context.Self || Now - _manualTransfer.Since >= ElectionTimeouts(HoldElections))
        {
            _manualTransfer.IsActive = false;
        }
    }

    // Whether this leader could transfer leadership to the peer now.
    private bool IsEligible(Candidate peer)
    {
        if (!Leads || peer.Report is not { IsReady: true } report)
        {
            return false;
        }

        var isReportStale = Now - peer.ReportedAt > ElectionTimeouts(2);
        if (isReportStale || !link.IsUp(peer.Id) || !core.Config.Config.Voters.Contains(peer.Id))
        {
            return false;
        }

        var isCaughtUp = false;
        foreach (var follower in status.Raft.Followers)
        {
            var responds = follower.TicksSinceContact >= 0 && follower.TicksSinceContact < _electionTicks;
            if (follower.Id == peer.Id)
            {
                // A transfer blocks writes until its target has the whole log, and fails after an election timeout.
                // So the target must lag by less than three quarters of that time.
                var lagTicks = peer.Lag.Measure(follower.Match, core.Commit, Now);
                isCaughtUp = responds && 4 * lagTicks < ElectionTimeouts(3);
            }
            else if (responds && link.IsUp(follower.Id) && !report.Connected.Contains(follower.Id))
            {
                // In this partial partition, the transfer would leave a member without a leader.
                return false;
            }
        }

        return isCaughtUp;
    }

    private Candidate? FindBest(int above, long dueBy)
    {
        Candidate? best = null;
        foreach (var peer in _peers)
        {
            if (peer.Priority <= above || DueAt(peer) > dueBy)
            {
                continue;
            }

            // The highest priority wins, and among equals the candidate that is due first.
            if (best is null || peer.Priority > best.Priority
                || (peer.Priority == best.Priority && DueAt(peer) < DueAt(best)))
            {
                best = peer;
            }
        }

        return best;
    }

    // A single failure, such as a restart, does not lengthen the wait.
    private long DueAt(Candidate peer) =>
        peer.StableSince + ElectionTimeouts(StableElections << Math.Clamp(peer.Failures - 1, 0, DoublingsMax))
        ?? long.MaxValue;

    private long ElectionTimeouts(int elections) => (long)elections * _electionTicks;

    private Candidate? Find(NodeId id) => _peers.Find(peer => peer.Id == id);

    private sealed class Candidate(NodeId id)
    {
        public Lag Lag;

        public NodeId Id => id;

        public Candidacy? Report { get; set; }

        public long ReportedAt { get; set; }

        public int Priority => Report?.Priority ?? 0;

        /// <summary>The tick since which it has been eligible without interruption; null if it is not now.</summary>
        public long? StableSince { get; set; }

        /// <summary>How often it has failed to take over, or lost leadership to a lower priority.</summary>
        public int Failures { get; set; }
    }

    /// <summary>Measures how many ticks one log index trails another that keeps advancing.</summary>
    private struct Lag
    {
        private LogIndex _goal;
        private long _since;

        public long Measure(LogIndex reached, LogIndex goal, long now)
        {
            if (reached >= _goal)
            {
                _goal = goal;
                _since = now;
            }

            return now - _since;
        }
    }
}
