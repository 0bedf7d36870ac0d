namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>One command on a tutorial page in docs/tours.</summary>
/// <param name="Line">Its first line in the page, from 1.</param>
/// <param name="Text">The shell input, including continuation lines and here-documents.</param>
/// <param name="Answer">The expected output without trailing newlines; null if it is not checked.</param>
internal sealed record TourCommand(int Line, string Text, string? Answer)
{
    /// <summary>
    /// A wildcard in an interactive program's expected output. It matches any text within a line or, on a line of its
    /// own, zero or more lines.
    /// </summary>
    public const string Left = "...";

    /// <summary>The terminal window in which the command is typed, or null for the page's main shell.</summary>
    public string? Window { get; init; }

    /// <summary>Whether this command starts the window's interactive program.</summary>
    public bool OpensWindow { get; init; }
}
