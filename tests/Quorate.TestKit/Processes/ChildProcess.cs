using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Quorate.TestKit;

/// <summary>
/// A process whose output is captured. Disposing it kills the process and its descendants, and throws
/// <see cref="UnexpectedExitException"/> if it has crashed, or if it is a node whose exit was not expected.
/// </summary>
public class ChildProcess : IDisposable
{
    private const int Sigint = 2, Sigkill = 9, Sigterm = 15;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);
    private readonly string[] _commandLine;
    private readonly List<string> _lines = [];
    private readonly StreamWriter? _log;
    private int _openStreams = 2;
    private int _awaitedLines;
    private volatile bool _isExitExpected;
    private volatile bool _isDisposed;

    /// <summary>Starts a command.</summary>
    /// <param name="command">The program and its arguments.</param>
    /// <param name="environment">Variables to add to those of this process.</param>
    /// <param name="keepsInputOpen">Whether standard input stays open for <see cref="Type"/>.</param>
    /// <param name="logFile">A file to which the output is also appended.</param>
    public ChildProcess(
        string[] command, (string Variable, string Value)[]? environment = null, bool keepsInputOpen = false,
        string? logFile = null)
    {
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (variable, value) in environment ?? [])
        {
            start.Environment[variable] = value;
        }

        _commandLine = [.. (environment ?? []).Select(static pair => $"{pair.Variable}={pair.Value}"), .. command];
        _isExitExpected = !command.Contains("serve");
        _log = logFile is null ? null : new StreamWriter(logFile, append: true) { AutoFlush = true };
        Process = Process.Start(start)!;
        Pid = Process.Id;

        // If disposing one process throws, a test may not dispose its others.
        AppDomain.CurrentDomain.ProcessExit += OnParentExit;
        Process.OutputDataReceived += OnLine;
        Process.ErrorDataReceived += OnLine;
        Process.BeginOutputReadLine();
        Process.BeginErrorReadLine();
        if (!keepsInputOpen)
        {
            Process.StandardInput.Close();
        }
    }

    public int Pid { get; }

    public bool IsRunning => !_isDisposed && !Process.HasExited;

    /// <summary>The lines of both output streams so far.</summary>
    public IReadOnlyList<string> Lines
    {
        get
        {
            lock (_lines)
            {
                return [.. _lines];
            }
        }
    }

    public string Output => string.Join('\n', Lines);

    internal Process Process { get; }

    /// <summary>Waits for a line that contains the text, after the line that the previous call returned.</summary>
    public string AwaitLine(string text)
    {
        var clock = Stopwatch.StartNew();
        lock (_lines)
        {
            do
            {
                var at = _lines.FindIndex(_awaitedLines, line => line.Contains(text, StringComparison.Ordinal));
                if (at >= 0)
                {
                    _awaitedLines = at + 1;
                    return _lines[at];
                }
            }
            while (_openStreams > 0 && clock.Elapsed < Limit && Monitor.Wait(_lines, Limit));
        }

        throw new TimeoutException($"No line contains '{text}' in:\n{Output}");
    }

    /// <summary>Writes a line to standard input.</summary>
    public void Type(string line)
    {
        Process.StandardInput.Write($"{line}\n");
        Process.StandardInput.Flush();
    }

    /// <summary>Sends a Unix signal, unless the process has exited.</summary>
    public void Signal(int signal)
    {
        if (IsRunning)
        {
            _isExitExpected |= signal is Sigint or Sigkill or Sigterm;
            _ = SendSignal(Pid, signal);
        }
    }

    /// <summary>Like kill -9, on any platform. It does not wait.</summary>
    public void Kill()
    {
        if (IsRunning)
        {
            _isExitExpected = true;
            Process.Kill();
        }
    }

    /// <summary>Waits for an expected exit and the end of the output, and returns the exit code.</summary>
    public Task<int> AwaitExitAsync(TimeSpan? limit = null)
    {
        _isExitExpected = true;
        return WaitForEndAsync(limit);
    }

    public void Dispose()
    {
        if (_isDisposed)
        {
            return;
        }

        KillTree();
        var status = Process.HasExited ? Process.ExitCode : 0;
        var isUnexpected = !_isExitExpected || Crashes.IsCrashStatus(status);
        if (isUnexpected)
        {
            SpinWait.SpinUntil(() => Volatile.Read(ref _openStreams) == 0, Limit);
        }

        lock (_lines)
        {
            _isDisposed = true;
            _log?.Dispose();
        }

        AppDomain.CurrentDomain.ProcessExit -= OnParentExit;
        Process.Dispose();
        GC.SuppressFinalize(this);
        if (isUnexpected || Lines.Any(Crashes.AppearIn))
        {
            var what = isUnexpected ? "exited unexpectedly" : "reported a crash, and exited";
            throw Crashes.Record($"Process {Pid} {what} with status {status}: {string.Join(' ', _commandLine)}", Lines);
        }
    }

    /// <summary>Sends SIGTERM and returns the exit code. An error during the shutdown is an unexpected exit.</summary>
    internal async Task<int> StopAsync(TimeSpan limit)
    {
        Signal(Sigterm);
        var status = await WaitForEndAsync(limit);
        _isExitExpected = status is 0 or Crashes.SignalOffset + Sigterm;
        return status;
    }

    /// <summary>Like <see cref="AwaitExitAsync"/>, but does not make the exit an expected one.</summary>
    internal async Task<int> WaitForEndAsync(TimeSpan? limit = null)
    {
        using var timeout = new CancellationTokenSource(limit ?? Limit);
        try
        {
            await Process.WaitForExitAsync(timeout.Token);
            return Process.ExitCode;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"Process {Pid} did not exit. Its output:\n{Output}");
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int pid, int signal);

    private void OnParentExit(object? sender, EventArgs args) => KillTree();

    private void KillTree()
    {
        if (IsRunning)
        {
            _isExitExpected = true;
            Process.Kill(entireProcessTree: true);
            Process.WaitForExit(Limit);
        }
    }

    private void OnLine(object sender, DataReceivedEventArgs line)
    {
        lock (_lines)
        {
            if (line.Data is null)
            {
                _openStreams--;
            }
            else if (!_isDisposed)
            {
                _lines.Add(line.Data);
                _log?.WriteLine(line.Data);
            }

            Monitor.PulseAll(_lines);
        }
    }
}
