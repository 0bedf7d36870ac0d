using System.Globalization;
using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>
/// Lists locks and elections. The store has no table of them, so they are recognized by their keys. Such a key is named
/// <c>NAME/LEASE</c>, where LEASE is the hexadecimal id of the key's lease. The user needs read permission on all of
/// <c>NAME/</c>, as the Election service's Leader call also requires.
/// </summary>
internal sealed class LockListing : IRangeSink
{
    private const int LeasedKeysMax = 200_000, QueueEntriesMax = 20_000, ContendersShown = 10;

    private readonly List<KeyValue> _oldest = [];
    private long _count;

    ValueUse IRangeSink.Values => ValueUse.None;

    /// <summary>Reads one page.</summary>
    public static LockPage Read(
        ReadView view, UserPermissions user, Func<Lease, ReadView, LeaseFound> timeOf, byte[] cursor, int limit)
    {
        var leased = view.Root.Leased.All;
        var readable = user.Readable;
        var queues = new SortedSet<ReadOnlyMemory<byte>>(KeyRange.Order);
        foreach (var (lease, key) in leased.Take(LeasedKeysMax))
        {
            var prefix = key.AsMemory(0, key.AsSpan().LastIndexOf((byte)'/') + 1);
            var isLockKey = !prefix.IsEmpty && IsIdOf(lease, key.AsSpan(prefix.Length));
            if (isLockKey && (user.IsRoot || user.CanRead(prefix.Span, KeyRange.PrefixEnd(prefix.Span))))
            {
                queues.Add(prefix);
            }
        }

        // The one extra queue becomes the cursor of the next page.
        var page = queues.SkipWhile(prefix => prefix.Span.SequenceCompareTo(cursor) < 0).Take(limit + 1).ToList();
        var locks = page.Take(limit).Select(prefix => Summarize(view, readable, timeOf, prefix));
        return new LockPage(
            view.Revision, [.. locks], queues.Count, page.Count > limit ? page[^1].ToArray() : null,
            IsComplete: leased.Count <= LeasedKeysMax);
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        _count++;

        // Insertion sort by create revision, which is the order of the queue. Only the oldest few keys are kept.
        var at = _oldest.Count;
        while (at > 0 && _oldest[at - 1].CreateRevision > kv.CreateRevision)
        {
            at--;
        }

        if (at < ContendersShown)
        {
            _oldest.Insert(at, kv.ToKeyValue());
        }

        if (_oldest.Count > ContendersShown)
        {
            _oldest.RemoveAt(ContendersShown);
        }

        return true;
    }

    private static bool IsIdOf(long lease, ReadOnlySpan<byte> text) =>
        long.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var id) && id == lease;

    // Every key under the lock's prefix counts as a contender, even if it is not named after its lease. The oldest key
    // holds the lock.
    private static LockSummary Summarize(
        ReadView view, SpanSet readable, Func<Lease, ReadView, LeaseFound> timeOf, ReadOnlyMemory<byte> prefix)
    {
        var queue = new LockListing();
        var isWhole = new KeyScanner(view, readable, QueueEntriesMax)
            .Scan(new KeySpan(prefix, KeyRange.PrefixEnd(prefix.Span)), queue) is null;
        ReadPacing.Yield();
        var contenders = queue._oldest.Select(kv => new Contender(
            KeySummary.Read(view, kv.Key.Span),
            view.Leases.TryGet(kv.Lease, out var lease) ? timeOf(lease, view) : null));

        // If only some of the lock's keys were scanned, the real holder may have been missed, so list neither a holder
        // nor waiters.
        return new LockSummary(
            Excerpt.OfKey(prefix.Span[..^1]), isWhole ? [.. contenders] : [], new KeyCount(queue._count, isWhole));
    }
}
