using Quorate.Mvcc;

namespace Quorate.Server.Services;

/// <summary>The estimated cost of a read, which determines how it is scheduled.</summary>
internal enum ReadCost
{
    /// <summary>The read runs immediately.</summary>
    Low,

    /// <summary>The response may be large, so the read waits while its connection has many unsent responses.</summary>
    Large,

    /// <summary>
    /// The read is queued as <see cref="WorkKind.Read"/> work, which is scheduled fairly between connections.
    /// </summary>
    Expensive,
}

/// <summary>Estimates a <see cref="ReadCost"/>. This takes only microseconds, and reads no value.</summary>
internal static class ReadCosts
{
    /// <summary>The cost of running all these queries.</summary>
    public static ReadCost Of(ReadView view, CallOptions options, params ReadOnlySpan<RangeQuery> queries)
    {
        if (options.IsFromNetwork && RangeCost.IsHigh(view, queries))
        {
            return ReadCost.Expensive;
        }

        if (options.Unsent is { AreMany: true } && !IsSmall(view, queries))
        {
            return ReadCost.Large;
        }

        return ReadCost.Low;
    }

    private static bool IsSmall(ReadView view, ReadOnlySpan<RangeQuery> queries)
    {
        var size = new SizeCounter();
        foreach (var query in queries)
        {
            if (query.OrderBy != SortTarget.Key)
            {
                // Assume a large response. Measuring it would require sorting the range to find which keys are
                // returned.
                return false;
            }

            if (!query.CountOnly)
            {
                view.Range(query with { NoCount = true }, size);
            }
        }

        return size.IsSmall;
    }

    private sealed class SizeCounter : IRangeSink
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
}
