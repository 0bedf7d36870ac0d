namespace Quorate.Mvcc;

/// <summary>
/// Predicts, before a command is proposed, whether it will exceed a limit in a key prefix's policy. The limit is
/// enforced later, when the command is applied.
/// </summary>
internal static unsafe class LimitForecast
{
    /// <summary>
    /// Whether a command might exceed a prefix's limit. Assumes that the puts in all transaction branches run, and that
    /// no deletes do.
    /// </summary>
    public static bool MayExceed(Command command, ReadView view)
    {
        var (policies, usage) = (view.Root.Tables.Policies, view.Root.Usage);
        var changes = new PrefixUsage[usage.Length];
        foreach (var put in PutsOf(command))
        {
            var before = PrefixUsage.Of(view.Reader.Find(put.Key.Span, KvReader.Newest));
            for (var at = policies.Innermost(put.Key.Span); at >= 0; at = policies.Parent(at))
            {
                changes[at] += PrefixUsage.After(PutReader.Of(put), before) - before;
                if (ExceededLimit.Of(policies.Prefixes[at], usage[at], changes[at]) is not null)
                {
                    return true;
                }
            }
        }

        return false;
    }

    private static IEnumerable<PutCommand> PutsOf(Command command) => command switch
    {
        PutCommand put => [put],
        TxnCommand txn => txn.Success.Concat(txn.Failure).SelectMany(static operation => operation switch
        {
            TxnOperation.Put put => PutsOf(put.Command),
            TxnOperation.Txn nested => PutsOf(nested.Command),
            _ => [],
        }),
        CommitCommand commit => commit.Puts.Concat(
            commit.Adjusts.Select(static adjust => new PutCommand(adjust.Key, new byte[sizeof(long)]))),
        _ => [],
    };
}
