using Quorate.Mvcc;

namespace Quorate.Node;

/// <summary>
/// Decides when history must be discarded to free quota or disk space. The node loop updates it with each round of
/// health reports. Any thread may read it, and request a compaction.
/// </summary>
/// <param name="options">The settings of the member.</param>
/// <param name="quotaBytes">This member's quota; null for none.</param>
internal sealed class SpaceMonitor(MemberOptions options, long? quotaBytes)
{
    // Less history than this is not worth discarding to free disk space.
    private const long DiskHistoryBytesMin = 4 << 20;

    // With more headroom than this, a disk is never low.
    private const long LowDiskBytesMax = 1 << 30;

    // Growth by 1/16 of the quota is measured at once, and that much history is worth an early compaction.
    private const int StepShare = 16;

    private const long NoRequest = long.MinValue;

    private long _quotaBytes = quotaBytes ?? long.MaxValue;
    private long _requestedAt = NoRequest;
    private (long KeptBytes, long Puts) _measured;
    private (long Count, long UntilTick) _revoked;
    private volatile SpaceBudget? _budget;
    private volatile bool _compactsEarly = options.HasDefaultHistory;
    private volatile bool _isLow;
    private volatile bool _delaysClaims;

    /// <summary>The smallest quota of any member.</summary>
    public long QuotaBytes => Volatile.Read(ref _quotaBytes);

    /// <summary>Whether all members have the default retention, which may be shortened.</summary>
    public bool CompactsEarly => _compactsEarly;

    /// <summary>
    /// Whether claims were just revoked. New ones then wait, or a client could replace them before the command that
    /// they blocked is applied.
    /// </summary>
    public bool DelaysClaims => _delaysClaims;

    /// <summary>Whether puts have brought the store close to its quota, and much of it is history.</summary>
    public bool IsNearQuota { get; private set; }

    /// <summary>Whether space is so scarce that pins must not keep history beyond the retention.</summary>
    public bool IsCrowded { get; private set; }

    /// <summary>Whether history takes more of the disk than is left, and is a notable part of the store.</summary>
    public static bool FillsDisk(StoreRoot root, DiskUsage? disk) => root.CompactableBytes > disk?.HeadroomBytes
        && root.CompactableBytes >= Math.Max(DiskHistoryBytesMin, root.Stats.KeptBytes / 10);

    /// <summary>Whether the store will soon reach the disk's reserve. Beyond that, the alarm takes over.</summary>
    public static bool IsDiskLow(StoreRoot root, DiskUsage? disk) =>
        disk is { HeadroomBytes: > 0 and < LowDiskBytesMax and var headroom } && headroom < root.Stats.KeptBytes / 2;

    /// <summary>Returns the budget of a version of the store. All writes that see that version share it.</summary>
    public SpaceBudget BudgetOf(StoreRoot root) =>
        _budget is { } last && ReferenceEquals(last.Root, root) && (last.QuotaBytes, last.IsLow) == (QuotaBytes, _isLow)
            ? last
            : _budget = new SpaceBudget(root, QuotaBytes, _isLow);

    /// <summary>Reports that a write does not fit into this version of the store, and waits for a compaction.</summary>
    public void RequestCompaction(StoreRoot root) => Volatile.Write(ref _requestedAt, root.LastCompaction.Value);

    /// <summary>Returns whether a write has requested a compaction since the last call, and none has run.</summary>
    public bool TakeRequest(StoreRoot root) =>
        Interlocked.Exchange(ref _requestedAt, NoRequest) == root.LastCompaction.Value;

    /// <summary>Whether the next round of health reports should start now.</summary>
    public bool HasNews(StoreRoot root, DiskUsage? disk) => Volatile.Read(ref _requestedAt) != NoRequest
        || root.Stats.KeptBytes - _measured.KeptBytes
            > Math.Min(QuotaBytes, disk?.HeadroomBytes + DiskHistoryBytesMin ?? long.MaxValue) / StepShare;

    /// <summary>Updates <see cref="DelaysClaims"/>.</summary>
    public void Tick(AppliedWork work, long now)
    {
        var count = work.RevokedClaims;
        _revoked = (count, count > _revoked.Count ? now + options.ElectionTicks : _revoked.UntilTick);
        _delaysClaims = now < _revoked.UntilTick;
    }

    /// <summary>Evaluates the store and the health reports of all reachable members.</summary>
    public void Update(StoreRoot root, AppliedWork work, IReadOnlyList<Vitals> reports)
    {
        var (kept, history) = (root.Stats.KeptBytes, root.CompactableBytes);
        var quota = reports.Min(static report => report.QuotaBytes);
        Volatile.Write(ref _quotaBytes, quota);
        _compactsEarly = !reports.Any(static report => report.HasSetRetention);
        _isLow = reports.Any(static report => report.IsLowOnSpace);

        // A delete alone triggers nothing, so that it can still be undone.
        IsNearQuota = work.Puts != _measured.Puts && kept >= quota / 4 * 3 && history >= quota / StepShare;
        IsCrowded = _isLow || root.Tables.Alarms.StopsPuts || 3 * history >= quota - kept || BudgetOf(root).IsCrowded;
        _measured = (kept, work.Puts);
    }
}
