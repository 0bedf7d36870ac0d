using System.Globalization;
using Quorate.Cli.Errors;
using Quorate.Cli.Platform;
using Quorate.Cli.Terminal;
using Quorate.Cli.Text;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Mirroring;

/// <summary>The progress line, messages and metrics of a running mirror. It is thread-safe.</summary>
internal sealed class MirrorStatus(CliContext context) : IDisposable
{
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    // The progress line is not logged once a mirror without lag has been idle for this long.
    private static readonly TimeSpan IdleTime = TimeSpan.FromSeconds(3);

    private readonly Lock _gate = new();
    private readonly ProgressDisplay _display = new(context, "changes");
    private (string? Text, long At) _warning;
    private long _revision, _changes, _retries, _changedAt;
    private bool _isConsistent;
    private volatile bool _isHalted;

    public MirrorLag Lag { get; } = new(context.Time);

    /// <summary>Whether the mirror waits for an operator.</summary>
    public bool IsHalted { get => _isHalted; set => _isHalted = value; }

    /// <summary>Runs a mirror, and meanwhile samples the source's revision and shows the progress.</summary>
    public async Task ObserveAsync(MirrorSide source, Func<CancellationToken, Task> run, CancellationToken stop)
    {
        using var done = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var observing = Task.WhenAll(SampleAsync(source, done.Token), ShowAsync(done.Token));
        try
        {
            await run(stop);
        }
        finally
        {
            await done.CancelAsync();
            await observing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void OnProgress(long revision, int changes, bool isConsistent)
    {
        lock (_gate)
        {
            (_revision, _changes, _isConsistent) = (revision, _changes + changes, isConsistent);
            _changedAt = changes > 0 ? context.Time.GetTimestamp() : _changedAt;
        }
    }

    /// <summary>Counts a failure, and prints it unless it has just been printed.</summary>
    public void OnRetry(string message)
    {
        lock (_gate)
        {
            _retries++;
            var pause = message == _warning.Text ? WarningInterval : TimeSpan.FromSeconds(1);
            if (_warning.Text is null || context.Time.GetElapsedTime(_warning.At) >= pause)
            {
                _warning = (message, context.Time.GetTimestamp());
                Warn($"{message} (retrying)");
            }
        }
    }

    /// <summary>Prints a warning in place of the progress line.</summary>
    public void Warn(string message)
    {
        lock (_gate)
        {
            _display.Dispose();
            context.WarnNow(message);
        }
    }

    /// <summary>Prints a line in place of the progress line.</summary>
    public void Print(string line)
    {
        lock (_gate)
        {
            _display.Dispose();
            context.Out.WriteLine(line);
        }
    }

    /// <summary>Formats the metrics in the Prometheus text format.</summary>
    public string FormatMetrics()
    {
        var lag = Lag.Read();
        lock (_gate)
        {
            var (halted, consistent) = IsHalted ? (1, 0) : (0, _isConsistent ? 1 : 0);
            return Format("quorate_mirror_lag_seconds", lag.Time.TotalSeconds, "Age of the oldest missing revision.")
                + Format("quorate_mirror_lag_revisions", lag.Revisions, "Revisions that the destination lacks.")
                + Format("quorate_mirror_revision", _revision, "The last source revision that was mirrored.")
                + Format("quorate_mirror_consistent", consistent, "0 while the copy is incomplete or halted.")
                + Format("quorate_mirror_halted", halted, "1 if the source is not followed until an operator decides.")
                + Format("quorate_mirror_changes_total", _changes, "Puts and deletes that were mirrored.")
                + Format("quorate_mirror_retries_total", _retries, "Failures that were retried.");
        }
    }

    public void Dispose() => _display.Dispose();

    private static string Format(string name, double value, string help) =>
        $"# HELP {name} {help}\n"
        + $"# TYPE {name} {(name.EndsWith("_total", StringComparison.Ordinal) ? "counter" : "gauge")}\n"
        + $"{name} {value.ToString("0.###", CultureInfo.InvariantCulture)}\n";

    private async Task SampleAsync(MirrorSide source, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(SampleInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            try
            {
                Lag.OnSampled((await source.ReadHeaderAsync(stop)).Revision);
            }
            catch (QuorateException)
            {
                // The lag grows without samples, and the mirror reports its own errors.
            }
        }
    }

    private async Task ShowAsync(CancellationToken stop)
    {
        using var timer = new PeriodicTimer(SampleInterval);
        while (await timer.WaitForNextTickAsync(stop))
        {
            var lag = Lag.Read().Time;
            lock (_gate)
            {
                var isActive = lag > IdleTime || context.Time.GetElapsedTime(_changedAt) < IdleTime;
                if (_revision > 0 && (context.CanDraw || isActive))
                {
                    var state = IsHalted ? "halted " : _isConsistent ? "" : "copying ";
                    _display.Report(
                        $"{state}at revision {_revision}", _changes, total: null,
                        string.Create(CultureInfo.InvariantCulture, $", lag {lag.TotalSeconds:F1} s"));
                }
            }
        }
    }
}
