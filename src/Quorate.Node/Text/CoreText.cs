using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Expands the ids and terms in the core's messages for people: <c>000000008e9e05c5 is in t5</c> becomes <c>"n1" is in
/// term 5</c>. Unknown ids are left unchanged.
/// </summary>
internal static partial class CoreText
{
    public static string Of(string words, Func<NodeId, string?> nameOf) => Symbol().Replace(words, match =>
    {
        if (match.Groups["term"] is { Success: true } term)
        {
            return $"term {term.Value}";
        }

        if (NodeId.TryParse(match.Value, out var id) && nameOf(id) is { } name)
        {
            return $"\"{name}\"";
        }

        return match.Value;
    });

    /// <summary>Formats a range of entries, such as <c>entry 7</c> or <c>entries 7 to 9</c>.</summary>
    public static string OfEntries(LogIndex first, LogIndex last) => first == last
        ? string.Create(CultureInfo.InvariantCulture, $"entry {first}")
        : string.Create(CultureInfo.InvariantCulture, $"entries {first} to {last}");

    [GeneratedRegex(@"\b(n[0-9a-f]{1,3}|[0-9a-f]{16}|t(?<term>\d+))\b", RegexOptions.CultureInvariant)]
    private static partial Regex Symbol();
}
