using System.Globalization;
using System.Text.RegularExpressions;
using Quorate.Cli.Ctl.Leases;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Parses a comparison in etcdctl's syntax: <c>mod("key1") &gt; "0"</c>. Text without spaces needs no quotes.
/// </summary>
internal static partial class CompareLine
{
    private const string Text = """("(?:[^"\\]|\\.)*"|`[^`]*`|'[^']*'|[^\s"`'()][^\s"`()]*)""";

    /// <exception cref="CommandException">The line is not a valid comparison.</exception>
    public static Compare Read(string line)
    {
        var match = Form().Match(line);
        if (!match.Success)
        {
            throw CommandException.Usage($"'{line}' is not a comparison such as mod(\"key\") > \"0\"");
        }

        KeyRange key = BytesOf(match.Groups[2].Value);
        var result = match.Groups[3].Value switch
        {
            "=" or "==" => CompareResult.Equal,
            "!=" => CompareResult.NotEqual,
            ">" => CompareResult.Greater,
            _ => CompareResult.Less,
        };
        var than = match.Groups[4].Value;
        return match.Groups[1].Value.ToLowerInvariant() switch
        {
            "ver" or "version" => new Compare.Version(key, result, NumberOf(than)),
            "c" or "create" => new Compare.CreateRevision(key, result, NumberOf(than)),
            "m" or "mod" => new Compare.ModRevision(key, result, NumberOf(than)),
            "val" or "value" => new Compare.Value(key, result, BytesOf(than)),
            "lease" => new Compare.Lease(key, result, LeaseOf(than)),
            var other => throw CommandException.Usage(
                $"'{other}' cannot be compared; use version, create, mod, value or lease"),
        };
    }

    private static byte[] BytesOf(string word)
    {
        QuotedBytes.RejectCurly(word);
        return word[0] == '\'' ? ArgumentBytes.Of(word[1..^1])
            : word[0] is not ('"' or '`') ? ArgumentBytes.Of(word)
            : GoText.Read(word, out var bytes) == word.Length ? bytes
            : throw CommandException.Usage($"{word} has an invalid escape; use one of {GoText.Escapes}");
    }

    private static long NumberOf(string word) =>
        long.TryParse(BytesOf(word), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
            ? number
            : throw CommandException.Usage($"{word} is not a whole number");

    private static LeaseId LeaseOf(string word) =>
        LeaseIdText.TryParse(ArgumentBytes.ToWord(BytesOf(word)), out var id)
            ? id
            : throw CommandException.Usage($"{word} is not a hexadecimal lease id");

    [GeneratedRegex($@"^\s*(\w+)\s*\(\s*{Text}\s*\)\s*(!=|==?|<|>)(?!=)\s*{Text}\s*$")]
    private static partial Regex Form();
}
