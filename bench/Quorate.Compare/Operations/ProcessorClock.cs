using System.Runtime.InteropServices;

namespace Quorate.Compare;

/// <summary>Reads CPU time on Linux, more precisely than the 10 ms of <c>Process.TotalProcessorTime</c>.</summary>
internal static partial class ProcessorClock
{
    private const int Children = -1;
    private const int UsageFields = 18;

    /// <summary>The CPU time of all child processes that have exited, in milliseconds.</summary>
    public static double ExitedChildrenMs
    {
        get
        {
            // The structure starts with the user and the kernel time, each in seconds and microseconds.
            var usage = new long[UsageFields];
            Check(GetUsage(Children, usage));
            return ((usage[0] + usage[2]) * 1e3) + ((usage[1] + usage[3]) / 1e3);
        }
    }

    /// <summary>The CPU time of a running process, in milliseconds.</summary>
    public static double Milliseconds(int pid)
    {
        var time = new long[2];
        Check(GetClockOf(pid, out var clock));
        Check(GetTime(clock, time));
        return (time[0] * 1e3) + (time[1] / 1e6);
    }

    private static void Check(int result)
    {
        if (result != 0)
        {
            throw new InvalidOperationException("The CPU time of a process cannot be read. Has it exited?");
        }
    }

    [LibraryImport("libc", EntryPoint = "clock_getcpuclockid")]
    private static partial int GetClockOf(int pid, out int clock);

    [LibraryImport("libc", EntryPoint = "clock_gettime")]
    private static partial int GetTime(int clock, [Out] long[] time);

    [LibraryImport("libc", EntryPoint = "getrusage")]
    private static partial int GetUsage(int who, [Out] long[] usage);
}
