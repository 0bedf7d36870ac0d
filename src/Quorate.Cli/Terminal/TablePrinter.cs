using Quorate.Cli.Platform;
using Quorate.Cli.Text;

namespace Quorate.Cli.Terminal;

/// <summary>Prints human-readable tables. Control characters in cells are escaped.</summary>
internal static class TablePrinter
{
    private const int SentenceCharsMax = 400;
    private const string Nothing = "-";

    /// <summary>Prints the columns that fit the terminal, or all of them if the output is redirected.</summary>
    /// <param name="context">Supplies the output and the terminal's width.</param>
    /// <param name="columns">All available columns.</param>
    /// <param name="rows">The cells; an empty one is shown as <c>-</c>.</param>
    /// <param name="isWide">Whether all columns are wanted, however wide the terminal is.</param>
    /// <param name="withTitles">Whether to print the header row.</param>
    public static void Print(
        CliContext context,
        IReadOnlyList<TableColumn> columns,
        IReadOnlyList<TableRow> rows,
        bool isWide,
        bool withTitles = true)
    {
        var width = context.OutputIsTerminal && !isWide ? context.WindowSize().Columns : int.MaxValue;

        // Omit empty columns, to leave space for the others.
        var reported = Enumerable.Range(0, columns.Count)
            .Where(i => isWide || columns[i].Rank == 0 || rows.Any(row => row.Cells[i].Length > 0))
            .ToArray();
        var cells = rows.Select(row => reported.Select(i => Cell(row.Cells[i])).ToArray()).ToArray();
        var lines = TableText.Lay([.. reported.Select(i => columns[i])], cells, width);
        if (withTitles)
        {
            Write(context, new ScreenLine(lines[0], LineStyle.Bold));
        }

        foreach (var (line, row) in lines.Skip(1).Zip(rows))
        {
            Write(context, new ScreenLine(line, row.Style));
        }
    }

    /// <summary>Escapes control characters, and truncates very long text.</summary>
    public static string Printable(string text)
    {
        if (text.Length <= SentenceCharsMax)
        {
            return TerminalText.Escape(text);
        }

        // Cut between words, so that an id or an address is never shown in part.
        var space = text.LastIndexOf(' ', SentenceCharsMax);
        return TerminalText.Escape($"{text[..(space > SentenceCharsMax / 2 ? space + 1 : SentenceCharsMax)]}...");
    }

    /// <summary>
    /// Formats text as a single field for scripts: spaces are escaped too, and empty text is <c>-</c>.
    /// </summary>
    public static string Word(string? text) => Cell(text ?? "").Replace(" ", "\\x20", StringComparison.Ordinal);

    private static string Cell(string text) => text.Length > 0 ? TerminalText.Escape(text) : Nothing;

    private static void Write(CliContext context, ScreenLine line) =>
        context.Out.WriteLine(line.Painted(context.HasColor));
}
