using System.Diagnostics;
using System.Diagnostics.Metrics;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>
/// The client's traces and metrics, which follow OpenTelemetry's conventions for database clients. Nothing is recorded
/// unless a listener subscribes to <see cref="Name"/>.
/// </summary>
public sealed class ClientTelemetry
{
    /// <summary>The name of the activity source, the meter and the log category.</summary>
    public const string Name = "Quorate.Client";

    private static readonly string? Version = typeof(ClientTelemetry).Assembly.GetName().Version?.ToString(3);
    private static readonly ActivitySource Source = new(Name, Version);
    private static readonly Meter SharedMeter = new(Name, Version);

    private static readonly InstrumentAdvice<double> Buckets = new()
    {
        HistogramBucketBoundaries = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10],
    };

    internal ClientTelemetry(IMeterFactory? meters)
    {
        // Clients that use the same meter share these instruments, because a meter returns its existing instrument when
        // it is asked to create an identical one.
        var meter = meters?.Create(Name, Version) ?? SharedMeter;
        Duration = meter.CreateHistogram(
            "db.client.operation.duration", "s", "Duration of database client operations.", tags: null, Buckets);
        Retries = meter.CreateCounter<long>(
            "quorate.client.retries", "{retry}", "Number of failed attempts that the client retried.");
    }

    internal Histogram<double> Duration { get; }

    internal Counter<long> Retries { get; }

    internal bool IsEnabled => Source.HasListeners() || Duration.Enabled || Retries.Enabled;

    /// <summary>Records one span and one duration for a call, including all its retries.</summary>
    internal async ValueTask<Answered<T>> ObserveAsync<TWhat, T>(Func<ObservedCall, ValueTask<Answered<T>>> call)
    {
        var observed = new ObservedCall(this, Source, OperationName<TWhat, T>.Value);
        try
        {
            var responded = await call(observed).ConfigureAwait(false);
            observed.End(errorType: null);
            return responded;
        }
        catch (Exception error)
        {
            observed.End((error as QuorateException)?.Reason.ToString() ?? error.GetType().FullName);
            throw;
        }
    }
}
