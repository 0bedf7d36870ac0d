using System.Diagnostics;
using Quorate.Cli.Common;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>The mirror with <c>--standby</c>: keeps the destination equal to the source, through any failure.</summary>
/// <remarks>
/// Neither the cluster id nor the revision always reveals that the source was restored, so each new watch is
/// accompanied by a scan that compares all keys. The same scan makes the initial copy and repairs the gap after a
/// compaction. It alternates with the changes, and reads each page at the revision that they have reached. So it
/// writes nothing to a correct standby, and may take longer than the source keeps its history.
/// </remarks>
internal sealed class Standby(MirrorPair pair, StandbyStore store, StandbyClaim claim, MirrorStatus status)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleSaveInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeaseTtl = TimeSpan.FromMinutes(1);

    // The position to store with the next write.
    private StandbyPosition _position = new() { Revision = 0, SourcePrefix = "" };
    private Scan _scan = new();
    private long _savedAt, _checkedAt, _renewedAt;
    private bool _hasStarted;

    /// <summary>A message that explains how to resume the mirror.</summary>
    public string ResumeHint => store.Position is { Consistent: true, Revision: var revision }
        ? $"Mirrored up to revision {revision}; run the command again to resume"
        : "The standby may be incomplete; run the command again to resume";

    /// <summary>Runs until it is cancelled or loses the standby. Wrong credentials end it only at startup.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await claim.AcquireAsync(stop);
                await ResumeAsync(stop);
                await FollowAsync(stop);
            }
            catch (Exception e) when ((e as QuorateException ?? e.InnerException) is QuorateException fault
                && (_hasStarted || !(fault.IsAboutSecurity || fault.Reason == QuorateErrorReason.Unsupported)))
            {
                status.OnRetry(
                    fault.Reason == QuorateErrorReason.Compacted ? "source: the watch was interrupted" : e.Message);
                await Task.Delay(RetryPause, stop);
            }
        }
    }

    private async Task ResumeAsync(CancellationToken stop)
    {
        var (stored, source) = (store.Position!, await pair.Source.ReadHeaderAsync(stop));
        var gap = stored.Revision == 0 ? "Starting a new standby"
            : stored.SourceCluster != source.ClusterId || stored.Revision > source.Revision
                ? "The source was restored or replaced"
            : !await pair.Source.HasRevisionAsync(stored.Revision, stop)
                ? $"The source has compacted revision {stored.Revision}"
            : null;
        _scan = new Scan { IsRepairing = gap is not null || !stored.Consistent };
        _position = stored with
        {
            SourceCluster = source.ClusterId,
            Lease = await store.TryRenewLeaseAsync(stop) ? stored.Lease : 0,
        };
        _renewedAt = Stopwatch.GetTimestamp();
        await ApplyAsync([], gap is null ? stored.Revision : source.Revision, count: 0, stop);
        status.Print($"{gap ?? $"Resuming after revision {stored.Revision}"}; comparing all keys");
    }

    private async Task FollowAsync(CancellationToken stop)
    {
        await using var feed = new ChangeFeed(pair, store.Writer, _position.Revision, detectsRollback: true, stop);
        await feed.OpenAsync();
        _hasStarted = true;
        while (true)
        {
            var (changes, events) = await feed.ReadAsync(skipsVersions: true);
            if (feed.IsQuiet && status.Lag.Read().SourceRevision > feed.Revision)
            {
                // Revisions that change only other prefixes produce no events.
                await pair.Source.Call.Client.Watch.RequestProgressAsync(stop);
            }

            await ApplyAsync(changes, feed.Revision, events, stop);
            await MaintainAsync(stop);
            if (_scan.IsDone || !await TryScanPageAsync(stop))
            {
                await feed.WaitAsync();
            }
        }
    }

    // Returns false if the changes must first pass a compaction.
    private async Task<bool> TryScanPageAsync(CancellationToken stop)
    {
        var revision = _position.Revision;
        MirrorPair.Page page;
        try
        {
            page = await pair.CompareAsync(_scan.Next, (revision, 0), new LeaseId(_position.Lease), stop);
        }
        catch (QuorateException e) when (e.Reason == QuorateErrorReason.Compacted)
        {
            return false;
        }

        if (page.Repairs.FindIndex(static change => StandbyPosition.IsKey(change.Key)) is >= 0 and var other)
        {
            throw StandbyClaim.Overlap(page.Repairs[other].Key);
        }

        _scan.Add(page, revision);
        await ApplyAsync(page.Repairs, revision, page.Repairs.Count, stop);
        if (_scan.IsDone)
        {
            await MaintainAsync(stop);
            status.Print(
                $"Compared {Plural.Of(_scan.Keys, "key")} and updated {_scan.Repairs} as of revision {revision}; "
                + "following changes");
        }

        return true;
    }

    private async Task ApplyAsync(List<MirrorChange> changes, long revision, int count, CancellationToken stop)
    {
        if (_position.Lease == 0 && changes.Exists(static change => change.IsLeased))
        {
            var lease = await pair.Destination.AskAsync(
                client => client.Lease.GrantAsync(LeaseTtl, cancellationToken: stop), stop);
            _position = _position with { Lease = lease.Id.Value };
        }

        var reached = _position with { Revision = revision, Consistent = _scan.IsConsistentAt(revision) };
        await store.Writer.WriteAsync(
            changes, (part, isLast) => SaveAsync(part, isLast ? reached : _position with { Consistent = false }, stop));
        _position = reached;
        status.OnProgress(revision, count, reached.Consistent);
        status.Lag.OnMirrored(reached.Consistent ? revision : 0);
    }

    // Without changes to write, the stored position must still stay ahead of compaction, and a restore of the
    // destination must still be noticed.
    private async Task MaintainAsync(CancellationToken stop)
    {
        var stored = store.Position!;
        var isDue = !stored.Consistent || Stopwatch.GetElapsedTime(_savedAt) >= IdleSaveInterval;
        if (isDue && _position.Consistent && _position != stored)
        {
            await SaveAsync([], _position, stop);
        }
        else if (Stopwatch.GetElapsedTime(_checkedAt) >= IdleCheckInterval)
        {
            await store.CheckAsync(stop);
            await OnPositionConfirmedAsync(stop);
        }
    }

    private async Task SaveAsync(List<MirrorChange> changes, StandbyPosition position, CancellationToken stop)
    {
        await store.WriteAsync(changes, position, stop);
        _savedAt = Stopwatch.GetTimestamp();
        await OnPositionConfirmedAsync(stop);
    }

    private async Task OnPositionConfirmedAsync(CancellationToken stop)
    {
        _checkedAt = Stopwatch.GetTimestamp();
        if (_position.Lease != 0 && Stopwatch.GetElapsedTime(_renewedAt) >= LeaseTtl / 10)
        {
            _renewedAt = await store.TryRenewLeaseAsync(stop)
                ? _checkedAt
                : throw new QuorateException(QuorateErrorReason.LeaseNotFound, "the standby's lease has expired");
        }
    }

    /// <summary>The progress of one comparison of all keys.</summary>
    private sealed class Scan
    {
        private long _readAt;

        /// <summary>Whether the keys that have not been compared yet are expected to differ.</summary>
        public bool IsRepairing { get; init; }

        public bool IsDone { get; private set; }

        public Bytes? Next { get; private set; }

        public long Keys { get; private set; }

        public long Repairs { get; private set; }

        // After a premature progress notification from etcd, a page can be ahead of the changes that follow.
        public bool IsConsistentAt(long revision) => (!IsRepairing && Repairs == 0) || (IsDone && revision >= _readAt);

        public void Add(MirrorPair.Page page, long revision)
        {
            (Next, IsDone, _readAt) = (page.Next, page.Next is null, Math.Max(_readAt, revision));
            (Keys, Repairs) = (Keys + page.Keys, Repairs + page.Repairs.Count);
        }
    }
}
