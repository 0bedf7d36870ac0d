using System.Diagnostics;
using Quorate.Cli.Errors;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>The mirror with <c>--standby</c>: keeps the destination equal to the source, through any failure.</summary>
/// <remarks>
/// Each connection to the source starts with a <see cref="SourceCheck"/>, during which the changes wait in a backlog. A
/// scan makes the initial copy and repairs the differences, but only while that connection lasts. It alternates with
/// the changes, and reads each page at the revision that they have reached. So both may take longer than the source
/// keeps its history.
/// </remarks>
internal sealed class Standby(MirrorPair pair, StandbyStore store, MirrorStatus status, bool isForced)
{
    private static readonly TimeSpan RetryPause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleCheckInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan IdleSaveInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LeaseTtl = TimeSpan.FromMinutes(1);

    private readonly StandbyClaim _claim = new(pair, store, isForced);

    // The position to store with the next write.
    private StandbyPosition _position = new() { Revision = 0, SourcePrefix = "" };
    private Scan _scan = new();
    private ChangeBacklog? _backlog;
    private Task _connection = Task.CompletedTask;
    private long _savedAt, _checkedAt, _renewedAt;
    private bool _hasStarted;

    /// <summary>A message that explains how to resume the mirror.</summary>
    public string ResumeHint => store.Position switch
    {
        { Halted: not null, Revision: var revision } => $"The standby remains halted at revision {revision}",
        { Consistent: true, Revision: var revision } =>
            $"Mirrored up to revision {revision}; run the command again to resume",
        _ => "The standby may be incomplete; run the command again to resume",
    };

    /// <summary>Runs until it is cancelled, loses the standby or meets an error that no retry can fix.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        while (true)
        {
            try
            {
                await store.LoadAsync(stop);
                status.IsHalted = store.Position?.Halted is not null;
                await _claim.AcquireAsync(stop);
                await RunConnectedAsync(stop);
            }
            catch (Exception e) when ((e as QuorateException ?? e.InnerException) is QuorateException fault
                && !IsPermanent(fault))
            {
                status.OnRetry(
                    fault.Reason == QuorateErrorReason.Compacted ? "source: the watch was interrupted" : e.Message);
                await Task.Delay(RetryPause, stop);
            }
        }
    }

    // A canceled watch has no inner exception, and its reason may pass. Credentials that have worked may work again,
    // for example once a restore is complete.
    private bool IsPermanent(QuorateException fault) =>
        fault is { Reason: QuorateErrorReason.InvalidArgument, InnerException: not null }
        || (!_hasStarted && (fault.IsAboutSecurity || fault.Reason == QuorateErrorReason.Unsupported));

    private async Task RunConnectedAsync(CancellationToken stop)
    {
        using var connected = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            var revision = await ResumeAsync(connected.Token);
            while (true)
            {
                try
                {
                    await FollowAsync(revision, stop);
                }
                catch (Exception e) when (e is CommandException { Code: ChangeFeed.RevisionTooLarge }
                    or QuorateException { CompactRevision: > 0 })
                {
                    var cause = e is CommandException ? "too large for the source to send" : "compacted";
                    status.Print($"A revision after {_position.Revision} is {cause}; comparing all keys");
                    await DiscardBacklogAsync();
                    revision = await StartScanAsync(stop);
                }
            }
        }
        finally
        {
            await connected.CancelAsync();
            await DiscardBacklogAsync();
            await _connection.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Returns the revision after which to follow the source.
    private async Task<long> ResumeAsync(CancellationToken stop)
    {
        var stored = store.Position!;
        _position = stored with { Forced = isForced, Lease = await store.TryRenewLeaseAsync(stop) ? stored.Lease : 0 };
        _renewedAt = Stopwatch.GetTimestamp();
        status.OnProgress(stored.Revision, changes: 0, stored.Consistent);
        var check = new SourceCheck(pair, _position);
        var problem = stored.Revision == 0 ? null : stored.Halted ?? await check.CheckIdentityAsync(stop);
        _connection = pair.Source.WatchConnectionAsync(stop);
        if (stored.Revision == 0)
        {
            return await StartOverAsync("Starting a new standby", stop);
        }

        problem ??= await CompareAsync(check, stop);
        if (problem is not null)
        {
            await DiscardBacklogAsync();

            // A flag that stays in a service's command line is not a decision about this source.
            await (isForced && stored.Forced == false && _savedAt == 0 ? Task.CompletedTask : HaltAsync(problem, stop));
            return await StartOverAsync("Overwriting the standby because of --force", stop);
        }

        // After a lost connection, the backlog may be from another source than the one that was checked.
        var start = _backlog!.StartsAfter;
        if (!check.IsEqual || _backlog.HasFailed || _connection.IsCompleted)
        {
            await DiscardBacklogAsync();
        }

        _position = check.IsEqual ? check.Updated with { Verified = start } : check.Updated;
        if (check.IsEqual && (_backlog is not null || await pair.Source.HasRevisionAsync(start, stop)))
        {
            _scan = new Scan { IsDone = true, Keys = check.Keys };
            return start;
        }

        var current = await StartScanAsync(stop);
        return await pair.Source.HasRevisionAsync(stored.Revision, stop) ? stored.Revision : current;
    }

    // Returns why the source must not be followed, or null.
    private async Task<string?> CompareAsync(SourceCheck check, CancellationToken stop)
    {
        var hasChanges = await pair.Source.HasRevisionAsync(check.Verified, stop);
        var start = hasChanges ? check.Verified : (await pair.Source.ReadHeaderAsync(stop)).Revision;
        _backlog = new ChangeBacklog(pair, store.Writer, start, stop);
        await _backlog.OpenAsync();
        status.Print(hasChanges
            ? $"Resuming after revision {_position.Revision}; comparing all keys"
            : $"The source has compacted revision {check.Verified}; comparing all keys");
        return await check.CompareAsync(_backlog, () => CheckPositionAsync(stop), stop);
    }

    private async Task DiscardBacklogAsync()
    {
        if (_backlog is { } backlog)
        {
            _backlog = null;
            await backlog.DisposeAsync();
        }
    }

    private async Task<long> StartOverAsync(string reason, CancellationToken stop)
    {
        var source = await pair.Source.ReadHeaderAsync(stop);
        _position = _position with
        {
            Revision = source.Revision,
            Consistent = false,
            Halted = null,
            Verified = 0,
            Newest = null,
            SourceCluster = source.ClusterId,
        };
        status.IsHalted = false;
        status.Print($"{reason}; comparing all keys");
        return await StartScanAsync(stop);
    }

    // Returns the source's current revision.
    private async Task<long> StartScanAsync(CancellationToken stop)
    {
        var source = await pair.Source.GetAsync(pair.Source.Keys, new() { CountOnly = true }, stop);
        (_scan, _position) = (new Scan(), _position with { ExpectedKeys = source.Count });
        return source.Header.Revision;
    }

    // Waits for an operator. It ends only with an exception, for example after a promotion or a takeover.
    private async Task HaltAsync(string problem, CancellationToken stop)
    {
        await DiscardBacklogAsync();
        status.IsHalted = true;
        status.Lag.OnMirrored(0);
        await SaveAsync([], store.Position! with { Halted = problem, Forced = isForced }, stop);
        status.Warn(
            $"{problem}. Mirroring has stopped, and the standby keeps its keys. To switch over to it, run this command "
            + "with --promote. To overwrite it with this source instead, which deletes the keys that the source lacks, "
            + $"{(isForced ? "start the mirror once without --force, and then" : "restart the mirror")} with --force");
        while (true)
        {
            await Task.Delay(IdleCheckInterval, stop);
            await CheckPositionAsync(stop);
        }
    }

    private async Task FollowAsync(long revision, CancellationToken stop)
    {
        var backlog = _backlog ??= new ChangeBacklog(pair, store.Writer, revision, stop);
        await backlog.OpenAsync();

        // From here on, a change of the source ends the watch.
        if (await new SourceCheck(pair, _position).CheckIdentityAsync(stop) is { } problem)
        {
            await HaltAsync(problem, stop);
        }

        _hasStarted = true;
        if (_scan.IsDone)
        {
            // The sides were equal even if the connection broke meanwhile. But only an unbroken one allows a scan.
            await ApplyAsync([], revision, count: 0, stop);
            await OnComparedAsync(revision, stop);
        }
        else
        {
            await CheckConnectionAsync();
        }

        while (true)
        {
            var batch = await backlog.ReadAsync();
            await backlog.RequestProgressAsync(status.Lag.Read().SourceRevision);
            _position = _position.WithNewest(batch.Changes.Select(static change => change.Source));
            await ApplyAsync(batch.Changes, batch.Revision, batch.Events, stop);
            await MaintainAsync(stop);
            if (_scan.IsDone || !await TryScanPageAsync(stop))
            {
                await backlog.WaitAsync();
            }
        }
    }

    // Returns false if the changes must first pass a compaction.
    private async Task<bool> TryScanPageAsync(CancellationToken stop)
    {
        var revision = _position.Revision;
        if (await pair.TryCompareAsync(_scan.Next, revision, new LeaseId(_position.Lease), stop) is not { } page)
        {
            return false;
        }

        await CheckConnectionAsync();
        StandbyClaim.RejectOverlap(page);
        _scan.Add(page, revision);
        _position = _position.WithNewest(page.Originals);
        await ApplyAsync(page.Repairs, revision, page.Repairs.Count, stop);
        await (_scan.IsDone ? OnComparedAsync(revision, stop) : Task.CompletedTask);
        return true;
    }

    // Throws if the connection was lost, because later reads may have come from another source.
    private Task CheckConnectionAsync() => _connection.IsCompleted ? _connection : Task.CompletedTask;

    private async Task OnComparedAsync(long revision, CancellationToken stop)
    {
        await MaintainAsync(stop);
        status.Print(
            $"Compared {Plural.Of(_scan.Keys, "key")} and updated {_scan.Repairs} as of revision {revision}; "
            + "following changes");
    }

    private async Task ApplyAsync(List<MirrorChange> changes, long revision, int count, CancellationToken stop)
    {
        if (_position.Lease == 0 && changes.Exists(static change => change.IsLeased))
        {
            var lease = await pair.Destination.AskAsync(
                client => client.Lease.GrantAsync(LeaseTtl, cancellationToken: stop), stop);
            _position = _position with { Lease = lease.Id.Value };
        }

        var isConsistent = _scan.IsConsistentAt(revision);
        var deletes = changes.Count(static change => change.Source is null);
        if (isConsistent && !store.Writer.Fits(deletes, changes.Sum(static one => one.Source is null ? one.Size : 0L)))
        {
            _position = _position with { ExpectedKeys = await pair.Destination.CountAsync(stop) - deletes };
        }

        var reached = _position with
        {
            Revision = revision,
            Consistent = isConsistent,
            ExpectedKeys = isConsistent ? null : _position.ExpectedKeys,
            Verified = isConsistent && (count > 0 || !_position.Consistent) ? revision : _position.Verified,
        };
        await store.Writer.WriteAsync(
            changes, (part, isLast) => SaveAsync(part, isLast ? reached : _position with { Consistent = false }, stop));
        _position = reached;
        status.OnProgress(revision, count, isConsistent);
        status.Lag.OnMirrored(isConsistent ? revision : 0);
    }

    // Without changes to write, the stored position must still stay ahead of compaction.
    private async Task MaintainAsync(CancellationToken stop)
    {
        var stored = store.Position!;
        var isIdle = Stopwatch.GetElapsedTime(_savedAt) >= IdleSaveInterval;
        if (isIdle && _savedAt != 0 && stored.Consistent && _position.Consistent)
        {
            // No event has followed the stored revision for a while, so it was not premature.
            var settled = Math.Min(stored.Revision, _position.Revision);
            _position = _position with { Verified = Math.Max(_position.Verified, settled) };
        }

        var isDue = isIdle || !stored.Consistent || stored.Halted is not null;
        await (isDue && _position.Consistent && _position != stored
            ? SaveAsync([], _position, stop)
            : CheckPositionAsync(stop));
    }

    // Notices a takeover, a promotion or a restore of the destination while there is nothing to write.
    private async Task CheckPositionAsync(CancellationToken stop)
    {
        if (Stopwatch.GetElapsedTime(_checkedAt) >= IdleCheckInterval)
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

    /// <summary>The progress of one copy or repair of all keys.</summary>
    private sealed class Scan
    {
        private long _readAt;

        public bool IsDone { get; set; }

        public Bytes? Next { get; private set; }

        public long Keys { get; set; }

        public long Repairs { get; private set; }

        // After a premature progress notification from etcd, a page can be ahead of the changes that follow.
        public bool IsConsistentAt(long revision) => IsDone && revision >= _readAt;

        public void Add(MirrorPair.Page page, long revision)
        {
            (Next, IsDone, _readAt) = (page.Next, page.Next is null, Math.Max(_readAt, revision));
            (Keys, Repairs) = (Keys + page.Keys, Repairs + page.Repairs.Count);
        }
    }
}
