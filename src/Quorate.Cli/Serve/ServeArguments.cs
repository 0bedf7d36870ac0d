using Quorate.Cli.Serve.Settings;
using Quorate.Cli.Serve.Spellings;
using Quorate.Server;

namespace Quorate.Cli.Serve;

/// <summary>
/// Rewrites the arguments of <c>serve</c> so that they parse like Go flags: one dash is the same as two, the last of
/// repeated flags counts, and a switch consumes the next word only if it is a boolean such as <c>false</c>.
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

        var words = new List<string>();
        var values = new OrderedDictionary<string, string>();
        for (var i = 0; i < rest.Length; i++)
        {
            if (rest[i] == EndOfOptions)
            {
                words.AddRange(rest[i..]);
                break;
            }

            if (FlagOf(rest[i]) is { } flag && ReadValue(flag, rest, ref i) is { } value)
            {
                values[$"--{flag.Name}"] = value;
            }
            else
            {
                words.Add(rest[i] is "-h" or "--h" or "-?" ? "--help"
                    : IsFlag(rest[i]) ? $"--{rest[i].TrimStart('-')}"
                    : rest[i]);
            }
        }

        // Join each flag and its value, so that the value may start with a dash. An empty value stays separate, because
        // after "--flag=" the parser would use the next word.
        var flags = values.SelectMany(static IEnumerable<string> (flag) =>
            flag.Value.Length > 0 ? [$"{flag.Key}={flag.Value}"] : [flag.Key, ""]);

        // A flag without its value goes last, where the parser reports it instead of giving it another word.
        var lacksValue = words.TakeWhile(static word => word != EndOfOptions).FirstOrDefault(IsFlagOfServe);
        return lacksValue is null || words.Contains("--help")
            ? [ServeCommand.Name, .. flags, .. words.Where(word => word != lacksValue)]
            : [ServeCommand.Name, lacksValue];
    }

    // Returns null if the value is missing. Go would use the next flag as the value, and silently drop that setting.
    private static string? ReadValue(ServeFlag flag, string[] words, ref int at)
    {
        if (words[at].Split('=', 2) is [_, var value])
        {
            return value;
        }

        // A single character, such as 1, is not read as a boolean, because it may name the data directory.
        var next = words.ElementAtOrDefault(at + 1);
        return !flag.IsSwitch ? (next is null || IsFlagOfServe(next) ? null : words[++at])
            : next is { Length: > 1 } && BoolText.Parse(next) is not null ? words[++at]
            : bool.TrueString;
    }

    // Unknown words such as "-v" count as flags too, so that a typo is not used as the name of a new data directory.
    private static bool IsFlag(string word) => word.Length > 1 && word[0] == '-' && word != EndOfOptions;

    private static ServeFlag? FlagOf(string word)
    {
        if (!IsFlag(word))
        {
            return null;
        }

        // etcd ignores --v=2, like --vv. A bare -v stays an error, because its user expects a version.
        var parts = word.TrimStart('-').Split('=', 2);
        var name = parts is ["v", _] ? "vv" : parts[0];
        return ServeStart.AllFlags.FirstOrDefault(flag => flag.Name == name);
    }
}
