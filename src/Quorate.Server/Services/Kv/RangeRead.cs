using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>A sink that builds one response.</summary>
internal interface IResponseSink : IRangeSink
{
    /// <summary>Discards its contents, so that an interrupted read can start again.</summary>
    void Clear();
}

/// <summary>
/// A range read that counts the matching keys and writes them to a sink, both from the same view of the store.
/// </summary>
internal readonly struct RangeRead(RangeQuery query, IResponseSink sink) : IRead<RangeResult>
{
    /// <inheritdoc/>
    public Privilege Needed => Privilege.Read(query);

    /// <summary>Reads a range into a sink, and converts any store error to a service-layer failure.</summary>
    public static Outcome<RangeResult> Read(ReadView view, in RangeQuery query, IRangeSink sink)
    {
        var read = view.Range(query, WorkerPool.Current is { IsPaced: true } ? new PacedSink(sink) : sink);
        return Failures.Of(read, query.Revision, view.OldestFor(query)) is { } error ? error : read;
    }

    /// <summary>Like <see cref="Read"/>, but it clears the sink first, so it can be repeated.</summary>
    public static Outcome<RangeResult> Fill((ReadView View, RangeQuery Query, IResponseSink Sink) read)
    {
        read.Sink.Clear();
        return Read(read.View, read.Query, read.Sink);
    }

    /// <inheritdoc/>
    public ReadCost EstimateCost(ReadView view, CallOptions options) => ReadCosts.Of(view, options, query);

    /// <inheritdoc/>
    public ValueTask<Outcome<RangeResult>> RunAsync(ReadContext context)
    {
        context.Options.CallerGone.ThrowIfCancellationRequested();
        if (ResidentGet.TryRead(context.View, query, sink, out var miss) is { } result)
        {
            return new(result);
        }

        return FillAsync(context, isKnownCold: miss == ResidentGet.Miss.Cold);
    }

    private ValueTask<Outcome<RangeResult>> FillAsync(in ReadContext context, bool isKnownCold) =>
        context.Values.RunAsync(
            isKnownCold || ValueReads.IsCold(context.View, query, context.Options), (context.View, query, sink),
            static read => Fill(read), context.Options);

    // Makes an expensive read yield to lease renewals. Every key counts for some bytes, even if no value is read.
    private sealed class PacedSink(IRangeSink sink) : IRangeSink
    {
        private const int StepBytes = 32 << 10, BytesPerKey = 16;

        private int _bytes;

        ValueUse IRangeSink.Values => sink.Values;

        public bool TryTake(in StoredKeyValue kv)
        {
            _bytes += BytesPerKey + kv.Key.Length + kv.Value.Length;
            if (_bytes >= StepBytes)
            {
                _bytes = 0;
                ReadPacing.Yield();
            }

            return sink.TryTake(kv);
        }

        void IRangeSink.OnKeysSkipped() => ReadPacing.Yield();
    }
}
