using System.Diagnostics;
using Quorate.Cli.Dev.Dashboard;
using Quorate.Cli.Errors;
using Quorate.Cli.Serve.Supervised;
using Quorate.Cli.Terminal;

namespace Quorate.Cli.Dev;

/// <summary>
/// The main loop, on the thread that started the nodes. It runs commands, and stops all nodes on exit.
/// </summary>
internal sealed class DevLoop(
    DevPlan plan, IReadOnlyList<DevNode> nodes, DevEvents events, IDevFront front, DevDashboard dashboard)
{
    private const string StartupError = "quorate serve: ";
    private static readonly TimeSpan Refresh = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan StopLimit = TimeSpan.FromSeconds(10);
    private readonly Dictionary<string, string> _lastLines = [];
    private readonly HashSet<DevNode> _restarting = [];
    private string _leader = "";
    private bool _stop;

    /// <summary>Whether the nodes' routine log lines are left out.</summary>
    public required bool IsBrief { get; init; }

    /// <summary>Returns the lines that end startup, given the name of the first leader.</summary>
    public required Func<string, IEnumerable<string>> Summary { get; init; }

    /// <summary>Why the cluster failed; null after a requested shutdown.</summary>
    public string? Failure { get; private set; }

    public void Run()
    {
        while (!_stop)
        {
            if (events.Take(Refresh) is { } happened)
            {
                Handle(happened);
            }

            NoteLeader();
            NoteRestarts();
            dashboard.Publish(nodes);
            front.Show(TakeSnapshot());
        }

        StopAll();
    }

    private void Handle(DevEvent happened)
    {
        switch (happened)
        {
            case DevEvent.Key key:
                if (front.Press(key.Pressed) is { Length: > 0 } typed)
                {
                    Obey(typed);
                }

                break;
            case DevEvent.Line line:
                PrintLine(line);
                break;
            case DevEvent.Exited exited:
                NoteExit(exited);
                break;
            case DevEvent.Control control:
                front.PrintLine(new ScreenLine($"dashboard> {control.Verb} {control.Node}", LineStyle.Bold));
                control.Result.SetResult(Apply(control.Verb, Find(control.Node)!));
                break;
            case DevEvent.Stop:
                _stop = true;
                break;
        }
    }

    private void PrintLine(DevEvent.Line line)
    {
        // Keep the reason for a failed startup, which a stack trace follows at the debug log level.
        if (!_lastLines.GetValueOrDefault(line.Node, "").StartsWith(StartupError, StringComparison.Ordinal))
        {
            _lastLines[line.Node] = line.Text;
        }

        var isRoutine = DevWords.IsRoutine(line.Text);
        if (!IsBrief || !isRoutine)
        {
            front.PrintLine(new ScreenLine(
                $"{line.Node} | {DevWords.WithoutDate(line.Text)}", isRoutine ? LineStyle.Dim : LineStyle.Plain));
        }
    }

    private void Obey(string line)
    {
        front.PrintLine(new ScreenLine($"> {line}", LineStyle.Bold));
        var words = line.ToLowerInvariant().Split(' ', StringSplitOptions.RemoveEmptyEntries);
        switch (words)
        {
            case ["quit" or "exit"]:
                _stop = true;
                break;
            case ["status"]:
                PrintStatus();
                break;
            case [var verb, "leader"] when DevControls.Verbs.Contains(verb):
                ApplyToLeader(verb);
                break;
            case [var verb, var name] when DevControls.Verbs.Contains(verb) && Find(name) is { } node:
                Apply(verb, node);
                break;
            default:
                front.PrintLine(
                    new ScreenLine(DevWords.Explain(words, nodes.Select(node => node.Plan.Name)), LineStyle.Bad));
                break;
        }
    }

    private DevNode? Find(string name) => nodes.FirstOrDefault(node => node.Plan.Name == name);

    private void ApplyToLeader(string verb)
    {
        if (Find(FindLeader().Name) is { } leader)
        {
            Apply(verb, leader);
        }
        else
        {
            front.PrintLine(new ScreenLine("there is no leader now; name a node instead", LineStyle.Bad));
        }
    }

    private ControlResult Apply(string verb, DevNode node)
    {
        // Create the timestamped line before running the command, so that the timeline shows the command before its
        // effects.
        var line = new TraceLine(node.Plan.Name);
        var result = DevControls.Apply(verb, node);
        if (result.Event is not null)
        {
            dashboard.Feed.Add(line with { Event = result.Event });
            if (IsBrief && verb == "start")
            {
                _restarting.Add(node);
            }
        }

        dashboard.Publish(nodes);
        front.PrintLine(new ScreenLine(result.Message));
        return result;
    }

    private void PrintStatus()
    {
        foreach (var row in TakeSnapshot().Rows)
        {
            front.PrintLine(new ScreenLine(
                $"{row.Name} {row.Role} pid={row.Pid?.ToString() ?? "-"} term={row.Term} commit={row.Commit}"
                + $" applied={row.Applied} lag={row.Lag} log={Find(row.Name)?.Plan.LogFile}"));
        }
    }

    private void NoteExit(DevEvent.Exited exited)
    {
        if (!exited.Node.TryNoteExit(exited.Pid, exited.ExitCode))
        {
            return;
        }

        var name = exited.Node.Plan.Name;
        var isReported = IsBrief && exited.Node.WasKilled && !_stop;
        if (!isReported && (!_stop || exited.ExitCode != ExitCodes.Ok))
        {
            var line = $"{name} (pid {exited.Pid}) exited with code {exited.ExitCode}";
            front.PrintLine(new ScreenLine(line, LineStyle.Bad));
        }

        if (!_stop && !exited.Node.WasKilled)
        {
            var why = $"Its log file is {exited.Node.Plan.LogFile}.";
            dashboard.Feed.Add(new(name) { Event = new("fault", $"{name} exits with code {exited.ExitCode}.", why) });
        }

        // A failure before the first election points to bad settings or a bad data directory, so stop the cluster.
        if (!_stop && _leader.Length == 0 && exited.ExitCode == ExitCodes.Error)
        {
            Failure = $"{name} could not start: {_lastLines.GetValueOrDefault(name, "no output")}";
            _stop = true;
        }
    }

    private void NoteLeader()
    {
        var (name, status) = FindLeader();
        if (status is not null && name != _leader)
        {
            front.PrintLine(new ScreenLine($"ready: {name} leads in term {status.Term}", LineStyle.Good));
            foreach (var line in _leader.Length == 0 ? Summary(name) : [])
            {
                front.PrintLine(new ScreenLine(line));
            }

            _leader = name;
        }
    }

    // Without the routine log lines, nothing else would show that the warnings about a killed node no longer apply.
    private void NoteRestarts()
    {
        var term = FindLeader().Status?.Term;
        foreach (var node in nodes)
        {
            if (node.Status is { Role: "leader" or "follower" } status && status.Term == term
                && _restarting.Remove(node))
            {
                front.PrintLine(new ScreenLine($"{node.Plan.Name} is back as a {status.Role}", LineStyle.Good));
            }
        }
    }

    // Picks the leader with the highest term, because one that was paused or isolated still claims to lead for a
    // moment.
    private (string Name, DevStatus? Status) FindLeader() => nodes.Select(node => (node.Plan.Name, node.Status))
        .OrderByDescending(node => node.Status?.Term)
        .FirstOrDefault(node => node.Status?.Role == "leader");

    private DevSnapshot TakeSnapshot()
    {
        var (name, status) = FindLeader();
        var state = status is null ? "no leader" : $"{name} leads in term {status.Term}";
        return new DevSnapshot(
            $"quorate dev: {state}, data in {plan.Directory}", [.. nodes.Select(node => DevRow.Of(node, nodes))]);
    }

    private void StopAll()
    {
        front.PrintLine(new ScreenLine("stopping"));
        front.Show(TakeSnapshot());
        foreach (var node in nodes)
        {
            node.BeginStop();
        }

        AwaitExits(StopLimit);
        foreach (var node in nodes.Where(node => node.Pid is not null))
        {
            node.Kill();
        }

        AwaitExits(StopLimit);
    }

    // Waits for the nodes to exit. Returns early if the user requests a stop again.
    private void AwaitExits(TimeSpan limit)
    {
        var started = Stopwatch.GetTimestamp();
        while (nodes.Any(node => node.Pid is not null) && Stopwatch.GetElapsedTime(started) < limit)
        {
            switch (events.Take(Refresh))
            {
                case DevEvent.Exited exited:
                    NoteExit(exited);
                    break;
                case DevEvent.Line line:
                    PrintLine(line);
                    break;
                case DevEvent.Stop:
                case DevEvent.Key { Pressed: { Key: ConsoleKey.C, Modifiers: ConsoleModifiers.Control } }:
                    return;
            }

            front.Show(TakeSnapshot());
        }
    }
}
