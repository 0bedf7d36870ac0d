using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Grpc.Core;
using Check = (string Type, string Name);
using CheckTally = (long Successes, long Failures, bool WasGood);

namespace Quorate.Server;

/// <summary>The metrics of the client APIs.</summary>
internal sealed class ServerMetrics : IDisposable
{
    /// <summary>The meter's name.</summary>
    public const string MeterName = "Quorate.Server";

    /// <summary>The key of <c>/health</c> in <see cref="Checks"/>.</summary>
    public static readonly Check Health = ("health", "");

    private readonly ConcurrentDictionary<string, MethodStats> _methods = [];
    private readonly ConcurrentDictionary<Check, CheckTally> _checks = [];
    private readonly Meter _meter;
    private readonly bool _owned;
    private readonly Histogram<double> _requestDuration;

    /// <summary>Creates the instruments. Without a factory, they are still visible to process-wide listeners.</summary>
    public ServerMetrics(IMeterFactory? meterFactory)
    {
        _owned = meterFactory is null;
        _meter = meterFactory?.Create(MeterName) ?? new Meter(MeterName);
        _requestDuration = _meter.CreateHistogram<double>(
            "quorate.server.request.duration", unit: "s", description: "Latency of client requests.");
    }

    /// <summary>The counters of all gRPC methods.</summary>
    public IEnumerable<MethodStats> Methods => _methods.Values;

    /// <summary>The results of the health checks that have run.</summary>
    public IReadOnlyDictionary<Check, CheckTally> Checks => _checks;

    /// <summary>Returns a method's counters. Call it when binding the method, not for each call.</summary>
    public MethodStats Of(IMethod method) =>
        _methods.GetOrAdd(method.FullName, name => new MethodStats(name, method.Type));

    /// <summary>Records the result of a health check.</summary>
    public void Checked(Check check, bool isGood)
    {
        _checks.AddOrUpdate(check, Next(default), (_, tally) => Next(tally));

        CheckTally Next(CheckTally tally) =>
            isGood ? (tally.Successes + 1, tally.Failures, true) : (tally.Successes, tally.Failures + 1, false);
    }

    /// <summary>Records a completed HTTP request.</summary>
    public void RequestCompleted(string route, int status, TimeSpan elapsed)
    {
        if (_requestDuration.Enabled)
        {
            _requestDuration.Record(
                elapsed.TotalSeconds,
                new KeyValuePair<string, object?>("route", route),
                new KeyValuePair<string, object?>("status", status));
        }
    }

    /// <summary>Disposes the meter, unless a factory owns it.</summary>
    public void Dispose()
    {
        if (_owned)
        {
            _meter.Dispose();
        }
    }
}
