using System.Buffers.Text;
using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>
/// CSV with the columns <c>key</c>, <c>value</c> and <c>encoding</c>. The last is empty for text, and <c>base64</c> if
/// the key and the value of that row are encoded. A cell that a spreadsheet would run as a formula gets a leading
/// apostrophe, which loading removes.
/// </summary>
internal static partial class CsvDump
{
    private const string Base64Name = "base64";

    /// <summary>
    /// Streams key-value pairs to a file. It starts with a byte order mark, which Excel needs to recognize UTF-8.
    /// </summary>
    public static async Task WriteAsync(IAsyncEnumerable<KeyValue> pairs, Stream file)
    {
        await using var text = new StreamWriter(file, new UTF8Encoding(), leaveOpen: true) { NewLine = "\r\n" };
        text.WriteLine($"{TextEncoding.ByteOrderMark}key,value,encoding");
        await foreach (var pair in pairs)
        {
            var (key, value, encoding) = TextOf(pair.Key) is { } plainKey && TextOf(pair.Value) is { } plainValue
                && !string.IsNullOrWhiteSpace(plainKey)
                    ? (plainKey, plainValue, "")
                    : (Convert.ToBase64String(pair.Key.Span), Convert.ToBase64String(pair.Value.Span), Base64Name);
            text.WriteLine($"{Cell(key)},{Cell(value)},{encoding}");
        }
    }

    /// <summary>Reads pairs one at a time. Columns may be in any order, and unknown ones are ignored.</summary>
    /// <exception cref="InvalidDataException">The header is missing, or a row is invalid.</exception>
    public static IEnumerable<DumpPair> Read(TextReader text, long bytesMax, CsvColumns columns, DumpNotes notes)
    {
        var rows = new CsvRows(text, bytesMax, notes);
        if (rows.ReadFirst(columns.HasHeader) is not { } first)
        {
            yield break;
        }

        var (key, value, encoding) = columns.Locate(first, rows);
        if (!columns.HasHeader && first[value].Trim().Equals("value", StringComparison.OrdinalIgnoreCase))
        {
            notes.Warn(rows.Line, "this row looks like a header, but --no-header stores it as a key");
        }

        // Without a header, an empty cell after the value is a trailing separator, and not a column to ignore.
        var width = columns is { HasHeader: false, Key: null, Value: null } ? 2 : first.Count;
        for (var row = columns.HasHeader ? rows.Read() : first; row is not null; row = rows.Read())
        {
            if (row.Count <= Math.Max(key, value) || row.Skip(width).Any(cell => cell.Length > 0))
            {
                throw rows.Error(
                    $"the row has {Plural.Of(row.Count, "column")} and the "
                    + $"{(columns.HasHeader ? "header" : "first row")} has {width}; put quotes around a "
                    + "value that contains the separator or a line break");
            }

            if (row[key] is "")
            {
                notes.Warn(rows.Line, "the key is empty, so the value is stored at the prefix itself");
            }

            var isBase64 = (row.ElementAtOrDefault(encoding) ?? "").Trim().ToLowerInvariant() switch
            {
                "" or "text" => false,
                Base64Name => true,
                _ => throw rows.Error(
                    "the encoding must be empty or base64; put quotes around a value that contains the separator"),
            };
            yield return new DumpPair(BytesOf(row[key], isBase64), BytesOf(row[value], isBase64), rows.Line);
        }

        byte[] BytesOf(string cell, bool isBase64)
        {
            var plain = cell.StartsWith('\'') && Formula().IsMatch(cell.AsSpan(1)) ? cell[1..] : cell;
            return !isBase64 ? Encoding.UTF8.GetBytes(plain)
                : Base64.IsValid(plain) ? Convert.FromBase64String(plain)
                : throw rows.Error("the key or value is not valid base64; clear the encoding column for plain text");
        }
    }

    // Returns the bytes as text, or null if they need base64. Two kinds of text also need it. One has carriage returns,
    // which editors may convert. The other contains a formula, which a spreadsheet could run if it split the text at a
    // separator other than the comma.
    private static string? TextOf(Bytes bytes) =>
        PlainText.Of(bytes.Span) is { } text && !text.Contains('\r') && !EmbeddedFormula().IsMatch(text) ? text : null;

    private static string Cell(string text)
    {
        var safe = Formula().IsMatch(text) ? $"'{text}" : text;
        return safe.AsSpan().ContainsAny(",;\"\t\n") || safe.Trim().Length < safe.Length
            ? $"\"{safe.Replace("\"", "\"\"", StringComparison.Ordinal)}\""
            : safe;
    }

    // Matches text that a spreadsheet would run as a formula. That includes the full-width forms of + - = @, which some
    // spreadsheets accept, but not negative numbers.
    [GeneratedRegex(@"\A(?!-[0-9]+(\.[0-9]+)?\z)['\s]*[-=+@\t\uFF0B\uFF0D\uFF1D\uFF20]")]
    private static partial Regex Formula();

    [GeneratedRegex(@"[;\t\n][ ""]*[-=+@\uFF0B\uFF0D\uFF1D\uFF20]")]
    private static partial Regex EmbeddedFormula();
}
