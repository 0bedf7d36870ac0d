using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// The logic that is specific to one kind of read. The <see cref="ReadPipeline"/> runs the shared steps.
/// </summary>
/// <remarks>Implementations are structs, so that the pipeline allocates nothing for them.</remarks>
internal interface IRead<T>
{
    /// <summary>Whether <see cref="RunAsync"/> takes ownership of the view.</summary>
    static virtual bool OwnsView => false;

    /// <summary>Whether the read needs <see cref="ReadContext.AgeMs"/>.</summary>
    static virtual bool ReportsAge => false;

    /// <summary>The required privilege, which must cover everything that the read returns.</summary>
    Privilege Needed { get; }

    /// <summary>Estimates the read's cost from the key index.</summary>
    ReadCost EstimateCost(ReadView view, CallOptions options);

    /// <summary>Performs the read. Stored values must be read through <see cref="ReadContext.Values"/>.</summary>
    ValueTask<Outcome<T>> RunAsync(ReadContext context);
}

/// <summary>What the pipeline passes to a read.</summary>
/// <param name="Pipeline">The pipeline.</param>
/// <param name="View">The store, restricted to the keys that the caller may read.</param>
/// <param name="Options">The call's options. The pipeline has set <see cref="CallOptions.IsExpensive"/>.</param>
/// <param name="AgeMs">See <see cref="ReadPoint.AgeMs"/>.</param>
internal readonly record struct ReadContext(ReadPipeline Pipeline, ReadView View, CallOptions Options, long? AgeMs)
{
    /// <inheritdoc cref="ReadPipeline.Values"/>
    public ValueReads Values => Pipeline.Values;

    /// <summary>The position of the view in the store's history.</summary>
    public ReadPoint At => new(View.Revision, View.Applied.Index, Options.Level, AgeMs);
}
