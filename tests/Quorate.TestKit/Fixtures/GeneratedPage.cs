using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;

namespace Quorate.TestKit;

/// <summary>Writes the Markdown of the pages in docs/reference that tests generate.</summary>
public static class GeneratedPage
{
    public static string PathOf(string page) => Path.GetFullPath($"../../../docs/reference/{page}", Folder());

    /// <summary>
    /// Fails if the committed page differs from the generated text. With <c>QUORATE_REWRITE=1</c>, updates the page
    /// instead.
    /// </summary>
    public static void Verify(string page, params IEnumerable<string> blocks) =>
        GoldenText.Demand(PathOf(page), string.Join("\n\n", blocks).ReplaceLineEndings("\n") + "\n");

    public static string Usage(string flag, string value) => value == "true|false" ? flag : $"{flag} {value}";

    public static string Code(params IEnumerable<string> names) => string.Join(", ", names.Select(one => $"`{one}`"));

    public static string Prose(string text) => Regex.Replace(text, @"--(?!help)[a-z-]+|https://HOST:PORT|\*", "`$0`");

    public static string Table(string[] header, IEnumerable<string[]> rows) => string.Join(
        '\n',
        rows.Prepend([.. header.Select(_ => "---")]).Prepend(header)
            .Select(cells => $"| {string.Join(" | ", cells.Select(cell => cell.Replace("|", "\\|")))} |"));

    private static string Folder([CallerFilePath] string here = "") => Path.GetDirectoryName(here)!;
}
