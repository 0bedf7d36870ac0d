using System.ComponentModel;
using System.Diagnostics;
using System.Globalization;

namespace Quorate.Compare;

/// <summary>
/// Counts the system calls of running processes with <c>perf stat</c>. Unlike strace, perf does not stop a thread at
/// each call, which would change how the nodes batch their work.
/// </summary>
internal sealed class SyscallCounter : IDisposable
{
    private const string Event = "raw_syscalls:sys_enter";

    private Process? _perf;

    /// <summary>Whether perf is installed and is permitted to use the tracepoint.</summary>
    public static async Task<bool> IsAvailableAsync()
    {
        using var counter = new SyscallCounter();
        await counter.StartAsync([Environment.ProcessId]);
        return await counter.StopAsync() is not null;
    }

    /// <summary>Reads the count from the output of <c>perf stat -x ,</c>. Returns null if it has none.</summary>
    public static long? Parse(string output) =>
        output.Split('\n').Select(line => line.Split(',')).FirstOrDefault(fields => fields is [_, _, Event, ..])
            is [var text, ..] && long.TryParse(text, CultureInfo.InvariantCulture, out var count) ? count : null;

    /// <summary>Returns when perf is counting or has failed.</summary>
    public async Task StartAsync(IEnumerable<int> pids)
    {
        // perf counts for as long as its child command runs. Here, "echo" signals that counting has started, and "cat"
        // keeps running until we close its input.
        string[] arguments = ["stat", "-x", ",", "-e", Event, "-p", string.Join(',', pids), "sh", "-c", "echo; cat"];
        try
        {
            _perf = Process.Start(new ProcessStartInfo("perf", arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            })!;
        }
        catch (Win32Exception)
        {
            return;
        }

        await _perf.StandardOutput.ReadLineAsync();
    }

    /// <summary>Returns the number of calls since the start, or null if they could not be counted.</summary>
    public async Task<long?> StopAsync()
    {
        if (_perf is null)
        {
            return null;
        }

        _perf.StandardInput.Close();
        var output = await _perf.StandardError.ReadToEndAsync();
        await _perf.WaitForExitAsync();
        return Parse(output);
    }

    public void Dispose()
    {
        _perf?.StandardInput.Close();
        _perf?.Dispose();
    }
}
