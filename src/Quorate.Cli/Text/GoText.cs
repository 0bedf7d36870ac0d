using System.Buffers;
using System.Globalization;
using System.Text;

namespace Quorate.Cli.Text;

/// <summary>Quoted strings in the syntax of Go's <c>%q</c>, which etcdctl uses.</summary>
internal static class GoText
{
    /// <summary>The supported escape sequences, as error messages list them.</summary>
    public const string Escapes = "\\\\ \\\" \\a \\b \\f \\n \\r \\t \\v \\xNN \\uNNNN";

    private const string Escaped = "\"\\\a\b\f\n\r\t\v";
    private const string Letters = "\"\\abfnrtv";

    public static string Quote(ReadOnlySpan<byte> bytes)
    {
        var quoted = new StringBuilder("\"");
        while (!bytes.IsEmpty)
        {
            var isText = Rune.DecodeFromUtf8(bytes, out var rune, out var taken) == OperationStatus.Done;
            quoted.Append(isText ? Escape(rune) : $"\\x{bytes[0]:x2}");
            bytes = bytes[(isText ? taken : 1)..];
        }

        return quoted.Append('"').ToString();
    }

    /// <summary>
    /// Parses the string at the start of <paramref name="text"/>: double-quoted with escapes, or raw in backticks.
    /// </summary>
    /// <returns>The number of characters consumed, including the quotes; 0 if the string is invalid.</returns>
    public static int Read(ReadOnlySpan<char> text, out byte[] bytes)
    {
        bytes = [];
        if (text.IsEmpty || text[0] is not ('"' or '`'))
        {
            return 0;
        }

        var (read, at) = (new ArrayBufferWriter<byte>(), 1);
        while (at < text.Length && text[at] != text[0])
        {
            var rest = text[at..];
            var isEscape = text[0] == '"' && text[at] == '\\';
            var taken = isEscape ? ReadEscape(rest, read) : ReadPlain(rest, text[0], read);
            if (taken == 0)
            {
                return 0;
            }

            at += taken;
        }

        bytes = read.WrittenSpan.ToArray();
        return at < text.Length ? at + 1 : 0;
    }

    /// <summary>Parses a backslash escape. Returns its length, or 0 if it is invalid.</summary>
    public static int ReadEscape(ReadOnlySpan<char> text, IBufferWriter<byte> bytes)
    {
        if (text.Length > 1 && Letters.IndexOf(text[1]) is var letter and >= 0)
        {
            bytes.Write([(byte)Escaped[letter]]);
            return 2;
        }

        var digits = text.Length < 2 ? 0 : text[1] switch { 'x' => 2, 'u' => 4, 'U' => 8, _ => 0 };
        if (digits == 0 || text.Length < 2 + digits || !uint.TryParse(
            text.Slice(2, digits), NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var code))
        {
            return 0;
        }

        if (digits == 2)
        {
            bytes.Write([(byte)code]);
            return 2 + digits;
        }

        if (!Rune.TryCreate(code, out var rune))
        {
            return 0;
        }

        bytes.Write(Encoding.UTF8.GetBytes(rune.ToString()));
        return 2 + digits;
    }

    private static int ReadPlain(ReadOnlySpan<char> text, char mark, IBufferWriter<byte> bytes)
    {
        var end = mark == '"' ? text.IndexOfAny('"', '\\') : text.IndexOf(mark);
        var plain = end < 0 ? text : text[..end];
        Encoding.UTF8.GetBytes(plain, bytes);
        return plain.Length;
    }

    private static string Escape(Rune rune) => rune.Value switch
    {
        < 0x80 when Escaped.IndexOf((char)rune.Value) is var at and >= 0 => $"\\{Letters[at]}",
        _ when IsPrintable(rune) => rune.ToString(),
        < 0x80 => $"\\x{rune.Value:x2}",
        < 0x10000 => $"\\u{rune.Value:x4}",
        _ => $"\\U{rune.Value:x8}",
    };

    // Letters, marks, numbers, punctuation, symbols and the ASCII space are printable.
    private static bool IsPrintable(Rune rune) => rune.Value == ' ' || Rune.GetUnicodeCategory(rune) is not (
        UnicodeCategory.Control or UnicodeCategory.Format or UnicodeCategory.Surrogate or UnicodeCategory.PrivateUse
        or UnicodeCategory.OtherNotAssigned or UnicodeCategory.SpaceSeparator or UnicodeCategory.LineSeparator
        or UnicodeCategory.ParagraphSeparator);
}
