using Quorate.Cli.Terminal;
using Spectre.Console;

namespace Quorate.Cli.Ctl.Printing;

/// <summary>The table format of <c>etcdctl -w table</c>, which scripts split at the vertical bars.</summary>
internal static class BoxedTable
{
    public static void Print(TextWriter output, IEnumerable<string> titles, IEnumerable<string[]> rows)
    {
        string[] head = [.. titles.Select(static title => title.Replace('-', ' ').ToUpperInvariant())];
        string[][] body = [.. rows.Select(static row => Array.ConvertAll(row, TablePrinter.Printable))];
        int[] widths = [.. head.Select((_, i) => body.Append(head).Max(row => row[i].GetCellWidth()))];
        var rule = $"+{string.Join('+', widths.Select(static width => new string('-', width + 2)))}+";
        string[] lines = [rule, Line(head, Centered), rule, .. body.Select(row => Line(row, AtTheRight)), rule];
        output.WriteLine(string.Join(output.NewLine, lines));

        string Line(string[] cells, Func<string, int, string> fit) =>
            $"| {string.Join(" | ", cells.Zip(widths, fit))} |";
    }

    private static string Centered(string title, int width) =>
        title.PadLeft((width + title.Length) / 2).PadRight(width);

    private static string AtTheRight(string cell, int width) => new string(' ', width - cell.GetCellWidth()) + cell;
}
