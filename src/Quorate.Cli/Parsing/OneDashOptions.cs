using System.CommandLine;
using System.CommandLine.Parsing;

namespace Quorate.Cli.Parsing;

/// <summary>
/// Keeps a mistyped option from being taken as a key. In <c>del -prefix config/</c>, the parser would otherwise see a
/// range that starts before almost every key.
/// </summary>
internal static class OneDashOptions
{
    // Documents and chat programs replace one or two dashes with an en dash or an em dash.
    private const string Dashes = "-\u2013\u2014";

    private static readonly string[] RangeEnds = ["RANGE_END", "MAXKEY"];

    // The arguments that are keys or names. A value, a file or a command may be any text.
    private static readonly string[] KeyArguments =
    [
        "KEY", "NEW_KEY", "MINKEY", "PREFIX", "OTHER_PREFIX", .. RangeEnds, "NAME", "NAME|ID", "NAME[:PASSWORD]", "ID",
        "OLD", "USER", "ROLE",
    ];

    // The options of `consul kv` and `consul lock`, and the shell's one-dash word, with our equivalent if there is one.
    private static readonly (string Words, string? Ours)[] Foreign =
    [
        ("recurse range r", "--prefix"), ("keys", "--keys-only"), ("cas modify-index", "--if-revision"),
        ("http-addr", "--endpoints"), ("ca-file ca-path", "--cacert"), ("client-cert", "--cert"),
        ("client-key", "--key"), ("stale", "--level"), ("session", "--lease"), ("f y", "--yes"),
        ("acquire base64 child-exit-code datacenter detailed flags monitor-retry name namespace partition pass-stdin "
            + "prefix release separator shell timeout tls-server-name token token-file try verbose", null),
    ];

    /// <summary>Returns an error for each word before <c>--</c> that is probably meant as an option.</summary>
    /// <param name="parsed">The parsed command.</param>
    /// <param name="known">The options of all commands.</param>
    /// <param name="isQuoted">Whether a word was typed in quotes, which make it a key.</param>
    public static IEnumerable<string> Find(ParseResult parsed, IEnumerable<Option> known, Func<string, bool>? isQuoted)
    {
        var command = parsed.CommandResult;
        Token[] beforeDashes = [.. parsed.Tokens.TakeWhile(static token => token.Type != TokenType.DoubleDash)];
        var keys = KeyTokensOf(command).Where(key => Array.Exists(beforeDashes, token => ReferenceEquals(token, key)))
            .Select(static key => key.Value).Where(key => IsMistyped(key, IsRange(command), known));

        // A word without an argument is an error anyway, but that error should name the right spelling too.
        var others = parsed.UnmatchedTokens.Intersect(beforeDashes.Select(static token => token.Value))
            .Where(word => IsMistyped(word, isRange: false, known));
        return keys.Where(key => isQuoted?.Invoke(key) != true).Concat(others)
            .Select(word => Explain(word, command.Command));
    }

    private static bool IsMistyped(string word, bool isRange, IEnumerable<Option> known)
    {
        if (word is not [var dash, var first, ..] || !Dashes.Contains(dash) || !char.IsAsciiLetter(first))
        {
            return false;
        }

        var name = NameOf(word);
        return isRange || name.Length == 1 || FindForeign(name).Words is not null
            || known.Any(option => IsNamed(option, $"--{name}"));
    }

    private static string Explain(string word, Command command)
    {
        var name = NameOf(word);
        var meant = new[] { $"--{name}", FindForeign(name).Ours }
            .FirstOrDefault(spelling => command.Options.Any(option => IsNamed(option, spelling)));
        return $"unknown option '{word.Split('=')[0]}'{(meant is null ? ";" : $", did you mean '{meant}'? Otherwise")} "
            + "put -- before a key or name that starts with a dash";
    }

    private static IEnumerable<Token> KeyTokensOf(CommandResult command) => command.Children.SelectMany(
        static child => child switch
        {
            ArgumentResult given when KeyArguments.Contains(given.Argument.Name) => given.Tokens,
            OptionResult { Option.Name: "--range-end" } end => end.Tokens,
            _ => [],
        });

    // A listing is a range too, and so rejects the combined letters of `ls -la`.
    private static bool IsRange(CommandResult command) => command.Command.Name == "ls" || command.Children.Any(
        static child => child is OptionResult { Option.Name: "--from-key" or "--range-end", Implicit: false }
            || (child is ArgumentResult { Tokens.Count: > 0 } given && RangeEnds.Contains(given.Argument.Name)));

    private static string NameOf(string word) => word[1..].Split('=')[0].ToLowerInvariant();

    private static (string? Words, string? Ours) FindForeign(string name) =>
        Array.Find(Foreign, row => row.Words.Split(' ').Contains(name));

    private static bool IsNamed(Option option, string? name) => option.Aliases.Prepend(option.Name).Contains(name);
}
