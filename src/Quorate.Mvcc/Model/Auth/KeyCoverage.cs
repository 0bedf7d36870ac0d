namespace Quorate.Mvcc;

/// <summary>The keys that one role may read, or write, as sorted ranges that neither overlap nor touch.</summary>
internal sealed class KeyCoverage
{
    // A null end means that the range has no upper bound.
    private readonly List<(byte[] Start, byte[]? End)> _ranges = [];

    /// <summary>Merges the permissions, sorted by key, that allow <paramref name="access"/>.</summary>
    public KeyCoverage(IEnumerable<KeyPermission> permissions, KeyAccess access)
    {
        foreach (var permission in permissions)
        {
            if (permission.HasValidRange && (permission.Access == access || permission.Access == KeyAccess.ReadWrite))
            {
                Add(permission.Key, EndOf(permission));
            }
        }
    }

    /// <summary>The ranges, in key order.</summary>
    public IEnumerable<KeySpan> Spans =>
        _ranges.Select(static range => new KeySpan(range.Start, range.End ?? KeyRange.FromKey));

    /// <summary>Finds the range that contains a key. <paramref name="end"/> is null if it has no upper bound.</summary>
    public bool TryFind(ReadOnlySpan<byte> key, out byte[]? end)
    {
        var low = 0;
        var high = _ranges.Count;
        while (low < high)
        {
            var middle = (low + high) >> 1;
            if (key.SequenceCompareTo(_ranges[middle].Start) >= 0)
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        end = low > 0 ? _ranges[low - 1].End : null;
        return low > 0 && (end is null || key.SequenceCompareTo(end) < 0);
    }

    private static byte[]? EndOf(KeyPermission permission) =>
        KeyRange.IsSingle(permission.RangeEnd) ? [.. permission.Key, 0]
        : KeyRange.IsFromKey(permission.RangeEnd) ? null
        : permission.RangeEnd;

    // Ranges arrive in the order of their starts, so only the last one can overlap. A null end means no upper bound.
    private void Add(byte[] start, byte[]? end)
    {
        if (_ranges is not [.., var last])
        {
            _ranges.Add((start, end));
            return;
        }

        if (last.End is null)
        {
            // The last range already covers every later key.
            return;
        }

        var leavesGap = start.AsSpan().SequenceCompareTo(last.End) > 0;
        if (leavesGap)
        {
            _ranges.Add((start, end));
        }
        else if (end is null || end.AsSpan().SequenceCompareTo(last.End) > 0)
        {
            _ranges[^1] = (last.Start, end);
        }
    }
}
