using System.CommandLine;

namespace Quorate.Cli.Ctl;

/// <summary>The <c>-- COMMAND ARGS</c> of a command whose own arguments vary in number.</summary>
internal static class TrailingCommand
{
    private const string Dashes = "--";

    /// <summary>A hidden option that holds the words. As plain arguments, they would be parsed as keys.</summary>
    public static Option<string[]> NewOption() => new("--run") { Hidden = true, DefaultValueFactory = _ => [] };

    /// <summary>
    /// Rewrites the words after <c>--</c> as <c>--run</c> options, so that they are not parsed as keys. No command
    /// starts with a dash, so such a word is a key, and the command then follows a second <c>--</c>.
    /// </summary>
    public static string[] Mark(IReadOnlyList<string> words)
    {
        string[] own = [.. words.TakeWhile(word => word != Dashes)];
        string[] rest = [.. words.Skip(own.Length + 1)];
        string[] keys = rest is [['-', ..], ..] ? [Dashes, .. rest.TakeWhile(word => word != Dashes)] : [];
        return [.. own, .. rest.Skip(keys.Length).SelectMany(AsOption), .. keys];
    }

    // After "--run=" without a value, the parser would take the next word instead.
    private static string[] AsOption(string word) => word is "" ? ["--run", ""] : [$"--run={word}"];
}
