using System.Diagnostics;
using Quorate.Cli.Dev.Dashboard;
using Quorate.Cli.Platform;
using Quorate.Cli.Serve.Supervised;

namespace Quorate.Cli.Dev;

/// <summary>One node of the development cluster, with its process and its latest status.</summary>
/// <remarks>Only <see cref="DevLoop"/> uses this class, except that the poller sets <see cref="Status"/>.</remarks>
internal sealed class DevNode(
    DevNodePlan plan, IReadOnlyList<string> serveArguments, DevEnvironment environment, DevEvents events,
    TraceFeed feed)
{
    private Process? _process;
    private NodeOutput? _output;
    private PauseGuard? _pauseGuard;
    private volatile DevStatus? _status;
    private bool _isPaused;
    private bool _isIsolated;

    public DevNodePlan Plan { get; } = plan;

    /// <summary>The process id; null if the node is not running.</summary>
    public int? Pid => _process?.Id;

    /// <summary>The state of the node's process, including whether it is paused or cut off from its peers.</summary>
    public TracedProcess Process => new(Pid, _output is { HasTraced: true }, _isPaused, _isIsolated);

    /// <summary>Whether the last process was ended by <see cref="Kill"/>.</summary>
    public bool WasKilled { get; private set; }

    /// <summary>The exit code of the last process; null if none has exited.</summary>
    public int? LastExitCode { get; private set; }

    /// <summary>The node's latest status; null if it does not respond.</summary>
    public DevStatus? Status
    {
        get => _isPaused ? null : _status;
        set => _status = value;
    }

    /// <summary>
    /// Starts the process. Call this on the <c>DevLoop</c> thread, because the process dies when the thread that
    /// started it exits.
    /// </summary>
    public void Start()
    {
        var self = SelfCommand.OfThisProcess();
        var start = new ProcessStartInfo(self.File)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            UseShellExecute = false,
        };
        foreach (var argument in self.LeadingArguments.Concat(serveArguments).Concat(
            ["--exit-with-parent", $"{Environment.ProcessId}"]))
        {
            start.ArgumentList.Add(argument);
        }

        foreach (var variable in environment.Ignored)
        {
            start.Environment.Remove(variable);
        }

        var process = new Process { StartInfo = start };
        var output = new NodeOutput(Plan, events, feed);
        process.OutputDataReceived += (_, line) => output.OnOutput(line.Data);
        process.ErrorDataReceived += (_, line) => output.OnLog(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        (_process, _output, LastExitCode, WasKilled) = (process, output, null, false);
        _ = ReportExitAsync(process);
    }

    /// <summary>Kills the process without a graceful shutdown.</summary>
    public void Kill()
    {
        WasKilled = true;
        _process?.Kill();
    }

    /// <summary>Suspends or continues the running process. Does nothing on Windows.</summary>
    public void SetPaused(bool isPaused)
    {
        if (!OperatingSystem.IsWindows() && _process is not null && isPaused != _isPaused)
        {
            _pauseGuard ??= PauseGuard.StartIfNeeded(_process.Id);
            Posix.Signal(_process.Id, isPaused ? Posix.Sigstop : Posix.Sigcont);
            (_isPaused, _status) = (isPaused, null);
        }
    }

    /// <summary>Cuts or restores the running process's connections to its peers.</summary>
    public void SetIsolated(bool isIsolated)
    {
        try
        {
            _process?.StandardInput.WriteLine(isIsolated ? SupervisorLink.Isolate : SupervisorLink.Reconnect);
            _isIsolated = isIsolated;
        }
        catch (IOException)
        {
            // The process has just exited. DevLoop will report the exit.
        }
    }

    /// <summary>Asks the process to shut down gracefully.</summary>
    public void BeginStop()
    {
        if (_process is null)
        {
            return;
        }

        if (OperatingSystem.IsWindows())
        {
            _process.Kill();
        }
        else
        {
            Posix.Signal(_process.Id, Posix.Sigterm);
            SetPaused(isPaused: false);
        }
    }

    /// <summary>Records a process exit. Returns false if it is not the node's current process.</summary>
    public bool TryNoteExit(int pid, int exitCode)
    {
        if (_process is null || _process.Id != pid)
        {
            return false;
        }

        _process.Dispose();
        _pauseGuard?.Dispose();
        (_process, _output, _pauseGuard, _status, _isPaused, _isIsolated) = (null, null, null, null, false, false);
        LastExitCode = exitCode;
        return true;
    }

    // Unlike the Exited event, this also waits for the end of the output, so an exit is reported after its cause.
    private async Task ReportExitAsync(Process process)
    {
        await process.WaitForExitAsync();
        events.Post(new DevEvent.Exited(this, process.Id, process.ExitCode));
    }
}
