using Quorate.Cli.Serve.Supervised;

namespace Quorate.Cli.Dev;

/// <summary>The result of a command for a node.</summary>
/// <param name="Message">The line for the terminal, or why nothing was done.</param>
/// <param name="Event">The entry for the dashboard's timeline; null if nothing was done.</param>
internal sealed record ControlResult(string Message, TracedEvent? Event = null);

/// <summary>
/// Node commands, such as pause, shared by the terminal and the dashboard. Only <see cref="DevLoop"/> runs them.
/// </summary>
internal static class DevControls
{
    public static IReadOnlyList<string> Verbs { get; } = ["kill", "start", "pause", "resume", "isolate", "reconnect"];

    /// <summary>Runs one of the <see cref="Verbs"/>.</summary>
    public static ControlResult Apply(string verb, DevNode node)
    {
        var name = node.Plan.Name;
        return (verb, node.Process) switch
        {
            ("start", { Pid: { } pid }) => new($"{name} is already running (pid {pid})"),
            ("start", _) => Start(node, name),
            (_, { Pid: null }) => new($"{name} is not running"),
            ("kill", _) => Kill(node, name),
            ("pause", _) when OperatingSystem.IsWindows() => new("pause is not supported on Windows; use isolate"),
            ("pause", { Paused: true }) => new($"{name} is already paused"),

            // During startup, a node asks the kernel to kill it when `quorate dev` exits. A node that is paused before
            // that point could outlive `quorate dev` and stay paused forever.
            ("pause", { Started: false }) => new($"{name} is still starting; try again in a moment"),
            ("pause", _) => Pause(node, name),
            ("resume", { Paused: false }) => new($"{name} is not paused"),
            ("resume", _) => Resume(node, name),
            ("isolate", { Isolated: true }) => new($"{name} is already isolated"),
            ("isolate", _) => Isolate(node, name),
            ("reconnect", { Isolated: false }) => new($"{name} is not isolated"),
            ("reconnect", _) => Reconnect(node, name),
            _ => throw new ArgumentOutOfRangeException(nameof(verb)),
        };
    }

    private static ControlResult Kill(DevNode node, string name)
    {
        node.Kill();
        return new(
            $"{name} (pid {node.Pid}) killed; `start {name}` restarts it",
            new("fault", $"{name} is killed.", "Its process ends at once. Its term, vote and log are on disk."));
    }

    private static ControlResult Start(DevNode node, string name)
    {
        node.Start();
        return new(
            $"{name} started (pid {node.Pid})",
            new("recovery", $"{name} is started.", "It reads its term, vote and log from disk, and is a follower."));
    }

    private static ControlResult Pause(DevNode node, string name)
    {
        node.SetPaused(isPaused: true);
        return new(
            $"{name} paused; `resume {name}` continues it",
            new(
                "fault", $"{name} is paused.",
                "Its process is frozen, as in a long garbage collection. The other nodes notice only its silence."));
    }

    private static ControlResult Resume(DevNode node, string name)
    {
        node.SetPaused(isPaused: false);
        return new(
            $"{name} resumed",
            new(
                "recovery", $"{name} is resumed.",
                "It continues with what it knew before the pause, until a message shows it a newer term or entry."));
    }

    private static ControlResult Isolate(DevNode node, string name)
    {
        node.SetIsolated(isIsolated: true);
        return new(
            $"{name} isolated from its peers; `reconnect {name}` restores the network",
            new(
                "fault", $"{name} is isolated.",
                "It keeps running and clients can reach it, but all messages to and from the other nodes are lost."));
    }

    private static ControlResult Reconnect(DevNode node, string name)
    {
        node.SetIsolated(isIsolated: false);
        return new(
            $"{name} reconnected",
            new("recovery", $"{name} is reconnected.", "The leader will send it the entries that it has missed."));
    }
}
