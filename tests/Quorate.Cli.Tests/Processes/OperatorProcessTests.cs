using System.Runtime.Versioning;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Startup, shutdown and address changes, with real processes.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class OperatorProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly NodeCalls _calls = new();
    private readonly List<QuorateProcess> _processes = [];

    [FactNeeding(Needs.Unix)]
    public async Task Cluster_keeps_its_data_when_all_nodes_restart_on_new_ports()
    {
        var before = Enumerable.Range(0, 3).Select(_ => NewPlace()).ToArray();
        var nodes = StartList(before);
        await _calls.PostAsync(before[0].Client, "/key", "{\"kept\":\"yes\"}");
        await StopAsync(nodes);

        var after = Enumerable.Range(0, 3).Select(_ => NewPlace()).ToArray();
        StartList(after);

        await AwaitVotersAsync(after);
        Assert.Equal("{\"kept\":\"yes\"}", await _calls.GetAsync(after[2].Client, "/key/kept?level=consistent"));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Nodes_restarted_on_new_ports_reconnect_through_the_configured_join_address()
    {
        var before = Enumerable.Range(0, 3).Select(_ => NewPlace()).ToArray();
        var nodes = StartJoined(before);
        await AwaitVotersAsync(before);
        await StopAsync(nodes);

        var after = Enumerable.Range(0, 3).Select(_ => NewPlace()).ToArray();
        StartJoined(after);

        await AwaitVotersAsync(after);
    }

    [FactNeeding(Needs.Unix)]
    public async Task The_log_starts_with_the_addresses_and_ends_with_the_shutdown_trigger()
    {
        var place = NewPlace();
        var node = StartAlone(place, "--logger=zap");
        node.AwaitLine("Serving clients");
        node.Signal(Posix.Sigterm);
        Assert.Equal(0, await node.AwaitExitAsync());

        var lines = node.Output.Split('\n');
        Assert.Matches($" info  Starting quorate .* as process {node.Pid}: data in {_directory}/alone, ", lines[0]);
        Assert.EndsWith(
            $"clients at http://127.0.0.1:{place.Client}, peers at http://127.0.0.1:{place.Peer}.", lines[0],
            StringComparison.Ordinal);
        Assert.Contains("no effect in Quorate: --logger.", lines[1], StringComparison.Ordinal);
        Assert.EndsWith("Stopped (triggered by SIGTERM).", lines[^1], StringComparison.Ordinal);

        var again = StartAlone(place);
        again.AwaitLine("Serving clients");
        await _calls.PostAsync(place.Client, "/kill", "");
        Assert.Equal(0, await again.AwaitExitAsync());
        Assert.EndsWith("Stopped (triggered by a request from 127.0.0.1).", again.Output, StringComparison.Ordinal);
    }

    [FactNeeding(Needs.Unix)]
    public async Task An_etcd_data_directory_is_rejected_with_migration_advice()
    {
        var place = NewPlace();
        Directory.CreateDirectory(Path.Combine(_directory, "alone", "member", "wal"));

        var node = StartAlone(place);

        Assert.Equal(1, await node.AwaitExitAsync());
        Assert.Contains("alone is an etcd data directory, which", node.Output, StringComparison.Ordinal);
        Assert.Contains(" snapshot restore ", node.Output, StringComparison.Ordinal);
        Assert.Equal("member", Path.GetFileName(Assert.Single(
            Directory.GetFileSystemEntries(Path.Combine(_directory, "alone")))));
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_certificate_without_its_key_fails_startup()
    {
        var node = Keep(QuorateProcess.StartWith(
            [("ETCD_CERT_FILE", "/pki/server.crt")],
            "serve", "--data-dir", Path.Combine(_directory, "tls"), "--listen-client-urls", "http://127.0.0.1:0",
            "--listen-peer-urls", "http://127.0.0.1:0"));

        Assert.Equal(1, await node.AwaitExitAsync());
        Assert.Contains("--cert-file and --key-file must be set together", node.Output, StringComparison.Ordinal);
        Assert.Empty(Directory.GetFileSystemEntries(_directory));
    }

    public void Dispose()
    {
        _processes.ForEach(process => process.Dispose());
        _calls.Dispose();
        _directory.Dispose();
    }

    [FactNeeding(Needs.Unix)]
    public async Task Watch_exits_when_its_output_is_closed()
    {
        var place = NewPlace();
        StartAlone(place).AwaitLine("Serving clients");
        await _calls.PostAsync(place.Client, "/key", "{\"k\":\"1\"}");
        var watch = $"\"$@\" watch k --rev 1 --endpoints 127.0.0.1:{place.Client}";
        using var pipe = QuorateProcess.StartScript(
            "-c", [], [$"{watch} | (read line; exec <&-; echo closed)", "sh", .. QuorateProcess.Command]);
        pipe.AwaitLine("closed");

        await _calls.PostAsync(place.Client, "/key", "{\"k\":\"2\"}");

        Assert.Equal(0, await pipe.AwaitExitAsync());
    }

    private Task AwaitVotersAsync((int Client, int Peer)[] places) => _calls.AwaitVotersAsync(
        places[0].Client, [.. places.Select((place, at) => ($"n{at + 1}", place.Peer))]);

    private static (int Client, int Peer) NewPlace() => (Ports.Take(), Ports.Take());

    private static async Task StopAsync(QuorateProcess[] nodes)
    {
        foreach (var node in nodes)
        {
            node.Signal(Posix.Sigterm);
        }

        foreach (var node in nodes)
        {
            Assert.Equal(0, await node.AwaitExitAsync());
        }
    }

    private QuorateProcess[] StartList((int Client, int Peer)[] places)
    {
        var list = string.Join(',', places.Select((place, at) => $"n{at + 1}=http://127.0.0.1:{place.Peer}"));
        return
        [
            .. places.Select((place, at) => Start(
                "--name", $"n{at + 1}", "--data-dir", Path.Combine(_directory, $"n{at + 1}"), "--initial-cluster", list,
                "--listen-client-urls", $"http://127.0.0.1:{place.Client}",
                "--listen-peer-urls", $"http://127.0.0.1:{place.Peer}")),
        ];
    }

    private QuorateProcess[] StartJoined((int Client, int Peer)[] places) =>
    [
        .. places.Select((place, at) => Start(
        [
            "-id", $"n{at + 1}", "-haddr", $"127.0.0.1:{place.Client}", "-raddr", $"127.0.0.1:{place.Peer}",
            .. at == 0 ? Array.Empty<string>() : ["-join", $"127.0.0.1:{places[0].Client}"],
            Path.Combine(_directory, $"j{at + 1}"),
        ])),
    ];

    private QuorateProcess StartAlone((int Client, int Peer) place, params string[] more) => Start(
    [
        "--data-dir", Path.Combine(_directory, "alone"), "--listen-client-urls", $"http://127.0.0.1:{place.Client}",
        "--listen-peer-urls", $"http://127.0.0.1:{place.Peer}", .. more,
    ]);

    private QuorateProcess Start(params string[] arguments) => Keep(QuorateProcess.Start(["serve", .. arguments]));

    private QuorateProcess Keep(QuorateProcess process)
    {
        _processes.Add(process);
        return process;
    }
}
