using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Reads from a transaction's <see cref="Basis"/> (the fixed state that it sees) without contacting other members.
/// Nothing is kept between calls: if that state includes log entries that are not applied yet, each read replays them.
/// </summary>
internal sealed class BasisReads(IHostedMember member, KvCalls kv, Attempts attempts)
{
    /// <summary>
    /// Waits until the store has reached revision <c>least</c>, and returns a view that the caller must dispose.
    /// </summary>
    public async ValueTask<Outcome<ReadView>> ViewFromAsync(Revision least, Privilege needed, CallOptions options)
    {
        do
        {
            var outcome = await kv.ViewAsync(needed, options);
            if (!outcome.TryGet(out var view, out _) || view.Revision >= least)
            {
                return outcome;
            }

            view.Dispose();

            // The first view has met the requested read level, so later polls need only the local state.
            options = options with { Level = ReadLevel.Stale };
        }
        while (await attempts.WaitToPollAsync(options));

        return TransactionFailures.Behind(least);
    }

    /// <summary>
    /// Returns the state that a transaction would read if this member's whole log were applied, committed or not.
    /// Returns null if the log is too far ahead of the view, or if applying its entries needs an unreadable value.
    /// </summary>
    public async ValueTask<Basis?> FindEndOfLogAsync(ReadView view, CallOptions options)
    {
        if (await ReadTailAsync(view.Applied.Index, ulong.MaxValue, options) is not { } tail)
        {
            return null;
        }

        if (tail.Length == 0)
        {
            return new Basis(view.Revision);
        }

        // The tail is the unapplied end of the log. If it creates no revision, the basis need not depend on its commit.
        return await WithTailAsync<Basis?>(
            view, tail, ahead => new Basis(ahead.Revision, ahead.Revision > view.Revision ? tail[^1].Id : default),
            options);
    }

    /// <summary>Reads one page of a range in key order.</summary>
    public async ValueTask<Outcome<RangePage>> ReadAsync(Basis basis, RangeQuery query, CallOptions options)
    {
        if (CommandValidator.Validate(query) is { } fault)
        {
            return Failures.Of(fault);
        }

        if (basis.Revision <= Revision.None)
        {
            return Failure.Invalid("a read must specify the basis of its transaction");
        }

        query = query with { Revision = basis.Revision.Value };
        return await AtBasisAsync(basis, Privilege.Read(query), ReadCommittedAsync, ReadAheadAsync, options);

        // A page reads one key more than its limit, to find out whether the range continues.
        ValueTask<Outcome<RangePage>> ReadCommittedAsync(ReadView view) => kv.Values.RunAsync(
            ValueReads.IsCold(view, query with { Limit = query.Limit > 0 ? query.Limit + 1 : 0 }, options), view,
            ReadCommitted, options);

        Outcome<RangePage> ReadCommitted(ReadView view)
        {
            var page = RangePage.Read(view, query);
            var error = Failures.Of(page.Error, query.Revision, view.OldestFor(query), view.Revision);
            return error is null ? page : error;
        }

        async ValueTask<RangePage?> ReadAheadAsync(ReadView view)
        {
            var tail = await ReadTailAsync(view.Applied.Index, basis.Tail.Index, options);

            // The local log may not have the basis's last entry yet, or may have another leader's entry at that index.
            if (tail is not [.., var last] || last.Id != basis.Tail)
            {
                return null;
            }

            return await WithTailAsync(view, tail, ahead => ahead.Read(query), options);
        }
    }

    /// <summary>Waits until the state that a transaction has read is committed and applied here.</summary>
    public ValueTask<Outcome<Revision>> ConfirmAsync(Basis basis, CallOptions options) =>
        AtBasisAsync<Revision>(basis, Privilege.AnyUser, static view => new(view.Revision), ahead: null, options);

    // Applies the unapplied log entries to a copy of the view, and reads from that copy. Returns null if the entries
    // cannot be applied; the caller then uses the committed state.
    private async ValueTask<T?> WithTailAsync<T>(
        ReadView view, CommittedEntry[] tail, Func<TailView, T> read, CallOptions options)
    {
        var outcome = await kv.Values.RunAsync(ValueReads.MayBeCold(view), tail, Read, options);
        return outcome.TryGet(out var result, out _) ? result : default;

        Outcome<T?> Read(CommittedEntry[] entries)
        {
            using var ahead = TailView.TryOpen(view, entries);
            return ahead is null ? default(T) : read(ahead);
        }
    }

    // Runs `committed` once the basis is applied. Until then it tries `ahead`, which reads from the unapplied log,
    // or returns null if it cannot yet.
    private async ValueTask<Outcome<T>> AtBasisAsync<T>(
        Basis basis, Privilege needed, Func<ReadView, ValueTask<Outcome<T>>> committed,
        Func<ReadView, ValueTask<T?>>? ahead, CallOptions options)
    {
        // The tail is the last log entry that the transaction sees, if that was not yet applied when it began.
        var tail = basis.Tail;
        var local = options with { Level = ReadLevel.Stale };
        do
        {
            // A basis without a tail (index 0) is committed, so this member only has to reach its revision.
            var least = tail.Index == 0 ? basis.Revision : Revision.None;
            var opened = await ViewFromAsync(least, needed, local);
            if (!opened.TryGet(out var view, out var rejected))
            {
                return rejected;
            }

            using (view)
            {
                // Once apply reaches the tail's index or a later term, the tail is either committed or lost for good.
                var isDecided = view.Applied.Index >= tail.Index || view.Applied.Term > tail.Term;
                if (isDecided)
                {
                    var isCommitted = tail.Index == 0 || await IsCommittedAsync(tail, view.Applied, options);
                    if (!isCommitted)
                    {
                        return TransactionFailures.BasisLost;
                    }

                    return await committed(view);
                }

                if (ahead is not null && await ahead(view) is { } response)
                {
                    return response;
                }
            }
        }
        while (await attempts.WaitToPollAsync(options));

        return TransactionFailures.Behind(basis.Revision);
    }

    // If the last applied entry has the same term and at least the same index, the given entry is committed (Raft 5.3).
    // If the terms differ, check that the log still contains the entry.
    private async ValueTask<bool> IsCommittedAsync(AppliedId entry, AppliedId applied, CallOptions options)
    {
        if (applied.Index < entry.Index)
        {
            return false;
        }

        if (applied.Term == entry.Term)
        {
            return true;
        }

        var entries = await ReadTailAsync(entry.Index - 1, entry.Index, options);
        return entries is [var kept] && kept.Id == entry;
    }

    private Task<CommittedEntry[]?> ReadTailAsync(ulong after, ulong upTo, CallOptions options) =>
        member.ReadTailAsync(new LogIndex(after), new LogIndex(upTo)).WaitAsync(options.CallerGone);
}
