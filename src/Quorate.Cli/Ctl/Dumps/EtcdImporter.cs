using Quorate.Cli.Ctl.Keys;
using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Does the work of <see cref="Importer"/> with only etcd's API, within etcd's default limits.</summary>
internal sealed class EtcdImporter(ClientCall call, ImportRequest request)
{
    private const int OperationsMax = 128;

    /// <summary>A request may have 1.5 MiB. A third of that is left for the conditions.</summary>
    public static TransactionLimits Limits { get; } = new(
        CommitBytes: 1024 * 1024, ItemBytes: 16, ReservationTime: default, ReservationRanges: 0, PinTime: default,
        RequestIdTime: default);

    public async Task<ImportReport> RunAsync(CancellationToken cancellationToken)
    {
        for (var attempt = 1; attempt <= ImportRequest.AttemptsMax; attempt++)
        {
            if (await AttemptAsync(cancellationToken) is { } report)
            {
                return report;
            }
        }

        throw new CommandException("nothing was changed: other clients keep changing these keys; try again")
        {
            Code = "conflict",
        };
    }

    // Returns null after a conflict.
    private async Task<ImportReport?> AttemptAsync(CancellationToken cancellationToken)
    {
        var plan = request.NewPlan();
        var reads = plan.ChooseReads(needsOneRange: false);
        var store = await FilteredRead.BeginAsync(call, reads[0], new GetOptions(), point: null, cancellationToken);
        await plan.CompareAsync(keys => store.ScanAsync(keys, cancellationToken), reads, call, cancellationToken);
        var batches = new DumpBatches(Limits, plan.Changes.Count, plan.ComputeWriteBytes(Limits))
        {
            WritesMax = OperationsMax,
        };
        request.Validate(plan, batches);
        var hasConflict = false;
        if (!request.IsDryRun && plan.Changes.Count > 0)
        {
            // A batch cannot have these conditions, because the batch before it makes them false.
            var compared = batches.IsAtomic ? reads : [];
            Compare[] unchanged =
                [.. compared.Select(keys => new Compare.ModRevision(keys, CompareResult.Less, store.Revision + 1))];
            await batches.WriteAsync(plan.ReadWrites(cancellationToken), async batch =>
            {
                var txn = new Txn { If = unchanged, Then = [.. OperationsOf(batch)] };
                var response = await call.AskAsync(
                    client => client.Kv.TxnAsync(txn, cancellationToken), cancellationToken);
                hasConflict = !response.Succeeded;
            });
        }

        return hasConflict ? null : new ImportReport(plan, store.Revision, batches.IsAtomic, request.IsDryRun);
    }

    private static IEnumerable<Op> OperationsOf(WriteBatch batch) =>
    [
        .. batch.Puts.Select(static put => new Op.Put(put.Key, put.Value)),
        .. batch.Removes.Select(static keys => new Op.Delete(keys)),
    ];
}
