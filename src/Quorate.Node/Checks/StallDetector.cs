using Microsoft.Extensions.Logging;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Finds the members that respond to heartbeats but do not keep up with the log, and makes a leader whose entries reach
/// no quorum step down. Owned by the node loop; see docs/raft/stalls.md.
/// </summary>
/// <remarks>
/// Invariants: the leader decides, and its followers repeat its report; slowness alone never causes an election; and
/// each further leader that fails in the same way waits twice as long before it steps down.
/// </remarks>
internal sealed class StallDetector(
    GroupContext context, CoreView core, StatusPublisher status, GroupLink link, ILogger logger)
{
    // In election timeouts: the second failed leader's wait, how long the cluster must work until its failed leaders
    // are forgotten, and how long a member that has stepped down is not chosen for its priority.
    private const int BackoffElections = 10, ForgetElections = 30, DistrustElections = 300;
    private const int DoublingsMax = 6;

    private readonly int _electionTicks = context.Options.ElectionTicks;
    private readonly int _silenceTicks = PeerHubOptions.SilenceTicksFor(context.Options.ElectionTicks);
    private readonly List<(NodeId Id, Term Term, FollowerProgress Progress)> _followers = [];

    // Its limit is longer than PatienceTicks, so that a follower whose disk hangs reports that first.
    private readonly LagTimer _commitLag = new(2 * PeerHubOptions.SilenceTicksFor(context.Options.ElectionTicks));
    private StallReport _own = StallReport.None, _reported = StallReport.None;
    private volatile StallReport _current = StallReport.None;
    private volatile bool _isCutOff;
    private (int Count, Term Term, long Since, long SeenAt) _failedLeaders;
    private long _nextTick, _distrustedUntil, _leaderHeardUntil;

    /// <summary>The leader's latest report, or this member's own if there is no leader. Thread-safe.</summary>
    public StallReport Current => _current;

    /// <summary>Whether the cluster continues without this member because its link is stalled. Thread-safe.</summary>
    public bool IsCutOff => _isCutOff;

    /// <summary>Whether the other members have a leader, while this one is out of service. Thread-safe.</summary>
    public bool IgnoresLeader => Now < Volatile.Read(ref _leaderHeardUntil);

    /// <summary>Whether peers need a new health report now.</summary>
    public bool HasNews => !ReferenceEquals(_own, _reported);

    /// <summary>Whether this member has recently stepped down, so that its own link is suspect.</summary>
    public bool HasRecentlySteppedDown => Now < _distrustedUntil;

    /// <summary>Whether this member leads and must step down in this iteration of the node loop.</summary>
    public bool MustStepDown { get; private set; }

    private long Now => context.Clock.Now;

    /// <summary>How long a member may lag or wait for its disk. It outlasts one connection that times out.</summary>
    public static int PatienceTicks(int silenceTicks) => 3 * silenceTicks / 2;

    /// <summary>Returns this member's part of the health report that is about to be sent.</summary>
    public StallReport Report() => _reported = _own;

    /// <summary>Records a peer's health report.</summary>
    public void OnVitals(Vitals vitals)
    {
        if (vitals.Member == core.Leader && HasLeaderFailed(vitals.Stalls))
        {
            CountFailedLeader();
        }
    }

    /// <summary>Called when a member that does not take part in Raft receives a heartbeat.</summary>
    public void OnHeartbeatIgnored() => Volatile.Write(ref _leaderHeardUntil, Now + (2 * _electionTicks));

    /// <summary>Updates the reports, once per heartbeat interval.</summary>
    /// <param name="diskTicks">How long this member's WAL write has been pending.</param>
    /// <param name="vitalsOf">Returns a peer's recent health report, or null.</param>
    public void Tick(long diskTicks, Func<NodeId, Vitals?> vitalsOf)
    {
        MustStepDown = false;
        if (Now < _nextTick)
        {
            return;
        }

        _nextTick = Now + context.Options.HeartbeatTicks;
        var raft = status.Raft;
        var leads = core.Leader == context.Self && raft.Role == RaftRole.Leader;
        var isDiskStalled = diskTicks >= PatienceTicks(_silenceTicks);
        var own = leads ? CheckCluster(raft, isDiskStalled, vitalsOf) : CheckSelf(isDiskStalled);
        if (!leads || own is { BlocksQuorum: true, IsSlow: false })
        {
            // The delay that a stalled member causes must not be blamed on another once it has recovered.
            _commitLag.Reset(Now);
        }

        if (!own.Equals(_own))
        {
            LogChanges(own, leads);
            _own = own;
        }

        var leader = leads ? null : vitalsOf(core.Leader);
        _current = leader?.Stalls ?? _own;
        _isCutOff = ContinuesWithoutSelf(leader, raft);
        if (leads)
        {
            StepDownIfFailed(raft);
        }
    }

    private bool ContinuesWithoutSelf(Vitals? leader, RaftStatus raft) =>
        leader is { Stalls.BlocksQuorum: false }
        && leader.Stalls.CauseOf(context.Self) == StallCause.Link
        && leader.Applied.Index > raft.Last.Index;

    private void StepDownIfFailed(RaftStatus raft)
    {
        if (!HasLeaderFailed(_own))
        {
            return;
        }

        CountFailedLeader();
        if (HasWaitedForBackoff() && CanOthersLead(raft))
        {
            MustStepDown = true;
            _distrustedUntil = Now + ((long)DistrustElections * _electionTicks);
        }
    }

    private StallReport CheckSelf(bool isDiskStalled) =>
        new(isDiskStalled ? [new(context.Self, StallCause.Disk)] : [], BlocksQuorum: false);

    private StallReport CheckCluster(RaftStatus raft, bool isDiskStalled, Func<NodeId, Vitals?> vitalsOf)
    {
        _followers.RemoveAll(known => known.Term != raft.HardState.Term || !raft.Config.Contains(known.Id));

        // The last entry does not count, because a large one may take long without delaying any other.
        var isCommitLate = _commitLag.Update(raft.Commit, raft.Last.Index.Previous, Now);
        List<MemberFacts> members = [new(context.Self) { CannotStore = isDiskStalled }];
        foreach (var follower in raft.Followers)
        {
            var progress = CheckFollower(follower, raft);
            if (Responds(follower))
            {
                members.Add(new MemberFacts(follower.Id)
                {
                    CannotStore = vitalsOf(follower.Id)?.Stalls.CauseOf(follower.Id) == StallCause.Disk,
                    Progress = progress,
                    DelaysCommit = isCommitLate && follower.Match < _commitLag.Goal,
                });
            }
        }

        return ClusterHealth.Of(raft.Config, context.Self, members).Stalls;
    }

    private StallCause? CheckFollower(FollowerStatus follower, RaftStatus raft)
    {
        var failures = link.FailuresOf(follower.Id);
        var progress = _followers.Find(known => known.Id == follower.Id).Progress;

        // A follower that is new or does not respond is not stalled, and its observation starts over.
        if (progress is null)
        {
            progress = new FollowerProgress(_silenceTicks);
            _followers.Add((follower.Id, raft.HardState.Term, progress));
        }
        else if (Responds(follower))
        {
            return progress.Update(follower, raft, failures, Now);
        }

        progress.Reset(failures, Now);
        return null;
    }

    private bool Responds(FollowerStatus follower) =>
        follower.TicksSinceContact >= 0 && follower.TicksSinceContact < _electionTicks;

    private bool Responds(RaftStatus raft, NodeId id) => raft.Followers.Any(one => one.Id == id && Responds(one));

    // Whether stalled links separate the leader from a quorum.
    private bool HasLeaderFailed(StallReport report)
    {
        var canCommit = !report.BlocksQuorum || report.IsSlow;
        if (!report.Members.Any(member => HasBadLink(member.Id)))
        {
            return false;
        }

        return !canCommit || !ClusterVitals.IsQuorum(core.Config.Config, id => !HasBadLink(id));

        bool HasBadLink(NodeId id) => report.CauseOf(id) is StallCause.Link or StallCause.Forwarding;
    }

    // Every member counts the terms whose leader has failed, because any of them may be the next leader.
    private void CountFailedLeader()
    {
        if (Now - _failedLeaders.SeenAt >= (long)ForgetElections * _electionTicks)
        {
            _failedLeaders.Count = 0;
        }

        var isCounted = _failedLeaders.Count > 0 && _failedLeaders.Term == core.Term;
        if (!isCounted)
        {
            _failedLeaders.Count++;
            _failedLeaders.Term = core.Term;
            _failedLeaders.Since = Now;
        }

        _failedLeaders.SeenAt = Now;
    }

    // The first failed leader steps down at once, the second waits, and each further one waits twice as long.
    private bool HasWaitedForBackoff()
    {
        if (_failedLeaders.Count < 2)
        {
            return true;
        }

        var doublings = Math.Min(_failedLeaders.Count - 2, DoublingsMax);
        var backoffTicks = ((long)BackoffElections * _electionTicks) << doublings;
        return Now - _failedLeaders.Since >= backoffTicks;
    }

    // If the others are no quorum by themselves, stepping down would only stop the reads too.
    private bool CanOthersLead(RaftStatus raft) =>
        ClusterVitals.IsQuorum(raft.Config, id => Responds(raft, id) && _own.CauseOf(id) != StallCause.Disk);

    // Only a leader logs that a member has resumed. A member that has stopped responding also leaves the report, but
    // has not resumed.
    private void LogChanges(StallReport next, bool leads)
    {
        foreach (var member in next.Members.Except(_own.Members))
        {
            logger.MemberStalled(context.Facts.NameOf(member.Id), member.Description);
        }

        foreach (var (id, _) in _own.Members.Where(one => leads && next.CauseOf(one.Id) is null))
        {
            if (id == context.Self || Responds(status.Raft, id))
            {
                logger.MemberResumed(context.Facts.NameOf(id));
            }
        }
    }
}
