using System.Collections.Concurrent;
using System.Diagnostics;

namespace Shared;

/// <summary>
/// Runs background work so that it cannot fail unnoticed. An exception that the work does not handle is logged and
/// shown by the health check, and a loop is restarted. The returned tasks never fail.
/// </summary>
/// <param name="log">Logs a failure with the name of the work. It must not throw.</param>
/// <param name="isShutdown">Whether an exception only means that the owner has been disposed.</param>
internal sealed class Supervisor(Action<string, Exception> log, Func<Exception, bool> isShutdown)
{
    private static readonly TimeSpan RestartDelayMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan RestartDelayMax = TimeSpan.FromSeconds(2);

    // Longer than the usual interval between health checks, so that at least one of them sees each failure.
    private static readonly TimeSpan ReportTime = TimeSpan.FromMinutes(1);

    private readonly ConcurrentDictionary<string, (string Message, long At)> _failures = new(StringComparer.Ordinal);

    /// <summary>Describes the work that has failed within the last minute.</summary>
    public IEnumerable<string> Failures => _failures
        .Where(static failure => Stopwatch.GetElapsedTime(failure.Value.At) < ReportTime)
        .Select(static failure => $"The background task '{failure.Key}' failed: {failure.Value.Message}");

    /// <summary>Runs a loop, and restarts it after each failure. Returns false if it was stopped early.</summary>
    public async Task<bool> RunAsync(string name, Func<Task> loop, CancellationToken stopped)
    {
        // Keep the loop out of the trace of the call that happened to start it.
        Activity.Current = null;
        var delay = TimeSpan.Zero;
        do
        {
            var startedAt = Stopwatch.GetTimestamp();
            try
            {
                await loop().ConfigureAwait(false);
                return true;
            }
            catch (Exception error) when (stopped.IsCancellationRequested || isShutdown(error))
            {
                return false;
            }
            catch (Exception error)
            {
                Report(name, error);
            }

            delay = delay == TimeSpan.Zero || Stopwatch.GetElapsedTime(startedAt) > RestartDelayMax ? RestartDelayMin
                : delay < RestartDelayMax / 2 ? 2 * delay
                : RestartDelayMax;
            await Task.Delay(delay, stopped).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        while (!stopped.IsCancellationRequested);

        return false;
    }

    /// <summary>Reports the failure of work that is not repeated.</summary>
    public async Task ObserveAsync(string name, Task work)
    {
        try
        {
            await work.ConfigureAwait(false);
        }
        catch (Exception error)
        {
            Report(name, error);
        }
    }

    /// <summary>Makes the health check show a failure that is already logged.</summary>
    public void Record(string name, Exception error) => _failures[name] = (error.Message, Stopwatch.GetTimestamp());

    /// <summary>Reports an unexpected exception. The name must come from a bounded set.</summary>
    public void Report(string name, Exception error)
    {
        if (!isShutdown(error))
        {
            Record(name, error);
            log(name, error);
        }
    }
}
