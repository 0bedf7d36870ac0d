namespace Quorate.Mvcc;

/// <summary>
/// A copy of the first key-values in a range. A page is limited by a key count and to about 1 MiB, but the first
/// key-value is included whatever its size.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RangePage : IRangeSink
{
    private const int BytesMax = 1 << 20;
    private const int FixedBytesPerKey = 64;
    private readonly List<KeyValue> _kvs = [];
    private readonly long _limit;
    private readonly SpanSet? _skipped;
    private long _bytes;

    internal RangePage(long limit, SpanSet? skipped = null)
    {
        _limit = limit > 0 ? limit : long.MaxValue;
        _skipped = skipped;
    }

    /// <summary>Why nothing could be read.</summary>
    public ReadError Error { get; private set; }

    /// <summary>The keys, in the order asked for.</summary>
    public IReadOnlyList<KeyValue> Kvs => _kvs;

    /// <summary>Whether the range has more keys after this page.</summary>
    public bool More { get; internal set; }

    /// <summary>Reads the first page of a query in key order.</summary>
    public static RangePage Read(ReadView view, in RangeQuery query)
    {
        ArgumentNullException.ThrowIfNull(view);
        return new RangePage(query.Limit).Fill(view, query);
    }

    /// <inheritdoc/>
    public bool TryTake(in StoredKeyValue kv)
    {
        if (_skipped?.Contains(kv.Key) == true)
        {
            return true;
        }

        More = _kvs.Count == _limit || _bytes >= BytesMax;
        if (!More)
        {
            _bytes += FixedBytesPerKey + kv.Key.Length + kv.Value.Length;
            _kvs.Add(kv.ToKeyValue());
        }

        return !More;
    }

    internal RangePage Fill(ReadView view, in RangeQuery query)
    {
        Error = view.Range(query with { Limit = 0, NoCount = true }, this).Error;
        return this;
    }
}
