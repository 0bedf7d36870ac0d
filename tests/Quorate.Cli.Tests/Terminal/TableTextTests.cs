using FsCheck;
using FsCheck.Fluent;
using Quorate.Cli.Terminal;
using Spectre.Console;
using TableColumn = Quorate.Cli.Terminal.TableColumn;

namespace Quorate.Cli.Tests.Terminal;

/// <summary>Which columns a table shows at each width. Cells are never wrapped.</summary>
public sealed class TableTextTests
{
    private static readonly TableColumn[] Columns =
        [new("name"), new("address"), new("lag", 2) { IsNumber = true }, new("state", 1)];

    private static readonly string[][] Rows =
        [["n1", "127.0.0.1:2380", "0", "voter"], ["n2", "127.0.0.1:22380", "1024", "learner"]];

    [Theory]
    [InlineData(80, "name address lag state")]
    [InlineData(36, "name address lag state")]
    [InlineData(35, "name address state")]
    [InlineData(30, "name address state")]
    [InlineData(29, "name address")]
    [InlineData(1, "name address")]
    public void Narrow_table_drops_its_least_important_columns_first(int width, string titles)
    {
        var lines = TableText.Lay(Columns, Rows, width);

        Assert.Equal(titles, string.Join(' ', lines[0].Split(' ', StringSplitOptions.RemoveEmptyEntries)));
        Assert.All(lines.Skip(1).Zip(Rows), pair => Assert.Contains(pair.Second[1], pair.First));
    }

    [Fact]
    public void Numbers_are_right_aligned_and_lines_have_no_trailing_spaces()
    {
        Assert.Equal(
            [
                "name  address           lag  state",
                "n1    127.0.0.1:2380      0  voter",
                "n2    127.0.0.1:22380  1024  learner",
            ],
            TableText.Lay(Columns, Rows, int.MaxValue));
    }

    [Fact]
    public void Wide_characters_count_by_their_display_width()
    {
        TableColumn[] columns = [new("key"), new("value")];

        Assert.Equal(["key   value", "日本  1", "abc   2"], TableText.Lay(columns, [["日本", "1"], ["abc", "2"]], 80));
    }

    [Theory]
    [InlineData("a long value that goes on and on", 30, "a long value that g...")]
    [InlineData("日本語日本語日本語日本語日本語日本語", 30, "日本語日本語日本語...")]
    [InlineData("short", 30, "short")]
    [InlineData("a long value that goes on and on", 10, "a long va...")]
    public void Only_truncatable_columns_are_truncated(string value, int width, string shown)
    {
        TableColumn[] columns = [new("key"), new("value") { MayBeCut = true }];

        Assert.Equal($"foobar  {shown}", TableText.Lay(columns, [["foobar", value]], width)[1]);
    }

    [Theory]
    [InlineData(40, "key value version", "a http://10.0.0.1:2379/ab 3")]
    [InlineData(30, "key value", "a http://10.0.0.1:2379/ab")]
    [InlineData(27, "key value version", "a http://10.... 3")]
    public void Optional_columns_are_dropped_before_a_cell_is_truncated(int width, string titles, string cells)
    {
        TableColumn[] columns = [new("key"), new("value") { MayBeCut = true }, new("version", 1)];

        var lines = TableText.Lay(columns, [["a", "http://10.0.0.1:2379/ab", "3"]], width);

        Assert.Equal([titles, cells], lines.Select(line =>
            string.Join(' ', line.Split(' ', StringSplitOptions.RemoveEmptyEntries))));
    }

    [Fact]
    public void No_line_is_wider_than_the_terminal_if_the_required_columns_fit()
    {
        var cells = Gen.Elements("", "n1", "127.0.0.1:2379", "日本", "a value of some length", "😀");
        Prop.ForAll(
            cells.ArrayOf(4).ListOf().ToArbitrary(),
            Gen.Choose(1, 120).ToArbitrary(),
            (rows, width) =>
            {
                var lines = TableText.Lay(Columns, [.. rows], width);
                var needed = TableText.Lay(Columns, [.. rows], 1).Max(line => line.GetCellWidth());
                return lines.All(line => line.GetCellWidth() <= Math.Max(width, needed));
            }).QuickCheckThrowOnFailure();
    }
}
