namespace Quorate.Cli.Dev;

/// <summary>An input to <see cref="DevLoop"/>, which reacts only to these events and to its timer.</summary>
internal abstract record DevEvent
{
    private DevEvent()
    {
    }

    /// <summary>A key was pressed.</summary>
    public sealed record Key(ConsoleKeyInfo Pressed) : DevEvent;

    /// <summary>A node wrote a line.</summary>
    public sealed record Line(string Node, string Text) : DevEvent;

    /// <summary>A node's process has ended.</summary>
    public sealed record Exited(DevNode Node, int Pid, int ExitCode) : DevEvent;

    /// <summary>The dashboard sent one of the <see cref="DevControls.Verbs"/>.</summary>
    public sealed record Control(string Verb, string Node, TaskCompletionSource<ControlResult> Result) : DevEvent;

    /// <summary>A shutdown was requested.</summary>
    public sealed record Stop : DevEvent;
}
