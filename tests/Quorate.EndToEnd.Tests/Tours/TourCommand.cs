namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>One command of a tour.</summary>
/// <param name="Line">Its first line in the page, from 1.</param>
/// <param name="Text">The shell input, including continuation lines and here-documents.</param>
/// <param name="Answer">The expected output without trailing newlines; null if it is not checked.</param>
internal sealed record TourCommand(int Line, string Text, string? Answer)
{
    /// <summary>
    /// A wildcard in a window's expected output: any text within a line or, alone, zero or more lines.
    /// </summary>
    public const string Left = "...";

    /// <summary>The window at whose prompt the command is typed, or null for the page's own shell.</summary>
    public string? Window { get; init; }

    /// <summary>Whether this command starts the window's interactive program.</summary>
    public bool OpensWindow { get; init; }
}
