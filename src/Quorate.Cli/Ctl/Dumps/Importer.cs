using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// Compares a file with the store and writes the differences. If the reads and writes fit in one commit, they form one
/// transaction, so concurrent imports never leave a mix of their files.
/// </summary>
internal sealed class Importer(ClientCall call, DumpReader reader, ImportSource source)
{
    private const int AttemptsMax = 10;

    private static readonly TransactionOptions Options =
        new() { TimeLimit = Timeout.InfiniteTimeSpan, Label = "import" };

    /// <summary>The range in which keys that are missing from the file are deleted; null to delete none.</summary>
    public KeyRange? Pruned { get; init; }

    public bool IsDryRun { get; init; }

    public bool MustBeAtomic { get; init; }

    public async Task<ImportReport> RunAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await AttemptAsync(Options with { HasPriority = attempt > 2 && !IsDryRun }, cancellationToken);
            }
            catch (QuorateException e) when (
                attempt < AttemptsMax && e.Reason is QuorateErrorReason.Conflict or QuorateErrorReason.Compacted)
            {
                // The failed transaction wrote nothing, so retry it. From the third attempt on, it has priority over
                // other writers.
            }
        }
    }

    private async Task<ImportReport> AttemptAsync(TransactionOptions options, CancellationToken cancellationToken)
    {
        await using var transaction = await call.OpenAsync(options, cancellationToken);
        var plan = await ImportPlan.ComputeAsync(source, Pruned, transaction, call.Context, cancellationToken);
        var (limits, bytes) = (reader.Limits, plan.ComputeWriteBytes(reader.Limits));
        var batches = new DumpBatches(limits, plan.Changes.Count, bytes);
        if (MustBeAtomic && !batches.IsAtomic)
        {
            throw reader.Fault(batches.TooLarge);
        }

        if (!IsDryRun && plan.Changes.Count > 0)
        {
            var fitsWithReads = bytes + plan.Reads.Sum(keys => DumpWrite.SizeOf(keys, limits)) <= limits.CommitBytes;
            if (!fitsWithReads)
            {
                // The import is too large for one commit, so each batch of writes gets its own transaction. First end
                // the transaction that read the store. If it has priority over other writers, its key reservations
                // would block the batches.
                await transaction.DisposeAsync();
            }

            await batches.WriteAsync(plan.ReadWrites(source, cancellationToken), async batch =>
            {
                await using var own = fitsWithReads ? null : call.Client.BeginTransaction(Options);
                (own ?? transaction).Apply(batch);
                await call.CommitAsync(own ?? transaction, cancellationToken);
            });
        }

        return new ImportReport(plan, batches.IsAtomic, IsDryRun);
    }
}
