using Quorate.Cli.Errors;
using Quorate.Cli.Shell;

namespace Quorate.Cli.Tests.Repl;

public sealed class ReplParserTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("  ;; ", "")]
    [InlineData("  # kvput 1 2", "")]
    [InlineData("kvput 12  34", "kvput|12|34")]
    [InlineData("kvput 12 34;kvget 12 ; ", "kvput|12|34/kvget|12")]
    [InlineData("kvput \"a; b\" \"\"", "kvput|a; b|")]
    [InlineData("kvput \"a\\\"b\\\\\" #", "kvput|a\"b\\|#")]
    public void A_line_splits_into_commands_and_words(string line, string expected) => Assert.Equal(
        expected,
        string.Join('/', ReplParser.Parse(line).Select(words => string.Join('|', words.Select(word => word.Text)))));

    [Fact]
    public void A_parsed_word_records_whether_it_was_quoted() =>
        Assert.Equal(new ReplWord("\"12\"", "12"), ReplParser.Parse("kvget \"12\"")[0][1]);

    [Theory]
    [InlineData("kvget \"abc", "\"abc has no closing quote")]
    [InlineData("kvget \"abc\\\"", "has no closing quote")]
    [InlineData("kvget \"a\"b", "missing space after \"a\"")]
    [InlineData("kvget \"a\\q\"", "'\\q' is not a valid escape")]
    [InlineData("kvget \"\\x1\"", "'\\x' is not a valid escape")]
    public void Syntax_errors_are_reported(string line, string expected) => Assert.Contains(
        expected, Assert.Throws<CommandException>(() => ReplParser.Parse(line)).Message, StringComparison.Ordinal);
}
