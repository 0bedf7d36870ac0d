using System.Text;
using Quorate.Client;

namespace Quorate.Cli.Parsing;

/// <summary>
/// How keys and values are typed and displayed. Quoted text is the same in all modes. An unquoted word is hexadecimal
/// in Permazen's key/value mode, and plain text otherwise.
/// </summary>
internal sealed class ByteNotation
{
    /// <summary>Permazen's notation, in which unquoted words are hexadecimal.</summary>
    public static readonly ByteNotation Hexadecimal = new(isHexadecimal: true);

    /// <summary>Unquoted words are plain text, as in <c>quorate put</c>.</summary>
    public static readonly ByteNotation Text = new(isHexadecimal: false);

    private const string Escapes =
        "Double quotes support \\\\ \\\" \\b \\f \\t \\n \\r \\xNN; single quotes have no escapes.";

    private readonly bool _isHexadecimal;

    private ByteNotation(bool isHexadecimal) => _isHexadecimal = isHexadecimal;

    /// <summary>Explains the notation in the help of commands that accept keys.</summary>
    public string Details => _isHexadecimal
        ? $"Keys and values are hexadecimal (01af) or quoted text (\"abc\").\n{Escapes}"
        : $"Quote text that contains spaces or semicolons: \"a b\".\n{Escapes}";

    /// <summary>Parses a typed word, including any quotes. Returns an error message, or null on success.</summary>
    public string? Read(string word, out byte[] bytes)
    {
        if (QuotedBytes.IsQuoted(word))
        {
            return QuotedBytes.Read(word, out bytes);
        }

        bytes = _isHexadecimal ? [] : Encoding.UTF8.GetBytes(word);
        if (!_isHexadecimal)
        {
            return null;
        }

        if (!word.All(char.IsAsciiHexDigit))
        {
            return $"'{word}' is not hexadecimal (such as 01af); to use it as text, quote it: \"{word}\"";
        }

        if (word.Length % 2 != 0)
        {
            return $"'{word}' has an odd number of hexadecimal digits; write 0{word}, or \"{word}\" for text";
        }

        bytes = Convert.FromHexString(word);
        return null;
    }

    /// <summary>Shows a value on one line.</summary>
    /// <param name="bytes">The value.</param>
    /// <param name="asText">Forces text output in hexadecimal mode.</param>
    public string Write(byte[] bytes, bool asText) => ShowsText(asText)
        ? QuotedBytes.Write(bytes, onlyAscii: _isHexadecimal)
        : Convert.ToHexStringLower(bytes);

    /// <summary>Whether bytes are shown as text.</summary>
    public bool ShowsText(bool asText) => asText || !_isHexadecimal;

    /// <summary>Formats bytes as a word that can be typed back, quoted only if necessary.</summary>
    public string WordOf(Bytes bytes)
    {
        if (_isHexadecimal && !bytes.IsEmpty)
        {
            return Convert.ToHexStringLower(bytes.Span);
        }

        var quoted = QuotedBytes.Write(bytes.Span, onlyAscii: false);
        var needsQuotes = quoted is [_, '"' or '\'' or '-', ..] || QuotedBytes.IsCurly(quoted.AsSpan(1))
            || quoted.AsSpan().ContainsAny("\\ ;");
        return needsQuotes ? quoted : quoted[1..^1];
    }

    /// <summary>Formats a key (<c>a</c>), a prefix (<c>a*</c>) or a range (<c>a..c</c>, <c>a..</c>).</summary>
    public string WordOf(KeyRange keys) =>
        keys.IsOneKey ? WordOf(keys.Key)
        : keys == KeyRange.All ? "*"
        : keys == KeyRange.Prefix(keys.Key) ? $"{WordOf(keys.Key)}*"
        : $"{WordOf(keys.Key)}..{(keys.End == KeyRange.All.End ? "" : WordOf(keys.End))}";

    /// <summary>The range of keys that could complete a partial word; null if the word is invalid.</summary>
    public KeyRange? KeysThatBegin(string begun)
    {
        // With an odd number of hexadecimal digits, the last byte is incomplete: "a" matches a0 through af.
        var (least, greatest) = begun.StartsWith('"') ? ($"{begun}\"", $"{begun}\"")
            : _isHexadecimal && begun.Length % 2 == 1 ? ($"{begun}0", $"{begun}f")
            : (begun, begun);
        return Read(least, out var first) is null && Read(greatest, out var last) is null
            ? KeyRange.Prefix(first) with { End = KeyRange.Prefix(last).End }
            : default(KeyRange?);
    }

    /// <summary>
    /// Formats keys for tab completion. If any key needs quotes, all are quoted. A key that ends with a slash gets no
    /// closing quote, so that the user can keep typing.
    /// </summary>
    public IReadOnlyList<string> Completions(string begun, IReadOnlyList<Bytes> keys) =>
        keys.Select(WordOf).Append(begun).Any(word => word.StartsWith('"'))
            ? [.. keys.Select(key => QuotedBytes.Write(key.Span, _isHexadecimal)[..^(key.Span[^1] == '/' ? 1 : 0)])]
            : [.. keys.Select(WordOf)];
}
