using System.ComponentModel;
using System.Diagnostics;
using System.Text;
using System.Text.Unicode;
using Quorate.Cli.Errors;
using Quorate.Cli.Parsing;
using Quorate.Cli.Platform;

namespace Quorate.Cli.Ctl;

/// <summary>Runs a user's command as a child process that shares our output.</summary>
/// <param name="words">The program and its arguments.</param>
internal sealed class ChildCommand(IReadOnlyList<string> words)
{
    /// <summary>Why <see cref="ToVariable"/> returns null.</summary>
    public const string VariableLimits = "binary, or larger than 127 KiB";

    // Linux limits an environment variable to less than 128 KiB, including its name.
    private const int VariableBytesMax = (128 * 1024) - 64;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(5);

    // A signal to the whole process group can end the child before this process has handled that signal.
    private static readonly TimeSpan SignalDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Whether this process exists to run the command, as in <c>lock</c> and <c>exec</c>. Only such a command inherits
    /// our standard input.
    /// </summary>
    public bool IsMainJob { get; init; }

    /// <summary>The standard input of any other command.</summary>
    public ReadOnlyMemory<byte> Input { get; init; }

    /// <summary>Returns the bytes as the text of an environment variable, or null if they cannot be one.</summary>
    public static string? ToVariable(ReadOnlySpan<byte> bytes) =>
        bytes.Length <= VariableBytesMax && Utf8.IsValid(bytes) && !bytes.Contains((byte)0)
            ? Encoding.UTF8.GetString(bytes)
            : null;

    /// <summary>
    /// Runs the command and returns its exit code. On cancellation, signals all its processes and waits for their exit.
    /// Ctrl-C has already signaled them, so they may then clean up undisturbed until a second stop signal arrives.
    /// </summary>
    /// <param name="context">Receives a warning if that takes long.</param>
    /// <param name="variables">Added to its environment, which is ours without secrets. Null removes one.</param>
    /// <param name="stop">Asks the command to stop.</param>
    /// <param name="lost">Canceled if the command must stop even during its cleanup, because its lock is lost.</param>
    /// <exception cref="CommandException">It cannot be started.</exception>
    public async Task<int> RunAsync(
        CliContext context,
        IEnumerable<(string Name, string? Value)> variables,
        CancellationToken stop,
        CancellationToken lost = default)
    {
        var signalCount = 0;
        using var signals = context.OnStop(() => Interlocked.Increment(ref signalCount));
        using var ctrlC = new CtrlCDetector();
        var startsAfterStop = stop.IsCancellationRequested;
        var id = $"{Guid.NewGuid():N}";
        using var process = Start(variables.Append((JobProcesses.IdVariable, id)));
        var job = new JobProcesses(process, id);
        await process.WaitForExitAsync(stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (IsMainJob && job.Find().Count > 0)
        {
            await Task.Delay(SignalDelay, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        if (stop.IsCancellationRequested)
        {
            var isCleaningUp = !startsAfterStop && !IsUrgent() && !job.HasLeftOurGroup && await ctrlC.WasPressedAsync();
            await StopAsync(job, context, mustTerminate: () => !isCleaningUp || IsUrgent());
        }

        return process.ExitCode;

        bool IsUrgent() => lost.IsCancellationRequested || Volatile.Read(ref signalCount) > 1;
    }

    private Process Start(IEnumerable<(string Name, string? Value)> variables)
    {
        var start = new ProcessStartInfo(words[0], words.Skip(1)) { RedirectStandardInput = !IsMainJob };
        ClientVariables.RemoveSecrets(start.Environment);
        foreach (var (name, value) in variables)
        {
            start.Environment.Remove(name);
            if (value is not null)
            {
                start.Environment[name] = value;
            }
        }

        try
        {
            var process = ProgramLauncher.Start(start);
            if (!IsMainJob)
            {
                _ = WriteInputAsync(process.StandardInput.BaseStream);
            }

            return process;
        }
        catch (Exception e) when (e is Win32Exception or InvalidOperationException or IOException)
        {
            throw new CommandException($"cannot run '{words[0]}': {e.Message}");
        }
    }

    // Nothing waits for this, because the command need not read its input.
    private async Task WriteInputAsync(Stream pipe)
    {
        try
        {
            await using (pipe)
            {
                await pipe.WriteAsync(Input);
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException or OperationCanceledException)
        {
            // The command has exited, or closed its input.
        }
    }

    private static async Task StopAsync(JobProcesses job, CliContext context, Func<bool> mustTerminate)
    {
        var startedAt = Stopwatch.GetTimestamp();
        var hasWarned = false;
        var hasTerminatedAll = false;
        var hasTerminatedLeftovers = false;
        while (job.Find() is { Count: > 0 } running)
        {
            if (!hasTerminatedAll && mustTerminate())
            {
                hasTerminatedAll = true;
                job.RequestStop();
            }
            else if (!hasTerminatedAll && !hasTerminatedLeftovers && job.HasChildExited)
            {
                hasTerminatedLeftovers = true;
                job.RequestStopOfUninterrupted();
            }

            if (!hasWarned && Stopwatch.GetElapsedTime(startedAt) >= WarningDelay)
            {
                hasWarned = true;
                var advice = hasTerminatedAll ? "" : "; press Ctrl-C again to terminate them";
                context.Warn(
                    $"waiting for these processes of the command to exit: {string.Join(", ", running)}{advice}");
            }

            await Task.Delay(PollInterval);
        }
    }
}
