namespace Quorate.Mvcc;

/// <summary>
/// Executes a <see cref="RangeQuery"/>: checks its revision, counts the keys if requested, and reads them.
/// </summary>
internal static class RangeReader
{
    /// <summary>Runs a range query and copies the results.</summary>
    /// <param name="reader">The state to read.</param>
    /// <param name="query">What to read.</param>
    /// <param name="current">That state's revision, which the result reports.</param>
    /// <param name="compact">That state's compact revision.</param>
    public static RangeResult Read(in KvReader reader, in RangeQuery query, Revision current, Revision compact)
    {
        var copies = new CopyingSink();
        var result = Read(reader, query, current, compact, copies);
        return result with { Kvs = copies.Kvs };
    }

    /// <summary>Runs a range query and passes the results to a sink.</summary>
    public static RangeResult Read(
        in KvReader reader, in RangeQuery query, Revision current, Revision compact, IRangeSink sink)
    {
        var error = ValidateRevision(query.Revision, current, compact);
        if (error != ReadError.None)
        {
            return new RangeResult { Error = error, Revision = current };
        }

        // Reading the newest revision does not need to follow version chains.
        var isNewest = query.Revision <= 0 || query.Revision == current.Value;
        var walk = new RangeWalk(reader, query, isNewest ? KvReader.Newest : query.Revision, sink);
        return walk.Run(current);
    }

    /// <summary>Checks that a revision is readable. As in etcd, a read at the compact revision is allowed.</summary>
    public static ReadError ValidateRevision(long revision, Revision current, Revision compact)
    {
        if (revision <= 0)
        {
            // This means the newest revision, which is always readable.
            return ReadError.None;
        }

        if (revision > current.Value)
        {
            return ReadError.FutureRevision;
        }

        return revision < compact.Value ? ReadError.Compacted : ReadError.None;
    }

    private sealed class CopyingSink : IRangeSink
    {
        // A large result is copied into blocks on the large object heap, which the garbage collector does not move.
        private const int BlockBytes = 1 << 20;
        private const int SharedValueBytesMax = BlockBytes / 16;

        private Memory<byte> _block;
        private long _bytes;

        public List<KeyValue> Kvs { get; } = [];

        public bool TryTake(in StoredKeyValue kv)
        {
            var length = kv.Key.Length + kv.Value.Length;
            _bytes += length;
            if (_bytes < BlockBytes || length > SharedValueBytesMax)
            {
                Kvs.Add(kv.ToKeyValue());
                return true;
            }

            _block = _block.Length < length ? GC.AllocateUninitializedArray<byte>(BlockBytes) : _block;
            Kvs.Add(kv.CopyTo(_block));
            _block = _block[length..];
            return true;
        }
    }
}
