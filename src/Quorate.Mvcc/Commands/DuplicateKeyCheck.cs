namespace Quorate.Mvcc;

/// <summary>
/// Finds a key that one path through a transaction would write twice, with O(n log n) key comparisons. The two branches
/// of a transaction exclude each other, so they may write the same key, and deletes may overlap deletes.
/// </summary>
/// <remarks>
/// The keys of all puts are sorted once, which turns every write into an interval of positions in that order. A Fenwick
/// tree counts how many writes on the current path cover each position.
/// </remarks>
internal sealed class DuplicateKeyCheck
{
    private const int PairwiseMax = 16;

    private readonly ReadOnlyMemory<byte>[] _keys;
    private readonly int[] _tree;
    private readonly List<(int From, int To)> _writes = [];

    private DuplicateKeyCheck(List<ReadOnlyMemory<byte>> putKeys)
    {
        _keys = [.. putKeys];
        Array.Sort(_keys, KeyRange.Order);
        _tree = new int[_keys.Length + 2];
    }

    /// <summary>Whether some path through the transaction puts a key that it has already put or deleted.</summary>
    public static bool HasDuplicate(TxnCommand txn)
    {
        if (IsPlainlyUnique(txn.Success.ToSpan()) && IsPlainlyUnique(txn.Failure.ToSpan()))
        {
            return false;
        }

        var putKeys = new List<ReadOnlyMemory<byte>>();
        CollectPutKeys(txn, putKeys);
        return !new DuplicateKeyCheck(putKeys).TryAdd(txn);
    }

    // Most branches have a single operation or a few puts, for which comparing every pair is cheaper than sorting.
    // False means only that the full check is needed.
    private static bool IsPlainlyUnique(ReadOnlySpan<TxnOperation> branch)
    {
        for (var at = 0; at < branch.Length; at++)
        {
            if (branch.Length > PairwiseMax || branch[at] is not TxnOperation.Put put)
            {
                // A single operation has nothing to conflict with, unless it is a nested transaction.
                return branch is [not TxnOperation.Txn];
            }

            var key = put.Command.Key.Span;
            foreach (var earlier in branch[..at])
            {
                if (key.SequenceEqual(((TxnOperation.Put)earlier).Command.Key.Span))
                {
                    return false;
                }
            }
        }

        return true;
    }

    private static void CollectPutKeys(TxnCommand txn, List<ReadOnlyMemory<byte>> keys)
    {
        foreach (var operation in txn.Success.Concat(txn.Failure))
        {
            if (operation is TxnOperation.Put put)
            {
                keys.Add(put.Command.Key);
            }
            else if (operation is TxnOperation.Txn nested)
            {
                CollectPutKeys(nested.Command, keys);
            }
        }
    }

    // Adds the writes of both branches, and returns false on a duplicate key. The branches may write the same key,
    // because only one of them runs. So one branch's writes are removed from the counts while the other is checked.
    // Removing the smaller branch means that each write is removed only O(log n) times, however deep the nesting.
    private bool TryAdd(TxnCommand txn)
    {
        var (smaller, larger) = TxnSize.Of(txn.Success).Operations < TxnSize.Of(txn.Failure).Operations
            ? (txn.Success, txn.Failure)
            : (txn.Failure, txn.Success);
        var first = _writes.Count;
        if (!TryAdd(smaller))
        {
            return false;
        }

        var end = _writes.Count;
        Count(first, end, -1);
        var isUnique = TryAdd(larger);
        Count(first, end, +1);
        return isUnique;
    }

    // Deletes first, then nested transactions, then puts: etcd's order, which decides what counts as a duplicate.
    private bool TryAdd(IReadOnlyList<TxnOperation> operations)
    {
        foreach (var delete in operations.OfType<TxnOperation.DeleteRange>())
        {
            AddDelete(delete.Command);
        }

        return operations.OfType<TxnOperation.Txn>().All(nested => TryAdd(nested.Command))
            && operations.OfType<TxnOperation.Put>().All(put => TryAddPut(put.Command.Key.Span));
    }

    // Records which of the put keys a delete covers, as a range of positions in the sorted _keys.
    private void AddDelete(DeleteRangeCommand delete)
    {
        var from = PositionOf(delete.Key.Span);
        if (KeyRange.IsSingle(delete.RangeEnd.Span))
        {
            var isPut = from < _keys.Length && _keys[from].Span.SequenceEqual(delete.Key.Span);
            Add(from, isPut ? from + 1 : from);
        }
        else if (!KeyRange.IsFromKey(delete.RangeEnd.Span))
        {
            // Only bounded ranges are recorded. As in etcd, an open-ended delete never conflicts with a put.
            Add(from, Math.Max(from, PositionOf(delete.RangeEnd.Span)));
        }
    }

    private bool TryAddPut(ReadOnlySpan<byte> key)
    {
        var position = PositionOf(key);
        var covering = 0;
        for (var node = position + 1; node > 0; node -= node & -node)
        {
            covering += _tree[node];
        }

        Add(position, position + 1);
        return covering == 0;
    }

    private void Add(int from, int to)
    {
        _writes.Add((from, to));
        Count(_writes.Count - 1, _writes.Count, +1);
    }

    private void Count(int firstWrite, int endWrite, int change)
    {
        for (var i = firstWrite; i < endWrite; i++)
        {
            AddFrom(_writes[i].From, change);
            AddFrom(_writes[i].To, -change);
        }
    }

    private void AddFrom(int position, int change)
    {
        for (var node = position + 1; node < _tree.Length; node += node & -node)
        {
            _tree[node] += change;
        }
    }

    // The first position whose key is not less than this one.
    private int PositionOf(ReadOnlySpan<byte> key)
    {
        var low = 0;
        var high = _keys.Length;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (_keys[middle].Span.SequenceCompareTo(key) < 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }
}
