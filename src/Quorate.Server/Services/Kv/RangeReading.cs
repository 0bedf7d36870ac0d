using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Reads a key range in pieces, all at one revision. By default, each piece is authorized separately and opens its own
/// view of the store. A slow client then holds none of the store's memory, but a compaction between pieces can fail the
/// read. A "pinned" read instead keeps one view open for all pieces.
/// </summary>
internal sealed class RangeReading
{
    // The most keys read at a time when a query sorts by a field other than the key. Each of those reads must scan the
    // whole range again.
    private const int SortedPieceKeysMax = 64 * 1024;

    private readonly ReadPipeline _pipeline;
    private readonly CallOptions _options;
    private ReadView? _pinned;
    private RangeQuery _rest;

    private RangeReading(in ReadContext context, in RangeQuery query)
    {
        _pipeline = context.Pipeline;
        _options = context.Options;
        At = context.At;
        IsOver = query.CountOnly;
        _rest = query with
        {
            Revision = query.Revision > 0 ? query.Revision : At.Revision.Value,
            Limit = query.Limit > 0 ? query.Limit : long.MaxValue,
            NoCount = true,
            Order = query.Order == SortOrder.None ? SortOrder.Ascend : query.Order,
        };
    }

    /// <summary>The position of the store when the read began.</summary>
    public ReadPoint At { get; }

    /// <summary>The revision that is read.</summary>
    public long Revision => _rest.Revision;

    /// <summary>How many keys the range holds; null if no count was requested.</summary>
    public long? Count { get; private init; }

    /// <summary>Whether the end of the range or the caller's limit is reached.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Whether more keys follow those that were read.</summary>
    public bool More { get; private set; }

    /// <summary>The position of the next key, also valid for a later read of the same query and revision.</summary>
    public ReadOnlyMemory<byte> Cursor => _rest.Cursor;

    private RangeQuery NextPiece =>
        _rest.OrderBy == SortTarget.Key ? _rest : _rest with { Limit = Math.Min(_rest.Limit, SortedPieceKeysMax) };

    /// <summary>
    /// Passes the remaining keys to a sink that only computes the response's size. The read must have been started with
    /// <c>isPinned</c>, and <c>Unpin</c> must not have been called yet.
    /// </summary>
    public ValueTask<Outcome<RangeResult>> MeasureAsync(IResponseSink sink)
    {
        // Sorting affects the response's size only by deciding which keys fall within the query's limit. If every key
        // will be returned, read in key order, which needs no sort.
        var query = _rest.Limit >= Count ? _rest with { OrderBy = SortTarget.Key } : _rest;
        return _pipeline.Values.RunAsync(
            query.OrderBy == SortTarget.Value && ValueReads.MayBeCold(_pinned!), (_pinned!, query, sink),
            static read => RangeRead.Fill(read), _options);
    }

    /// <summary>Reads until the sink is full. Returns null, or why the next key could not be read.</summary>
    public async ValueTask<Failure?> ReadNextAsync(IRangeSink sink)
    {
        // Each piece of an expensive read runs on a read thread, so that it does not block the thread pool.
        if (_options.IsExpensive)
        {
            await _pipeline.Values.Scheduler.SwitchToAsync(WorkKind.Read);
        }

        // Without a pinned view, each piece opens and disposes its own, which checks the caller's permissions again.
        var view = _pinned;
        var error = _pipeline.StopError;
        if (error is not null
            || (view is null && !_pipeline.Open(Privilege.Read(_rest), _options.Caller).TryGet(out view, out error)))
        {
            return error;
        }

        using var owned = view == _pinned ? null : view;
        if (_options.IsExpensive)
        {
            view.UseForScan();
        }

        var piece = await _pipeline.Values.RunAsync(
            ValueReads.IsCold(view, NextPiece, _options), view, view => ReadPiece(view, sink), _options);
        return piece.Rejected;
    }

    /// <summary>
    /// Closes the store view that was kept open for the whole read. Each later <c>ReadNextAsync</c> call opens its own
    /// view. Do not call this while keys are being read.
    /// </summary>
    public void Unpin()
    {
        _pinned?.Dispose();
        _pinned = null;
    }

    // If a query has a sort target but no sort order, etcd sorts only the first limit + 1 keys of the range. Such a
    // read cannot be resumed with a cursor. This method shortens the range to those keys, so that an ordinary sorted
    // read, which can be resumed, returns the same result as etcd.
    private static RangeQuery TruncateBeforeSorting(ReadView view, in RangeQuery query)
    {
        if (!query.CutsBeforeSorting)
        {
            return query;
        }

        var kept = Math.Min(query.Limit, long.MaxValue - 1) + 1;
        var first = view.Range(
            query with { OrderBy = SortTarget.Key, Limit = kept, NoCount = true, CountOnly = false }, new NullSink());
        return first.More ? query with { RangeEnd = first.Cursor } : query;
    }

    private Outcome<RangeResult> ReadPiece(ReadView view, IRangeSink sink)
    {
        var counter = new CountingSink(sink);
        try
        {
            var outcome = RangeRead.Read(view, NextPiece, counter);
            if (outcome.TryGet(out var piece, out _))
            {
                Advance(piece);
            }

            return outcome;
        }
        catch (Exception fault) when (fault is StorageException or BlockingReadException && counter.Taken > 0)
        {
            // The read failed after the sink had received some keys. Rethrowing causes a retry, so first move the
            // cursor past those keys, or they would be delivered twice. If moving the cursor fails, return an error,
            // which is not retried.
            try
            {
                Advance(view.Range(_rest with { Limit = counter.Taken }, new NullSink()));
            }
            catch (StorageException again)
            {
                return _pipeline.Values.Report(again);
            }

            throw;
        }
    }

    private void Advance(RangeResult piece)
    {
        _rest = _rest with { Cursor = piece.Cursor, Limit = _rest.Limit - piece.Taken };
        More = piece.More;
        IsOver = !More || _rest.Limit == 0;
    }

    /// <summary>Chooses the revision, and counts the keys if that is requested.</summary>
    /// <param name="query">What to read.</param>
    /// <param name="isPinned">Keeps the view open until <see cref="Unpin"/>.</param>
    public readonly struct Start(RangeQuery query, bool isPinned) : IRead<RangeReading>
    {
        /// <inheritdoc/>
        public static bool OwnsView => true;

        /// <inheritdoc/>
        public static bool ReportsAge => true;

        /// <inheritdoc/>
        public Privilege Needed => Privilege.Read(query);

        /// <inheritdoc/>
        public ReadCost EstimateCost(ReadView view, CallOptions options) => ReadCosts.Of(view, options, query);

        /// <inheritdoc/>
        public ValueTask<Outcome<RangeReading>> RunAsync(ReadContext context)
        {
            var view = context.View;
            try
            {
                context.Options.CallerGone.ThrowIfCancellationRequested();
                var needsCount = query.CountOnly || !query.NoCount;
                var counted = needsCount ? view.Range(query with { CountOnly = true }) : null;
                // Without a count, the first piece reports a compacted or future revision instead.
                if (counted is not null && Failures.Of(counted, query.Revision, view.OldestFor(query)) is { } error)
                {
                    return new(error);
                }

                var reading = new RangeReading(context, TruncateBeforeSorting(view, query)) { Count = counted?.Count };
                if (isPinned)
                {
                    // The reading now owns the view, so the finally block must not dispose it.
                    reading._pinned = view;
                    view = null;
                }

                return new(reading);
            }
            finally
            {
                view?.Dispose();
            }
        }
    }

    private sealed class CountingSink(IRangeSink sink) : IRangeSink
    {
        public long Taken { get; private set; }

        ValueUse IRangeSink.Values => sink.Values;

        public bool TryTake(in StoredKeyValue kv)
        {
            var isTaken = sink.TryTake(kv);
            Taken += isTaken ? 1 : 0;
            return isTaken;
        }
    }

    private sealed class NullSink : IRangeSink
    {
        ValueUse IRangeSink.Values => ValueUse.None;

        public bool TryTake(in StoredKeyValue kv) => true;
    }
}
