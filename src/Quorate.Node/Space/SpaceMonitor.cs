using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Measures what <see cref="SpacePolicy"/> needs, with each round of health reports. Owned by the node loop, but any
/// thread may read the limits and report a waiting write.
/// </summary>
internal sealed class SpaceMonitor(
    GroupContext context, CoreView core, StateInUse state, ClusterClock clock, SpaceExecutor executor, long? quotaBytes)
{
    // After a leader is found, a member without a report counts as one with disk space for this many election timeouts.
    private const int ReportElections = 3;

    // Keeps a step from shrinking to nothing on a full disk, where every write would then start a round.
    private const long HeadroomBytesMin = 4 << 20;

    // How many election timeouts a compaction gets to show its effect.
    private const int SettlingElections = 2;

    private readonly RetentionClock _retention = new(context.Options.History, context.Options.Ticks);
    private readonly Lock _gate = new();
    private readonly List<SpaceRequest> _waiting = [];
    private long _quotaBytes = quotaBytes ?? long.MaxValue;
    private volatile SpaceBudget? _budget;
    private volatile bool _hasWaiting, _delaysClaims;
    private volatile SpaceLimits _limits = new(
        quotaBytes ?? long.MaxValue, CompactsEarly: context.Options.HasDefaultHistory,
        InMemory: context.Options.InMemory);

    private (long Bytes, long LiveBytes, long HeadroomBytes) _measured = (0, 0, long.MaxValue);
    private (long Count, long UntilTick) _revoked;

    // The effect of a compaction shows only later. The next one waits until then, or until the store has grown back.
    private (long UntilTick, long Revisions) _memorySettling;
    private (long UntilTick, long Bytes, HistoryFloors Floors) _diskSettling;
    private NodeId? _asking;
    private long _leaderlessTick, _longExpired;
    private bool _hasGrownByPuts;

    // The apply loop may finish freeing memory between the opening of a view and its measurement.
    private bool _wasFreeingMemory;

    public required DiskSpace Disk { get; init; }

    public required MemoryMonitor Memory { get; init; }

    /// <summary>Whether a checkpoint is still freeing the disk space of compacted history.</summary>
    public required Func<bool> IsReclaimingDisk { get; init; }

    /// <summary>Whether no checkpoint can be expected soon. Any thread may call it.</summary>
    public required Func<bool> AreCheckpointsFailing { get; init; }

    public SpaceLimits Limits => _limits;

    /// <summary>This member's quota; null for none.</summary>
    public long? QuotaBytes => quotaBytes is null ? null : Volatile.Read(ref _quotaBytes);

    /// <summary>
    /// Whether claims were just revoked. New ones then wait, or a client could replace them before the command that
    /// they blocked is applied.
    /// </summary>
    public bool DelaysClaims => _delaysClaims;

    /// <summary>Whether more history has expired, and the leader has not acted on that yet.</summary>
    public bool IsNewlyExpired { get; private set; }

    /// <summary>Whether a round should start now, because a write waits or the store has grown by a step.</summary>
    public bool HasNews => IsCompactionWanted || Memory.HasChanged(state.Root) || HasGrownByStep;

    private bool IsCompactionWanted => (_hasWaiting || IsNewlyExpired) && !executor.IsCompacting;

    private bool HasGrownByStep => state.Root.SizeBytes - _measured.Bytes > StepBytes;

    private bool IsFreeingMemory => state.Machine.MayFreeMore || IsFreeingValues;

    // The values of an in-memory store are freed by a checkpoint.
    private bool IsFreeingValues => context.Options.InMemory && IsReclaimingDisk();

    private long StepBytes =>
        Math.Min(Limits.QuotaBytes, Math.Max(_measured.HeadroomBytes, HeadroomBytesMin)) / SpacePolicy.StepShare;

    /// <summary>Returns the budget of a version of the store. All writes that see that version share it.</summary>
    public SpaceBudget BudgetOf(StoreRoot root)
    {
        if (_budget is { } last && ReferenceEquals(last.Root, root) && ReferenceEquals(last.Limits, _limits))
        {
            return last;
        }

        var budget = new SpaceBudget(root, _limits);
        _budget = budget;
        return budget;
    }

    /// <summary>Whether the memory plan lets another put start, given the bytes of those in flight.</summary>
    public bool HasMemoryForPut(long inFlightBytes)
    {
        if (inFlightBytes >= context.Memory.InFlightBytes)
        {
            return false;
        }

        var pendingBytes = state.Machine.Board.CurrentOrNull?.Stats.PendingBytes ?? 0;
        return pendingBytes + inFlightBytes < context.Memory.BurstBytes || AreCheckpointsFailing();
    }

    /// <summary>Reports that a write waits for space. It must report that again until it fits.</summary>
    public void OnWaiting(SpaceRequest write)
    {
        lock (_gate)
        {
            _waiting.RemoveAll(other => other.Prefix == write.Prefix && other.Bytes <= write.Bytes);
            _waiting.AddRange(_waiting.Exists(other => other.Prefix == write.Prefix) ? [] : [write]);
            _hasWaiting = true;
        }
    }

    /// <inheritdoc cref="SpaceUsage.Asking"/>
    public void OnAsked(NodeId member) => _asking = member;

    public void Tick()
    {
        var now = context.Clock.Now;
        var root = state.Root;
        var count = state.Machine.Work.RevokedClaims;
        if (count > _revoked.Count)
        {
            // A claim has just been revoked, so delay new ones for an election timeout.
            _revoked.UntilTick = now + context.Options.ElectionTicks;
        }

        _wasFreeingMemory = IsFreeingMemory;
        _revoked.Count = count;
        _delaysClaims = now < _revoked.UntilTick;
        if (core.Leader == NodeId.None)
        {
            _leaderlessTick = now;
        }

        var hasMeasured = _retention.Tick(root.Revision, now);
        IsNewlyExpired = (hasMeasured || IsNewlyExpired) && core.Leader == context.Self
            && _retention.Expired > Math.Max(root.LastCompaction.Value, Revision.Empty.Value);
    }

    /// <summary>Measures this member, and adds the result to its health report.</summary>
    public Vitals AddTo(Vitals report, StoreRoot root)
    {
        var isFreeing = _wasFreeingMemory || IsFreeingMemory
            || SpacePolicy.CompactsForMemory(BudgetOf(root), Memory.LimitBytes);
        Memory.Measure(
            root.Stats, root.LastCompaction == root.Revision, root.RetainedBytes, root.Tables.MemoryBytes,
            isFreeing ? MeasureKeptHistory(root) : null);

        // A derived quota never shrinks, because some file systems report a size that varies.
        if (context.Options.HasDefaultQuota && Disk.Usage is { SizeBytes: var size })
        {
            Volatile.Write(ref _quotaBytes, Math.Max(_quotaBytes, DefaultQuota.OnDisk(size)));
        }

        return report with
        {
            QuotaBytes = _quotaBytes,
            MemoryLimitBytes = Memory.LimitBytes,
            DiskHeadroomBytes = Disk.Usage?.HeadroomBytes ?? long.MaxValue,
            IsShortOfSpace = Disk.IsShort,
            IsShortOfMemory = Memory.IsShort,
            HasSetRetention = !context.Options.HasDefaultHistory,
        };
    }

    /// <summary>Updates the limits from the health reports, and carries out what the policy decides.</summary>
    /// <param name="view">The store, as it was measured.</param>
    /// <param name="cluster">The health reports.</param>
    /// <param name="proposals">Receives the commands; null if this member must not propose any.</param>
    public void Update(ReadView view, ClusterVitals cluster, Queue<ProposalRequest>? proposals)
    {
        var root = view.Root;
        var now = context.Clock.Now;
        var elections = context.Options.ElectionTicks;
        var size = root.SizeBytes;
        var live = root.Stats.LiveBytes;
        var headroom = cluster.FindDiskHeadroom(trustsAbsent: now - _leaderlessTick < ReportElections * elections);
        _limits = _limits with
        {
            QuotaBytes = cluster.All.Min(static report => report.QuotaBytes),
            MemoryBytes = cluster.All.Min(static report => report.MemoryLimitBytes),
            DiskBytes = headroom == long.MaxValue ? headroom : size + headroom,
            CompactsEarly = !cluster.All.Any(static report => report.HasSetRetention),
        };
        _hasGrownByPuts = !view.Alarms.StopsPuts && HasGrownByPuts(size, live);

        // A compaction frees memory and disk only later. Until it has settled, their use must not cause another one.
        var settledTick = now + (SettlingElections * elections);
        if (root.Floors != _diskSettling.Floors)
        {
            // Members with equal disks run low together, so another member's compaction counts too.
            _diskSettling = (settledTick, _measured.Bytes, root.Floors);
        }

        _measured = (size, live, Math.Min(headroom, Disk.Usage?.HeadroomBytes ?? long.MaxValue));
        UpdateLongExpired(root);
        Memory.Publish(cluster);
        var withHeld = ResourceUse.OfMemory(Memory.LastingBytes + root.Stats.HeldBytes, Memory.LimitBytes);
        state.IsMemoryLow = SpacePolicy.IsLow(BudgetOf(root), withHeld) || Memory.IsFreeing;
        state.IsMemoryExceeded = Memory.IsFreeing || Memory.IsShort;

        var revisions = root.Revision.Value - root.LastCompaction.Value;
        var usage = CollectUsage(root, cluster, now, revisions);
        _asking = null;

        // The executor skips a compaction while another is in flight, so the expiry then stays pending.
        IsNewlyExpired = IsNewlyExpired && proposals is not null && executor.IsCompacting;
        if (proposals is null)
        {
            return;
        }

        foreach (var action in executor.Run(SpacePolicy.Decide(usage), view, proposals))
        {
            if (action is SpaceAction.SetAlarm { ClearsItself: false })
            {
                // This is the quota alarm. Once an operator disarms it, only further puts may raise it again.
                _hasGrownByPuts = false;
            }

            // A cause without a member is a prefix that exceeds its share, and not a member that is low on memory.
            if (action is SpaceAction.Compact { Cause: { Resource: Resource.Memory } cause }
                && cause.Member != NodeId.None)
            {
                _memorySettling = (settledTick, revisions);
            }
        }
    }

    // An upper bound on the memory of the history that a set retention or a prefix's policy keeps.
    private long MeasureKeptHistory(StoreRoot root)
    {
        if (!_limits.CompactsEarly)
        {
            return root.Stats.KeptBytes - root.Stats.LiveBytes;
        }

        var bytes = 0L;
        for (var at = 0; at < root.Space.Length; at++)
        {
            if (root.Tables.Policies.Prefixes[at].KeepHistorySeconds > 0)
            {
                bytes += context.Options.InMemory ? root.Space[at].History : root.Space[at].HistoryKeys;
            }
        }

        return bytes;
    }

    // Whether the last change of size came from puts. Deletes grow the store too, but they reduce its live data.
    private bool HasGrownByPuts(long size, long live)
    {
        if (size == _measured.Bytes)
        {
            return _hasGrownByPuts;
        }

        return size > _measured.Bytes && live >= _measured.LiveBytes;
    }

    private void UpdateLongExpired(StoreRoot root)
    {
        if (!IsNewlyExpired || !clock.IsAgreed)
        {
            return;
        }

        var nowMs = clock.NowMs;
        if (nowMs > 0)
        {
            _longExpired = root.RevisionAt(nowMs - (long)SpacePolicy.LongRetention.TotalMilliseconds).AtOrBefore;
        }
    }

    // Collects the policy's input, which takes the waiting writes.
    private SpaceUsage CollectUsage(StoreRoot root, ClusterVitals cluster, long now, long revisions)
    {
        // Memory and disk use are left out until the last compaction shows its effect, or they would cause another.
        // A store that is above its threshold after that has grown back, in however few revisions.
        var isMemorySettled = now >= _memorySettling.UntilTick || revisions >= _memorySettling.Revisions
            || (Memory.IsFreeing && !IsFreeingValues);
        var isDiskSettled =
            (now >= _diskSettling.UntilTick && !IsReclaimingDisk()) || root.SizeBytes >= _diskSettling.Bytes;
        return new SpaceUsage(BudgetOf(root), cluster, context.Self)
        {
            Leads = core.Leader == context.Self,
            Waiting = TakeWaiting(),
            Asking = _asking,
            HasGrownByPuts = _hasGrownByPuts,
            MemoryBytes = isMemorySettled && !state.Machine.IsReclaiming ? Memory.LastingBytes : 0,
            MemoryLimitBytes = Memory.LimitBytes,
            Disk = isDiskSettled ? Disk.Usage : null,
            ExpiredRevision = _retention.Expired,
            IsNewlyExpired = IsNewlyExpired,
            LongExpiredRevision = _longExpired,
        };
    }

    private SpaceRequest[] TakeWaiting()
    {
        lock (_gate)
        {
            SpaceRequest[] taken = [.. _waiting];
            _waiting.Clear();
            _hasWaiting = false;
            return taken;
        }
    }
}
