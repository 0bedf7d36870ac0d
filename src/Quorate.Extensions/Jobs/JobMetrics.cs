using System.Diagnostics.Metrics;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>The metrics of one job. They are on the client's meter, which applications already export.</summary>
internal sealed class JobMetrics
{
    private static readonly Meter SharedMeter = new(ClientTelemetry.Name);

    private static readonly InstrumentAdvice<double> Buckets = new()
    {
        HistogramBucketBoundaries = [0.01, 0.1, 1, 5, 15, 60, 300, 900, 3600, 14_400],
    };

    private readonly KeyValuePair<string, object?> _job;
    private readonly Counter<long> _outcomes;
    private readonly Histogram<double> _duration;
    private readonly Histogram<double> _delay;

    public JobMetrics(string name, IMeterFactory? meters)
    {
        _job = new("quorate.job.name", name);
        var meter = meters?.Create(ClientTelemetry.Name) ?? SharedMeter;
        _outcomes = meter.CreateCounter<long>(
            "quorate.job.outcomes", "{outcome}", "Number of runs of scheduled jobs that ended or were skipped.");
        _duration = meter.CreateHistogram(
            "quorate.job.duration", "s", "Duration of the runs of scheduled jobs.", tags: null, Buckets);
        _delay = meter.CreateHistogram(
            "quorate.job.delay", "s", "Time from an occurrence to the start of its run.", tags: null, Buckets);
    }

    public void OnStarted(TimeSpan delay) => _delay.Record(delay.TotalSeconds, _job);

    public void OnSkipped() => _outcomes.Add(1, _job, Tag("skipped"));

    /// <summary>Counts a run. Its duration is unknown if it ran on another instance.</summary>
    public void OnEnded(JobResult result, TimeSpan? duration)
    {
        var tag = Tag(result.ToString().ToLowerInvariant());
        _outcomes.Add(1, _job, tag);
        if (duration is { } known)
        {
            _duration.Record(known.TotalSeconds, _job, tag);
        }
    }

    private static KeyValuePair<string, object?> Tag(string result) => new("quorate.job.result", result);
}
