using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Text;

namespace Quorate.Cli.Ctl.Keys;

/// <summary>
/// Splits a line of <c>txn</c> or <c>watch -i</c> into words, like etcdctl. Words with spaces go in single quotes, or
/// in double quotes with Go's escapes.
/// </summary>
internal static class LineWords
{
    /// <summary>Returns the words, which may hold arbitrary bytes; see <see cref="ArgumentBytes"/>.</summary>
    /// <exception cref="CommandException">A quote is not closed.</exception>
    public static string[] Split(string line)
    {
        var words = new List<string>();
        for (var rest = line.AsSpan().TrimStart(); !rest.IsEmpty; rest = rest.TrimStart())
        {
            words.Add(TakeWord(ref rest));
        }

        return [.. words];
    }

    private static string TakeWord(ref ReadOnlySpan<char> rest)
    {
        string word;
        int length;
        switch (rest[0])
        {
            case '"':
                length = GoText.Read(rest, out var bytes);
                word = ArgumentBytes.ToWord(bytes);
                break;
            case '\'':
                length = rest[1..].IndexOf('\'') + 2;
                word = length > 1 ? $"{rest[1..(length - 1)]}" : "";
                length = length > 1 ? length : 0;
                break;
            default:
                QuotedBytes.RejectCurly(rest);
                length = rest.IndexOfAny(" \t") is var end and >= 0 ? end : rest.Length;
                word = $"{rest[..length]}";
                break;
        }

        if (length == 0)
        {
            throw CommandException.Usage($"{rest} has no closing quote, or has an invalid escape");
        }

        rest = rest[length..];
        return word;
    }
}
