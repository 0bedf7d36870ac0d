using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;

namespace Quorate.TestKit;

/// <summary>Recognizes crashes, and keeps their evidence in <c>artifacts/crashes</c>.</summary>
public static partial class Crashes
{
    /// <summary>The exit status of a process that a signal has killed is this number plus the signal.</summary>
    internal const int SignalOffset = 128;

    private const int LinesShown = 60;
    private const int Sigill = 4, Sigabrt = 6, Sigbus = 7, Sigfpe = 8, Sigsegv = 11;

    public static bool IsCrashStatus(int status) =>
        status - SignalOffset is Sigill or Sigabrt or Sigbus or Sigfpe or Sigsegv;

    /// <summary>
    /// Whether output has a node's crash report, or a crashed child process of bash or <c>quorate dev</c>.
    /// </summary>
    public static bool AppearIn(string output) => Report().IsMatch(output)
        || ChildExit().Matches(output).Any(static exit => IsCrashStatus(int.Parse(exit.Groups[1].Value)));

    /// <summary>Saves a summary and a log to a new file, and returns the exception that fails the run.</summary>
    public static UnexpectedExitException Record(string summary, IReadOnlyList<string> log)
    {
        var folder = Directory.CreateDirectory(Path.Combine(Checkout.Root, "artifacts", "crashes")).FullName;
        var file = Path.Combine(folder, $"{Guid.CreateVersion7()}.log");
        File.WriteAllLines(file, [summary, .. log]);
        return new UnexpectedExitException(
            $"{summary}\nThe whole log is in {file}. It ends with:\n{string.Join('\n', log.TakeLast(LinesShown))}",
            file);
    }

    /// <summary>Throws if a node in this process has logged a fatal error.</summary>
    public static void ThrowIfFatal(TestLog log)
    {
        if (log.Records.FirstOrDefault(static record => record.Level == LogLevel.Critical) is { } fatal)
        {
            throw Record($"An in-process node stopped unexpectedly: {fatal.Exception}", log.Lines);
        }
    }

    [GeneratedRegex("""Crash report for quorate |"stacktrace":"[\w.]+Exception|"""
        + @"line \d+: +\d+ (Segmentation fault|Aborted|Bus error|Illegal instruction|Floating point exception)")]
    private static partial Regex Report();

    [GeneratedRegex(@"\) exited with code (\d{3})\b")]
    private static partial Regex ChildExit();
}

/// <summary>A process crashed, or a node exited although the test did not stop it or wait for its exit.</summary>
public sealed class UnexpectedExitException(string message, string logFile) : Exception(message)
{
    /// <summary>The file that has the command line, the exit status and the output.</summary>
    public string LogFile { get; } = logFile;
}
