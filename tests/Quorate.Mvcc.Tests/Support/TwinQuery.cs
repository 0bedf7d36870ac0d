namespace Quorate.Mvcc.Tests;

/// <summary>
/// A simple reference implementation of range queries. It filters, sorts and limits a list of all keys in the range.
/// </summary>
internal static class TwinQuery
{
    /// <summary>Returns the query's key/value pairs in order, and whether its limit cut off any more.</summary>
    public static (IReadOnlyList<string> Kvs, bool More) Answer(RangeQuery query, List<TwinVersion> range)
    {
        var kept = range.Where(version => Passes(query, version)).ToList();
        var limit = query.Limit == 0 ? int.MaxValue - 1 : (int)query.Limit;
        var hasFilters = query.MinModRevision + query.MaxModRevision
            + query.MinCreateRevision + query.MaxCreateRevision > 0;

        // As in etcd, a query with no revision filters and SortOrder.None considers only the first limit + 1 keys. Any
        // sorting happens after that cut.
        var gathered = !hasFilters && query.Order == SortOrder.None ? kept.Take(limit + 1) : kept;
        var shown = Sorted(query, gathered)
            .Take(limit)
            .Select(version => Print(query.KeysOnly ? version with { Value = "" } : version));
        return ([.. shown], kept.Count > limit);
    }

    /// <summary>Formats the expected response to a range query as lines of text.</summary>
    public static IEnumerable<string> Lines(RangeQuery query, List<TwinVersion> range, long revision)
    {
        // From etcd's API documentation: "count_only when set returns only the count of the keys in the range."
        var (kvs, more) = query.CountOnly ? ([], false) : Answer(query, range);
        return [$"range count={range.Count} more={more} at {revision}", .. kvs];
    }

    /// <summary>Formats the store's response as the model does.</summary>
    public static IEnumerable<string> Lines(in ApplyResult result, Command command)
    {
        var before = result.PrevKvs.Select(Print);
        return command switch
        {
            _ when result.Error != ApplyError.None => [],
            PutCommand => ["put", .. before],
            DeleteRangeCommand => [$"deleted {result.Deleted}", .. before],
            TxnCommand => Lines(result.Txn!),
            _ => [],
        };
    }

    public static string Print(TwinVersion version) =>
        $"{version.Key}={version.Value} create={version.Create} mod={version.Mod} version={version.Version}";

    public static string Print(KeyValue kv) =>
        $"{TwinStore.Text(kv.Key)}={TwinStore.Text(kv.Value)} "
        + $"create={kv.CreateRevision} mod={kv.ModRevision} version={kv.Version}";

    private static IEnumerable<string> Lines(OperationResult result) => result switch
    {
        PutOperationResult put => ["put", .. put.PrevKvs.Select(Print)],
        DeleteRangeOperationResult delete => [$"deleted {delete.Deleted}", .. delete.PrevKvs.Select(Print)],
        RangeOperationResult { Range: var range } =>
            [$"range count={range.Count} more={range.More} at {range.Revision}", .. range.Kvs.Select(Print)],
        TxnResult txn =>
        [
            $"txn succeeded={txn.Succeeded} responses={txn.Responses.Count}",
            .. txn.Responses.SelectMany(Lines),
        ],
        _ => [],
    };

    private static bool Passes(RangeQuery query, TwinVersion version) =>
        (query.MinModRevision == 0 || version.Mod >= query.MinModRevision)
        && (query.MaxModRevision == 0 || version.Mod <= query.MaxModRevision)
        && (query.MinCreateRevision == 0 || version.Create >= query.MinCreateRevision)
        && (query.MaxCreateRevision == 0 || version.Create <= query.MaxCreateRevision);

    private static IEnumerable<TwinVersion> Sorted(RangeQuery query, IEnumerable<TwinVersion> versions)
    {
        var sign = query.Order == SortOrder.Descend ? -1 : 1;
        var order = Comparer<TwinVersion>.Create((left, right) => sign * (query.OrderBy switch
        {
            SortTarget.Version => left.Version.CompareTo(right.Version),
            SortTarget.CreateRevision => left.Create.CompareTo(right.Create),
            SortTarget.ModRevision => left.Mod.CompareTo(right.Mod),
            SortTarget.Value => string.CompareOrdinal(left.Value, right.Value),
            _ => string.CompareOrdinal(left.Key, right.Key),
        }));
        return versions.Order(order);
    }
}
