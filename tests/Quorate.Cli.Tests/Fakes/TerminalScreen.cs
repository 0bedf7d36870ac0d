using System.Globalization;
using System.Text;
using Spectre.Console;

namespace Quorate.Cli.Tests.Fakes;

/// <summary>
/// A terminal emulator that wraps and overwrites text, and marks styles as in <c>‹bold›name‹/›</c>. It supports the
/// escape sequences that Quorate writes and rejects all others.
/// </summary>
internal sealed class TerminalScreen(int width = 80, int height = 24)
{
    private const char Escape = '\u001b';
    private static readonly Cell Blank = new(" ", "");

    private static readonly (string Code, string Name)[] Styles =
    [
        ("1", "bold"), ("2", "dim"), ("3", "italic"), ("4", "underlined"), ("7", "inverse"), ("31", "red"),
        ("32", "green"), ("33", "yellow"), ("34", "blue"), ("35", "magenta"), ("36", "cyan"), ("90", "grey"),
    ];

    private List<Cell[]> _rows = [];
    private List<Cell[]> _otherScreen = [];
    private int _top;
    private int _row;
    private int _column;
    private string _style = "";
    private bool _wraps = true;

    /// <summary>Renders a complete output, including the scrollback.</summary>
    public static string Of(string output, int width = 80, int height = 24)
    {
        var screen = new TerminalScreen(width, height);
        screen.Write(output);
        return screen.ToString();
    }

    /// <summary>Processes output from the program.</summary>
    public void Write(string output)
    {
        for (var i = 0; i < output.Length;)
        {
            if (output[i] == Escape)
            {
                i = Obey(output, i + 1);
                continue;
            }

            var rune = Rune.GetRuneAt(output, i);
            i += rune.Utf16SequenceLength;
            Put(rune);
        }
    }

    /// <summary>The screen's text, without trailing spaces or trailing empty rows.</summary>
    public override string ToString() => string.Join('\n', _rows.Select(Text)).TrimEnd('\n') + "\n";

    private void Put(Rune rune)
    {
        switch (rune.Value)
        {
            case '\r':
                _column = 0;
                return;
            case '\n':
                MoveTo(_row + 1, 0);
                return;
            case '\b':
                _column = Math.Max(0, _column - 1);
                return;
        }

        Assert.False(Rune.IsControl(rune), $"the control character {rune.Value:x2} reaches the terminal");
        var cells = $"{rune}".GetCellWidth();
        if (_column + cells > width)
        {
            MoveTo(_wraps ? _row + 1 : _row, _wraps ? 0 : width - cells);
        }

        var row = RowAt(_row);
        for (var i = 0; i < cells; i++)
        {
            row[_column++] = new Cell(i == 0 ? $"{rune}" : "", _style);
        }
    }

    private void MoveTo(int row, int column)
    {
        (_row, _column) = (Math.Max(0, row), Math.Clamp(column, 0, width));
        _top = Math.Max(_top, _row - height + 1);
    }

    private Cell[] RowAt(int row)
    {
        while (_rows.Count <= row)
        {
            _rows.Add([.. Enumerable.Repeat(Blank, width)]);
        }

        return _rows[row];
    }

    // Returns the position after the escape sequence.
    private int Obey(string output, int at)
    {
        if (output[at] != '[')
        {
            // Switching the keypad mode has no visible effect.
            Assert.Contains(output[at], "=>");
            return at + 1;
        }

        var end = at + 1;
        while (output[end] is (>= '0' and <= '9') or ';' or '?')
        {
            end++;
        }

        Obey(output[end], output[(at + 1)..end]);
        return end + 1;
    }

    private void Obey(char order, string values)
    {
        var numbers = values.TrimStart('?').Split(';')
            .Select(text => text.Length == 0 ? 0 : int.Parse(text, CultureInfo.InvariantCulture))
            .ToArray();
        var steps = Math.Max(1, numbers[0]);
        switch (order)
        {
            case 'H':
                MoveTo(_top + steps - 1, (numbers.Length > 1 ? Math.Max(1, numbers[1]) : 1) - 1);
                break;
            case 'A' or 'B':
                MoveTo(order == 'A' ? Math.Max(_top, _row - steps) : _row + steps, _column);
                break;
            case 'C' or 'D':
                MoveTo(_row, order == 'C' ? _column + steps : _column - steps);
                break;
            case 'G':
                MoveTo(_row, steps - 1);
                break;
            case 'K':
                Array.Fill(RowAt(_row), Blank, numbers[0] == 2 ? 0 : _column, width - (numbers[0] == 2 ? 0 : _column));
                break;
            case 'J':
                Clear(all: numbers[0] == 2);
                break;
            case 'm':
                SetStyle(values);
                break;
            case 'h' or 'l':
                Switch(values, isOn: order == 'h');
                break;
            default:
                Assert.Fail($"this terminal does not know ESC[{values}{order}");
                break;
        }
    }

    private void Clear(bool all)
    {
        if (!all)
        {
            Array.Fill(RowAt(_row), Blank, _column, width - _column);
        }

        var first = all ? _top : _row + 1;
        _rows.RemoveRange(Math.Min(first, _rows.Count), Math.Max(0, _rows.Count - first));
    }

    private void SetStyle(string codes)
    {
        foreach (var code in codes.Split(';'))
        {
            var name = Styles.FirstOrDefault(style => style.Code == code).Name ?? code;
            _style = code is "" or "0" ? "" : _style.Length == 0 ? name : $"{_style} {name}";
        }
    }

    private void Switch(string what, bool isOn)
    {
        switch (what)
        {
            case "?7":
                _wraps = isOn;
                break;
            case "?1049":
                (_rows, _otherScreen) = (_otherScreen, _rows);
                _top = Math.Max(0, _rows.Count - height);
                MoveTo(_rows.Count, 0);
                break;
        }
    }

    private static string Text(Cell[] row)
    {
        var text = new StringBuilder();
        var style = "";
        foreach (var cell in row)
        {
            if (cell.Style != style)
            {
                text.Append(style.Length > 0 ? "‹/›" : "").Append(cell.Style.Length > 0 ? $"‹{cell.Style}›" : "");
                style = cell.Style;
            }

            text.Append(cell.Text);
        }

        return text.Append(style.Length > 0 ? "‹/›" : "").ToString().TrimEnd(' ');
    }

    private readonly record struct Cell(string Text, string Style);
}
