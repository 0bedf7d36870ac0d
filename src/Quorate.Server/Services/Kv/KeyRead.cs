using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Reserves memory for <c>copies</c> of a key's current value, and copies that version.</summary>
internal readonly struct KeyRead(byte[] key, int copies) : IRead<Found>
{
    /// <inheritdoc/>
    public static bool ReportsAge => true;

    /// <inheritdoc/>
    public Privilege Needed => Privilege.Read(key);

    /// <inheritdoc/>
    public ReadCost EstimateCost(ReadView view, CallOptions options) =>
        ReadCosts.Of(view, options, new RangeQuery(key));

    /// <inheritdoc/>
    public ValueTask<Outcome<Found>> RunAsync(ReadContext context)
    {
        // Only a small value in memory is copied before the reservation. Large copies that are dropped for lack of
        // memory would fill the heap.
        var isCopied = ResidentGet.TryCopy(context.View, key, out var kv, out var miss);
        var length = isCopied ? kv?.Value.Length : context.View.History.Latest(key)?.ValueLength;
        var needed = (long)copies * length.GetValueOrDefault();
        if (context.Options.Memory?.TryReserve(needed) == false)
        {
            return new(new Found { NeededBytes = needed });
        }

        if (isCopied)
        {
            return new(new Found(kv.HasValue, kv.GetValueOrDefault(), context.At));
        }

        return CopyAsync(context, miss == ResidentGet.Miss.Cold || context.View.IsCold(new RangeQuery(key)));
    }

    private ValueTask<Outcome<Found>> CopyAsync(ReadContext context, bool isCold) => context.Values.RunAsync(
        isCold, (context.View, key, context.At),
        static Outcome<Found> (of) => new Found(of.View.TryGet(of.key, out var kv), kv, of.At), context.Options);
}

/// <summary>The result of reading one key.</summary>
/// <param name="Exists">Whether the key exists.</param>
/// <param name="Kv">Its current version, if it exists.</param>
/// <param name="At">The position of the read in the store's history.</param>
internal readonly record struct Found(bool Exists, KeyValue Kv, ReadPoint At)
{
    /// <summary>If positive, nothing was read. The caller must reserve this much memory, and read again.</summary>
    public long NeededBytes { get; init; }
}
