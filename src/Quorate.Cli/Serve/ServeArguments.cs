using Quorate.Cli.Common;
using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>
/// Rewrites the arguments of <c>serve</c> so that they parse like Go flags: one dash is the same as two, and a switch
/// consumes the next word only if it is a boolean such as <c>false</c> or <c>no</c>.
/// </summary>
internal static class ServeArguments
{
    private const string EndOfOptions = "--";

    /// <summary>Whether a word is a flag of <c>serve</c>, in any flag style.</summary>
    public static bool IsFlagOfServe(string word) => FlagOf(word) is not null;

    public static string[] Normalize(string[] args)
    {
        if (args is not [ServeCommand.Name, .. var rest])
        {
            return args;
        }

        var words = new List<string> { ServeCommand.Name };
        for (var i = 0; i < rest.Length; i++)
        {
            if (rest[i] == EndOfOptions)
            {
                words.AddRange(rest[i..]);
                break;
            }

            i += Take(rest[i], i + 1 < rest.Length ? rest[i + 1] : null, words);
        }

        return [.. words];
    }

    // Returns how many following words were consumed as the flag's value.
    private static int Take(string word, string? next, List<string> words)
    {
        if (!IsFlag(word))
        {
            words.Add(word);
            return 0;
        }

        var written = $"--{word.TrimStart('-')}";
        var known = FlagOf(word);
        if (known is null || word.Contains('=', StringComparison.Ordinal))
        {
            words.Add(written);
            return 0;
        }

        if (known.IsSwitch)
        {
            // A single character, such as 1, is not read as a boolean, because it may name the data directory.
            var hasValue = next is { Length: > 1 } && BoolText.Parse(next) is not null;
            words.Add(hasValue ? $"{written}={next}" : $"{written}={bool.TrueString}");
            return hasValue ? 1 : 0;
        }

        if (next is null || FlagOf(next) is not null)
        {
            words.Add(written);
            return 0;
        }

        // Join the flag and its value, so that the value may start with a dash. An empty value stays separate, because
        // after "--flag=" the parser would use the next word.
        words.AddRange(next.Length > 0 ? [$"{written}={next}"] : [written, next]);
        return 1;
    }

    // Unknown words such as "-v" count as flags too, so that a typo is not used as the name of a new data directory.
    // The exceptions are "-", "--" and the help flags "-h" and "-?".
    private static bool IsFlag(string word) =>
        word.Length > 1 && word[0] == '-' && word is not (EndOfOptions or "-h" or "-?");

    private static ServeFlag? FlagOf(string word)
    {
        if (!IsFlag(word))
        {
            return null;
        }

        var name = word.TrimStart('-').Split('=')[0];
        return ServeStart.AllFlags.FirstOrDefault(flag => flag.Name == name);
    }
}
