using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// A function that copies the key versions that a history read has selected, and the number of bytes to reserve before
/// running it.
/// </summary>
internal sealed record PendingCopy<T>(long Bytes, Func<T> Run);

/// <summary>
/// Reads key history from one view of the store in three steps: select versions, reserve memory, and copy them.
/// </summary>
internal static class HistoryRead
{
    /// <summary>
    /// Selects key versions, reserves memory for them and copies them. The read is always classed as
    /// <c>ReadCost.Expensive</c>. Selecting and copying may wait for the disk, and may run more than once.
    /// </summary>
    public static ValueTask<Outcome<T>> RunAsync<T>(
        ReadPipeline reads, Privilege needed, CallOptions options, Func<ReadContext, Outcome<PendingCopy<T>>> select) =>
        reads.ReadAsync<Steps<T>, T>(new(needed, select), options);

    private readonly struct Steps<T>(Privilege needed, Func<ReadContext, Outcome<PendingCopy<T>>> select) : IRead<T>
    {
        public static bool ReportsAge => true;

        public Privilege Needed => needed;

        public ReadCost EstimateCost(ReadView view, CallOptions options) => ReadCost.Expensive;

        public async ValueTask<Outcome<T>> RunAsync(ReadContext context)
        {
            var options = context.Options;
            var isCold = ValueReads.MayBeCold(context.View);
            options.CallerGone.ThrowIfCancellationRequested();
            var selected = await context.Values.RunAsync(isCold, context, select, options);
            if (!selected.TryGet(out var copy, out var error))
            {
                return error;
            }

            if (options.Memory is { } memory && !await memory.ReserveAsync(copy.Bytes, options.CallerGone))
            {
                return memory.Reject();
            }

            return await context.Values.RunAsync(isCold, copy, static Outcome<T> (copy) => copy.Run(), options);
        }
    }
}
