using System.Text;

namespace Quorate.Server;

/// <summary>Formats keys for <see cref="AuditEvent.Target"/>.</summary>
internal static class AuditKeys
{
    // Text is cut at these limits without a truncation mark. The audit log adds the mark, because its own length limit
    // is lower and so it cuts the text again.
    private const int KeyBytesMax = 2048, ItemsMax = 128;

    /// <summary>Formats a key or a key range.</summary>
    public static string Of(ReadOnlyMemory<byte> key, ReadOnlyMemory<byte> rangeEnd = default) =>
        rangeEnd.IsEmpty ? $"key {Text(key.Span)}" : $"keys [{Text(key.Span)}, {Text(rangeEnd.Span)})";

    /// <summary>Joins several targets, without duplicates. Returns null if there are none.</summary>
    public static string? Join(IEnumerable<string?> targets) =>
        string.Join(", ", targets.OfType<string>().Distinct().Take(ItemsMax)) is { Length: > 0 } text ? text : null;

    private static string Text(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key[..Math.Min(key.Length, KeyBytesMax)]);
}
