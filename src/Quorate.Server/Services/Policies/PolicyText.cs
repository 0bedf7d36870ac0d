using System.Buffers;
using System.Globalization;
using System.Text;
using Quorate.Mvcc;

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
    /// The failure for a write that exceeds a prefix's limit. Clients recognize it by the text up to the word "prefix",
    /// so that text must not change.
    /// </summary>
    public static Failure FailureOf(ExceededLimit limit)
    {
        var prefix = limit.Prefix.Length <= ShownBytesMax
            ? Escape(limit.Prefix)
            : $"{Escape(limit.Prefix.AsSpan(0, ShownBytesMax))}...";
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
    /// Describes a policy change for the audit log: the user or prefix, and each setting that changes.
    /// </summary>
    public static string? TargetOf(PolicyCommand? change) => change is null ? null : AuditKeys.Join(
    [
        $"{(change.IsForUser ? "user" : "prefix")} "
            + $"\"{Escape(change.Name.Span[..Math.Min(change.Name.Length, PolicyTable.NameBytesMax)])}\"",
        .. (change.IsForUser ? UserSettings : PrefixSettings).Zip(
            change.Settings, static (setting, value) => value is null ? null : $"{setting} {value}"),
    ]);

    /// <summary>Bytes as printable text, with <c>\xNN</c> escapes. Different bytes give different text.</summary>
    public static string Escape(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder();
        while (!bytes.IsEmpty)
        {
            var isPlain = Rune.DecodeFromUtf8(bytes, out var rune, out var length) == OperationStatus.Done
                && rune.Value is not ('\\' or '"')
                && Rune.GetUnicodeCategory(rune) is not (UnicodeCategory.Control or UnicodeCategory.Format);
            text.Append(isPlain ? rune.ToString() : $"\\x{bytes[0]:x2}");
            bytes = bytes[(isPlain ? length : 1)..];
        }

        return text.ToString();
    }
}
