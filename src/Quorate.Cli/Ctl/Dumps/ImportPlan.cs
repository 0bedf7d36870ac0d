using Quorate.Cli.Common;
using Quorate.Cli.Common.Progress;
using Quorate.Cli.Ctl.History;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A key that an import adds (no old value), deletes (no new value) or changes.</summary>
internal readonly record struct ImportChange(byte[] Key, ValueSample? Old, ImportKey? New)
{
    public ChangeKind Kind => New is null ? ChangeKind.Delete : Old is null ? ChangeKind.Add : ChangeKind.Change;
}

/// <summary>The difference between a file and the store, under the rules that all bulk edits share.</summary>
/// <param name="source">The file.</param>
/// <param name="rules">Decides which keys are excluded or skipped.</param>
/// <param name="pruned">The range in which keys that the file lacks are deleted; null to delete none.</param>
/// <param name="sampler">Keeps the start of old values for a preview.</param>
internal sealed class ImportPlan(ImportSource source, Mvcc.EditRules rules, KeyRange? pruned, ValueSampler sampler)
{
    // If the file has at most this many keys, each is read from the store separately. A single range read from the
    // lowest to the highest key could scan the whole store.
    private const int SingleReadsMax = 128;

    private readonly List<ImportChange> _changes = new(source.Keys.Count);
    private readonly List<SkippedKey> _skipped = [];

    /// <summary>In key order.</summary>
    public IReadOnlyList<ImportChange> Changes => _changes;

    public IReadOnlyList<SkippedKey> Skipped => _skipped;

    /// <summary>The number of keys that already have their value.</summary>
    public int Unchanged { get; private set; }

    /// <summary>A hash of the keys to change and their revisions, for comparing two plans of one file.</summary>
    public int Fingerprint { get; private set; }

    /// <summary>The ranges to compare, in key order.</summary>
    public KeyRange[] ChooseReads(bool needsOneRange) => pruned is { } all ? [all]
        : source.Keys.Count <= SingleReadsMax && !needsOneRange ? [.. source.Keys.Select(one => one.Key)]
        : [KeyRange.Between(source.Keys[0].Key, (byte[])[.. source.Keys[^1].Key, 0])];

    /// <summary>Fills the plan by merging the file's keys with the stored ones.</summary>
    public async Task CompareAsync(
        ITransactionReader store, KeyRange[] reads, CliContext context, CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(context);
        var (keys, next, bytes) = (source.Keys, 0, 0L);
        foreach (var range in reads)
        {
            await foreach (var stored in store.ScanAsync(range, cancellationToken: cancellationToken))
            {
                for (; next < keys.Count && stored.Key.Span.SequenceCompareTo(keys[next].Key) > 0; next++)
                {
                    Compare(keys[next].Key, stored: null, keys[next]);
                }

                var wanted = next < keys.Count && stored.Key.Span.SequenceEqual(keys[next].Key) ? keys[next++] : null;
                if (wanted is not null || pruned is not null)
                {
                    Compare(wanted?.Key ?? stored.Key.ToArray(), stored, wanted);
                }

                if ((bytes += stored.Key.Length + stored.Value.Length) > DumpFile.QuietBytes)
                {
                    progress.Report("comparing", bytes, total: null);
                }
            }
        }

        for (; next < keys.Count; next++)
        {
            Compare(keys[next].Key, stored: null, keys[next]);
        }
    }

    public long ComputeWriteBytes(TransactionLimits limits) => Changes.Sum(change => change.New is { } value
        ? limits.ItemBytes + change.Key.Length + value.Length
        : DumpWrite.SizeOf(change.Key, limits));

    public IEnumerable<(ImportKey Key, byte[] Value)> ReadValues(string title, CancellationToken cancellationToken) =>
        source.ReadValues(Changes.Select(change => change.New).OfType<ImportKey>(), title, cancellationToken);

    /// <summary>Deletes come last, so that no key is deleted before the whole file is stored.</summary>
    public IEnumerable<DumpWrite> ReadWrites(CancellationToken cancellationToken) =>
        ReadValues("importing", cancellationToken).Select(put => new DumpWrite(put.Key.Key, put.Value))
            .Concat(from change in Changes where change.New is null select new DumpWrite(change.Key, null));

    private void Compare(byte[] key, KeyValue? stored, ImportKey? wanted)
    {
        if (!rules.Selects(key))
        {
            return;
        }

        // A key with a lease differs even if its value is equal, because an import stores keys without a lease.
        var lease = stored is { Lease.Value: not 0 and var held } ? held : source.LeaseOf(key);
        if (stored is { Lease.Value: 0 } same && wanted?.Hash == ImportKey.HashOf(same.Value.Span))
        {
            Unchanged++;
        }
        else if (rules.Check(key, lease) is { } reason)
        {
            _skipped.Add(EditPreview.Skip(key, reason, lease));
        }
        else
        {
            _changes.Add(new ImportChange(key, stored is { } old ? sampler.Take(old.Value.Span) : null, wanted));
            Fingerprint = HashCode.Combine(Fingerprint, (Bytes)key, stored?.ModRevision);
        }
    }
}
