using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Compares a file with the store and writes the differences. If the reads and writes fit in one commit, they form one
/// transaction, so concurrent imports never leave a mix of their files.
/// </summary>
internal sealed class Importer(ClientCall call, DumpReader reader, ImportSource source, Mvcc.EditRules rules)
{
    private const int AttemptsMax = 10;

    private static readonly TransactionOptions Options =
        new() { TimeLimit = Timeout.InfiniteTimeSpan, Label = "import" };

    private int? _lastFingerprint;
    private bool _isPlanStable;

    /// <summary>The range in which keys that are missing from the file are deleted; null to delete none.</summary>
    public PruneScope? Pruned { get; init; }

    public bool IsDryRun { get; init; }

    public bool MustBeAtomic { get; init; }

    public async Task<ImportReport> RunAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                // From the third attempt on, the import has priority over other writers. Priority expires, so a lock
                // that keeps changing hands could still defeat every attempt on a large prefix. If such a conflict left
                // the plan as it was, depend only on the keys to write.
                var isNarrow = attempt > 3 && _isPlanStable;
                var options = Options with { HasPriority = attempt > 2 && !IsDryRun && !isNarrow };
                return await AttemptAsync(options, isNarrow, cancellationToken);
            }
            catch (QuorateException e) when (
                attempt < AttemptsMax && e.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.Compacted)
            {
                // The failed transaction wrote nothing, so retry it.
            }
        }
    }

    private async Task<ImportReport> AttemptAsync(
        TransactionOptions options, bool isNarrow, CancellationToken cancellationToken)
    {
        await using var transaction = await call.OpenAsync(options, cancellationToken);
        var plan = new ImportPlan(source, rules, Pruned?.Keys, IsDryRun);
        var reads = plan.ChooseReads(needsOneRange: options.HasPriority);
        await plan.CompareAsync(isNarrow ? transaction.Weak : transaction, reads, call, cancellationToken);
        (_isPlanStable, _lastFingerprint) = (plan.Fingerprint == _lastFingerprint, plan.Fingerprint);
        Pruned?.Validate(plan);
        var (limits, bytes) = (reader.Limits, plan.ComputeWriteBytes(reader.Limits));
        var batches = new DumpBatches(limits, plan.Changes.Count, bytes);
        if (MustBeAtomic && !batches.IsAtomic)
        {
            throw reader.Fault(batches.TooLarge);
        }

        if (!IsDryRun && plan.Changes.Count > 0)
        {
            reads = isNarrow ? [.. plan.Changes.Select(change => change.Key)] : reads;
            var fitsWithReads = bytes + reads.Sum(keys => DumpWrite.SizeOf(keys, limits)) <= limits.CommitBytes;
            if (!fitsWithReads)
            {
                // The import is too large for one commit, so each batch of writes gets its own transaction. First end
                // the transaction that read the store. If it has priority over other writers, its key reservations
                // would block the batches.
                await transaction.DisposeAsync();
            }
            else if (isNarrow)
            {
                // Reading a key makes the commit depend on it.
                await Parallel.ForEachAsync(reads, cancellationToken, async (key, token) =>
                    await transaction.ScanAsync(key, new ScanOptions { KeysOnly = true }, token).CountAsync(token));
            }

            await batches.WriteAsync(plan.ReadWrites(cancellationToken), async batch =>
            {
                await using var own = fitsWithReads ? null : call.Client.BeginTransaction(Options);
                (own ?? transaction).Apply(batch);
                await call.CommitAsync(own ?? transaction, cancellationToken);
            });
        }

        return new ImportReport(plan, transaction.Basis!.Revision, batches.IsAtomic, IsDryRun);
    }
}
