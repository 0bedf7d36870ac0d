using System.Net;
using System.Net.Sockets;
using System.Runtime.Versioning;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Processes;

[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class ServeProcessTests : IDisposable
{
    private readonly TempFolder _directory = new();
    private readonly int _clients = Ports.Take();
    private readonly int _peers = Ports.Take();

    [FactNeeding(Needs.Unix)]
    public async Task A_node_serves_requests_persists_writes_and_stops_gracefully()
    {
        using (var node = Serve())
        {
            Assert.Equal("OK\n", (await Call("put", "color", "green", "--wait", "20s")).Out);
            Assert.Contains("became leader", node.AwaitLine("became leader"));
            Assert.EndsWith(" info  ready to serve client requests", node.AwaitLine("ready to serve"));
            node.Signal(Posix.Sigterm);
            Assert.Equal(0, await node.AwaitExitAsync());
        }

        using var again = Serve();
        Assert.Equal("color\ngreen\n", (await Call("get", "color", "--wait", "20s")).Out);
        Assert.Contains("role=leader", (await Call("status")).Out);
    }

    [FactNeeding(Needs.Unix)]
    public async Task An_argument_that_is_not_utf8_is_rejected()
    {
        string[] line = [.. QuorateProcess.Command, "put", "--endpoints", $"127.0.0.1:{_clients}", "city"];
        using var put = QuorateProcess.StartScript(
            "-c", [], ["exec \"$@\" \"$(printf 'K\\366ln')\"", "sh", .. line]);

        Assert.Equal(ExitCodes.Usage, await put.AwaitExitAsync());
        Assert.Contains("is not valid UTF-8", put.Output);
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_second_process_on_the_same_directory_is_refused()
    {
        using var node = Serve();
        node.AwaitLine("Serving clients");

        using var second = QuorateProcess.Start(
            "serve", "--data-dir", _directory,
            "--listen-client-urls", $"http://127.0.0.1:{Ports.Take()}",
            "--listen-peer-urls", $"http://127.0.0.1:{Ports.Take()}");

        var holder = OperatingSystem.IsLinux() ? $"process {node.Pid} " : "another process";
        await AssertRefused(second, $"{_directory} is in use by {holder}");
    }

    [FactNeeding(Needs.Unix)]
    public async Task Starting_a_node_twice_fails_and_the_error_names_the_process_that_uses_the_data_directory()
    {
        using var node = Serve("--log-format=json");
        Assert.Contains("\"msg\":\"ready to serve client requests\"", node.AwaitLine("ready to serve"));

        using var second = Serve();

        await AssertRefused(
            second, OperatingSystem.IsLinux() ? $"{_directory} is in use by process {node.Pid} " : "is in use by");
    }

    [FactNeeding(Needs.Linux)]
    public async Task Startup_error_for_a_port_in_use_names_the_port_and_the_process_that_holds_it()
    {
        using var listener = new TcpListener(IPAddress.Loopback, _clients);
        listener.Start();

        using var node = Serve();

        await AssertRefused(node, $"port {_clients} is in use by process {Environment.ProcessId}");
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData("clients")]
    [InlineData("peers")]
    public async Task Startup_on_a_wildcard_address_fails_if_the_port_is_in_use_on_loopback(string whom)
    {
        using var listener = new TcpListener(IPAddress.Loopback, _clients);
        listener.Start();
        var (client, peer) = whom == "clients" ? ($":{_clients}", $":{_peers}") : ($":{_peers}", $":{_clients}");

        using var node = QuorateProcess.Start("serve", "-id", "a", "-haddr", client, "-raddr", peer, _directory);

        await AssertRefused(
            node, $"port {_clients} is in use by process {Environment.ProcessId}",
            $"(needed for {whom})", "choose another port");
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_non_local_client_address_is_rejected_before_any_file_is_created()
    {
        using var node = QuorateProcess.Start(
            "serve", "--data-dir", _directory, "--listen-client-urls", $"http://192.0.2.1:{_clients}",
            "--listen-peer-urls", $"http://127.0.0.1:{_peers}");

        await AssertRefused(
            node, $"cannot listen on 192.0.2.1:{_clients}", "(needed for clients)",
            "choose an address of this machine");
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [FactNeeding(Needs.Unix)]
    public async Task A_multiline_name_is_rejected_before_any_file_is_created()
    {
        using var node = Serve("--name", "n1\nn2");

        await AssertRefused(node, "--name has a control character");
        Assert.Empty(Directory.EnumerateFileSystemEntries(_directory));
    }

    [FactNeeding(Needs.Unix)]
    public async Task The_directory_of_another_member_is_refused()
    {
        using (var node = Serve())
        {
            node.AwaitLine("Serving clients");
            node.Signal(Posix.Sigkill);
            await node.AwaitExitAsync();
        }

        using var other = Serve("--name", "other");

        await AssertRefused(other, "is the data directory of member \"default\", not \"other\"");
    }

    [FactNeeding(Needs.Unix)]
    public async Task Startup_error_lists_all_invalid_settings_on_one_line()
    {
        using var node = Serve("--heartbeat-interval", "x", "--log-level=loud");

        await AssertRefused(node, "--heartbeat-interval 'x'", "--log-level 'loud'");
    }

    [FactNeeding(Needs.Unix)]
    public async Task An_unknown_flag_exits_with_1()
    {
        using var node = Serve("--data-dri=x");

        await AssertRefused(node, "unknown option '--data-dri', did you mean '--data-dir'?");
    }

    public void Dispose() => _directory.Dispose();

    private static async Task AssertRefused(QuorateProcess node, params string[] expected)
    {
        Assert.Equal(1, await node.AwaitExitAsync());
        var told = Assert.Single(
            node.Output.Split('\n'), line => line.StartsWith("quorate serve:", StringComparison.Ordinal));
        Assert.All(expected, text => Assert.Contains(text, told));
        Assert.DoesNotContain("   at ", node.Output);
    }

    private QuorateProcess Serve(params string[] more) => QuorateProcess.Start(
    [
        "serve", "--data-dir", _directory,
        "--listen-client-urls", $"http://127.0.0.1:{_clients}",
        "--listen-peer-urls", $"http://127.0.0.1:{_peers}",
        .. more,
    ]);

    private Task<TestRun> Call(params string[] args) =>
        TestRun.AgainstAsync($"127.0.0.1:{_clients}", args);
}
