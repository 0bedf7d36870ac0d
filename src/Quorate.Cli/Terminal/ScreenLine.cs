namespace Quorate.Cli.Terminal;

/// <summary>How a line is shown.</summary>
internal enum LineStyle
{
    Plain,
    Bold,
    Dim,
    Good,
    Bad,
    Keyword,
    Literal,
}

/// <summary>One line of the screen, before it is cut to the terminal's width.</summary>
internal readonly record struct ScreenLine(string Text, LineStyle Style = LineStyle.Plain)
{
    private const string Reset = "\u001b[0m";

    /// <summary>The text with ANSI color codes, or plain if color is off.</summary>
    public string Painted(bool withColor) => withColor && Style != LineStyle.Plain ? $"{Code}{Text}{Reset}" : Text;

    private string Code => Style switch
    {
        LineStyle.Bold => "\u001b[1m",
        LineStyle.Dim => "\u001b[2m",
        LineStyle.Good => "\u001b[32m",
        LineStyle.Bad => "\u001b[31m",
        LineStyle.Keyword => "\u001b[36m",
        LineStyle.Literal => "\u001b[33m",
        _ => "",
    };
}
