using System.Text;
using System.Text.RegularExpressions;
using Quorate.Cli.Common;

namespace Quorate.Cli.Ctl.Dumps;

/// <summary>Reads and writes <c>.env</c> files: <c>NAME=value</c>, with optional quotes and comments.</summary>
internal static partial class EnvDump
{
    /// <summary>Quotes every value, so that a shell that sources the file expands nothing.</summary>
    public static void Write(List<(string Name, string Value)> settings, Stream file)
    {
        if (settings.Find(setting => !Variable().IsMatch(setting.Name)).Name is { } invalid)
        {
            throw new CommandException(
                $"\"{TablePrinter.Printable(invalid)}\" is not a valid variable name; use a longer --prefix or another "
                + "format");
        }

        using var text = new StreamWriter(file, leaveOpen: true);
        foreach (var (name, value) in settings)
        {
            text.Write(value.AsSpan().ContainsAny('\'', '\r')
                ? $"{name}=\"{Special().Replace(value, @"\$0").Replace("\r", @"\r")}\"\n"
                : $"{name}='{value}'\n");
        }
    }

    /// <summary>Reads a text whose lines end with LF.</summary>
    public static IEnumerable<DumpPair> Read(string text, DumpNotes notes)
    {
        for (var (at, line) = (0, 1L); at < text.Length;)
        {
            var entry = Entry().Match(text, at);
            if (!entry.Success)
            {
                throw new InvalidDataException(
                    $"line {line}: expected NAME=value; a quoted value needs straight quotes at both ends, and only a "
                    + "comment may follow it");
            }

            if (entry.Groups["name"] is { Success: true, Value: var name })
            {
                var (plain, quoted) = (entry.Groups["plain"].Value, entry.Groups["double"].Value);
                if (Reference().IsMatch(plain + quoted))
                {
                    notes.Warn(line, "references such as ${NAME} are stored as written, not expanded");
                }

                var value = plain + entry.Groups["single"].Value + Escape().Replace(quoted, Unescape);
                yield return new DumpPair(Encoding.UTF8.GetBytes(name), Encoding.UTF8.GetBytes(value), line);
            }

            (at, line) = (at + entry.Length, line + entry.ValueSpan.Count('\n'));
        }
    }

    private static string Unescape(Match escape) =>
        escape.Value[1] switch { 'n' => "\n", 'r' => "\r", 't' => "\t", var other => $"{other}" };

    // In an unquoted value, # starts a comment only after a space. Atomic groups keep the time linear.
    [GeneratedRegex(
        """
        \G (?>[\p{Zs}\t\uFEFF]*)
        ( (export[\p{Zs}\t]+)? (?<name>[\w./:-]+) [\p{Zs}\t]* = (?>[\p{Zs}\t]*)
          (?> ' (?<single>[^']*) '
            | " (?<double>(?>([^"\\]+|\\[\s\S])*)) "
            | (?!['"\u2018\u201C\u201E]) (?<plain>((?>[\p{Zs}\t]*) ((?<==)|(?!\#)) [^\p{Zs}\t\n]+)*) ) )?
        (?>[\p{Zs}\t]*) (\#.*)? (\n|\z)
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture)]
    private static partial Regex Entry();

    [GeneratedRegex("""\\[nrt\\"$`]""")]
    private static partial Regex Escape();

    [GeneratedRegex("""[\\"$`]""")]
    private static partial Regex Special();

    [GeneratedRegex(@"(?<!\\)\$[{(A-Z_]")]
    private static partial Regex Reference();

    [GeneratedRegex(@"\A[A-Za-z_][A-Za-z0-9_]*\z")]
    private static partial Regex Variable();
}
