namespace Quorate.Cli.Text;

/// <summary>Makes keys, values and names safe to print: a terminal shows them and never interprets them.</summary>
internal static class TerminalText
{
    /// <summary>Replaces control characters with escapes such as <c>\x1b</c>.</summary>
    public static string Escape(string text) => Escape(text, IsUnsafe);

    /// <summary>Escapes control characters other than line feeds and tabs.</summary>
    public static string EscapeLines(string text) => Escape(text, static c => IsUnsafe(c) && c is not ('\n' or '\t'));

    /// <summary>Control characters, and the bidirectional overrides that reorder the rest of a line.</summary>
    public static bool IsUnsafe(char c) =>
        char.IsControl(c) || c is (>= '\u202a' and <= '\u202e') or (>= '\u2066' and <= '\u2069');

    private static string Escape(string text, Func<char, bool> isUnsafe) => text.Any(isUnsafe)
        ? string.Concat(text.Select(c => !isUnsafe(c) ? $"{c}" : c > 0xff ? $"\\u{(int)c:x4}" : $"\\x{(int)c:x2}"))
        : text;
}
