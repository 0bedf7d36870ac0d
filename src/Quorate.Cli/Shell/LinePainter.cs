using System.Globalization;
using System.Text;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Spectre.Console;

namespace Quorate.Cli.Shell;

/// <summary>
/// Draws the prompt and the input on one row, scrolling long input horizontally. Other output is printed above that
/// row. Thread-safe.
/// </summary>
/// <param name="context">The terminal.</param>
/// <param name="stylesOf">A style for each character of a line; null for none.</param>
internal sealed class LinePainter(CliContext context, Func<string, LineStyle[]?>? stylesOf = null)
{
    private const string EraseRow = "\r\u001b[K";
    private readonly Lock _gate = new();
    private string? _shown;

    /// <summary>Redraws the line and positions the cursor.</summary>
    public void Paint(string prompt, string text, int cursor)
    {
        var promptWidth = prompt.GetCellWidth();
        var (seen, column) = Window(text, cursor, context.WindowSize().Columns - promptWidth);
        lock (_gate)
        {
            _shown = $"{EraseRow}{Painted(prompt)}{Painted(text, seen)}\r\u001b[{promptWidth + column}C";
            Write(_shown);
        }
    }

    /// <summary>Prints the finished line in full, and moves to the next row.</summary>
    public void Leave(string prompt, string text)
    {
        lock (_gate)
        {
            _shown = null;
            Write($"{EraseRow}{Painted(prompt)}{Painted(text, ..)}\n");
        }
    }

    /// <summary>Clears the screen. The caller must redraw the line.</summary>
    public void Clear()
    {
        lock (_gate)
        {
            Write("\u001b[H\u001b[2J");
        }
    }

    /// <summary>Writes whole lines to <paramref name="output"/>, above the input line if one is shown.</summary>
    public void WriteAbove(TextWriter output, string lines)
    {
        lock (_gate)
        {
            if (_shown is not null)
            {
                Write(EraseRow);
            }

            output.Write(lines);
            output.Flush();
            if (_shown is not null)
            {
                Write(_shown);
            }
        }
    }

    /// <summary>
    /// Returns the part of the text that is visible in fewer than <paramref name="space"/> columns, and the cursor's
    /// column. In a long line, the text before the cursor gets at least two thirds of the width.
    /// </summary>
    internal static (Range Seen, int Column) Window(string text, int cursor, int space)
    {
        var (before, behind) = (Characters(text[..cursor]), Characters(text[cursor..]));
        var kept = Math.Min(behind.Sum(one => one.GetCellWidth()), space / 3);
        var (start, column) = (before.Count, 0);
        while (start > 0 && column + before[start - 1].GetCellWidth() < space - kept)
        {
            column += before[--start].GetCellWidth();
        }

        var (end, width) = (0, column);
        while (end < behind.Count && width + behind[end].GetCellWidth() < space)
        {
            width += behind[end++].GetCellWidth();
        }

        var first = before.Take(start).Sum(one => one.Length);
        return (first..(cursor + behind.Take(end).Sum(one => one.Length)), column);
    }

    private static List<string> Characters(string text)
    {
        var found = new List<string>();
        for (var at = StringInfo.GetTextElementEnumerator(text); at.MoveNext();)
        {
            found.Add(at.GetTextElement());
        }

        return found;
    }

    private string Painted(string prompt) =>
        new ScreenLine(prompt, LineStyle.Bold).Painted(context.HasColor);

    private string Painted(string text, Range part)
    {
        if (!context.HasColor || stylesOf?.Invoke(text)?[part] is not { } styles)
        {
            return text[part];
        }

        var (seen, painted) = (text[part], new StringBuilder());
        for (var at = 0; at < seen.Length;)
        {
            var other = Array.FindIndex(styles, at, style => style != styles[at]);
            var end = other < 0 ? seen.Length : other;
            painted.Append(new ScreenLine(seen[at..end], styles[at]).Painted(withColor: true));
            at = end;
        }

        return $"{painted}";
    }

    private void Write(string text)
    {
        context.Out.Write(text);
        context.Out.Flush();
    }
}
