using System.Globalization;
using System.Runtime.Versioning;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Starts real server processes with each supported style of command-line flags.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class StartLineProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly NodeCalls _calls = new();
    private readonly List<QuorateProcess> _processes = [];

    [FactNeeding(Needs.Unix)]
    public async Task Nodes_started_with_raftdb_flags_form_a_cluster_and_can_restart_at_a_new_address()
    {
        var ports = Ports.Take(6);
        var (clients, peers) = (ports[..3], ports[3..]);
        Raftdb("n1", clients[0], peers[0]);
        Raftdb("n2", clients[1], peers[1], "-join", $":{clients[0]}");
        var third = Raftdb("n3", clients[2], peers[2], "-join", $"{Ports.TakeAddress()},127.0.0.1:{clients[0]}");
        await _calls.AwaitVotersAsync(clients[0], ("n1", peers[0]), ("n2", peers[1]), ("n3", peers[2]));
        await _calls.PostAsync(clients[1], "/key", "{\"foo\":\"bar\"}");
        Assert.Equal("{\"foo\":\"bar\"}", await _calls.GetAsync(clients[2], "/key/foo?level=consistent"));
        Assert.Equal("{\"nothing\":\"\"}", await _calls.GetAsync(clients[0], "/key/nothing?level=stale"));

        third.Signal(Posix.Sigterm);
        Assert.Equal(0, await third.AwaitExitAsync());
        var (client, peer) = Pair();
        Raftdb("n3", client, peer, "-join", Ports.TakeAddress());

        await _calls.AwaitVotersAsync(clients[0], ("n1", peers[0]), ("n2", peers[1]), ("n3", peer));
        Assert.Equal("{\"foo\":\"bar\"}", await _calls.GetAsync(client, "/key/foo?level=consistent"));
        Assert.DoesNotContain("Cannot join the cluster", _processes[^1].Output, StringComparison.Ordinal);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Empty_flag_value_is_rejected_and_does_not_consume_the_next_argument()
    {
        var data = Path.Combine(_directory, "empty");

        var refused = Start("-id", "", data);

        Assert.Equal(1, await refused.AwaitExitAsync());
        Assert.Contains("-id is empty", refused.Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(data));
    }

    [FactNeeding(Needs.Unix, "curl")]
    public async Task Balsa_scripts_start_three_nodes_that_join_and_accept_writes()
    {
        var ports = Ports.Take(6);
        var (clients, peers) = (ports[..3], ports[3..]);
        for (var at = 0; at < 3; at++)
        {
            Balsa(at + 1, clients[at], peers[at]);
        }

        await _calls.AwaitStatusAsync(clients[1], "nodeState", "alone");
        await _calls.AwaitStatusAsync(clients[2], "nodeState", "alone");
        await _calls.GetAsync(clients[0], $"/join?nodeId=n2&raftPort={peers[1]}");
        await _calls.GetAsync(clients[0], $"/join?nodeId=n3&raftPort={peers[2]}");
        await _calls.AwaitVotersAsync(clients[0], ("n1", peers[0]), ("n2", peers[1]), ("n3", peers[2]));

        using var pump = QuorateProcess.StartScript(Sample("pump.sh"), [], "25", $"127.0.0.1:{clients[0]}");
        Assert.Equal(0, await pump.AwaitExitAsync());

        Assert.Contains("25 keys set", pump.Output, StringComparison.Ordinal);
        Assert.Contains("25", await _calls.GetAsync(clients[2], "/get?key=25"), StringComparison.Ordinal);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Balsa_script_does_not_delete_a_directory_that_it_did_not_create()
    {
        var precious = Path.Combine(_directory, "node1", "precious");
        Directory.CreateDirectory(precious);

        var (client, peer) = Pair();
        var refused = Balsa(1, client, peer);

        Assert.Equal(1, await refused.AwaitExitAsync());
        Assert.Contains("was not made by this script", refused.Output, StringComparison.Ordinal);
        Assert.True(Directory.Exists(precious));
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_permazen_node_starts_unconfigured_and_reuses_its_client_port_after_a_restart()
    {
        var peer = Ports.Take(1)[0];
        var first = Permazen(peer);
        var port = PortOf(first.AwaitLine("on loopback will be reused"));
        await _calls.AwaitStatusAsync(port, "nodeState", "unconfigured");
        await _calls.AwaitStatusAsync(port, "electionMaxMs", "1000");
        await _calls.AwaitStatusAsync(port, "requestTimeoutMs", "5000");
        Assert.Contains("is ignored", first.Output, StringComparison.Ordinal);
        first.Signal(Posix.Sigterm);
        Assert.Equal(0, await first.AwaitExitAsync());

        var second = Permazen(peer);

        Assert.Equal(port, PortOf(second.AwaitLine("on loopback will be reused")));
        Assert.DoesNotContain("unknown", second.Output, StringComparison.OrdinalIgnoreCase);
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_config_file_supplies_settings_that_the_command_line_omits()
    {
        var (client, peer) = Pair();
        var file = Path.Combine(_directory, "node.yml");
        await File.WriteAllTextAsync(
            file,
            $"name: from-file\ndata-dir: {Path.Combine(_directory, "data")}\nheartbeat-interval: 50\n"
            + $"listen-client-urls:\n  - http://127.0.0.1:{client}\nlisten-peer-urls: http://127.0.0.1:{peer}\n");

        Start("--config-file", file, "--election-timeout", "900");

        await _calls.AwaitStatusAsync(client, "heartbeatMs", "50");
        await _calls.AwaitStatusAsync(client, "electionMs", "900");
        await _calls.AwaitVotersAsync(client, ("from-file", peer));
    }

    [FactNeeding(Needs.Unix)]
    public async Task In_memory_node_writes_no_files_and_logs_a_warning()
    {
        var (client, peer) = Pair();
        var data = Path.Combine(_directory, "never");
        var node = Start(
            "-id", "n1", "-haddr", $"127.0.0.1:{client}", "-raddr", $"127.0.0.1:{peer}", "-inmem", data);
        await _calls.PostAsync(client, "/key", "{\"a\":\"b\"}");
        await _calls.AwaitStatusAsync(client, "inMemory", "True");

        node.Signal(Posix.Sigterm);
        Assert.Equal(0, await node.AwaitExitAsync());

        Assert.Contains(node.Output.Split('\n'), line =>
            line.Contains(" warn  IN MEMORY ONLY", StringComparison.Ordinal));
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _calls.Dispose();
        _directory.Dispose();
    }

    private static (int Client, int Peer) Pair() => (Ports.Take(), Ports.Take());

    private static int PortOf(string line) => int.Parse(
        line.Split("Client port ")[1].Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture);

    private static string Sample(string name) => Path.Combine(Checkout.Root, "samples", "balsa", name);

    private QuorateProcess Raftdb(string id, int client, int peer, params string[] more) => Start(
    [
        "-id", id, "-haddr", $"127.0.0.1:{client}", "-raddr", $"127.0.0.1:{peer}", .. more,
        Path.Combine(_directory, id),
    ]);

    private QuorateProcess Permazen(int peer) => Start(
        "--raft-dir", Path.Combine(_directory, "raft"), "--raft-identity", "nodeA",
        "--raft-address", $"127.0.0.1:{peer}", "--arraydb", Path.Combine(_directory, "raft", "kvstore"));

    private QuorateProcess Balsa(int number, int client, int peer)
    {
        // Write the wrapper script only once, because another node may be executing it.
        var executable = Path.Combine(_directory, "quorate");
        if (!File.Exists(executable))
        {
            var command = string.Join(' ', QuorateProcess.Command.Select(word => $"'{word}'"));
            File.WriteAllText(executable, $"#!/bin/sh\nexec {command} \"$@\"\n");
            File.SetUnixFileMode(
                executable, UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute);
        }

        return Keep(QuorateProcess.StartScript(
            Sample("start.sh"),
            [
                ("QUORATE", executable), ("BALSA_ROOM", _directory), ("HTTP_SERVER_PORT", $"{client}"),
                ("RAFT_SERVER_PORT", $"{peer}"), ("QUORATE_ELECTION_TIMEOUT", "3000"),
            ],
            $"{number}"));
    }

    private QuorateProcess Start(params string[] arguments) => Keep(QuorateProcess.Start(["serve", .. arguments]));

    private QuorateProcess Keep(QuorateProcess process)
    {
        _processes.Add(process);
        return process;
    }
}
