namespace Quorate.Mvcc;

/// <summary>
/// The writes that perform a <see cref="KeyEdit"/> under its <see cref="EditRules"/>. They are planned on a read view,
/// which must stay open. The commit reads the keys that the plan depends on (see <see cref="EditAttempts"/>), so it is
/// rejected if any of them has changed.
/// </summary>
/// <remarks>
/// An edit may carry a token from an earlier dry run, and must then fail unless it plans the same writes. The token has
/// a digest of them. The commit's conflict check cannot do this, because the dry run's revision may be compacted.
/// </remarks>
internal sealed class EditPlan
{
    /// <summary>The maximum number of keys that one edit may change. A moved key counts twice.</summary>
    public const int KeysMax = 20_000;

    /// <summary>The maximum size of one revert, undo, copy or move, as measured by <see cref="Bytes"/>.</summary>
    public const int BytesMax = 32 << 20;

    private const int SkippedBytesMax = 1 << 20;

    private readonly ReadView _view;
    private readonly HistoryReader _history;
    private readonly KeyEdit _edit;
    private readonly bool _isOneKey;
    private readonly PreviewToken? _preview;
    private readonly EditPart? _part;
    private readonly List<KeySpan> _reads = [];
    private readonly List<VersionPair> _writes = [];
    private StateHash _digest;
    private HistoryFault? _changeSincePreview;
    private HistoryFault? _firstFinishedKey;
    private int _keyCount;

    private EditPlan(ReadView view, KeyEdit edit, PreviewToken? preview)
    {
        (_view, _history, _edit, _preview) = (view, view.History, edit, preview);
        (_isOneKey, Resolved) = (edit.Reads is [{ RangeEnd.IsEmpty: true }, ..], view.Revision.Value);
        _part = edit.Cursor is null ? null : EditPart.Find(edit, preview);
    }

    /// <summary>Why the edit is not possible. If it is set, there are no changes.</summary>
    public HistoryFault? Fault { get; private set; }

    public VersionSelection Changes { get; private set; } = new();

    /// <summary>The skipped keys in key order, up to a size limit.</summary>
    public List<EditSkip> Skipped { get; } = [];

    public long SkippedCount { get; private set; }

    /// <summary>The approximate size of <see cref="Skipped"/>.</summary>
    public long SkippedBytes { get; private set; }

    public List<EditWarning> Warnings { get; } = [];

    /// <summary>The revision that a revert returns to, that an undo undoes, or that another edit reads.</summary>
    public long Resolved { get; private set; }

    /// <summary>The time of that revision; 0 if it is unknown.</summary>
    public unsafe long ResolvedMs
    {
        get
        {
            var record = RecordScan.From(_view.Root.Records, Resolved).Next();
            return record is not null && record->ModRevision == Resolved ? _view.Root.TimeOf(record) : 0;
        }
    }

    /// <summary>
    /// A token that identifies this plan. A later edit that passes it either makes the same changes or fails.
    /// </summary>
    public byte[] Preview { get; private set; } = [];

    /// <summary>The size of the commit; see <see cref="TransactionLimits.SizeOf"/>.</summary>
    public long Bytes { get; private set; }

    /// <summary>The growth of this part and of the unwritten ones before it; zero for a whole edit.</summary>
    public EditGrowth Growth => _part is null
        ? default
        : Changes.Pairs.Aggregate(_part.Unwritten, (sum, write) => sum.Add(write, _view.Root.Segments is null));

    /// <summary>
    /// Whether <see cref="Growth"/> must fit beside the history. That holds for a write that other parts follow, and
    /// for the last of several dry runs, which has the total.
    /// </summary>
    public bool NeedsSpace => _part is { } part
        && (_preview is null ? part.End.IsEmpty && part.Unwritten.Bytes > 0 : !part.End.IsEmpty);

    /// <summary>Recognizes keys that a program owns although they have no lease.</summary>
    private Func<ReadOnlySpan<byte>, bool>? IsMembership { get; init; }

    // Notes about the edit as a whole come only with its first part.
    private bool IsFirstPart => _part?.IsFirst != false;

    /// <summary>Plans an edit that has already been validated. Comparing values may block on the disk.</summary>
    public static EditPlan Create(
        ReadView view, KeyEdit edit, long nowMs, ReadOnlyMemory<byte> preview = default, EditAttempts? attempts = null,
        Func<ReadOnlySpan<byte>, bool>? isMembership = null)
    {
        // `preview` is the token of an earlier dry run. It is valid only for the same edit. A revert keeps the target
        // revision of that dry run, or of an earlier attempt.
        var request = edit.Identify();
        var plan = new EditPlan(view, edit, PreviewToken.Read(preview, request)) { IsMembership = isMembership };
        var fault = edit switch
        {
            _ when !preview.IsEmpty && plan._preview is null => new(HistoryError.InvalidPreview),
            _ when edit.Cursor is not null && plan._part is null => new(HistoryError.InvalidCursor),
            KeyEdit.Revert revert =>
                plan.Revert(revert, plan._preview?.Target ?? plan._part?.Target ?? attempts?.Target, nowMs),
            KeyEdit.Undo undo => plan.Undo(undo),
            KeyEdit.Delete delete => plan.Delete(delete),
            _ => plan.Copy((KeyEdit.Copy)edit),
        };
        if (fault?.Error != HistoryError.TooLarge)
        {
            fault = plan._firstFinishedKey ?? fault;
        }

        plan.Fault = plan.CheckPreview(fault) ?? plan.Finish(request, attempts ?? new());
        return plan;
    }

    /// <summary>Builds the commit; null if there is nothing to change. Reading values may wait for the disk.</summary>
    /// <param name="withValues">False if the commit only serves to check permissions.</param>
    public CommitCommand? ToCommit(bool withValues = true) => Changes.Pairs.Count == 0 ? null : new()
    {
        Base = _view.Revision,
        Label = _edit.Label,
        Reads = _reads,
        Removes = [.. from pair in Changes.Pairs where pair.After is null select new KeySpan(pair.Key.ToArray())],
        Puts =
        [
            .. from pair in Changes.Pairs
               where pair.After is not null
               let kv = pair.After!.Value.Copy(withValues)
               select new PutCommand(pair.Key.ToArray(), kv.Value, kv.Lease),
        ],
    };

    private static KeptVersion? Live(KeptVersion? latest) => latest is { IsDelete: false } ? latest : null;

    private HistoryFault? PlanUntilFault(IEnumerable<KeptVersion> versions, Func<KeptVersion, HistoryFault?> plan)
    {
        foreach (var version in versions)
        {
            if (plan(version) is { } fault)
            {
                return fault;
            }

            if (_part?.TryEndAfter(version, _writes.Count, Bytes) == true)
            {
                break;
            }
        }

        return null;
    }

    // The newest change of each key that this plan may cover.
    private IEnumerable<KeptVersion> LatestIn(SpanSet keys) =>
        (_part?.Select(keys) ?? keys.Ranges).SelectMany(_history.Keys);

    // Plans the writes that return the selected keys to their state at an earlier point in history.
    private HistoryFault? Revert(KeyEdit.Revert revert, long? resolved, long nowMs)
    {
        var scope = new EditScope(_view, revert.Keys, revert.Rules);
        var point = resolved is { } revision ? StorePoint.AtRevision(revision) : revert.To;
        var unresolved = point.Resolve(_view, revert.Keys, nowMs, out var target);
        if (unresolved is not null)
        {
            // Purged or excluded keys must not prevent the revert. Retry with LimitingRange: of the other keys, the
            // range with the shortest history.
            unresolved = point.Resolve(_view, scope.LimitingRange, nowMs, out target);
        }

        if (unresolved is not null)
        {
            return unresolved;
        }

        Resolved = target;

        // Warn if the time is ambiguous, because revisions share it or the clock was set back.
        if (revert.To.TimeAt(nowMs) is { } time && EditWarning.OfTime(_view.Root, time, target, nowMs) is { } warning)
        {
            Warnings.Add(warning);
        }

        // A key that is compacted beyond the target was purged. It cannot be restored, so it is listed as skipped.
        SkipPurged(scope, target);
        var fault = PlanUntilFault(
            LatestIn(scope.Keys).Where(latest => _history.FloorOf(latest.Key, []) <= target),
            latest => PlanChange(new VersionPair(Live(latest), latest.At(target))));
        WarnOfPartialRevisions(_writes.SelectMany(UndoneRevisions), scope);
        return fault;
    }

    // The search reads whole revisions, so a part does not repeat that of its preview.
    private void WarnOfPartialRevisions(IEnumerable<long> undone, EditScope scope)
    {
        if (_part is null || _preview is null)
        {
            Warnings.AddRange(EditWarning.OfPartialRevisions(_view, undone, scope.Keys));
        }
    }

    private IEnumerable<long> UndoneRevisions(VersionPair write)
    {
        for (var change = _history.Latest(write.Key); change?.Revision > Resolved; change = change.Value.Older)
        {
            yield return change.Value.Revision;
        }
    }

    // Plans the writes that reverse one revision. Returns why that is not possible, or null.
    private HistoryFault? Undo(KeyEdit.Undo undo)
    {
        var scope = new EditScope(_view, undo.Keys ?? KeyEdit.AllKeys, undo.Rules);
        if (UndoCheck.Run(_view, undo, scope) is { } fault)
        {
            return fault;
        }

        Resolved = undo.Revision;
        if (IsFirstPart && scope.PurgedAt(Resolved - 1).Any() && !UndoCheck.IsAllKept(_view, Resolved))
        {
            // The revision may have changed purged keys, which cannot be restored. Report them as skipped.
            SkipPurged(scope, Resolved - 1);
        }

        WarnOfPartialRevisions(IsFirstPart ? [Resolved] : [], scope);
        if (_part is null)
        {
            var changes = ChangeSource.Of(_view, Resolved).Where(change => scope.Keys.Contains(change.Key));
            return PlanUntilFault(changes, UndoChange);
        }

        // A revision lists its changes in the order of their writes, but parts need them in key order.
        return PlanUntilFault(_part.Select(scope.Keys).SelectMany(_history.ShownKeys), latest =>
        {
            var visits = 0L;
            var change = ChangeSource.Rewind(latest, Resolved, ref visits);
            return change?.Revision == Resolved ? UndoChange(change.Value) : null;
        });
    }

    private HistoryFault? UndoChange(KeptVersion change)
    {
        if (_history.FloorOf(change.Key, []) >= Resolved)
        {
            // The key was purged, and is already listed as skipped.
            return null;
        }

        var latest = _history.Latest(change.Key)!.Value;
        var pair = new VersionPair(Live(latest), change.Before);
        var isStillCurrent = new VersionPair(Live(change), Live(latest)).IsUnchanged(out _);
        if (isStillCurrent)
        {
            return PlanChange(pair);
        }

        // The key was overwritten since. That fails the undo, unless the undo would skip the key anyway.
        var isSkipped = SkipIfOwned(Live(latest)) || SkipIfOwned(Live(change)) || SkipIfOwned(change.Before);
        if (isSkipped)
        {
            return null;
        }

        var conflict = new HistoryFault(HistoryError.Overwritten, latest.Revision, change.Key.ToArray());
        return pair.IsUnchanged(out _) ? OnFinishedKey(pair with { Change = change }, conflict) : conflict;
    }

    // Handles a key that conflicts only because it already has its new state. An edit in parts accepts it, so that it
    // can continue after an interruption. Any other edit fails, but first counts the key toward its size, so that a
    // large edit is still reported as too large once some of its parts are written.
    private HistoryFault? OnFinishedKey(VersionPair pair, HistoryFault conflict)
    {
        if (_part is not null)
        {
            return null;
        }

        _firstFinishedKey ??= conflict;
        return AddToSize(pair);
    }

    private HistoryFault? Delete(KeyEdit.Delete delete) => PlanUntilFault(
        delete.Rules.Select(delete.Keys).SelectMany(LiveKeys),
        latest => PlanChange(new VersionPair(latest, After: null)));

    // Plans a copy or move, and returns the first fault or null. Pruning deletes the keys that the source lacks.
    private HistoryFault? Copy(KeyEdit.Copy copy)
    {
        if (IsFirstPart && !LiveKeys(copy.SourceKeys).Any())
        {
            return new(HistoryError.NoSource, Key: copy.Source.ToArray());
        }

        var sources = LatestIn(new SpanSet([copy.SourceKeys]));
        if (PlanUntilFault(sources, source => source.IsDelete ? null : CopyKey(copy, source)) is { } fault)
        {
            return fault;
        }

        var pruneCandidates = copy.Prunes ? LiveKeys(copy.DestinationKeys) : [];
        return PlanUntilFault(pruneCandidates, existing => PruneKey(copy, existing));
    }

    // Plans the copy or move of one key; null means planned or skipped. A key is "owned" if it belongs to a running
    // program: it has a lease, or is in an Orleans membership table. By default, a bulk edit skips such keys.
    private HistoryFault? CopyKey(KeyEdit.Copy copy, KeptVersion source)
    {
        byte[] key = [.. copy.Destination.Span, .. source.Key[copy.Source.Length..]];
        var pair = new VersionPair(Live(_history.Latest(key)), source) { NewKey = key };
        if (!copy.Rules.Selects(source.Key, key) || SkipIfOwned(source))
        {
            return null;
        }

        if (pair.Before is not null && !copy.Overwrites)
        {
            var conflict = new HistoryFault(HistoryError.DestinationExists, Key: key);
            return !copy.IsMove && pair.IsUnchanged(out _) ? OnFinishedKey(pair, conflict) : conflict;
        }

        var isUnchanged = pair.IsUnchanged(out _);
        if (isUnchanged && !copy.IsMove)
        {
            // The destination already matches. Only a move has more to do: it deletes the source.
            return null;
        }

        if (SkipIfOwned(pair.Before))
        {
            return null;
        }

        // A leased source gets here if the rules include leased keys, or the edit names a single key. The copy joins
        // the source's lease and expires with it, so warn once.
        if (source.Lease != 0 && Warnings.Count == 0)
        {
            Warnings.Add(new(EditWarningKind.SharedLease, Key: key));
        }

        // The commit must fail if either key changes after this plan was made.
        _reads.AddRange(new KeySpan(key), new KeySpan(source.Key.ToArray()));
        var writeFault = isUnchanged ? null : PlanWrite(pair);
        if (writeFault is not null)
        {
            return writeFault;
        }

        if (copy.IsMove)
        {
            return PlanWrite(new VersionPair(source, After: null));
        }

        return null;
    }

    private HistoryFault? PruneKey(KeyEdit.Copy copy, KeptVersion existing)
    {
        byte[] source = [.. copy.Source.Span, .. existing.Key[copy.Destination.Length..]];
        if (!copy.Rules.Selects(source, existing.Key) || Live(_history.Latest(source)) is not null
            || SkipIfOwned(existing))
        {
            return null;
        }

        _reads.AddRange(new KeySpan(source), new KeySpan(existing.Key.ToArray()));
        return PlanWrite(new VersionPair(existing, After: null));
    }

    private IEnumerable<KeptVersion> LiveKeys(KeySpan keys) => _history.Keys(keys).Where(static one => !one.IsDelete);

    // Replaces a key's current version with an earlier one, or deletes it, if the rules allow that.
    private HistoryFault? PlanChange(VersionPair pair)
    {
        if (pair.IsUnchanged(out _))
        {
            return null;
        }

        var isSkipped = SkipIfOwned(pair.Before) || SkipIfLeaseEnded(pair.After) || SkipIfOwned(pair.After);
        if (isSkipped)
        {
            return null;
        }

        _reads.Add(new KeySpan(pair.Key.ToArray()));
        return PlanWrite(pair);
    }

    // If the rules protect the key as leased or as part of a membership table, lists it as skipped and returns true.
    private bool SkipIfOwned(KeptVersion? version)
    {
        if (_isOneKey || version is not { } some)
        {
            return false;
        }

        if (_edit.Rules.Check(some.Key, some.Lease, IsMembership) is not { } reason)
        {
            return false;
        }

        Skip(some, reason);
        return true;
    }

    // If the version's lease no longer exists, lists the key as skipped and returns true.
    private bool SkipIfLeaseEnded(KeptVersion? version)
    {
        if (version is not { Lease: not 0 } old)
        {
            return false;
        }

        // A lease that was granted after this version was written only reuses the id.
        if (_view.Leases.TryGet(old.Lease, out var lease) && lease.GrantRevision < old.Revision)
        {
            return false;
        }

        Skip(old, SkipReason.LeaseEnded);
        return true;
    }

    // A purge leaves no trace of a deleted key, so a purged range without a changed key is listed by its start.
    private void SkipPurged(EditScope scope, long revision)
    {
        foreach (var range in IsFirstPart ? scope.PurgedAt(revision) : [])
        {
            var keys = _history.Keys(range).Where(latest => latest.Revision > revision)
                .Select(static latest => latest.Key.ToArray()).DefaultIfEmpty(range.Key.ToArray());
            foreach (var key in keys.Where(key => _view.Shows(key)))
            {
                Skip(new EditSkip(key, SkipReason.Purged));
            }
        }
    }

    private void Skip(KeptVersion version, SkipReason reason)
    {
        var copy = version.Copy(withValue: false);
        Skip(new EditSkip(copy.Key, reason, copy.Lease) { Version = copy });
    }

    private void Skip(EditSkip skip)
    {
        SkippedCount++;
        if (SkippedBytes < SkippedBytesMax)
        {
            Skipped.Add(skip);
            SkippedBytes += skip.Bytes;
        }
    }

    private HistoryFault? PlanWrite(VersionPair pair)
    {
        _writes.Add(pair);
        _digest.Add(pair.Key);
        AddToDigest(pair.Before);
        AddToDigest(pair.After);
        return AddToSize(pair);
    }

    private HistoryFault? AddToSize(VersionPair pair)
    {
        _keyCount++;
        Bytes += TransactionLimits.ItemBytes + pair.Key.Length + (pair.After?.ValueLength ?? 0);
        return _keyCount > KeysMax || Bytes > BytesMax ? new(HistoryError.TooLarge) : null;
    }

    private void AddToDigest(KeptVersion? version)
    {
        // A put of the same value after the preview does not alter the plan.
        while (version is { } newer && newer.Revision > _preview?.Revision)
        {
            if (!new VersionPair(newer.Before, newer).IsUnchanged(out _))
            {
                _changeSincePreview ??= new(HistoryError.ChangedSincePreview, newer.Revision, newer.Key.ToArray());
                break;
            }

            version = newer.Before;
        }

        _digest.Add(version?.Revision ?? 0);
    }

    // Reports ChangedSincePreview if the edit follows a dry run and has a different outcome: its source is gone, its
    // destination now exists, or the digest of its writes differs. Otherwise returns `fault` as it is.
    private HistoryFault? CheckPreview(HistoryFault? fault) => (_preview, fault?.Error) switch
    {
        (not null, HistoryError.NoSource) => new(HistoryError.ChangedSincePreview),
        (not null, HistoryError.DestinationExists) =>
            new(HistoryError.ChangedSincePreview, _history.Latest(fault!.Key)!.Value.Revision, fault.Key),
        ({ } seen, null) when seen.Digest != (long)_digest.Value =>
            _changeSincePreview ?? new(HistoryError.ChangedSincePreview),
        _ => fault,
    };

    private HistoryFault? Finish(byte[] request, EditAttempts attempts)
    {
        var digest = (long)_digest.Value;
        var unread = attempts.OnPlanned(Resolved, digest);
        KeySpan[] ranges = _edit is KeyEdit.Undo || _part is not null
            ? []
            : [.. _edit.Reads.SelectMany(_edit.Rules.Select).SelectMany(unread.SubtractFrom)];
        var covered = new SpanSet(ranges);
        _reads.RemoveAll(read => covered.Contains(read.Key.Span));
        _reads.AddRange(ranges);
        Bytes += _reads.Sum(static read => (long)TransactionLimits.ItemBytes + read.Key.Length + read.RangeEnd.Length);
        if (Bytes > BytesMax)
        {
            return new(HistoryError.TooLarge);
        }

        Changes = VersionSelection.OfEdit(_writes);
        Skipped.Sort(static (one, other) => KeyRange.Order.Compare(one.Key, other.Key));
        var token = _preview ?? new PreviewToken(Resolved, _view.Revision.Value, digest, _part?.End ?? default);
        Preview = token.ToBytes(request);
        return null;
    }
}
