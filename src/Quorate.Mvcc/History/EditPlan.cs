namespace Quorate.Mvcc;

/// <summary>
/// The writes that perform a <see cref="KeyEdit"/> (a revert, undo, copy or move). They are planned on a read view,
/// which must stay open. The commit's read set holds every key that the plan depends on, so the commit is rejected if
/// any of them has changed.
/// </summary>
/// <remarks>
/// An edit may carry a token from an earlier dry run, and must then fail if the keys have changed since. This class
/// checks that itself, because the commit's conflict check would always fail once the dry run's revision is compacted.
/// Two kinds of change leave no newer key version to find: a delete that was compacted, and the end of a lease. A
/// digest in the token detects those.
/// </remarks>
internal sealed class EditPlan
{
    /// <summary>The maximum number of keys that one edit may change. A moved key counts twice.</summary>
    public const int KeysMax = 20_000;

    /// <summary>The maximum size of one revert, undo, copy or move, as measured by <see cref="Bytes"/>.</summary>
    public const int BytesMax = 32 << 20;

    private readonly ReadView _view;
    private readonly HistoryReader _history;
    private readonly string _label;
    private readonly HistoryToken? _preview;
    private readonly List<KeySpan> _reads = [];
    private readonly List<VersionPair> _writes = [];
    private StateHash _digest;
    private long _target;
    private int _keys;

    private EditPlan(ReadView view, string label, HistoryToken? preview) =>
        (_view, _history, _label, _preview) = (view, view.History, label, preview);

    /// <summary>Why the edit is not possible. If it is set, there are no changes.</summary>
    public HistoryFault? Fault { get; private set; }

    public VersionSelection Changes { get; private set; } = new();

    /// <summary>The versions that are not restored because their lease has ended, without values.</summary>
    public List<KeyValue> Skipped { get; } = [];

    /// <summary>
    /// A token that identifies this plan. A later edit that passes it either makes the same changes or fails.
    /// </summary>
    public byte[] Preview { get; private set; } = [];

    /// <summary>
    /// The size of the commit (see <see cref="TransactionLimits.SizeOf"/>), plus that of the keys in <c>Skipped</c>.
    /// </summary>
    public long Bytes { get; private set; }

    /// <summary>Plans an edit that has already been validated. Comparing values may block on the disk.</summary>
    public static EditPlan Create(ReadView view, KeyEdit edit, long nowMs, ReadOnlyMemory<byte> preview = default)
    {
        var request = edit.Identify();
        var plan = new EditPlan(view, edit.Label, HistoryToken.Read(preview, request));
        plan.Fault = edit switch
        {
            _ when !preview.IsEmpty && plan._preview is null => new(HistoryError.InvalidPreview),
            KeyEdit.Revert revert => plan.Revert(revert, nowMs),
            KeyEdit.Undo undo => UndoCheck.Run(view, undo) ?? plan.Undo(undo),
            _ => plan.Copy((KeyEdit.Copy)edit),
        };
        var digest = (long)plan._digest.Value;
        if (plan.Fault is null or { Error: HistoryError.NoSource } && plan._preview is { } seen && seen.State != digest)
        {
            plan.Fault = new(HistoryError.ChangedSincePreview);
        }

        if (plan.Fault is null)
        {
            plan.Changes = VersionSelection.OfEdit(plan._writes);
            plan.Skipped.Sort(static (one, other) => KeyRange.Order.Compare(one.Key, other.Key));
            plan.Preview = new HistoryToken(plan._target, view.Revision.Value, digest).ToBytes(request);
        }

        return plan;
    }

    /// <summary>Builds the commit; null if there is nothing to change. Reading values may wait for the disk.</summary>
    /// <param name="withValues">False if the commit only serves to check permissions.</param>
    public CommitCommand? ToCommit(bool withValues = true) => Changes.Pairs.Count == 0 ? null : new()
    {
        Base = _view.Revision,
        Label = _label,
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

    private HistoryFault? Revert(KeyEdit.Revert revert, long nowMs)
    {
        var point = _preview is { } seen ? StorePoint.AtRevision(seen.From) : revert.To;
        AddRead(revert.Keys);
        return point.Resolve(_view, revert.Keys, nowMs, out _target) ?? ForEach(
            _history.Keys(revert.Keys),
            latest => CheckPreview(latest)
                ?? (new VersionPair(Live(latest), latest.At(_target)) is var pair && pair.IsUnchanged(out _)
                    ? null
                    : Add(pair)));
    }

    private HistoryFault? Undo(KeyEdit.Undo undo) => ForEach(
        ChangeSource.Of(_view, undo.Revision).Where(change => undo.Keys?.Contains(change.Key) != false), change =>
        {
            var key = change.Key.ToArray();
            var latest = _history.Latest(key)!.Value;
            AddRead(new KeySpan(key));
            return CheckPreview(latest) ?? (new VersionPair(Live(change), Live(latest)).IsUnchanged(out _)
                ? Add(new VersionPair(Live(latest), change.Before))
                : new(HistoryError.Overwritten, latest.Revision, key));
        });

    private HistoryFault? Copy(KeyEdit.Copy copy)
    {
        AddRead(copy.SourceKeys);
        var fault = ForEach(
            _history.Keys(copy.SourceKeys),
            source => CheckPreview(source) ?? (source.IsDelete ? null : CopyKey(copy, source)));
        return fault ?? (_keys == 0 ? new(HistoryError.NoSource, Key: copy.Source.ToArray()) : null);
    }

    private HistoryFault? CopyKey(KeyEdit.Copy copy, KeptVersion source)
    {
        byte[] key = [.. copy.Destination.Span, .. source.Key[copy.Source.Length..]];
        var latest = _history.Latest(key);
        AddRead(new KeySpan(key));
        return CheckPreview(latest)
            ?? (Live(latest) is null || copy.Overwrites
                ? Add(new VersionPair(Live(latest), source) { NewKey = key })
                : new HistoryFault(HistoryError.DestinationExists, Key: key))
            ?? (copy.IsMove ? Add(new VersionPair(source, After: null)) : null);
    }

    private static HistoryFault? ForEach(IEnumerable<KeptVersion> versions, Func<KeptVersion, HistoryFault?> plan) =>
        versions.Select(plan).FirstOrDefault(static fault => fault is not null);

    private HistoryFault? CheckPreview(KeptVersion? latest) => latest is { } change && change.Revision > _preview?.To
        ? new(HistoryError.ChangedSincePreview, change.Revision, change.Key.ToArray())
        : null;

    private void AddRead(KeySpan keys)
    {
        _reads.Add(keys);
        Bytes += TransactionLimits.ItemBytes + keys.Key.Length + keys.RangeEnd.Length;
    }

    private HistoryFault? Add(VersionPair pair)
    {
        // Do not restore a version whose lease has ended. A copy or move needs no such check, because it reads current
        // versions, whose leases still exist.
        if (pair is { NewKey: null, After: { Lease: not 0 } old }
            && !(_view.Leases.TryGet(old.Lease, out var lease) && lease.GrantRevision < old.Revision))
        {
            Skipped.Add(old.Copy(withValue: false));
            Bytes += old.Key.Length;
        }
        else if (!pair.IsUnchanged(out _))
        {
            _writes.Add(pair);
            _digest.Add(pair.Key);
            Bytes += TransactionLimits.ItemBytes + pair.Key.Length + (pair.After?.ValueLength ?? 0);
        }

        _digest.Add(pair.Before?.Revision ?? 0);
        _digest.Add(pair.After?.Revision ?? 0);
        return ++_keys > KeysMax || Bytes > BytesMax ? new(HistoryError.TooLarge) : null;
    }
}
