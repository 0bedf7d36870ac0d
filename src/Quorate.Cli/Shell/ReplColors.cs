using Quorate.Cli.Terminal;

namespace Quorate.Cli.Shell;

/// <summary>Syntax colours for a line that is being typed, and so may be unfinished.</summary>
internal sealed class ReplColors(ReplCommands commands)
{
    /// <summary>A style for each character.</summary>
    public LineStyle[] Of(string line)
    {
        var styles = new LineStyle[line.Length];
        Array.Fill(styles, ReplParser.IsComment(line) ? LineStyle.Dim : LineStyle.Plain);
        var isCommand = true;
        foreach (var range in ReplParser.Tokens(line))
        {
            var word = line[range];
            styles.AsSpan(range).Fill(word switch
            {
                ";" => LineStyle.Plain,
                _ when isCommand => OfCommand(word, isFinished: range.End.Value < line.Length),
                ['"' or '\'', ..] => LineStyle.Literal,
                ['-', not (>= '0' and <= '9'), ..] => LineStyle.Dim,
                _ => LineStyle.Plain,
            });
            isCommand = word == ";";
        }

        return styles;
    }

    // An unfinished word is not coloured as an error while it is the prefix of some command name.
    private LineStyle OfCommand(string word, bool isFinished) =>
        commands.TryFind(word) is not null ? LineStyle.Keyword
        : !isFinished && commands.Names.Any(name => name.StartsWith(word, StringComparison.OrdinalIgnoreCase))
            ? LineStyle.Plain
        : LineStyle.Bad;
}
