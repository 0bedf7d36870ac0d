using System.Text;
using System.Text.Json;

namespace Quorate.Server.Api.Http;

/// <summary>Explains JSON syntax errors in readable messages.</summary>
internal static class JsonFault
{
    private const int DepthMax = 64;
    private const int WordCharsMax = 40;

    /// <summary>Returns a message with the error and its position.</summary>
    /// <param name="text">The text, in UTF-8.</param>
    /// <param name="fault">The parser's exception.</param>
    public static string Explain(ReadOnlySpan<byte> text, JsonException fault)
    {
        var at = StartOfWord(text, OffsetOf(text, fault));
        return $"the body is not valid JSON: {What(text, at)} ({Place(text, at)})";
    }

    /// <summary>Formats a byte offset as an editor position: <c>line 1, column 6</c>.</summary>
    public static string Place(ReadOnlySpan<byte> text, int at)
    {
        var before = text[..Math.Min(at, text.Length)];
        var column = CharsIn(before[(before.LastIndexOf((byte)'\n') + 1)..]) + 1;
        return $"line {before.Count((byte)'\n') + 1}, column {column}";
    }

    // UTF-8 continuation bytes are not counted.
    private static int CharsIn(ReadOnlySpan<byte> text)
    {
        var chars = 0;
        foreach (var one in text)
        {
            chars += (one & 0xc0) == 0x80 ? 0 : 1;
        }

        return chars;
    }

    private static int OffsetOf(ReadOnlySpan<byte> text, JsonException fault)
    {
        var start = 0;
        for (var line = fault.LineNumber ?? 0; line > 0; line--)
        {
            start += text[start..].IndexOf((byte)'\n') + 1;
        }

        return (int)Math.Min(start + (fault.BytePositionInLine ?? 0), text.Length);
    }

    // The parser may stop in the middle of a word that it does not know.
    private static int StartOfWord(ReadOnlySpan<byte> text, int at)
    {
        if (!Walk(text[..at]).IsInText)
        {
            while (at > 0 && IsOfWord(text[at - 1]))
            {
                at--;
            }
        }

        return at;
    }

    private static string What(ReadOnlySpan<byte> text, int at)
    {
        var before = Walk(text[..at]);
        if (before.IsInText)
        {
            return at == text.Length ? "a string is missing its closing \""
                : text[at] < ' ' ? "a line break or tab in a string must be escaped as \\n or \\t"
                : "a backslash in a string must be escaped as \\\\";
        }

        if (at == text.Length)
        {
            return before.Depth > 0 ? "unexpected end of input: a { or [ is not closed" : "no JSON object found";
        }

        var found = Word(text, at);
        return (char)text[at] switch
        {
            _ when before is { Depth: 0, Last: not 0 } => $"unexpected {found} after the end of the JSON value",
            '}' or ']' when before.Last == ',' => $"trailing comma before {found}",
            '{' or '[' when before.Depth >= DepthMax => $"nested more than {DepthMax} levels deep",
            '\'' => "names and strings need double quotes, not single quotes",
            var first when char.IsLetter(first) || first == '_' =>
                $"unexpected {found}; names and strings need double quotes",
            _ => $"unexpected {found}",
        };
    }

    // Returns the word at an offset, or a single character if no word starts there.
    private static string Word(ReadOnlySpan<byte> text, int at)
    {
        var end = at;
        while (end < text.Length && end - at < WordCharsMax && IsOfWord(text[end]))
        {
            end++;
        }

        if (end == at)
        {
            _ = Rune.DecodeFromUtf8(text[at..], out var rune, out _);
            return Rune.IsControl(rune) || Rune.IsWhiteSpace(rune) ? $"U+{rune.Value:X4}" : $"{rune}";
        }

        return Encoding.ASCII.GetString(text[at..end]);
    }

    private static bool IsOfWord(byte one) => char.IsAsciiLetterOrDigit((char)one) || one is (byte)'_' or (byte)'-';

    // The text before the error is valid JSON, so tracking quotes and brackets is enough to find the context.
    private static Before Walk(ReadOnlySpan<byte> text)
    {
        var before = default(Before);
        for (var i = 0; i < text.Length; i++)
        {
            var one = text[i];
            if (before.IsInText)
            {
                i += one == '\\' ? 1 : 0;
                before = before with { IsInText = one != '"' };
            }
            else if (one > ' ')
            {
                var deeper = one is (byte)'{' or (byte)'[' ? 1 : one is (byte)'}' or (byte)']' ? -1 : 0;
                before = new Before(IsInText: one == '"', before.Depth + deeper, Last: one);
            }
        }

        return before;
    }

    private readonly record struct Before(bool IsInText, int Depth, byte Last);
}
