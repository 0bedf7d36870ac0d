using Quorate.Mvcc;

namespace Quorate.Server;

/// <summary>
/// A read or write permission that a request needs for some keys. It is used only in the error message of a denial;
/// <see cref="CommandPolicy"/> makes the decision. The keys of a lease are left out, because the caller may not be
/// allowed to know them.
/// </summary>
internal readonly record struct KeyNeed(bool IsWrite, KeySpan Keys)
{
    private const int ShownCharsMax = 256;

    public static KeyNeed Read(KeySpan keys) => new(IsWrite: false, keys);

    public static IEnumerable<KeyNeed> Of(Command command) => command switch
    {
        PutCommand put => Write(new(put.Key), alsoReads: put.PrevKv),
        DeleteRangeCommand delete => Write(new(delete.Key, delete.RangeEnd), alsoReads: delete.PrevKv),
        TxnCommand txn => txn.Success.Concat(txn.Failure).SelectMany(Of).Concat(txn.Compares.Select(Read)),
        CommitCommand commit =>
        [
            .. commit.Puts.SelectMany(Of),
            .. commit.Removes.Select(Write),
            .. commit.Adjusts.SelectMany(static adjust => Write(new(adjust.Key), alsoReads: true)),
            .. commit.Reads.Select(Read),
            .. commit.Conditions.Select(Read),
        ],
        ClaimCommand claim => claim.Spans.Select(Write),
        _ => [],
    };

    /// <summary>The error for a denied request. It names the first key that the user may not access.</summary>
    public static Failure Deny(IEnumerable<KeyNeed> needs, UserPermissions user) =>
        needs.Where(need => !need.IsMetBy(user)).Select(static need => need.ToFailure()).FirstOrDefault()
        ?? AuthFailures.Denied;

    private static IEnumerable<KeyNeed> Of(TxnOperation operation) => operation switch
    {
        TxnOperation.Put put => Of(put.Command),
        TxnOperation.DeleteRange delete => Of(delete.Command),
        TxnOperation.Range { Query: var query } => [Read(new KeySpan(query.Key, query.RangeEnd))],
        TxnOperation.Txn nested => Of(nested.Command),
        _ => [],
    };

    private static KeyNeed Read(TxnCompare compare) => Read(new KeySpan(compare.Key, compare.RangeEnd));

    private static KeyNeed Write(KeySpan keys) => new(IsWrite: true, keys);

    private static KeyNeed[] Write(KeySpan keys, bool alsoReads) =>
        alsoReads ? [Write(keys), Read(keys)] : [Write(keys)];

    private bool IsMetBy(UserPermissions user) =>
        IsWrite ? user.CanWrite(Keys.Key.Span, Keys.RangeEnd.Span) : user.CanRead(Keys.Key.Span, Keys.RangeEnd.Span);

    private Failure ToFailure()
    {
        var keys = AuditKeys.Of(Keys.Key, Keys.RangeEnd).EnumerateRunes().Take(ShownCharsMax).Select(
            static rune => System.Text.Rune.IsControl(rune) ? $"\\x{rune.Value:x2}" : rune.ToString());
        return AuthFailures.Denied with
        {
            Message = $"permission denied: the user's roles do not permit {(IsWrite ? "writing" : "reading")} "
                + string.Concat(keys),
        };
    }
}
