using System.Text;
using Quorate.Mvcc;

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

    /// <summary>Formats a revert, copy or move with the keys that it affects.</summary>
    public static string Of(KeyEdit edit)
    {
        var keys = string.Join(" to ", edit.Reads.Select(static span => Of(span.Key, span.RangeEnd)));
        return edit switch
        {
            KeyEdit.Undo undo => $"revision {undo.Revision}{(undo.Keys is null ? "" : ", ")}{keys}",
            KeyEdit.Revert { To.Revision: { } revision } => $"to revision {revision}, {keys}",
            KeyEdit.Revert { To.UnixMs: { } ms } => $"to Unix time {ms} ms, {keys}",
            KeyEdit.Revert revert => $"to {revert.To.AgoMs ?? 0} ms ago, {keys}",
            _ => $"{edit.Label} {keys}",
        };
    }

    /// <summary>Joins several targets, without duplicates. Returns null if there are none.</summary>
    public static string? Join(IEnumerable<string?> targets) =>
        string.Join(", ", targets.OfType<string>().Distinct().Take(ItemsMax)) is { Length: > 0 } text ? text : null;

    private static string Text(ReadOnlySpan<byte> key) =>
        Encoding.UTF8.GetString(key[..Math.Min(key.Length, KeyBytesMax)]);
}
