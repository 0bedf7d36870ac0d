using Quorate.Cli.Platform;
using Quorate.Cli.Shell;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Repl;

public sealed class LinePainterTests
{
    private readonly StringWriter _output = new() { NewLine = "\n" };
    private readonly LinePainter _painter;

    public LinePainterTests() => _painter = new LinePainter(new CliContext
    {
        Out = _output,
        Error = TextWriter.Null,
        RawOut = Stream.Null,
        RawIn = Stream.Null,
        OutputIsTerminal = true,
        IsInteractive = true,
        Environment = name => name == "TERM" ? "xterm" : null,
        WindowSize = () => (20, 24),
    });

    [Fact]
    public void Repainting_with_a_shorter_line_erases_the_previous_text()
    {
        _painter.Paint("> ", "kvput", 5);
        _painter.Paint("> ", "kv", 2);

        Assert.Equal("‹bold›> ‹/›kv\n", TerminalScreen.Of($"{_output}", 20));
    }

    [Fact]
    public void Other_output_appears_above_the_input_line()
    {
        _painter.WriteAbove(_output, "before\n");
        _painter.Paint("> ", "kvp", 3);
        _painter.WriteAbove(_output, "a warning\n");
        _painter.Leave("> ", "kvput");
        _painter.WriteAbove(_output, "behind\n");

        Assert.Equal(
            "before\na warning\n‹bold›> ‹/›kvput\nbehind\n", TerminalScreen.Of($"{_output}", 20));
    }

    [Fact]
    public void A_long_line_is_shown_in_full_once_it_is_entered()
    {
        var text = new string('x', 30);
        _painter.Paint("> ", text, text.Length);
        _painter.Leave("> ", text);

        Assert.Equal(
            $"‹bold›> ‹/›{new string('x', 18)}\n{new string('x', 12)}\n", TerminalScreen.Of($"{_output}", 20));
    }

    [Theory]
    [InlineData("", 0, "", 0)]
    [InlineData("012345678", 9, "012345678", 9)]
    [InlineData("0123456789", 10, "123456789", 9)]
    [InlineData("0123456789abcdef", 16, "789abcdef", 9)]
    [InlineData("0123456789abcdef", 8, "23456789a", 6)]
    [InlineData("0123456789abcdef", 0, "012345678", 0)]
    [InlineData("日本語日本語", 6, "語日本語", 8)]
    public void A_long_line_shows_the_part_around_the_cursor(string text, int cursor, string seen, int column)
    {
        var window = LinePainter.Window(text, cursor, space: 10);

        Assert.Equal((seen, column), (text[window.Seen], window.Column));
    }
}
