using Quorate.Cli.Terminal;

namespace Quorate.Cli.Dev;

/// <summary>The user interface of <c>quorate dev</c>: a live screen or plain lines.</summary>
internal interface IDevFront : IDisposable
{
    /// <summary>Prints a message.</summary>
    void PrintLine(ScreenLine line);

    /// <summary>Displays the cluster's current state.</summary>
    void Show(DevSnapshot snapshot);

    /// <summary>Handles a key press. Returns the line if the key completed one, and otherwise null.</summary>
    string? Press(ConsoleKeyInfo key);
}

/// <summary>The cluster's current state, for display.</summary>
internal sealed record DevSnapshot(string Title, IReadOnlyList<DevRow> Rows);
