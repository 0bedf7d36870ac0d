using System.Runtime.CompilerServices;
using Quorate.Cli.Ctl.History;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A key that an import adds (no old value), deletes (no new value) or changes.</summary>
internal readonly record struct ImportChange(byte[] Key, ValueSample? Old, ImportKey? New)
{
    public ChangeKind Kind => New is null ? ChangeKind.Delete : Old is null ? ChangeKind.Add : ChangeKind.Change;
}

/// <summary>The difference between a file and the store, under the rules that all bulk edits share.</summary>
/// <param name="source">The file.</param>
/// <param name="rules">The keys to exclude, and whether to include leased ones.</param>
/// <param name="pruned">The range in which keys that the file lacks are deleted; null to delete none.</param>
/// <param name="isPreview">Whether to keep the start of old values.</param>
internal sealed class ImportPlan(ImportSource source, Mvcc.EditRules rules, KeyRange? pruned, bool isPreview)
{
    // If the file has at most this many keys, each is read from the store separately. A single range read from the
    // lowest to the highest key could scan the whole store.
    private const int SingleReadsMax = 128;

    private readonly List<ImportChange> _changes = new(source.Keys.Count);
    private readonly List<SkippedKey> _skipped = [];
    private readonly ValueSampler _sampler = new(isPreview);
    private readonly Dictionary<ImportKey, ValueTraits> _oldTraits = [];
    private readonly Dictionary<ImportKey, string> _warnings = [];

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

    /// <summary>Fills the plan. The server decides which of the differing keys are skipped.</summary>
    public async Task CompareAsync(
        Func<KeyRange, IAsyncEnumerable<KeyValue>> scan, KeyRange[] reads, ClientCall call,
        CancellationToken cancellationToken)
    {
        var classifier = new ImportClassifier(call, rules.IncludesLeased);
        List<(ImportChange Change, long Revision)> pending = [];
        await foreach (var (key, stored, wanted) in MergeAsync(scan, reads, call.Context, cancellationToken))
        {
            if (!rules.Selects(key))
            {
                continue;
            }

            // A key with a lease differs even if its value is equal, because an import stores keys without a lease.
            if (stored is { Lease.Value: 0 } && wanted?.Hash == ImportKey.HashOf(stored.Value.Span))
            {
                Unchanged++;
                continue;
            }

            if (!classifier.Fits(key))
            {
                await ClassifyAsync();
            }

            classifier.Add(key, stored is { Lease.Value: not 0 and var held } ? held : source.LeaseOf(key));
            pending.Add((ChangeOf(key, stored, wanted), stored?.ModRevision ?? 0));
        }

        await ClassifyAsync();

        async Task ClassifyAsync()
        {
            var skipped = await classifier.FlushAsync(cancellationToken);
            foreach (var (change, revision) in pending)
            {
                if (skipped.TryGetValue(change.Key, out var skip))
                {
                    _skipped.Add(skip);
                }
                else
                {
                    _changes.Add(change);
                    Fingerprint = HashCode.Combine(Fingerprint, (Bytes)change.Key, revision);
                }
            }

            pending.Clear();
        }
    }

    public long ComputeWriteBytes(TransactionLimits limits) => Changes.Sum(change => change.New is { } value
        ? limits.ItemBytes + change.Key.Length + value.Length
        : DumpWrite.SizeOf(change.Key, limits));

    /// <summary>Reads the new values for a preview, and prepares <see cref="WarningOf"/> for each.</summary>
    public IEnumerable<(ImportKey Key, byte[] Value)> ReadForReview(CancellationToken cancellationToken)
    {
        foreach (var (key, value) in ReadValues("reading", cancellationToken))
        {
            if (ValueReview.Describe(_oldTraits.GetValueOrDefault(key), ValueReview.TraitsOf(value)) is { } warning)
            {
                _warnings[key] = warning;
            }

            yield return (key, value);
        }
    }

    public string? WarningOf(ImportChange change) => change.New is { } key ? _warnings.GetValueOrDefault(key) : null;

    /// <summary>Deletes come last, so that no key is deleted before the whole file is stored.</summary>
    public IEnumerable<DumpWrite> ReadWrites(CancellationToken cancellationToken) =>
        ReadValues("importing", cancellationToken).Select(put => new DumpWrite(put.Key.Key, put.Value))
            .Concat(from change in Changes where change.New is null select new DumpWrite(change.Key, null));

    private IEnumerable<(ImportKey Key, byte[] Value)> ReadValues(string title, CancellationToken cancellationToken) =>
        source.ReadValues(Changes.Select(change => change.New).OfType<ImportKey>(), title, cancellationToken);

    private ImportChange ChangeOf(byte[] key, KeyValue? stored, ImportKey? wanted)
    {
        if (stored is not null && wanted is not null && !_sampler.IsFull)
        {
            _oldTraits[wanted] = ValueReview.TraitsOf(stored.Value.Span);
        }

        return new(key, stored is null ? null : _sampler.Take(stored.Value.Span), wanted);
    }

    // Pairs the file's keys with the stored ones, in key order.
    private async IAsyncEnumerable<(byte[] Key, KeyValue? Stored, ImportKey? Wanted)> MergeAsync(
        Func<KeyRange, IAsyncEnumerable<KeyValue>> scan, KeyRange[] reads, CliContext context,
        [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var progress = new ProgressDisplay(context);
        var (keys, next, bytes) = (source.Keys, 0, 0L);
        foreach (var range in reads)
        {
            await foreach (var stored in scan(range).WithCancellation(cancellationToken))
            {
                for (; next < keys.Count && stored.Key.Span.SequenceCompareTo(keys[next].Key) > 0; next++)
                {
                    yield return (keys[next].Key, null, keys[next]);
                }

                var wanted = next < keys.Count && stored.Key.Span.SequenceEqual(keys[next].Key) ? keys[next++] : null;
                if (wanted is not null || pruned is not null)
                {
                    yield return (wanted?.Key ?? stored.Key.ToArray(), stored, wanted);
                }

                if ((bytes += stored.Key.Length + stored.Value.Length) > DumpFile.QuietBytes)
                {
                    progress.Report("comparing", bytes, total: null);
                }
            }
        }

        for (; next < keys.Count; next++)
        {
            yield return (keys[next].Key, null, keys[next]);
        }
    }
}
