using System.Collections.Concurrent;
using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Quorate.Checks;

/// <summary>Everything that a soak run observes. Times are in seconds since its start.</summary>
internal sealed class Timeline
{
    private const int ViolationsMax = 30;
    private readonly Stopwatch _clock = Stopwatch.StartNew();

    public double Now => _clock.Elapsed.TotalSeconds;

    public ConcurrentQueue<Call> Calls { get; } = [];

    public ConcurrentQueue<Usage> Usages { get; } = [];

    public List<Step> Steps { get; } = [];

    /// <summary>When the test machine resumed after its scheduler or disk had stalled.</summary>
    public ConcurrentQueue<double> MachineStalls { get; } = [];

    public ConcurrentQueue<string> Violations { get; } = [];

    /// <summary>Converts the timestamp of a log line.</summary>
    public double TimeOf(string timestamp) => Now - (DateTimeOffset.Now - DateTimeOffset.Parse(timestamp)).TotalSeconds;

    /// <summary>Whether the test machine stalled in this period, give or take the longest election timeout.</summary>
    public bool HasMachineStalled(double from, double to) => MachineStalls.Any(at => at > from - 2 && at < to + 2);

    public void Fail(string violation)
    {
        if (Violations.Count < ViolationsMax)
        {
            Violations.Enqueue($"At {Now:F0} s: {violation}");
            Console.WriteLine($"{Now,6:F0} s  VIOLATION: {violation}");
        }
    }

    public void Require(bool condition, string violation)
    {
        if (!condition)
        {
            Fail(violation);
        }
    }

    /// <summary>Creates a client's log, in a file. An error is a violation: outages cause only warnings.</summary>
    public TestLog NewClientLog(string client, string file)
    {
        var writing = new Lock();
        TestLog? log = null;
        return log = new TestLog(LogLevel.Trace, entry =>
        {
            // Records that stayed in memory would look like a leak.
            log!.Clear();
            var (level, message) = (entry.Level, entry.Message);
            Require(level < LogLevel.Error, $"{client} logged an error: {message} {entry.Exception}");
            lock (writing)
            {
                File.AppendAllText(file, $"{DateTime.UtcNow:O} {level} {message} {entry.Exception?.Message}\n");
            }
        });
    }

    /// <summary>One use of a feature by a client. <c>Error</c> is null if it succeeded.</summary>
    public readonly record struct Call(string Feature, double Start, double Seconds, string? Error);

    /// <summary>The resources that a process holds. <c>TransientMiB</c> is garbage and cached values.</summary>
    public sealed record Usage(
        string Name, int Pid, double Time, double MemoryMiB, double TransientMiB, int Threads, int Descriptors);

    /// <summary>A fault or an administrative task. <c>Recovered</c> is null if the run ended first.</summary>
    public sealed record Step(string Name, bool IsFault, double Start, double End, double? Recovered, long NewTerms);
}
