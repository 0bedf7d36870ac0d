using System.Text;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Terminal;

/// <summary>A whole screen: one line for each row of the terminal, and the cursor.</summary>
internal sealed record ScreenFrame(IReadOnlyList<ScreenLine> Lines, int CursorRow, int CursorColumn);

/// <summary>
/// Switches the terminal to the alternate screen, without line wrapping, until it is disposed. It redraws only the
/// lines that changed between frames.
/// </summary>
internal sealed class TerminalPainter : IDisposable
{
    private const string Enter = "\u001b[?1049h\u001b[?7l\u001b[2J";
    private const string Leave = "\u001b[?7h\u001b[?1049l\u001b[?25h";
    private const string EraseRest = "\u001b[K";
    private readonly CliContext _context;
    private ScreenLine[] _shown = [];
    private (int Columns, int Rows) _size;

    public TerminalPainter(CliContext context)
    {
        _context = context;
        Write(Enter);
    }

    /// <summary>Draws a frame that is composed for the terminal's current width and height.</summary>
    public void Paint(Func<int, int, ScreenFrame> compose)
    {
        var size = _context.WindowSize();
        if (size != _size)
        {
            _size = size;
            Forget();
        }

        var frame = compose(size.Columns, size.Rows);
        var text = new StringBuilder();
        for (var row = 0; row < frame.Lines.Count; row++)
        {
            var line = frame.Lines[row];
            if (row >= _shown.Length || _shown[row] != line)
            {
                // Erase the rest of the row only if the text does not fill it. In a full row the cursor stays on the
                // last character, which would be erased.
                text.Append(At(row, 0)).Append(line.Painted(_context.HasColor))
                    .Append(line.Text.Length < _size.Columns ? EraseRest : "");
            }
        }

        text.Append(At(frame.CursorRow, frame.CursorColumn));
        _shown = [.. frame.Lines];
        Write($"{text}");
    }

    /// <summary>Forces a full redraw, for example after something else has written to the terminal.</summary>
    public void Forget()
    {
        _shown = [];
        Write("\u001b[2J");
    }

    public void Dispose() => Write(Leave);

    private void Write(string text)
    {
        _context.Out.Write(text);
        _context.Out.Flush();
    }

    private static string At(int row, int column) => $"\u001b[{row + 1};{column + 1}H";
}
