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
    public ValueTask<Outcome<Found>> RunAsync(ReadContext context) => context.Values.RunAsync(
        context.View.IsCold(new RangeQuery(key)), (context.View, key, context.At),
        static Outcome<Found> (of) => new Found(of.View.TryGet(of.key, out var kv), kv, of.At), context.Options);
}

/// <summary>The result of reading one key.</summary>
/// <param name="Exists">Whether the key exists.</param>
/// <param name="Kv">Its current version, if it exists.</param>
/// <param name="At">The position of the read in the store's history.</param>
internal readonly record struct Found(bool Exists, KeyValue Kv, ReadPoint At);
