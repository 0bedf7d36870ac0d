using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Twice per election timeout, sends this member's health report to its peers and compares it with theirs. On the
/// leader, it also updates the alarms. Owned by the node loop; see docs/raft/corruption.md.
/// </summary>
/// <remarks>
/// Invariants: only a member itself decides that it is corrupt; it then stops participating in Raft; it discards its
/// log only after a quorum of other members has applied all of it.
/// </remarks>
/// <param name="context">The group's shared context.</param>
/// <param name="core">A read-only view of the Raft core.</param>
/// <param name="state">The state that is compared.</param>
/// <param name="scrubber">Provides the hashes of the records.</param>
/// <param name="repairer">Repairs damaged values.</param>
/// <param name="link">Sends messages to peers.</param>
/// <param name="lastHeld">The last entry that this member held before it lost or gave up its log, if it did.</param>
/// <param name="logger">Logs the findings.</param>
internal sealed class HealthMonitor(
    GroupContext context, CoreView core, StateInUse state, Scrubber scrubber, ValueRepairer repairer, GroupLink link,
    EntryId lastHeld, ILogger logger)
{
    // Special values of _extraTick.
    private const long Immediately = 0, Never = long.MaxValue;

    private const int RoundsRemembered = 6;
    private readonly int _roundTicks = Math.Max(1, context.Options.ElectionTicks / 2);
    private readonly AlarmController _alarms = new(context, logger);
    private readonly DamagePolicy _damage = new(context, core, repairer);

    // Replaced as a whole, because other threads read it.
    private volatile (Vitals Vitals, long Tick)[] _reports = [];
    private IReadOnlyList<Alarm> _reportedAlarms = [];
    private Func<NodeId, Vitals?>? _vitalsOf;
    private long _nextTick;

    // The tick of an extra round of checks. Writes can use up the disk reserve between two regular rounds, so a report
    // of low disk space schedules one immediately.
    private long _extraTick = Never;
    private bool _wasShortOfSpace;
    private bool _isRepairAsked;
    private volatile string? _corruption;

    /// <summary>Why this member's state is considered corrupt, or null if it is not. Thread-safe.</summary>
    public string? Corruption => _corruption;

    /// <summary>Tracks the quota, memory and disk space.</summary>
    public required SpaceMonitor Space { get; init; }

    /// <summary>Detects that the disk hangs.</summary>
    public required DiskStallDetector DiskStalls { get; init; }

    /// <summary>Detects the members that do not keep up with the log.</summary>
    public required StallDetector StallDetector { get; init; }

    /// <summary>Acts on the leader priorities in the health reports.</summary>
    public required LeaderPreference Preference { get; init; }

    /// <summary>Stops this member's part in Raft, and its requests, snapshots and watches.</summary>
    public required OutOfServiceHandler TakeOutOfService { get; init; }

    /// <summary>
    /// Called once, when this corrupt member may discard its state and its log. The host then restarts the member.
    /// </summary>
    public Action<string>? RepairAllowed { get; set; }

    /// <summary>The tick at which an extra round of checks is due.</summary>
    public long DueTick => _extraTick;

    /// <summary>Records a peer's health report.</summary>
    public void OnVitals(Vitals vitals)
    {
        // A peer that is running out of space may need a compaction or an alarm, so the leader runs a round at once.
        var before = VitalsOf(vitals.Member);
        var leads = core.Leader == context.Self;
        var isNewlyShortOfSpace = vitals.IsShortOfSpace && before is not { IsShortOfSpace: true };
        if (leads && vitals.WantsCompaction)
        {
            Space.OnAsked(vitals.Member);
            _extraTick = Immediately;
        }
        else if (leads && isNewlyShortOfSpace)
        {
            _extraTick = Immediately;
        }

        if (core.Config.Config.Contains(vitals.Member))
        {
            _reports = [.. _reports.Where(known => known.Vitals.Member != vitals.Member), (vitals, context.Clock.Now)];
            Preference.OnVitals(vitals);
            StallDetector.OnVitals(vitals);
        }
    }

    /// <summary>
    /// Runs a round of checks if one is due, and adds any resulting commands to the proposal queue.
    /// </summary>
    public void Tick(Queue<ProposalRequest> proposals)
    {
        Space.Tick();
        DiskStalls.Tick(DiskStalls.IsBlocked ? VitalsOf(core.Leader) : null);
        _vitalsOf ??= VitalsOf;
        StallDetector.Tick(DiskStalls.WaitingTicks, _vitalsOf);
        var isImpaired = DiskStalls.IsBlocked || _corruption is not null || repairer.MissingValues > 0
            || repairer.FullCopyReason is not null;
        var isUnfit = Space.Disk.IsShort || Space.Memory.IsShort || StallDetector.HasRecentlySteppedDown;
        Preference.Tick(isImpaired, isUnfit);
        RunRoundIfDue(proposals);
    }

    /// <summary>Reports a graceful shutdown to the peers at once, before leadership is transferred.</summary>
    public void OnStopping(Queue<ProposalRequest> proposals)
    {
        Preference.OnStopping();
        RunRoundIfDue(proposals);
    }

    /// <summary>A peer's latest health report; null if it has sent none recently. Thread-safe.</summary>
    public Vitals? VitalsOf(NodeId member) => Array.Find(_reports, known => known.Vitals.Member == member).Vitals;

    /// <summary>Has a leader report at once, because a restarted peer waits for that before it is ready.</summary>
    public void OnLinkUp()
    {
        if (core.Leader == context.Self)
        {
            _extraTick = Immediately;
        }
    }

    // Runs one round: compares this member's hashes with the peers' reports and sends its own report. Then a leader
    // updates the alarms, and a corrupt member asks the host to discard its data once a quorum allows that.
    private void RunRoundIfDue(Queue<ProposalRequest> proposals)
    {
        var now = context.Clock.Now;
        var isExtra = now < _nextTick;
        var hasNews = now >= _extraTick || (Space.Disk.IsShort && !_wasShortOfSpace) || Space.HasNews;
        if (state.FeatureLevel < AlarmTable.LevelOfAllKinds)
        {
            CompactWithoutReports(proposals);
            return;
        }

        // Between two regular rounds, an extra one runs only if there is something new to report or act on.
        if (isExtra && !hasNews && !Preference.HasNews && !StallDetector.HasNews)
        {
            return;
        }

        if (!isExtra)
        {
            _nextTick = now + _roundTicks;
        }

        _extraTick = Never;
        _wasShortOfSpace = Space.Disk.IsShort;
        var config = core.Config.Config;
        _reports = Array.FindAll(_reports, known =>
            now - known.Tick <= RoundsRemembered * _roundTicks && config.Contains(known.Vitals.Member));
        using var view = state.OpenView();
        var own = ComputeVitals(view);
        var cluster = new ClusterVitals(config, [own, .. _reports.Select(static known => known.Vitals)]);

        // FindCorruption measures time by counting its calls, so it runs only in the evenly spaced regular rounds.
        var checksForCorruption = _corruption is null && !isExtra;
        var finding = checksForCorruption ? FindCorruption(cluster, own) : null;
        if (finding is not null)
        {
            _corruption = finding;
            own = ComputeVitals(view);
            logger.StateIsCorrupt(finding);
            TakeOutOfService(isCorrupt: true);
        }

        // Until it has applied an entry of the leader's term, a member's state may be stale.
        var isCurrent = _corruption is null && core.Leader != NodeId.None && own.Applied.Term == core.Term;
        Space.Update(view, cluster, isCurrent ? proposals : null);
        Send(own with { Candidacy = Preference.Report(), Stalls = StallDetector.Report() }, cluster, view.Alarms);
        LogAlarms(view.Alarms.Alarms);
        if (isCurrent && core.Leader == context.Self)
        {
            _alarms.AddTo(proposals, cluster, own, view.Alarms, isExtra);

            // The proposal to raise NOSPACE can be rejected while the WAL has no space, so check again soon.
            var lacksAlarm = cluster.LacksSpace && !view.Alarms.StopsPuts;
            if (lacksAlarm)
            {
                _extraTick = now + context.Options.HeartbeatTicks;
            }
        }
        else if (_corruption is not null && !_isRepairAsked && Space.Disk.HasReserve && cluster.AllowsRepair(core.Last))
        {
            _isRepairAsked = true;
            RepairAllowed?.Invoke(_corruption);
        }
    }

    // Below the feature level that introduces health reports, only the retention is enforced.
    private void CompactWithoutReports(Queue<ProposalRequest> proposals)
    {
        if (Space.IsNewlyExpired)
        {
            using var view = state.OpenView();
            Space.Update(view, new ClusterVitals(core.Config.Config, [ComputeVitals(view)]), proposals);
        }
    }

    private Vitals ComputeVitals(ReadView view)
    {
        var vitals = new Vitals
        {
            Member = context.Self,
            Applied = new EntryId(new Term(view.Applied.Term), new LogIndex(view.Applied.Index)),
            IsCorrupt = _corruption is not null,
            IsMissingValues = repairer.MissingValues > 0,
        };
        vitals = Space.AddTo(vitals, view.Root);
        var audit = scrubber.Audit;
        return vitals.IsCorrupt || vitals.Applied < lastHeld ? vitals : vitals with
        {
            Entries = view.Marks,
            CompactRevision = audit?.CompactRevision ?? Revision.None,
            Records = audit?.Marks ?? HashMarks.None,
        };
    }

    // Returns a description of this member's corruption, or null. DamagePolicy counts each call as one round.
    private string? FindCorruption(ClusterVitals cluster, Vitals own) =>
        scrubber.Change ?? cluster.FindOutvoted(own) ?? _damage.Check(cluster);

    // Sends this member's health report to each connected peer. AllowsRepair in the report permits a corrupt peer to
    // discard its state. The permission is withheld while an alarm needs an operator's decision.
    private void Send(Vitals own, ClusterVitals cluster, AlarmTable alarms)
    {
        foreach (var peer in context.Facts.Members.Where(member => member.Id != context.Self && link.IsUp(member.Id)))
        {
            var allows = !own.IsCorrupt && !own.IsMissingValues && !alarms.StopsWrites
                && cluster.Of(peer.Id) is { IsCorrupt: true }
                && alarms.ClearsItself(new Alarm(peer.Id.Value, AlarmKind.Corrupt));
            link.SendVitals(peer.Id, own with { AllowsRepair = allows, IsFirstContact = !link.HasRestarted(peer.Id) });
        }
    }

    private void LogAlarms(IReadOnlyList<Alarm> alarms)
    {
        if (!ReferenceEquals(alarms, _reportedAlarms))
        {
            context.Facts.AlarmsChanged(_reportedAlarms, alarms);
            _reportedAlarms = alarms;
        }
    }
}

/// <summary>Takes a member out of service.</summary>
/// <param name="isCorrupt">True if its state is corrupt, and false if its files are gone.</param>
internal delegate void OutOfServiceHandler(bool isCorrupt);
