using System.Collections.Immutable;
using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// The immutable buffered writes of a transaction. Each write is merged in as it is added. Applying all removes and
/// then one write per key therefore has the same effect as applying the original writes in order.
/// </summary>
internal sealed class WriteSet
{
    private static readonly Comparer<BufferedWrite> ByKey =
        Comparer<BufferedWrite>.Create(static (left, right) => left.Key.CompareTo(right.Key));

    private readonly ImmutableList<BufferedWrite> _writes;
    private readonly long _writeBytes;

    private WriteSet(IntervalSet removed, ImmutableList<BufferedWrite> writes, long writeBytes) =>
        (Removed, _writes, _writeBytes) = (removed, writes, writeBytes);

    /// <summary>An empty write set.</summary>
    public static WriteSet Empty { get; } = new(IntervalSet.Empty, [], 0);

    /// <summary>The key ranges that the commit deletes before it applies the puts and counter adjustments.</summary>
    public IntervalSet Removed { get; }

    /// <summary>The number of removed ranges, puts and counter adjustments that the commit will contain.</summary>
    public int Count => Removed.Items.Count + _writes.Count;

    /// <summary>The total size of the buffered keys and values, in bytes.</summary>
    public long Size => Removed.Size + _writeBytes;

    /// <summary>Adds a put.</summary>
    public WriteSet Put(Bytes key, Bytes value, LeaseId lease) => With(new BufferedWrite(key.Span, value.Span, lease));

    /// <summary>Adds a counter adjustment.</summary>
    public WriteSet Adjust(Bytes key, long delta)
    {
        var adjust = new BufferedWrite(key.Span, Delta: delta);
        return With(Find(key) switch
        {
            null => adjust,
            { Delta: { } earlier } => adjust with { Delta = unchecked(earlier + delta) },
            var put => put with { Value = adjust.Over(put.Over(null)).Value },
        });
    }

    /// <summary>Adds a deletion.</summary>
    public WriteSet Remove(Interval keys)
    {
        var (start, count) = PlaceOf(keys);
        var freed = Within(keys, isReverse: false).Sum(static write => write.Size);
        return new WriteSet(Removed.Add(keys), _writes.RemoveRange(start, count), _writeBytes - freed);
    }

    /// <summary>
    /// Whether a read of these keys needs nothing from the store, because the buffered writes delete or overwrite them.
    /// </summary>
    public bool Decides(Interval keys) =>
        Removed.Covers(keys) || (keys.IsOneKey && Find(keys.First) is { Delta: null });

    /// <summary>Returns the buffered puts and counter adjustments in a range, in scan order.</summary>
    public IEnumerable<BufferedWrite> Within(Interval keys, bool isReverse)
    {
        var (start, count) = PlaceOf(keys);
        return Enumerable.Range(0, count).Select(i => _writes[start + (isReverse ? count - 1 - i : i)]);
    }

    /// <summary>Adds the buffered writes to a commit request.</summary>
    public void WriteTo(CommitRequest commit)
    {
        commit.Removes.AddRange(Removed.Items.Select(static keys => keys.ToWire()));
        foreach (var write in _writes)
        {
            if (write.Delta is { } delta)
            {
                commit.Adjusts.Add(new Adjust { Key = write.Key.Wire, Delta = delta });
            }
            else
            {
                commit.Puts.Add(
                    new Write { Key = write.Key.Wire, Value = write.Value.Wire, Lease = write.Lease.Value });
            }
        }
    }

    private WriteSet With(BufferedWrite write)
    {
        if (write.Key.IsEmpty)
        {
            throw new QuorateException(QuorateErrorReason.InvalidArgument, "a key must not be empty");
        }

        var at = Search(write.Key);
        return at >= 0
            ? new WriteSet(Removed, _writes.SetItem(at, write), _writeBytes - _writes[at].Size + write.Size)
            : new WriteSet(Removed, _writes.Insert(~at, write), _writeBytes + write.Size);
    }

    private BufferedWrite? Find(Bytes key) => Search(key) is >= 0 and var at ? _writes[at] : null;

    private (int Start, int Count) PlaceOf(Interval keys)
    {
        var start = CountBelow(keys.First);
        return (start, Math.Max(0, (keys.End.IsEmpty ? _writes.Count : CountBelow(keys.End)) - start));
    }

    private int CountBelow(Bytes key) => Search(key) is var at && at >= 0 ? at : ~at;

    private int Search(Bytes key) => _writes.BinarySearch(new BufferedWrite(key), ByKey);
}
