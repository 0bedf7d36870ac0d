using System.Diagnostics;
using System.Net;
using System.Runtime.Versioning;
using System.Text.RegularExpressions;
using Quorate.Cli.Dev;
using Quorate.Cli.Platform;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Text;

namespace Quorate.Cli.Tests.Processes;

[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed partial class DevProcessTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly TempFolder _terminal = new();
    private readonly TempFolder _directory = new();
    private readonly int _base = Ports.TakeRow(30);

    [FactNeeding(Needs.Unix)]
    public async Task Dev_cluster_survives_a_leader_kill_and_stops_all_nodes_on_sigterm()
    {
        using var dev = StartDev();
        var nodes = ReadPids(dev);
        var leader = dev.AwaitLine("ready: n")["ready: n".Length] - '1';
        await Say("OK\n", node: 0, "put", "color", "green");

        Posix.Signal(nodes[leader], Posix.Sigkill);
        var other = (leader + 1) % nodes.Length;

        dev.AwaitLine($"n{leader + 1} (pid {nodes[leader]}) exited");
        dev.AwaitLine("ready: n");
        await Say("OK\n", other, "put", "color", "red");
        await Say("color\nred\n", other, "get", "color");
        await ControlAsync(dev, $"n{other + 1}", "pause");
        dev.Signal(Posix.Sigterm);
        Assert.Equal(0, await dev.AwaitExitAsync());
        await AwaitEnd(nodes);
        Assert.DoesNotContain($"(pid {nodes[other]}) exited with code", dev.Output);
        Assert.Contains("command: ./quorate serve --name n1 ", dev.Output);
        Assert.Contains($"with the same data, run: ./quorate dev --data-dir {_directory}", dev.Output);
        Assert.DoesNotContain("quorate.dll", dev.Output);
    }

    [FactNeeding(Needs.Unix, "curl")]
    public async Task With_TLS_the_printed_commands_work_and_existing_certificates_are_reused()
    {
        var certificates = Path.Combine(_directory, "certs");
        await TestRun.OfAsync(["cert", "--dir", certificates]);
        var before = Directory.GetFiles(certificates).ToDictionary(file => file, File.ReadAllText);

        using var dev = StartDev("--tls");
        var (put, curl) = (dev.AwaitLine("  ./quorate put "), dev.AwaitLine("  curl "));
        dev.AwaitLine("ready: n");
        var written = await TestRun.OfAsync(put.Trim().Split(' ')[1..], environment: TestRun.LongTimeouts);

        // Wait until n2 has the value: curl reads from n2, and the put may have committed without it.
        await Say("color\ngreen\n", node: 1, ["get", "color", .. put[put.IndexOf("--cacert")..].Split(' ')]);
        using var read = QuorateProcess.StartScript("-c", [], curl);

        Assert.Equal(new TestRun(0, "OK\n", ""), written);
        Assert.Equal(0, await read.AwaitExitAsync());
        Assert.Contains("green", read.Output);
        Assert.All(before, file => Assert.Equal(file.Value, File.ReadAllText(file.Key)));
    }

    [FactNeeding(Needs.Unix)]
    public async Task No_node_outlives_a_killed_parent_even_if_it_is_paused()
    {
        using var dev = StartDev();
        var nodes = ReadPids(dev);
        await ControlAsync(dev, dev.AwaitLine("ready: n").Split(' ')[1], "pause");

        dev.Signal(Posix.Sigkill);
        await dev.AwaitExitAsync();

        await AwaitEnd(nodes);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Disposing_a_PauseGuard_resumes_the_paused_process()
    {
        using var paused = QuorateProcess.StartScript(
            "-c", [], "trap 'exit 7' CONT; echo waiting; while :; do sleep 0.05; done");
        paused.AwaitLine("waiting");
        paused.Signal(Posix.Sigstop);

        PauseGuard.Start(paused.Pid).Dispose();

        Assert.Equal(7, await paused.AwaitExitAsync());
    }

    [FactNeeding(Needs.Unix)]
    public async Task Dev_cluster_stops_on_sigint_even_if_started_with_sigint_ignored()
    {
        using var dev = QuorateProcess.StartScript(
            "-c",
            [("QUORATE_BOOTSTRAP", "never"), ("ETCD_LOG_LEVEL", "warn"), ("HOME", _directory)],
            [
                "trap '' INT; exec \"$@\"", "sh", .. QuorateProcess.Command,
                "dev", "--data-dir=~/cluster", "--port-base", $"{_base}",
            ]);

        Assert.EndsWith(": QUORATE_BOOTSTRAP", dev.AwaitLine("ignoring environment variables"));
        Assert.EndsWith(": ETCD_LOG_LEVEL", dev.AwaitLine("passing environment variables"));
        dev.AwaitLine("ready: n");
        dev.Signal(Posix.Sigint);

        Assert.Equal(0, await dev.AwaitExitAsync());
        Assert.True(Directory.Exists(Path.Combine(_directory, "cluster", "n1")));
    }

    [FactNeeding(Needs.Unix)]
    public async Task Invalid_environment_variable_is_reported_by_name_before_any_node_starts()
    {
        using var dev = QuorateProcess.StartWith(
            [("ETCD_ELECTION_TIMEOUT", "soon")], "dev", "--data-dir", _directory, "--port-base", $"{_base}");

        Assert.Equal(1, await dev.AwaitExitAsync());
        Assert.StartsWith("quorate dev: ETCD_ELECTION_TIMEOUT 'soon'", dev.Output);
    }

    [FactNeeding(Needs.Linux)]
    public async Task Error_for_a_port_in_use_names_the_port_and_the_process_that_holds_it()
    {
        using var listener = new System.Net.Sockets.TcpListener(IPAddress.Loopback, _base + 10);
        listener.Start();

        using var dev = StartDev();

        Assert.Equal(1, await dev.AwaitExitAsync());
        Assert.StartsWith(
            $"quorate dev: port {_base + 10} is in use by process {Environment.ProcessId}", dev.Output);
    }

    [TheoryNeeding(Needs.Unix)]
    [InlineData("0")]
    [InlineData("65530")]
    [InlineData("many")]
    public async Task An_invalid_port_base_exits_with_1(string portBase)
    {
        using var dev = QuorateProcess.Start("dev", "--port-base", portBase);

        Assert.Equal(1, await dev.AwaitExitAsync());
        Assert.StartsWith($"quorate dev: --port-base '{portBase}' is not a port", dev.Output);
    }

    [FactNeeding(Needs.Linux, "script")]
    public async Task Terminal_shows_a_summary_and_warnings_but_no_routine_log_lines()
    {
        using var dev = StartOnTerminal("dumb", "info");
        var leader = dev.AwaitLine("ready: n").Split(' ')[1];
        dev.AwaitLine($"endpoints: 127.0.0.1:{_base},127.0.0.1:{_base + 10},127.0.0.1:{_base + 20}");
        dev.AwaitLine("  curl ");
        dev.AwaitLine("press Ctrl-C to stop");

        await ControlAsync(dev, leader, "kill");
        dev.AwaitLine(" warn  ");
        await Say("OK\n", node: (leader[1] - '0') % 3, "put", "color", "red");
        await ControlAsync(dev, leader, "start");
        dev.AwaitLine($"{leader} is back as a ");
        dev.Type("\u0003");
        await dev.AwaitExitAsync();

        Assert.DoesNotMatch(" info  |command: ", dev.Output);
        Assert.Single(dev.Lines, line => line.StartsWith("endpoints: ", StringComparison.Ordinal));
        Assert.Contains(" info  ", File.ReadAllText(Path.Combine(_directory, "n1.log")));
    }

    [FactNeeding(Needs.Linux, "script")]
    public async Task Leader_can_be_killed_by_its_role()
    {
        using var dev = StartOnTerminal("xterm", "info", "--nodes", "1");
        await Wait.UntilAsync(() => Shows("ready: n1"));

        // The leader is unknown for a moment whenever a status request is slow.
        await Wait.UntilAsync(() =>
        {
            dev.Type("kill leader");
            return Shows("killed; `start n1`");
        });
        dev.Type("quit");

        Assert.Equal(0, await dev.AwaitExitAsync());
    }

    [FactNeeding(Needs.Linux, "script")]
    public async Task With_verbose_a_terminal_shows_command_lines_and_routine_log_lines()
    {
        using var dev = StartOnTerminal("dumb", "info", "--nodes", "1", "--verbose");

        dev.AwaitLine(" serve --name n1 ");
        dev.AwaitLine(" info  ");
        dev.Type("\u0003");
        await dev.AwaitExitAsync();
    }

    [TheoryNeeding(Needs.Linux, "script")]
    [InlineData("info")]
    [InlineData("debug")]
    public async Task Cause_of_a_failed_startup_remains_after_the_live_screen_closes(string logLevel)
    {
        var blocked = Path.Combine(_directory, "n1");
        File.WriteAllText(blocked, "not a directory");

        using var dev = StartOnTerminal("xterm", logLevel, "--nodes", "1");

        Assert.Equal(1, await dev.AwaitExitAsync());
        var remains = dev.Output.Split("\u001b[?1049l")[1];
        Assert.Matches($"n1 could not start: .*{Regex.Escape(blocked)}", remains);
        Assert.DoesNotContain("to resume", remains);
    }

    public void Dispose()
    {
        _directory.Dispose();
        _terminal.Dispose();
    }

    private static int[] ReadPids(QuorateProcess dev) =>
        [.. Enumerable.Range(1, 3).Select(i => int.Parse(PidOf().Match(dev.AwaitLine($"n{i}: pid ")).Value))];

    private static async Task ControlAsync(QuorateProcess dev, string node, string verb)
    {
        var dashboard = new Uri(DashboardOf().Match(dev.Output).Value);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        using var response = await http.PostAsync(new Uri(dashboard, $"api/dev/nodes/{node}/{verb}"), content: null);
        Assert.Equal(HttpStatusCode.NoContent, response.StatusCode);
    }

    private static async Task AwaitEnd(int[] pids)
    {
        foreach (var pid in pids)
        {
            try
            {
                using var process = Process.GetProcessById(pid);
                using var limit = new CancellationTokenSource(Limit);
                await process.WaitForExitAsync(limit.Token);
            }
            catch (ArgumentException)
            {
                // The process has already exited.
            }
        }
    }

    [GeneratedRegex(@"(?<=pid )\d+")]
    private static partial Regex PidOf();

    [GeneratedRegex(@"(?<=dashboard: )http://127\.0\.0\.1:\d+/ui/")]
    private static partial Regex DashboardOf();

    private QuorateProcess StartDev(params string[] flags) => QuorateProcess.StartWith(
        [("QUORATE_CALLED_AS", "./quorate"), ("QUORATE_ELECTION_TIMEOUT", "3000")],
        ["dev", "--data-dir", _directory, "--port-base", $"{_base}", .. flags]);

    // script(1) gives the command a pseudo-terminal.
    // The live screen has no line breaks, so it is read from the transcript of the terminal.
    private bool Shows(string text) => File.Exists(Transcript) && File.ReadAllText(Transcript).Contains(text);

    private string Transcript => Path.Combine(_terminal, "transcript");

    private QuorateProcess StartOnTerminal(string term, string logLevel, params string[] flags)
    {
        var command = ShellLine.Of(
            "exec", [.. QuorateProcess.Command, "dev", "--data-dir", _directory, "--port-base", $"{_base}", .. flags]);
        return new(
            ["script", "--quiet", "--return", "--flush", "--command", command, Transcript],
            [
                ("TERM", term), ("SHELL", "/bin/sh"), ("QUORATE_ELECTION_TIMEOUT", "3000"),
                ("QUORATE_LOG_LEVEL", logLevel),
            ],
            keepsInputOpen: true);
    }

    // Runs a CLI command against one node and checks the output. Passes --wait, because the node may not know the
    // leader yet even after "quorate dev" has printed "ready".
    private async Task Say(string expected, int node, params string[] args) => Assert.Equal(
        new TestRun(0, expected, ""),
        await TestRun.AgainstAsync($"127.0.0.1:{_base + (10 * node)}", [.. args, "--wait", "30s"]));
}
