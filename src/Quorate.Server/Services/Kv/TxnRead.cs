using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Runs a transaction that only reads, without a log entry.</summary>
internal readonly struct TxnRead(TxnCommand txn) : IRead<ApplyResult>
{
    // The copied values and the serialized response exist at the same time.
    private const int Copies = 2;

    /// <inheritdoc/>
    public Privilege Needed => Privilege.Run(txn);

    /// <summary>Copies the key-values of a response out of the store, once the memory for them is reserved.</summary>
    /// <param name="values">Reads the values.</param>
    /// <param name="result">
    /// The result to complete. This call disposes its <see cref="ApplyResult.Pending"/> reads.
    /// </param>
    /// <param name="wasApplied">Whether it is the result of a write.</param>
    /// <param name="options">The options of the call.</param>
    public static async ValueTask<Outcome<ApplyResult>> CompleteAsync(
        ValueReads values, ApplyResult result, bool wasApplied, CallOptions options)
    {
        using var pending = result.Pending!;

        // A write has not passed through ReadPipeline, which schedules expensive reads apart from short requests.
        if (wasApplied && options.IsFromNetwork && pending.IsExpensive())
        {
            options = options with { IsExpensive = true };
            await values.Scheduler.SwitchToAsync(WorkKind.Read);
        }

        if (options.IsExpensive)
        {
            pending.UseForScan();
        }

        // A cold read may need the disk, so it must not run inline. See ValueReads.IsCold for expensive reads.
        var isCold = !options.IsExpensive && pending.IsCold();
        if (options.Memory is { } memory)
        {
            // Measure the response, to know how much memory to reserve. Measuring needs the values themselves, which
            // may be on disk, only if a range is sorted by value.
            var measured = await values.RunAsync(
                isCold, (pending, memory), static Outcome<long> (of) => of.pending.Measure(of.memory.MaxBytes / Copies),
                options);
            if (!measured.TryGet(out var bytes, out var unreadable))
            {
                return wasApplied ? Failures.ResultUnreadable : unreadable;
            }

            // The wait for memory has a short timeout, because it keeps a view of the store open. Without the timeout,
            // a client could prolong the wait by not reading its earlier responses.
            if (await values.ReserveAsync(Copies * bytes, options, wasApplied) is { } rejection)
            {
                return rejection;
            }
        }

        var outcome = await values.RunAsync(
            isCold, (pending, result), static Outcome<ApplyResult> (of) => of.pending.Complete(of.result), options);

        // The client must learn that its write took effect, even if the response cannot be read.
        return wasApplied && outcome.Rejected is not null ? Failures.ResultUnreadable : outcome;
    }

    /// <inheritdoc/>
    public ReadCost EstimateCost(ReadView view, CallOptions options)
    {
        // Fast path: most transactions read only single keys, so their cost is low without examining the store.
        if (options.Unsent is not { AreMany: true } && txn.Compares.All(static compare => compare.RangeEnd.IsEmpty)
            && txn.Success.All(ReadsOneKey) && txn.Failure.All(ReadsOneKey))
        {
            return ReadCost.Low;
        }

        var compares = txn.Compares.Select(static of => new RangeQuery(of.Key, of.RangeEnd) { CountOnly = true });
        var ranges = txn.Success.Concat(txn.Failure).Cast<TxnOperation.Range>().Select(static read => read.Query);
        return ReadCosts.Of(view, options, [.. compares, .. ranges]);
    }

    /// <inheritdoc/>
    public async ValueTask<Outcome<ApplyResult>> RunAsync(ReadContext context)
    {
        var view = context.View;
        var options = context.Options;
        var isCold = txn.Compares.Any(compare => compare.Target == CompareTarget.Value
            && ValueReads.IsCold(view, new(compare.Key, compare.RangeEnd), options));
        var planned = await context.Values.RunAsync(
            isCold, (view, txn), static Outcome<ApplyResult> (of) => of.view.Plan(of.txn), options);
        if (!planned.TryGet(out var result, out var error))
        {
            return error;
        }

        // Only a plan that failed has no pending reads.
        if (result.Pending is not { } pending)
        {
            return Failures.Of(result)!;
        }

        pending.Attach(view);
        return await CompleteAsync(context.Values, result, wasApplied: false, options);
    }

    private static bool ReadsOneKey(TxnOperation operation) =>
        operation is TxnOperation.Range { Query.RangeEnd.IsEmpty: true };
}
