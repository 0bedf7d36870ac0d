using Quorate.Cli.Parsing;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests;

/// <summary>Parsing and formatting of durations, endpoints and other short texts.</summary>
public sealed class WordTests
{
    [Theory]
    [InlineData("5s", 5_000)]
    [InlineData("250ms", 250)]
    [InlineData("1.5s", 1_500)]
    [InlineData("2m", 120_000)]
    [InlineData("1h", 3_600_000)]
    [InlineData("3", 3_000)]
    [InlineData("0.5\r", 500)]
    [InlineData("1m30s", 90_000)]
    [InlineData("7d", 604_800_000)]
    [InlineData("0s", 0)]
    public void Duration_unit_is_optional_and_defaults_to_seconds(string text, int milliseconds)
    {
        Assert.True(Duration.TryParse(text, out var duration));

        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), duration);
    }

    [Theory]
    [InlineData("")]
    [InlineData("s")]
    [InlineData("-1s")]
    [InlineData("1e9s")]
    [InlineData("8d")]
    [InlineData("NaN")]
    public void Invalid_duration_is_rejected(string text) => Assert.False(Duration.TryParse(text, out _));

    [Theory]
    [InlineData("127.0.0.1:2379", "127.0.0.1:2379")]
    [InlineData("http://127.0.0.1:22379/", "127.0.0.1:22379")]
    [InlineData("localhost", "localhost:2379")]
    [InlineData("localhost:80", "localhost:80")]
    [InlineData("[::1]:2379", "[::1]:2379")]
    [InlineData(" a:1 , b:2 ", "a:1 b:2")]
    public void Endpoint_list_is_parsed_into_hosts_and_ports(string text, string expected)
    {
        Assert.True(Client.EndpointList.TryParse(text, out var endpoints, out _));

        Assert.Equal(expected, string.Join(' ', endpoints));
    }

    [Theory]
    [InlineData("status", "status", 0)]
    [InlineData("stauts", "status", 1)]
    [InlineData("statu", "status", 1)]
    [InlineData("", "abc", 3)]
    [InlineData("abc", "xyz", 3)]
    public void Edit_distance_counts_typos(string left, string right, int slips) =>
        Assert.Equal(slips, Suggestion.Distance(left, right));

    [Fact]
    public void Long_text_is_cut_between_words() => Assert.EndsWith(
        " 8e9e05c52164694d ...", TablePrinter.Printable(string.Join(' ', Enumerable.Repeat("8e9e05c52164694d", 100))));

    [Fact]
    public void No_suggestion_is_made_without_a_close_match() =>
        Assert.Null(Suggestion.For("frobnicate", ["put", "get"]));

    [Fact]
    public void Control_characters_are_escaped()
    {
        Assert.Equal("a\\x1b[2Jb", TablePrinter.Printable("a\u001b[2Jb"));
    }
}
