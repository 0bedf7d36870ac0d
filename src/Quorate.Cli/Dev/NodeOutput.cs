using System.Text.Json;
using Quorate.Cli.Dev.Dashboard;
using Quorate.Cli.Serve.Supervised;
using Quorate.Cli.Text;

namespace Quorate.Cli.Dev;

/// <summary>
/// Receives the output of one node process. JSON trace lines go to the dashboard. All other lines go to the terminal
/// and to a file beside the node's data directory.
/// </summary>
internal sealed class NodeOutput
{
    private readonly Lock _gate = new();
    private readonly StreamWriter _file;
    private readonly string _node;
    private readonly DevEvents _events;
    private readonly TraceFeed _feed;
    private int _openStreams = 2;
    private volatile bool _hasTraced;

    public NodeOutput(DevNodePlan plan, DevEvents events, TraceFeed feed)
    {
        (_node, _events, _feed) = (plan.Name, events, feed);

        // Share the log file, because it briefly has two writers if a node is killed and restarted at once.
        var file = new FileStream(plan.LogFile, FileMode.Append, FileAccess.Write, FileShare.ReadWrite);
        _file = new StreamWriter(file) { AutoFlush = true };
    }

    /// <summary>Whether the node has reported its Raft state, which it does as soon as it has started.</summary>
    public bool HasTraced => _hasTraced;

    /// <summary>Accepts a line of standard output; null is the end of the stream.</summary>
    public void OnOutput(string? line)
    {
        if (line is not null && ParseTrace(line) is { } traced)
        {
            _feed.Add(traced);
            _hasTraced = true;
        }
        else
        {
            OnLog(line);
        }
    }

    /// <summary>Accepts a line of standard error; null is the end of the stream.</summary>
    public void OnLog(string? line)
    {
        lock (_gate)
        {
            if (line is not null)
            {
                _file.WriteLine(line);
                _events.Post(new DevEvent.Line(_node, LogText.OneLine(line)));
            }
            else if (--_openStreams == 0)
            {
                _file.Dispose();
            }
        }
    }

    private TraceLine? ParseTrace(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, TraceJson.Default.TraceLine) is { } traced && traced.Node == _node
                ? traced
                : null;
        }
        catch (JsonException)
        {
            // The line is not a trace. The .NET runtime also writes to standard output, for example if it cannot start.
            return null;
        }
    }
}
