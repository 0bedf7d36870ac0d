using System.Text;

namespace Quorate.Cli.Text;

/// <summary>Formats shell commands for users to copy and run.</summary>
internal static class ShellLine
{
    private static readonly string Harmless = OperatingSystem.IsWindows() ? "-_./:=,@+\\" : "-_./:=,@%+";

    /// <summary>The program and its arguments as they are typed in a shell.</summary>
    /// <param name="called">The name by which the user invokes this program.</param>
    /// <param name="arguments">The arguments, which are quoted if necessary.</param>
    public static string Of(string called, IEnumerable<string> arguments) =>
        string.Join(' ', arguments.Select(Quoted).Prepend(called));

    /// <summary>Quotes a word if a shell would split or interpret it.</summary>
    public static string Quoted(string word)
    {
        if (word.Length > 0 && word.All(c => char.IsAsciiLetterOrDigit(c) || Harmless.Contains(c)))
        {
            return word;
        }

        if (OperatingSystem.IsWindows())
        {
            return $"\"{TerminalText.Escape(word).Replace("\"", "\"\"")}\"";
        }

        // Use $'...' quoting for a word with control characters. It is the only shell quoting that lets them be written
        // as printable escapes.
        return word.Any(TerminalText.IsUnsafe)
            ? $"$'{string.Concat(word.EnumerateRunes().Select(Escaped))}'"
            : $"'{word.Replace("'", "'\\''")}'";
    }

    /// <summary>A variable assignment: in double quotes, as etcdctl prints it, unless they would be unsafe.</summary>
    public static string Assignment(string name, string value) =>
        value.Any(c => c is '"' or '$' or '`' or '\\' or '!' || TerminalText.IsUnsafe(c))
            ? $"{name}={Quoted(value)}"
            : $"{name}=\"{value}\"";

    private static string Escaped(Rune rune) =>
        rune.Value is '\'' or '\\' || (rune.IsBmp && TerminalText.IsUnsafe((char)rune.Value))
            ? string.Concat(Encoding.UTF8.GetBytes($"{rune}").Select(unit => $"\\x{unit:x2}"))
            : $"{rune}";
}
