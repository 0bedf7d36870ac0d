using Quorate.Mvcc;
using Quorate.Node;
using static Quorate.Node.PrintableBytes;

namespace Quorate.Server.Services;

/// <summary>Describes policies in errors, metrics and the audit log.</summary>
internal static class PolicyText
{
    // Error messages truncate a key prefix to this length, so that they fit in a gRPC status even if every byte is
    // escaped.
    private const int ShownBytesMax = 200;

    private static readonly string[] PrefixSettings = ["keep-history-seconds", "max-bytes", "max-keys"];
    private static readonly string[] UserSettings = ["max-requests-per-second", "max-watchers", "max-leases"];

    /// <summary>
    /// The failure for a write that exceeds a prefix's limit. Older clients recognize it by the text up to the word
    /// "prefix", so that text must not change.
    /// </summary>
    public static Failure FailureOf(ExceededLimit limit)
    {
        var prefix = Shorten(limit.Prefix);
        var setting = limit.IsKeys ? $"max-keys {limit.Max}" : $"max-bytes {ByteSize.Format(limit.Max)}";
        return new Failure(
            FailureCode.LimitExceeded,
            $"{ErrorTexts.LimitExceeded}prefix \"{prefix}\" has {setting}; delete keys under it, or raise the limit "
            + "with `quorate policy set`")
        {
            Reason = limit.IsKeys ? "max_keys" : "max_bytes",
        };
    }

    /// <summary>
    /// The failure for a write beyond the space of its prefix or, if that is null, of its user. It does not come from
    /// apply, so its text must not begin like that of <see cref="FailureOf"/>.
    /// </summary>
    public static Failure OutOfSpace(SpaceRequest write, UserPolicy? user) => new(
        FailureCode.LimitExceeded,
        ErrorTexts.LimitExceeded
        + (write.Prefix is { Prefix: var prefix }
            ? $"the keys and history of prefix \"{Shorten(prefix)}\" would exceed its share of the store's "
                + SpaceText.NameOf(write.Resource)
            : $"the store's {SpaceText.NameOf(write.Resource)} is nearly full, and user \"{user!.User}\" has a policy")
        + "; deletes still work, and space returns when history is compacted, or if you "
        + $"{SpaceText.RemedyFor(write.Resource)}; `quorate policy list` shows the usage")
    {
        Reason = LimitRejections.Space,
    };

    /// <summary>
    /// Describes a policy change for the audit log: the user or prefix, and each setting that changes.
    /// </summary>
    public static string? TargetOf(PolicyCommand? change) => change is null ? null : AuditKeys.Join(
    [
        // Rejected requests are audited too, so the name may exceed its limit.
        $"{(change.IsForUser ? "user" : "prefix")} "
            + $"\"{Escape(change.Name.Span[..Math.Min(change.Name.Length, PolicyTable.NameBytesMax)])}\"",
        .. (change.IsForUser ? UserSettings : PrefixSettings).Zip(
            change.Settings, static (setting, value) => value is null ? null : $"{setting} {value}"),
    ]);

    private static string Shorten(ReadOnlySpan<byte> prefix) =>
        prefix.Length <= ShownBytesMax ? Escape(prefix) : $"{Escape(prefix[..ShownBytesMax])}...";
}
