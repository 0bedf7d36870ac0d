using Quorate.Cli.Common;
using Quorate.Cli.Common.Progress;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>A key that an import adds (no old value), deletes (no new value) or changes.</summary>
internal sealed record ImportChange(Bytes Key, ValueDigest? Old, ValueDigest? New);

/// <summary>The difference between a file and the store.</summary>
/// <param name="Changes">In key order.</param>
/// <param name="Unchanged">The number of keys that already have their value.</param>
/// <param name="Reads">The ranges that were compared.</param>
internal sealed record ImportPlan(IReadOnlyList<ImportChange> Changes, int Unchanged, IReadOnlyList<KeyRange> Reads)
{
    // If the file has at most this many keys, each is read from the store separately. A single range read from the
    // lowest to the highest key could scan the whole store.
    private const int SingleReadsMax = 128;

    /// <summary>
    /// Compares the file with the store inside the given transaction. The plan also deletes every stored key in the
    /// range <paramref name="pruned"/> that the file lacks.
    /// </summary>
    public static async Task<ImportPlan> ComputeAsync(
        ImportSource source, KeyRange? pruned, ITransaction transaction, CliContext context,
        CancellationToken cancellationToken)
    {
        var changes = source.Keys.ToDictionary(key => key.Key, key => new ImportChange(key.Key, null, key.Value.Value));
        KeyRange[] reads = pruned is { } all ? [all]
            : changes.Count <= SingleReadsMax && !transaction.Options.HasPriority ? [.. changes.Keys]
            : [KeyRange.Between(changes.Keys.Min(), (byte[])[.. changes.Keys.Max().Span, 0])];
        using var progress = new ProgressDisplay(context);
        var (unchanged, bytes) = (0, 0L);
        foreach (var range in reads)
        {
            await foreach (var stored in transaction.ScanAsync(range, cancellationToken: cancellationToken))
            {
                var (old, wanted) = (source.Digest(stored.Value.Span), changes.GetValueOrDefault(stored.Key)?.New);

                // A key with a lease counts as changed even if its value is equal: the import must rewrite the key
                // without the lease, or the key would expire.
                if (wanted?.Hash == old.Hash && stored.Lease.Value == 0)
                {
                    changes.Remove(stored.Key);
                    unchanged++;
                }
                else if (wanted is not null || pruned is not null)
                {
                    changes[stored.Key] = new ImportChange(stored.Key, old, wanted);
                }

                if ((bytes += stored.Key.Length + old.Length) > DumpFile.QuietBytes)
                {
                    progress.Report("comparing", bytes, total: null);
                }
            }
        }

        return new ImportPlan([.. changes.Values.OrderBy(change => change.Key)], unchanged, reads);
    }

    public long ComputeWriteBytes(TransactionLimits limits) => Changes.Sum(change => change.New is { } value
        ? limits.ItemBytes + change.Key.Length + value.Length
        : DumpWrite.SizeOf(change.Key, limits));

    /// <summary>Deletes come last, so that no key is deleted before the whole file is stored.</summary>
    public IEnumerable<DumpWrite> ReadWrites(ImportSource source, CancellationToken cancellationToken) =>
        source.ReadPuts(from change in Changes where change.New is not null select change.Key, cancellationToken)
            .Concat(from change in Changes where change.New is null select new DumpWrite(change.Key, null));
}
