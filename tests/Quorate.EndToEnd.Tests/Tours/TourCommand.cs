namespace Quorate.EndToEnd.Tests.Tours;

/// <summary>One command of a tour.</summary>
/// <param name="Line">Its first line in the page, from 1.</param>
/// <param name="Text">What the shell is given; several lines where it goes on or has a document of its own.</param>
/// <param name="Answer">What it must print, without line ends at its end; null where nothing is promised.</param>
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
