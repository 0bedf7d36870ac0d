using System.Globalization;
using Quorate.Cli.Tests.Fakes;
using Quorate.Cli.Tests.Processes;

namespace Quorate.Cli.Tests.Holding;

/// <summary>Real signals to a <c>lock</c> process that leads its own process group, as it does in a terminal.</summary>
[Trait("Tier", "System")]
public sealed class LockSignalTests(RealNode node) : IClassFixture<RealNode>, IDisposable
{
    private const int KilledBySigterm = 143;

    // After SIGINT, the job cleans up until the test deletes the file $0. SIGTERM kills it at any time.
    private const string Job = """
        trap ': >"$0"; echo cleaning; while [ -e "$0" ]; do sleep 0.1; done; exit 3' INT
        echo started
        while :; do sleep 0.1; done
        """;

    private readonly TempFolder _folder = new();
    private readonly string _name = $"{Guid.NewGuid():N}";

    private string CleanupFile => Path.Combine(_folder, "cleaning");

    public void Dispose() => _folder.Dispose();

    [FactNeeding(Needs.Linux, "setsid", "sh", "sleep")]
    public async Task Ctrl_C_lets_the_job_finish_its_cleanup_under_the_lock()
    {
        using var process = Start("sh", "-c", Job, CleanupFile);

        await PressCtrlCAsync(process);
        await Wait.UntilAsync(() => File.Exists(CleanupFile));
        process.AwaitLine("press Ctrl-C again");
        Assert.Equal(1, await node.CountAsync(_name));
        File.Delete(CleanupFile);

        Assert.Equal(3, await process.AwaitExitAsync());
        Assert.Equal(0, await node.CountAsync(_name));
    }

    [TheoryNeeding(Needs.Linux, "setsid", "sh", "sleep")]
    [InlineData("INT")]
    [InlineData("TERM")]
    public async Task Signal_to_lock_alone_stops_the_job(string signal)
    {
        using var process = Start("sh", "-c", Job, CleanupFile);

        await KillAsync(signal, process.Pid);

        Assert.Equal(KilledBySigterm, await process.AwaitExitAsync());
    }

    [FactNeeding(Needs.Linux, "setsid", "sh", "sleep")]
    public async Task Second_signal_ends_the_cleanup()
    {
        using var process = Start("sh", "-c", Job, CleanupFile);
        await PressCtrlCAsync(process);
        process.AwaitLine("cleaning");

        await KillAsync("TERM", process.Pid);

        Assert.Equal(KilledBySigterm, await process.AwaitExitAsync());
    }

    [FactNeeding(Needs.Linux, "setsid", "sh", "sleep")]
    public async Task Losing_the_lock_ends_the_cleanup()
    {
        using var process = Start("sh", "-c", Job, CleanupFile);
        await PressCtrlCAsync(process);
        process.AwaitLine("cleaning");

        await node.RunAsync("del", $"{_name}/", "--prefix");

        Assert.Equal(KilledBySigterm, await process.AwaitExitAsync());
    }

    [TheoryNeeding(Needs.Linux, "setsid", "sh", "sleep")]
    [InlineData("exec setsid sh -c 'echo $$ >\"$0\"; echo started; exec sleep 600' \"$0\"")]
    [InlineData("sh -c 'echo $$ >\"$0\"; echo started; exec sleep 600' \"$0\" & wait")]
    public async Task Processes_that_Ctrl_C_does_not_reach_are_stopped(string script)
    {
        using var process = Start("sh", "-c", script, CleanupFile);
        var sleeper = int.Parse(await File.ReadAllTextAsync(CleanupFile), CultureInfo.InvariantCulture);
        await Wait.UntilAsync(() => IsAlive(sleeper));

        await PressCtrlCAsync(process);

        await process.AwaitExitAsync();
        Assert.False(IsAlive(sleeper));
        Assert.Equal(0, await node.CountAsync(_name));
    }

    // An orphan that has exited stays a zombie until it is reaped. A zombie has no command line.
    private static bool IsAlive(int pid)
    {
        try
        {
            return File.ReadAllBytes($"/proc/{pid}/cmdline").Length > 0;
        }
        catch (IOException)
        {
            return false;
        }
    }

    private static Task PressCtrlCAsync(ChildProcess process) => KillAsync("INT", -process.Pid);

    private static async Task KillAsync(string signal, int target)
    {
        using var kill = new ChildProcess(["sh", "-c", $"kill -s {signal} -- {target}"]);
        Assert.Equal(0, await kill.AwaitExitAsync());
    }

    private ChildProcess Start(params string[] job)
    {
        string[] arguments = ["lock", "--endpoints", node.Endpoint, "--ttl=2m", _name, "--", .. job];
        var process = new ChildProcess(
            ["setsid", .. QuorateProcess.Command, .. arguments],
            [("QUORATE_COMMAND_TIMEOUT", "60s"), ("QUORATE_DIAL_TIMEOUT", "60s")]);
        process.AwaitLine("started");
        return process;
    }
}
