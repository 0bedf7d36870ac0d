using Quorate.Cli.Terminal;

namespace Quorate.Cli.Tests.Terminal;

public sealed class LineEditorTests
{
    private readonly LineEditor _editor = new();

    [Fact]
    public void Typed_characters_form_the_line()
    {
        Type("kill n2");

        Assert.Equal(EditResult.Entered, Press(ConsoleKey.Enter));

        Assert.Equal("kill n2", _editor.TakeLine());
        Assert.Equal(("", 0), (_editor.Text, _editor.Cursor));
    }

    [Fact]
    public void Text_is_inserted_and_deleted_at_the_cursor()
    {
        Type("kll n2x");
        Press(ConsoleKey.Backspace);
        Press(ConsoleKey.Home);
        Press(ConsoleKey.RightArrow);
        Type("i");
        Press(ConsoleKey.End);
        Press(ConsoleKey.LeftArrow);
        Press(ConsoleKey.Delete);
        Type("3");

        Assert.Equal("kill n3", _editor.Text);
    }

    [Fact]
    public void Editing_an_empty_line_is_safe_and_long_input_is_truncated()
    {
        Press(ConsoleKey.Backspace);
        Press(ConsoleKey.Delete);
        Press(ConsoleKey.LeftArrow);
        Press(ConsoleKey.RightArrow);
        Press(ConsoleKey.UpArrow);
        Assert.False(_editor.IsCut);
        Type(new string('x', 1000));

        Assert.Equal((200, true), (_editor.Text.Length, _editor.IsCut));
        _editor.TakeLine();
        Assert.False(_editor.IsCut);
    }

    [Fact]
    public void Up_and_down_navigate_the_history()
    {
        foreach (var line in new[] { "status", "kill n1", "kill n1" })
        {
            Type(line);
            _editor.TakeLine();
        }

        Type("sta");
        Press(ConsoleKey.UpArrow);
        Press(ConsoleKey.UpArrow);
        Assert.Equal("status", _editor.Text);
        Press(ConsoleKey.DownArrow);
        Assert.Equal("kill n1", _editor.Text);
        Press(ConsoleKey.DownArrow);
        Assert.Equal("sta", _editor.Text);
    }

    [Fact]
    public void Loaded_history_precedes_new_lines()
    {
        var editor = new LineEditor(["old", "older than this"]);
        editor.Press(KeyOf(ConsoleKey.UpArrow));
        editor.Press(KeyOf(ConsoleKey.UpArrow));

        Assert.Equal("old", editor.Text);
    }

    [Fact]
    public void Control_c_cancels_and_control_d_quits_on_an_empty_line()
    {
        Assert.Equal(EditResult.Quit, Control(ConsoleKey.D));
        Type("xy");
        Press(ConsoleKey.Home);
        Assert.Equal(EditResult.Editing, Control(ConsoleKey.D));
        Assert.Equal("y", _editor.Text);
        Assert.Equal(EditResult.Interrupted, Control(ConsoleKey.C));
    }

    [Theory]
    [InlineData(ConsoleKey.U, " n2")]
    [InlineData(ConsoleKey.K, "kill n1")]
    [InlineData(ConsoleKey.W, "kill  n2")]
    public void Cut_text_can_be_pasted(ConsoleKey cut, string left)
    {
        Type("kill n1 n2");
        for (var i = 0; i < 3; i++)
        {
            Press(ConsoleKey.LeftArrow);
        }

        Control(cut);
        Assert.Equal(left, _editor.Text);
        Control(ConsoleKey.Y);

        Assert.Equal("kill n1 n2", _editor.Text);
    }

    [Theory]
    [InlineData(ConsoleKey.LeftArrow, ConsoleKey.LeftArrow, "a _b c")]
    [InlineData(ConsoleKey.LeftArrow, ConsoleKey.RightArrow, "a b c_")]
    public void Cursor_moves_by_words(ConsoleKey first, ConsoleKey second, string expected)
    {
        Type("a b c");
        Control(first);
        Control(second);
        Type("_");

        Assert.Equal(expected, _editor.Text);
    }

    [Fact]
    public void A_grapheme_cluster_is_edited_as_one_character()
    {
        Type("a👍é");
        Press(ConsoleKey.LeftArrow);
        Press(ConsoleKey.Backspace);

        Assert.Equal("aé", _editor.Text);
        Press(ConsoleKey.Delete);
        Assert.Equal("a", _editor.Text);
    }

    [Theory]
    [InlineData("kvp", "kvput ", "kvput")]
    [InlineData("kv", "kv", "kvget", "kvput")]
    [InlineData("k", "kv", "kvget", "kvput")]
    [InlineData("help kvp", "help kvput ", "kvput")]
    [InlineData("x", "x")]
    public void A_word_is_completed_to_the_common_prefix(string typed, string expected, params string[] candidates)
    {
        Type(typed);
        Assert.Equal(EditResult.Completing, Press(ConsoleKey.Tab));

        Assert.Equal(typed != expected, _editor.TryComplete(candidates));

        Assert.Equal(expected, _editor.Text);
    }

    [Fact]
    public void Completion_does_not_add_a_second_space()
    {
        Type("kvp 12");
        for (var i = 0; i < 3; i++)
        {
            Press(ConsoleKey.LeftArrow);
        }

        Assert.True(_editor.TryComplete(["kvput"]));

        Assert.Equal(("kvput 12", 6), (_editor.Text, _editor.Cursor));
    }

    private EditResult Press(ConsoleKey key) => _editor.Press(KeyOf(key));

    private EditResult Control(ConsoleKey key) =>
        _editor.Press(new ConsoleKeyInfo('\0', key, shift: false, alt: false, control: true));

    private void Type(string text)
    {
        foreach (var c in text)
        {
            _editor.Press(new ConsoleKeyInfo(c, ConsoleKey.NoName, shift: false, alt: false, control: false));
        }
    }

    private static ConsoleKeyInfo KeyOf(ConsoleKey key) =>
        new('\0', key, shift: false, alt: false, control: false);
}
