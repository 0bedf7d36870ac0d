using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>Copies the current version of one key.</summary>
internal readonly struct KeyRead(byte[] key) : IRead<Found>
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
        // Fast path for a value that is in memory. A cold value may have to be read from disk.
        if (ResidentGet.TryCopy(context.View, key, out var kv, out var miss))
        {
            return new(new Found(kv.HasValue, kv.GetValueOrDefault(), context.At));
        }

        if (miss == ResidentGet.Miss.Cold || context.View.IsCold(new RangeQuery(key)))
        {
            return RunColdAsync(context);
        }

        return CopyAsync(context, isCold: false);
    }

    // Reserves memory before reading the value from disk. Disk threads can copy values faster than responses are built,
    // so the copies would otherwise pile up.
    private async ValueTask<Outcome<Found>> RunColdAsync(ReadContext context)
    {
        var length = context.View.History.Latest(key)?.ValueLength ?? 0;
        if (await context.Values.ReserveAsync(length, context.Options) is { } rejection)
        {
            return rejection;
        }

        return await CopyAsync(context, isCold: true);
    }

    private ValueTask<Outcome<Found>> CopyAsync(ReadContext context, bool isCold) => context.Values.RunAsync(
        isCold, (context.View, key, context.At),
        static Outcome<Found> (of) => new Found(of.View.TryGet(of.key, out var kv), kv, of.At), context.Options);
}

/// <summary>The result of reading one key.</summary>
/// <param name="Exists">Whether the key exists.</param>
/// <param name="Kv">Its current version, if it exists.</param>
/// <param name="At">The position of the read in the store's history.</param>
internal readonly record struct Found(bool Exists, KeyValue Kv, ReadPoint At);
