using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Compares a file with the store and writes the differences. If the reads and writes fit in one commit, they form one
/// transaction, so concurrent imports never leave a mix of their files.
/// </summary>
internal sealed class Importer(ClientCall call, ImportRequest request)
{
    private static readonly TransactionOptions Options =
        new() { TimeLimit = Timeout.InfiniteTimeSpan, Label = "import" };

    private int? _lastFingerprint;
    private bool _isPlanStable;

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
                var options = Options with { HasPriority = attempt > 2 && !request.IsDryRun && !isNarrow };
                return await AttemptAsync(options, isNarrow, cancellationToken);
            }
            catch (QuorateException e) when (attempt < ImportRequest.AttemptsMax
                && e.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.Compacted)
            {
                // The failed transaction wrote nothing, so retry it.
            }
        }
    }

    private async Task<ImportReport> AttemptAsync(
        TransactionOptions options, bool isNarrow, CancellationToken cancellationToken)
    {
        await using var transaction = await call.OpenAsync(options, cancellationToken);
        var plan = request.NewPlan();
        var reads = plan.ChooseReads(needsOneRange: options.HasPriority);
        var store = isNarrow ? transaction.Weak : transaction;
        await plan.CompareAsync(
            keys => store.ScanAsync(keys, cancellationToken: cancellationToken), reads, call, cancellationToken);
        (_isPlanStable, _lastFingerprint) = (plan.Fingerprint == _lastFingerprint, plan.Fingerprint);
        var limits = request.Reader.Limits;
        var bytes = plan.ComputeWriteBytes(limits);
        var batches = new DumpBatches(limits, plan.Changes.Count, bytes);
        request.Validate(plan, batches);
        if (!request.IsDryRun && plan.Changes.Count > 0)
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

        return new ImportReport(plan, transaction.Basis!.Revision, batches.IsAtomic, request.IsDryRun);
    }
}
