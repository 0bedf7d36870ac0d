using Spectre.Console;

namespace Quorate.Cli.Terminal;

/// <summary>
/// Lays out tables with only spaces between columns, so that cells can be copied and parsed. Cells never wrap; columns
/// that do not fit are dropped.
/// </summary>
internal static class TableText
{
    private const string Gap = "  ";
    private const string CutMark = "...";

    // The minimum width of a truncated cell. A narrower one would be useless.
    private const int CutMin = 12;

    /// <summary>Returns the header line and the rows, without trailing spaces.</summary>
    /// <param name="columns">All available columns.</param>
    /// <param name="rows">The cells.</param>
    /// <param name="width">The available width. It is exceeded if the mandatory columns need more.</param>
    public static IReadOnlyList<string> Lay(
        IReadOnlyList<TableColumn> columns, IReadOnlyList<string[]> rows, int width)
    {
        string[][] lines = [[.. columns.Select(column => column.Title)], .. rows];
        var widths = columns.Select((_, i) => lines.Max(line => line[i].GetCellWidth())).ToArray();
        var shown = Choose(columns, widths, width);
        return [.. lines.Select(line => string.Join(
            Gap, shown.Select(i => Fit(line[i], widths[i], columns[i].IsNumber, isLast: i == shown[^1]))))];
    }

    // Chooses the columns to show. A column is truncated only if dropping all optional columns would not be enough.
    private static List<int> Choose(IReadOnlyList<TableColumn> columns, int[] widths, int width)
    {
        var shown = Enumerable.Range(0, columns.Count).ToList();
        var isCut = Sum(shown.Where(i => columns[i].Rank == 0), i => widths[i]) > width;
        while (Sum(shown, i => isCut && columns[i].MayBeCut ? Math.Min(widths[i], CutMin) : widths[i]) > width
            && shown.MaxBy(i => columns[i].Rank) is var last && columns[last].Rank > 0)
        {
            shown.Remove(last);
        }

        if (shown.FindIndex(i => columns[i].MayBeCut) is var at and >= 0)
        {
            var rest = width - Sum(shown, i => i == shown[at] ? 0 : widths[i]);
            widths[shown[at]] = (int)Math.Min(widths[shown[at]], Math.Max(CutMin, rest));
        }

        return shown;
    }

    // The total width of the columns, including the gaps.
    private static long Sum(IEnumerable<int> columns, Func<int, int> widthOf) =>
        columns.Sum(i => (long)widthOf(i) + Gap.Length) - Gap.Length;

    private static string Fit(string text, int width, bool isNumber, bool isLast)
    {
        var cut = Cut(text, width);
        var blanks = isLast && !isNumber ? "" : new string(' ', width - cut.GetCellWidth());
        return isNumber ? blanks + cut : cut + blanks;
    }

    /// <summary>Truncates text to a width, with an ellipsis.</summary>
    public static string Cut(string text, int width)
    {
        if (text.GetCellWidth() <= width)
        {
            return text;
        }

        var kept = 0;
        for (var cells = 0; kept < text.Length; kept += char.IsSurrogatePair(text, kept) ? 2 : 1)
        {
            cells += text.Substring(kept, char.IsSurrogatePair(text, kept) ? 2 : 1).GetCellWidth();
            if (cells > width - CutMark.Length)
            {
                break;
            }
        }

        return text[..kept] + CutMark;
    }
}
