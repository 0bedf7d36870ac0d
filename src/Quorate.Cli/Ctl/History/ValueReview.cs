using System.Text.Json;
using System.Text.RegularExpressions;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.History;

/// <summary>The properties of a text value that are easy to change without noticing.</summary>
[Flags]
internal enum ValueTraits
{
    None = 0,
    Boolean = 1,
    Number = 2,
    Json = 4,
    LeadingSpace = 8,
    TrailingSpace = 16,
    FinalLineBreak = 32,
    Invisible = 64,
    LfLines = 128,
    CrlfLines = 256,
}

/// <summary>Points out what is easy to miss in a diff. The dashboard's value-review.js has the same rules.</summary>
internal static partial class ValueReview
{
    private static readonly (ValueTraits Lost, ValueTraits Gained, string Warning)[] Rules =
    [
        (ValueTraits.Boolean, 0, "is no longer true or false"),
        (ValueTraits.Number, 0, "is no longer a number"),
        (ValueTraits.Json, 0, "is no longer valid JSON"),
        (0, ValueTraits.LeadingSpace, "starts with whitespace"),
        (0, ValueTraits.TrailingSpace, "ends with whitespace"),
        (0, ValueTraits.FinalLineBreak, "ends with a line break"),
        (0, ValueTraits.Invisible, "has an invisible character"),
        (ValueTraits.LfLines, ValueTraits.CrlfLines, "changes its line endings to CRLF"),
        (ValueTraits.CrlfLines, ValueTraits.LfLines, "changes its line endings to LF"),
    ];

    /// <summary>Returns a warning about a new value; null if there is nothing to point out.</summary>
    public static string? Describe(ValueTraits before, ValueTraits after)
    {
        var found = Array.FindAll(
            Rules, rule => (before & ~after).HasFlag(rule.Lost) && (after & ~before).HasFlag(rule.Gained));
        return found is [] ? null : $"the value {string.Join(", and ", found.Select(static rule => rule.Warning))}";
    }

    public static ValueTraits TraitsOf(ReadOnlySpan<byte> value)
    {
        if (PlainText.Of(value) is not { } text)
        {
            return ValueTraits.None;
        }

        var line = text.AsSpan().TrimEnd("\r\n");
        var hasLines = line.Contains('\n');
        return If(BooleanText().IsMatch(text), ValueTraits.Boolean)
            | If(NumberText().IsMatch(text), ValueTraits.Number)
            | If(IsJson(value), ValueTraits.Json)
            | If(!hasLines && line is [' ' or '\t', ..], ValueTraits.LeadingSpace)
            | If(line is [.., ' ' or '\t'], ValueTraits.TrailingSpace)
            | If(!hasLines && line.Length < text.Length, ValueTraits.FinalLineBreak)
            | If(Invisible().IsMatch(text), ValueTraits.Invisible)
            | If(text.Contains('\n'), text.Contains("\r\n") ? ValueTraits.CrlfLines : ValueTraits.LfLines);

        static ValueTraits If(bool holds, ValueTraits trait) => holds ? trait : ValueTraits.None;
    }

    /// <summary>Whether a line has characters that can be seen only if it is quoted.</summary>
    public static bool NeedsQuotes(string line) => line.TrimEnd('\r') is [.., ' ' or '\t'] || Invisible().IsMatch(line);

    private static bool IsJson(ReadOnlySpan<byte> value)
    {
        value = value.StartsWith("\ufeff"u8) ? value[3..] : value;
        if (value.TrimStart(" \t\r\n"u8) is not [(byte)'{' or (byte)'[', ..])
        {
            return false;
        }

        try
        {
            var json = new Utf8JsonReader(value, new JsonReaderOptions { MaxDepth = int.MaxValue });
            return json.Read() && json.TrySkip() && !json.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }

    [GeneratedRegex(@"^(true|false)\z", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex BooleanText();

    [GeneratedRegex(@"^[-+]?([0-9]+(\.[0-9]*)?|\.[0-9]+)([eE][-+]?[0-9]+)?\z")]
    private static partial Regex NumberText();

    // Emoji and some scripts need joiners and variation selectors, so these count only after ASCII. DB40 starts a tag.
    [GeneratedRegex(@"(?! |(?<=[^\x00-\x7f])[\u200c\u200d\ufe0f])[\p{Cf}\p{Z}\u034f\u3164\ufe0f\udb40]")]
    private static partial Regex Invisible();
}
