namespace Quorate.Mvcc;

/// <summary>
/// A preview of the store with pending log entries applied on top of a read view. The keys that those entries can read
/// or write are copied to a temporary state machine, and the entries are applied there. All other keys are read from
/// the read view, which must stay open.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed unsafe class TailView : IDisposable
{
    private const int CopiedBytesMax = 16 << 20;
    private static readonly StateMachineOptions Small = new() { ChunkBytes = 64 << 10 };

    private readonly StateMachine _copy = new(Small);
    private readonly ReadView _view;
    private readonly SpanSet _touched;

    private TailView(ReadView view, SpanSet touched)
    {
        _view = view;
        _touched = touched;
    }

    /// <summary>The store's revision after the pending log entries.</summary>
    public Revision Revision => _copy.CurrentRevision;

    /// <summary>
    /// The hash that members use to compare their state, as it will be after the pending log entries.
    /// </summary>
    internal ulong Hash => _copy.Hash;

    /// <summary>
    /// Creates a preview of the store with the log entries in <c>tail</c> applied on top of <c>view</c>. The entries
    /// must not request the results of their commands, because the preview cannot deliver results.
    /// </summary>
    /// <returns>
    /// Null if the entries do not follow the view, touch too much data to copy, or contain a command unknown to this
    /// build.
    /// </returns>
    public static TailView? TryOpen(ReadView view, CommittedEntry[] tail)
    {
        ArgumentNullException.ThrowIfNull(view);
        ArgumentNullException.ThrowIfNull(tail);
        if (tail.Any(static entry => entry.WantsResult))
        {
            throw new ArgumentException("A preview cannot deliver the results of its entries.", nameof(tail));
        }

        if (!Follows(tail, view.Applied))
        {
            return null;
        }

        TailView? opened = null;
        try
        {
            opened = new TailView(view, FindTouched(view, tail));
            if (opened.TryCopy())
            {
                opened._copy.ApplyBatch(tail, new NoResults());
                return opened;
            }
        }
        catch (UnknownCommandException)
        {
            // An entry has a command that this build cannot apply, so return null below. Stopping the node is left to
            // the apply loop, which does so if the entry is ever committed.
        }
        catch
        {
            opened?.Dispose();
            throw;
        }

        opened?.Dispose();
        return null;
    }

    /// <summary>Reads the first page of a query in key order, at <see cref="Revision"/>.</summary>
    public RangePage Read(in RangeQuery query)
    {
        using var copy = _copy.OpenView();
        copy.RestrictTo(_view.Scope);
        var newest = query with { Revision = 0 };
        var inside = RangePage.Read(copy, newest);
        var outside = new RangePage(query.Limit, _touched).Fill(_view, newest);
        var both = inside.Kvs.Concat(outside.Kvs).OrderBy(static kv => kv.Key, KeyRange.Order);

        // Merge the keys that the pending entries touch (`inside`) with all other keys (`outside`). Either list may
        // have been cut off at the page limits. That leaves no gap: the merged page has the same limits, so it fills up
        // before it would need a key that was cut off.
        var page = new RangePage(query.Limit);
        foreach (var kv in query.Order == SortOrder.Descend ? both.Reverse() : both)
        {
            page.TryTake(StoredKeyValue.Of(kv));
        }

        page.More |= inside.More || outside.More;
        return page;
    }

    /// <summary>Returns a copy of the value with this id if a pending log entry writes it, otherwise null.</summary>
    internal byte[]? Find(ValueId id)
    {
        using var copy = _copy.OpenView();
        var scan = RecordScan.From(copy.Root.Records, id.Revision);
        for (var record = scan.Next(); record is not null && record->ModRevision == id.Revision; record = scan.Next())
        {
            if (record->SubRevision == id.SubRevision && id.Matches(Record.InlineValue(record)))
            {
                return Record.InlineValue(record).ToArray();
            }
        }

        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _copy.Dispose();

    // A request reads the entries after it has opened its view. If the node has joined another cluster in between, they
    // come from an unrelated log.
    private static bool Follows(CommittedEntry[] tail, AppliedId applied)
    {
        foreach (var entry in tail)
        {
            if (entry.Id.Index != applied.Index + 1 || entry.Id.Term < applied.Term)
            {
                return false;
            }

            applied = entry.Id;
        }

        return true;
    }

    // Returns the keys that applying the entries depends on or changes.
    private static SpanSet FindTouched(ReadView view, CommittedEntry[] tail)
    {
        var commands = new List<Command>();
        var leases = new List<long>();
        foreach (var entry in tail)
        {
            if (entry.Kind == CommittedKind.Command && CommandCodec.TryRead(entry.Payload, out var command, out _))
            {
                commands.Add(command);

                // Also copy the keys attached to the leases that the command names. A revoke deletes those keys, and a
                // user's access to a lease is checked against them.
                if (command is LeaseRevokeCommand || CommandCodec.HeadOf(entry.Payload.Span).Principal is not null)
                {
                    leases.AddRange(LeasesOf(command).Where(static lease => lease != 0));
                }
            }
        }

        var leased = leases.Distinct().SelectMany(view.Root.Leased.Of).Select(static entry => entry.Key);
        return new SpanSet(commands.SelectMany(SpansOf).Concat(leased.Select(static key => new KeySpan(key))));
    }

    private static IEnumerable<long> LeasesOf(Command command) => command switch
    {
        PutCommand put => [put.Lease],
        TxnCommand txn => txn.Success.Concat(txn.Failure).SelectMany(static operation => operation switch
        {
            TxnOperation.Put put => LeasesOf(put.Command),
            TxnOperation.Txn nested => LeasesOf(nested.Command),
            _ => [],
        }),
        CommitCommand commit => commit.Puts.SelectMany(LeasesOf),
        LeaseRenewCommand renew => [renew.Id],
        LeaseRevokeCommand revoke => [revoke.Id],
        _ => [],
    };

    internal static IEnumerable<KeySpan> SpansOf(Command command) => command switch
    {
        PutCommand put => [new KeySpan(put.Key)],
        DeleteRangeCommand delete => [new KeySpan(delete.Key, delete.RangeEnd)],
        TxnCommand txn => txn.Compares.Select(static compare => new KeySpan(compare.Key, compare.RangeEnd))
            .Concat(txn.Success.Concat(txn.Failure).SelectMany(SpansOf)),
        CommitCommand commit => commit.TouchedSpans(),

        // Applying a new prefix policy measures the usage of all keys under the prefix.
        PolicyCommand { IsForUser: false, Name: var prefix } => [new KeySpan(prefix, KeyRange.PrefixEnd(prefix.Span))],
        _ => [],
    };

    // A range read needs no keys, because it runs only if its result is requested.
    private static IEnumerable<KeySpan> SpansOf(TxnOperation operation) => operation switch
    {
        TxnOperation.Put put => SpansOf(put.Command),
        TxnOperation.DeleteRange delete => SpansOf(delete.Command),
        TxnOperation.Txn nested => SpansOf(nested.Command),
        _ => [],
    };

    // Copies the keys that the pending entries touch; returns false if they are too large. Applying the entries needs
    // only each key's latest version. Tombstones are included, because conflict detection needs them.
    private bool TryCopy()
    {
        var reader = _view.UnrestrictedReader;
        var bytes = 0L;
        var found = new List<(long Revision, uint Sub, nint Record)>();
        foreach (var range in _touched.Ranges)
        {
            var (cursor, end) = reader.Seek(range.Key.Span, range.RangeEnd.Span);
            for (; !cursor.IsAt(end); cursor.MoveNext())
            {
                var record = reader.LatestAt(cursor.Value);
                found.Add((record->ModRevision, record->SubRevision, (nint)record));
                bytes += record->Cost;
                if (bytes > CopiedBytesMax)
                {
                    return false;
                }
            }
        }

        found.Sort();
        _copy.BeginRestore();
        using var values = new ValueReader(reader.Segments);
        foreach (var (_, _, record) in found)
        {
            _copy.Table.Add(KvRow.Of((Record*)record, values.Read((Record*)record)));
        }

        // Take each prefix's quota usage from the full store, because the keys that were not copied count too.
        _copy.Table.Usage.Track(_view.Root.Tables.Policies, _view.Root.Usage.Zip(_view.Root.Space));
        _copy.EndRestore(MetaRow.Of(_view.Root), _view.Root.Tables);
        return true;
    }

    private sealed class NoResults : IApplySink
    {
        public void Completed(int ordinal, ApplyResult result) =>
            throw new StoreInvariantException($"entry {ordinal} of a batch returned a result from a copy of the store");
    }
}
