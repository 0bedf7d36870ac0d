namespace Quorate.Mvcc;

/// <summary>
/// Predicts, before a put is proposed, whether it will exceed a limit in a key prefix's policy. The limit is
/// enforced later, when the put is applied.
/// </summary>
internal static unsafe class LimitForecast
{
    /// <summary>The limit that a put would exceed in a view, or null.</summary>
    public static ExceededLimit? Of(PutCommand put, ReadView view)
    {
        var policies = view.Root.Tables.Policies;
        var before = PrefixUsage.Of(view.Reader.Find(put.Key.Span, KvReader.Newest));
        var change = PrefixUsage.After(PutReader.Of(put), before) - before;
        ExceededLimit? exceeded = null;
        for (var at = policies.Innermost(put.Key.Span); at >= 0; at = policies.Parent(at))
        {
            exceeded ??= ExceededLimit.Of(policies.Prefixes[at], view.Root.Usage[at], change);
        }

        return exceeded;
    }
}
