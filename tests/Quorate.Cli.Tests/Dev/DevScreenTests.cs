using Quorate.Cli.Dev;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Tests.Dev;

public sealed class DevScreenTests
{
    [Fact]
    public void Node_table_is_drawn_above_the_input_line()
    {
        var frame = DevScreen.Compose(View(), width: 80, height: 16);

        Assert.Equal(
            [
                "quorate dev: n1 leads in term 2",
                "",
                "  name   pid  clients         role       term  commit  applied  lag",
                "  n1    4711  127.0.0.1:2379  leader        2      42       42    0",
                "  n2       -  127.0.0.1:3379  ended (0)     -       -        -    -",
                "",
                "    curl",
                "",
                "one",
                "two",
                "", "", "", "",
                "> kill n2",
                "kill/start NODE | pause/resume NODE | isolate/reconnect NODE | status | quit",
            ],
            frame.Lines.Select(line => line.Text));
        Assert.Equal((14, 6), (frame.CursorRow, frame.CursorColumn));
        Assert.Equal(LineStyle.Good, frame.Lines[3].Style);
        Assert.Equal(LineStyle.Bad, frame.Lines[4].Style);
    }

    [Fact]
    public void A_small_window_still_shows_the_newest_message()
    {
        var frame = DevScreen.Compose(View(), width: 80, height: 11);

        Assert.Equal("two", frame.Lines[8].Text);
        Assert.Equal("> kill n2", frame.Lines[9].Text);
    }

    [Fact]
    public void Screen_layout_fits_every_window_size()
    {
        for (var height = 1; height < 30; height++)
        {
            for (var width = 1; width < 90; width += 8)
            {
                var frame = DevScreen.Compose(View(), width, height);

                Assert.Equal(height, frame.Lines.Count);
                Assert.All(frame.Lines, line => Assert.True(line.Text.Length <= width));
                Assert.InRange(frame.CursorRow, 0, height - 1);
                Assert.InRange(frame.CursorColumn, 0, width - 1);
            }
        }
    }

    [Fact]
    public void The_last_character_of_a_full_line_is_not_erased()
    {
        var output = new StringWriter { NewLine = "\n" };
        using var painter = new TerminalPainter(new CliContext
        {
            Out = output,
            Error = TextWriter.Null,
            RawOut = Stream.Null,
            RawIn = Stream.Null,
            OutputIsTerminal = true,
            IsInteractive = true,
            Environment = _ => null,
            WindowSize = () => (7, 16),
        });

        painter.Paint(View());

        Assert.Contains("quorate\u001b[2;1H", $"{output}");
        Assert.Contains("one\u001b[K", $"{output}");
    }

    private static DevView View() => new(
        "quorate dev: n1 leads in term 2",
        [
            new DevRow("n1", "127.0.0.1:2379", 4711, "leader", "2", "42", "42", "0"),
            new DevRow("n2", "127.0.0.1:3379", null, "ended (0)", "-", "-", "-", "-"),
        ],
        ["curl"],
        [new ScreenLine("one"), new ScreenLine("two")],
        "kill n2",
        InputCursor: 4);
}
