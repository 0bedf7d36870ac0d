using Quorate.Cli.Terminal;

namespace Quorate.Cli.Dev;

/// <summary>
/// Lays out the screen of <c>quorate dev</c>: the table of nodes, then messages, then the input line. It does no I/O.
/// </summary>
internal static class DevScreen
{
    private const string Prompt = "> ";
    private const string Commands =
        "kill/start NODE | pause/resume NODE | isolate/reconnect NODE | status | quit";
    private const string Margin = "  ";

    // The indent of wrapped lines, as wide as the node name that prefixes a log line.
    private const string Hanging = "     ";

    private static readonly TableColumn[] Columns =
    [
        new("name"), new("pid", 3) { IsNumber = true }, new("clients", 1), new("role"),
        new("term", 2) { IsNumber = true }, new("commit", 5) { IsNumber = true }, new("applied", 6) { IsNumber = true },
        new("lag", 4) { IsNumber = true },
    ];

    public static void Paint(this TerminalPainter painter, DevView view) =>
        painter.Paint((width, height) => Compose(view, width, height));

    public static ScreenFrame Compose(DevView view, int width, int height)
    {
        ScreenLine[] foot =
        [
            new(Prompt + view.Input),
            new(Commands, LineStyle.Dim),
        ];
        var head = Head(view, width);

        // If the window has too few lines, drop the messages first, then the last lines of the header. The input line
        // always stays.
        var space = Math.Max(0, height - foot.Length);
        var above = head.Take(space).ToList();
        var left = space - above.Count;
        above.AddRange(view.Messages.TakeLast(left).SelectMany(line => Wrap(line, width)).TakeLast(left));
        above.AddRange(Enumerable.Repeat(new ScreenLine(""), space - above.Count));
        ScreenLine[] all = [.. above, .. foot];
        ScreenLine[] visible =
        [
            .. all.TakeLast(Math.Max(1, height)).Select(line => line with { Text = Cut(line.Text, width) }),
        ];
        var column = Math.Min(Prompt.Length + view.InputCursor, Math.Max(0, width - 1));
        return new ScreenFrame(visible, Math.Max(0, visible.Length - foot.Length), column);
    }

    private static List<ScreenLine> Head(DevView view, int width)
    {
        var lines = new List<ScreenLine> { new(view.Title, LineStyle.Bold), new("") };
        lines.AddRange(Table(view.Rows, width));
        lines.Add(new ScreenLine(""));
        if (view.DashboardUrl is { } url)
        {
            lines.Add(new ScreenLine(Margin + DevText.Dashboard(url), LineStyle.Keyword));
            lines.Add(new ScreenLine(Margin + DevText.TryElsewhere));
        }

        lines.AddRange(view.LinesToTry.Select(line => new ScreenLine($"{Margin}{Margin}{line}")));
        lines.Add(new ScreenLine(""));
        return lines;
    }

    private static IEnumerable<ScreenLine> Table(IReadOnlyList<DevRow> rows, int width)
    {
        var lines = TableText.Lay(Columns, [.. rows.Select(Cells)], width - Margin.Length);
        var styles = rows.Select(StyleOf).Prepend(LineStyle.Bold);
        return lines.Zip(styles, (line, style) => new ScreenLine($"{Margin}{line}", style));
    }

    private static string[] Cells(DevRow row) =>
    [
        row.Name, row.Pid?.ToString() ?? "-", row.Clients, row.Role, row.Term, row.Commit, row.Applied, row.Lag,
    ];

    private static LineStyle StyleOf(DevRow row) => row switch
    {
        { Pid: null } or { Role: DevRow.NoResponse or DevRow.Paused } => LineStyle.Bad,
        _ when row.Role.EndsWith(DevRow.IsolatedSuffix, StringComparison.Ordinal) => LineStyle.Bad,
        { Role: "leader" } => LineStyle.Good,
        _ => LineStyle.Plain,
    };

    // Wraps between words, so that addresses and ids stay whole. A word that is longer than a line is truncated.
    private static IEnumerable<ScreenLine> Wrap(ScreenLine line, int width)
    {
        var rest = line.Text;
        while (rest.Length > width && rest.LastIndexOf(' ', width) is var blank && blank > Hanging.Length)
        {
            yield return line with { Text = rest[..blank] };
            rest = Hanging + rest[(blank + 1)..];
        }

        yield return line with { Text = rest };
    }

    private static string Cut(string text, int width) => text.Length <= width ? text : text[..Math.Max(0, width)];
}
