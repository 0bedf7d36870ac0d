using System.Text.Json;
using System.Threading.Channels;
using Quorate.Node;

namespace Quorate.Cli.Serve.Supervised;

/// <summary>
/// Connects a node to the <c>quorate dev</c> process that started it. The node writes trace events to standard output
/// and reads commands from standard input. Only the parent holds these pipes, so neither events nor commands are
/// exposed on a network port.
/// </summary>
internal sealed class SupervisorLink
{
    /// <summary>
    /// The hidden flag of <c>serve</c> that connects the node to its <c>quorate dev</c> parent. Its value is the
    /// dashboard's URL.
    /// </summary>
    public const string Flag = "--dev-dashboard";

    public const string Isolate = "isolate";
    public const string Reconnect = "reconnect";
    private const int QueuedLinesMax = 1024;

    // If the supervisor falls behind, old lines are dropped. The node never waits for it.
    private readonly Channel<TraceLine> _lines = Channel.CreateBounded<TraceLine>(
        new BoundedChannelOptions(QueuedLinesMax) { FullMode = BoundedChannelFullMode.DropOldest });

    public SupervisorLink(string name, string dashboardUrl)
    {
        DashboardUrl = dashboardUrl;
        Observer = new RaftTracer(name, TimeProvider.System, line => _lines.Writer.TryWrite(line));
        new Thread(WriteTrace) { IsBackground = true, Name = "quorate-trace" }.Start();
        new Thread(ReadCommands) { IsBackground = true, Name = "quorate-control" }.Start();
    }

    public string DashboardUrl { get; }

    public IRaftObserver Observer { get; }

    public IsolatingTransport Transport { get; } = new();

    private void WriteTrace()
    {
        using var output = Console.OpenStandardOutput();
        while (true)
        {
            var line = _lines.Reader.ReadAsync().AsTask().GetAwaiter().GetResult();
            output.Write([.. JsonSerializer.SerializeToUtf8Bytes(line, TraceJson.Default.TraceLine), (byte)'\n']);
        }
    }

    private void ReadCommands()
    {
        using var input = new StreamReader(Console.OpenStandardInput());
        while (input.ReadLine() is { } command)
        {
            Transport.SetIsolated(command == Isolate);
        }
    }
}
