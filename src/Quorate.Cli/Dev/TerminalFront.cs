using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Dev;

/// <summary>Draws a live table of the nodes, and the input line below it.</summary>
internal sealed class TerminalFront : IDevFront
{
    private const int MessagesMax = 500;
    private const string Quit = "quit";
    private readonly TerminalPainter _painter;
    private readonly LineEditor _editor = new();
    private readonly List<ScreenLine> _messages = [];
    private readonly IReadOnlyList<string> _linesToTry;
    private readonly string _dashboardUrl;

    public TerminalFront(CliContext context, IReadOnlyList<string> linesToTry, string dashboardUrl, DevEvents events)
    {
        (_linesToTry, _dashboardUrl) = (linesToTry, dashboardUrl);
        _painter = new TerminalPainter(context);
        KeyReader.Start(
            context.ReadKey,
            key => events.Post(new DevEvent.Key(key)),
            end: () => events.Post(new DevEvent.Stop()));
    }

    public void PrintLine(ScreenLine line)
    {
        _messages.Add(line);
        _messages.RemoveRange(0, Math.Max(0, _messages.Count - MessagesMax));
    }

    public void Show(DevSnapshot snapshot) => _painter.Paint(
        new DevView(snapshot.Title, snapshot.Rows, _linesToTry, _messages, _editor.Text, _editor.Cursor)
        {
            DashboardUrl = _dashboardUrl,
        });

    public string? Press(ConsoleKeyInfo key)
    {
        if (key is { Key: ConsoleKey.L, Modifiers: ConsoleModifiers.Control })
        {
            _painter.Forget();
            return null;
        }

        return _editor.Press(key) switch
        {
            EditResult.Entered => _editor.TakeLine(),
            EditResult.Quit or EditResult.Interrupted => Quit,
            _ => null,
        };
    }

    public void Dispose()
    {
        _painter.Dispose();
        Console.TreatControlCAsInput = false;
    }
}
