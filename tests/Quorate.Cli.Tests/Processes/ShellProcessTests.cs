using System.Runtime.Versioning;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Processes;

/// <summary>A node and its shell in one real process, started with Permazen's command line.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class ShellProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly string _address = $"127.0.0.1:{Ports.Take()}";
    private readonly List<QuorateProcess> _processes = [];

    [FactNeeding(Needs.Unix)]
    public async Task A_node_stops_when_its_shell_exits()
    {
        var first = Start();
        first.Type("raft-status");
        first.AwaitLine("Cluster configuration   : Unconfigured");
        first.Type("kvput 1234 5678");
        first.AwaitLine("error: line 2: this node belongs to no cluster yet");
        first.Type($"raft-add nodeA {_address}");
        first.AwaitLine($"Added \"nodeA\" at {_address}");
        first.Type("kvput 1234 5678; quit");
        first.AwaitLine("Bye");
        Assert.Equal(1, await first.AwaitExitAsync());

        var second = Start();
        second.Type("kvget 1234");
        second.AwaitLine("5678");
        second.Signal(Posix.Sigterm);

        Assert.Equal(0, await second.AwaitExitAsync());
        Assert.Equal("5678", second.Output.Trim());
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_shell_exits_when_its_node_stops()
    {
        var port = Ports.Take();
        var shell = Start("--listen-client-urls", $"http://127.0.0.1:{port}");
        shell.Type("help quit");
        shell.AwaitLine("Usage: quit");

        using var calls = new NodeCalls();
        await calls.PostAsync(port, "/kill", "");

        Assert.Equal(0, await shell.AwaitExitAsync());
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _directory.Dispose();
    }

    private QuorateProcess Start(params string[] more)
    {
        string[] line = ["--kv-mode", "--raft-dir", _directory, "--raft-identity", "nodeA", "--raft-address", _address];
        var process = QuorateProcess.StartTyped([.. line, .. more]);
        _processes.Add(process);
        return process;
    }
}
