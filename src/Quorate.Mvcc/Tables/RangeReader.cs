namespace Quorate.Mvcc;

/// <summary>Answers a <see cref="RangeQuery"/>: judges its revision, counts where that is wanted, and reads.</summary>
internal static class RangeReader
{
    /// <summary>Reads under a root that stands at <paramref name="current"/>, and copies what it finds.</summary>
    /// <param name="reader">The root.</param>
    /// <param name="query">What to read.</param>
    /// <param name="current">The root's revision, told in the answer.</param>
    /// <param name="compact">The root's compact revision.</param>
    public static RangeResult Read(in KvReader reader, in RangeQuery query, Revision current, Revision compact)
    {
        var copies = new CopyingSink();
        var result = Read(reader, query, current, compact, copies);
        return result with { Kvs = copies.Kvs };
    }

    /// <summary>Reads under a root, and gives what it finds to a sink.</summary>
    public static RangeResult Read(
        in KvReader reader, in RangeQuery query, Revision current, Revision compact, IRangeSink sink)
    {
        var error = Judge(query.Revision, current, compact);
        if (error != ReadError.None)
        {
            return new RangeResult { Error = error, Revision = current };
        }

        // The newest of a root is found without a look at any history.
        var isNewest = query.Revision <= 0 || query.Revision == current.Value;
        var walk = new RangeWalk(reader, query, isNewest ? KvReader.Newest : query.Revision, sink);
        return walk.Run(current);
    }

    /// <summary>Whether a revision can be read. etcd: exactly the compact revision can.</summary>
    public static ReadError Judge(long revision, Revision current, Revision compact)
    {
        if (revision <= 0)
        {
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
        public List<KeyValue> Kvs { get; } = [];

        public bool TryTake(in StoredKeyValue kv)
        {
            Kvs.Add(kv.ToKeyValue());
            return true;
        }
    }
}
