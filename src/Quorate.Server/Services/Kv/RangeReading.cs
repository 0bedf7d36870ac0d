using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// A range that is read piece by piece, all of it at one revision. Each piece has a view of its own, so that a caller
/// who takes its time holds none of the store's memory; the price is that a compaction can pass the revision between
/// two pieces, and is told as a refusal.
/// </summary>
internal sealed class RangeReading
{
    // Out of key order each piece looks at every key of the range, and keeps this many of them in mind.
    private const int SortedPieceKeysMax = 64 * 1024;

    private readonly IHostedMember _member;
    private readonly ValueReads _values;
    private readonly CancellationToken _stopping;
    private readonly bool _isExpensive = ReadThreads.IsCurrent;
    private RangeQuery _rest;

    private RangeReading(
        IHostedMember member, ValueReads values, in RangeQuery query, ReadPoint at, CancellationToken stopping)
    {
        _member = member;
        _values = values;
        _stopping = stopping;
        At = at;
        IsOver = query.CountOnly;
        _rest = query with
        {
            Revision = query.Revision > 0 ? query.Revision : at.Revision.Value,
            Limit = query.Limit > 0 ? query.Limit : long.MaxValue,
            NoCount = true,
            Order = query.Order == SortOrder.None ? SortOrder.Ascend : query.Order,
        };
    }

    /// <summary>What the store had taken in when the read began.</summary>
    public ReadPoint At { get; }

    /// <summary>The revision that is read.</summary>
    public long Revision => _rest.Revision;

    /// <summary>How many keys the range holds; null where that was not asked for.</summary>
    public long? Count { get; private init; }

    /// <summary>Whether the range, or the caller's limit, is at its end.</summary>
    public bool IsOver { get; private set; }

    /// <summary>Whether keys are left behind what was read.</summary>
    public bool More { get; private set; }

    /// <summary>Leads on to them, in this reading and in a later one of the same query at the same revision.</summary>
    public ReadOnlyMemory<byte> Cursor => _rest.Cursor;

    /// <summary>Settles the revision, and counts where that is wanted.</summary>
    public static Outcome<RangeReading> Begin(
        IHostedMember member, ValueReads values, in RangeQuery query, CallOptions options, CancellationToken stopping)
    {
        var level = options.Level;
        var age = ReadPoint.AgeOf(member, level);
        try
        {
            using var view = member.OpenView();
            if (Authorizer.Check(options.Caller, Privilege.Read(query), view) is { } denial)
            {
                return denial;
            }

            var at = new ReadPoint(view.Revision, view.Applied.Index, level, age);
            if (query is { NoCount: true, CountOnly: false })
            {
                return new RangeReading(member, values, Cut(view, query), at, stopping);
            }

            var counted = view.Range(query with { CountOnly = true });
            return Failures.Of(counted, query.Revision, view.CompactRevision) is { } refused
                ? refused
                : new RangeReading(member, values, Cut(view, query), at, stopping) { Count = counted.Count };
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    /// <summary>Counts and reads a range without pieces.</summary>
    public static async ValueTask<Outcome<RangeResult>> ReadWholeAsync(
        IHostedMember member, ValueReads values, RangeQuery query, IRangeSink sink, CallOptions options)
    {
        try
        {
            using var view = member.OpenView();
            if (Authorizer.Check(options.Caller, Privilege.Read(query), view) is { } denial)
            {
                return denial;
            }

            return ResidentGet.TryRead(view, query, sink) is { } got
                ? got
                : await values.RunAsync(
                    ValueReads.IsCold(view, query),
                    (view, query, sink),
                    static of => Read(of.view, of.query, of.sink),
                    options.CallerGone);
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    /// <summary>Whether an answer to them would be less than <see cref="SendBacklog.LargeBytes"/> now.</summary>
    public static bool IsSmall(IHostedMember member, params ReadOnlySpan<RangeQuery> queries)
    {
        var weighed = new Weighed();
        try
        {
            using var view = member.OpenView();
            foreach (var query in queries)
            {
                if (query.OrderBy != SortTarget.Key)
                {
                    // That is known only when all of its work is done.
                    return false;
                }

                if (!query.CountOnly)
                {
                    view.Range(query with { NoCount = true }, weighed);
                }
            }
        }
        catch (MemberRestartingException)
        {
            // The read fails in the same way, and reports it.
        }

        return weighed.IsSmall;
    }

    private static Outcome<RangeResult> Read(ReadView view, in RangeQuery query, IRangeSink sink)
    {
        var read = view.Range(query, sink);
        return Failures.Of(read, query.Revision, view.CompactRevision) is { } refused ? refused : read;
    }

    // An order that is left open cuts first and sorts then, and there is no way on behind such a cut. So the range is
    // made as short as the cut makes it, and read in order.
    private static RangeQuery Cut(ReadView view, in RangeQuery query)
    {
        if (!query.CutsBeforeSorting)
        {
            return query;
        }

        var kept = Math.Min(query.Limit, long.MaxValue - 1) + 1;
        var first = view.Range(
            query with { OrderBy = SortTarget.Key, Limit = kept, NoCount = true, CountOnly = false }, new Counted());
        return first.More ? query with { RangeEnd = first.Cursor } : query;
    }

    /// <summary>Reads until the sink is full. Returns null, or why the next key could not be read.</summary>
    public async ValueTask<Failure?> ReadNextAsync(IRangeSink sink, CancellationToken callerGone)
    {
        if (_isExpensive)
        {
            await ReadThreads.EnterAsync();
        }

        if (_stopping.IsCancellationRequested)
        {
            return Failures.Of(RefusalReason.ShuttingDown);
        }

        var most = _rest.OrderBy == SortTarget.Key ? _rest.Limit : Math.Min(_rest.Limit, SortedPieceKeysMax);
        try
        {
            using var view = _member.OpenView();
            var query = _rest with { Limit = most };
            var piece = await _values.RunAsync(
                ValueReads.IsCold(view, query), query, query => ReadPiece(view, query, sink), callerGone);
            return piece.Refused;
        }
        catch (MemberRestartingException restarting)
        {
            return Failures.Of(restarting);
        }
    }

    private Outcome<RangeResult> ReadPiece(ReadView view, in RangeQuery query, IRangeSink sink)
    {
        var tally = new Tally(sink);
        try
        {
            var outcome = Read(view, query, tally);
            if (outcome.TryGet(out var piece, out _))
            {
                Advance(piece);
            }

            return outcome;
        }
        catch (StorageException) when (tally.Taken > 0)
        {
            // The sink keeps the keys before the unreadable one, so the cursor must move past them.
            Advance(view.Range(query with { Limit = tally.Taken }, new Counted()));
            throw;
        }
    }

    private void Advance(RangeResult piece)
    {
        _rest = _rest with { Cursor = piece.Cursor, Limit = _rest.Limit - piece.Taken };
        More = piece.More;
        IsOver = !More || _rest.Limit == 0;
    }

    private sealed class Tally(IRangeSink sink) : IRangeSink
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

    private sealed class Weighed : IRangeSink
    {
        private const int FixedBytesPerKey = 32;
        private long _bytes;

        public bool IsSmall => _bytes < SendBacklog.LargeBytes;

        ValueUse IRangeSink.Values => ValueUse.Length;

        public bool TryTake(in StoredKeyValue kv)
        {
            _bytes += FixedBytesPerKey + kv.Key.Length + kv.UnreadLength;
            return IsSmall;
        }
    }

    // Takes everything and keeps nothing.
    private sealed class Counted : IRangeSink
    {
        ValueUse IRangeSink.Values => ValueUse.None;

        public bool TryTake(in StoredKeyValue kv) => true;
    }
}
