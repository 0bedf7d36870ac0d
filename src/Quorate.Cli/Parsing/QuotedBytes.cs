using System.Buffers;
using System.Globalization;
using System.Text;
using Quorate.Cli.Errors;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Parsing;

/// <summary>
/// Bytes as quoted text, in Permazen's syntax. In double quotes, <c>\\ \" \b \f \t \n \r</c> and <c>\xNN</c> are
/// escapes, and all other characters are literal UTF-8. Single quotes have no escapes.
/// </summary>
internal static class QuotedBytes
{
    private const string Escaped = "\\\"\b\f\t\n\r";
    private const string Letters = "\\\"bftnr";

    /// <summary>Whether a word starts with a single or a double quote.</summary>
    public static bool IsQuoted(ReadOnlySpan<char> word) => word is ['"' or '\'', ..];

    /// <summary>
    /// Whether a word starts with a curly quote, as in text pasted from a word processor or a web page.
    /// </summary>
    public static bool IsCurly(ReadOnlySpan<char> word) => word is ['\u2018' or '\u201C' or '\u201D' or '\u201E', ..];

    /// <summary>Rejects curly quotes, which would silently become part of the key or value.</summary>
    /// <exception cref="CommandException">The word starts with one.</exception>
    public static void RejectCurly(ReadOnlySpan<char> word)
    {
        if (IsCurly(word))
        {
            throw CommandException.Usage(
                $"{TableText.Cut($"{word}", width: 20)} starts with a curly quote; use straight quotes instead, or "
                + "around it if it is part of the text");
        }
    }

    /// <summary>
    /// Returns the index just after the quoted string that begins at <paramref name="start"/>, or -1 if it has no
    /// closing quote.
    /// </summary>
    public static int FindEnd(string line, int start)
    {
        for (var at = start + 1; at < line.Length; at += line[at] == '\\' && line[start] == '"' ? 2 : 1)
        {
            if (line[at] == line[start])
            {
                return at + 1;
            }
        }

        return -1;
    }

    /// <summary>Parses quoted text. Returns an error message, or null on success.</summary>
    public static string? Read(string quoted, out byte[] bytes)
    {
        bytes = [];
        if (FindEnd(quoted, 0) != quoted.Length)
        {
            return $"{quoted} has no closing quote";
        }

        var found = new ArrayBufferWriter<byte>();
        var text = quoted.AsSpan(1, quoted.Length - 2);
        while (!text.IsEmpty)
        {
            var plain = text.IndexOf('\\') is var at and >= 0 && quoted[0] == '"' ? text[..at] : text;
            found.Write(Encoding.UTF8.GetBytes($"{plain}"));
            text = text[plain.Length..];
            if (text.IsEmpty)
            {
                break;
            }

            var taken = GoText.ReadEscape(text, found);
            if (taken == 0)
            {
                return $"'{text[..Math.Min(2, text.Length)]}' is not a valid escape "
                    + $"(use one of {GoText.Escapes}, or single quotes)";
            }

            text = text[taken..];
        }

        bytes = found.WrittenSpan.ToArray();
        return null;
    }

    /// <summary>Writes bytes with quotes around them.</summary>
    /// <param name="bytes">Any bytes.</param>
    /// <param name="onlyAscii">Also escapes printable characters outside ASCII.</param>
    public static string Write(ReadOnlySpan<byte> bytes, bool onlyAscii)
    {
        var quoted = new StringBuilder("\"");
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var taken) == OperationStatus.Done;
            if (bytes[0] < 0x80 && Escaped.IndexOf((char)bytes[0]) is var at and >= 0)
            {
                quoted.Append('\\').Append(Letters[at]);
            }
            else if (isText && IsPrintable(rune) && (rune.IsAscii || !onlyAscii))
            {
                quoted.Append(rune);
            }
            else
            {
                taken = 1;
                quoted.Append(CultureInfo.InvariantCulture, $"\\x{bytes[0]:x2}");
            }

            bytes = bytes[taken..];
        }

        return quoted.Append('"').ToString();
    }

    // Visible characters and the ASCII space. Invisible characters and bidirectional controls are excluded.
    private static bool IsPrintable(Rune rune) => rune.Value == ' ' || Rune.GetUnicodeCategory(rune) is not (
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.PrivateUse
        or UnicodeCategory.OtherNotAssigned or UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator
        or UnicodeCategory.ParagraphSeparator);
}
