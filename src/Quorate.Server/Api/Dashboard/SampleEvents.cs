using System.Text.Json;
using Grpc.Core;
using Quorate.Node;
using Quorate.Server.Api.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// The <c>samples</c> event, for the charts. It reads the counters of <c>/metrics</c> once a second, so requests do no
/// extra work. Sampling starts when a dashboard is first opened. The last five minutes are kept, and sent to each newly
/// opened dashboard.
/// </summary>
internal sealed class SampleEvents(
    ServiceLayer services, ServerMetrics metrics, Func<IEnumerable<Route>> routes, TimeProvider time) : IEventSource
{
    private const int SamplesMax = 300;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<Sample> _samples = new();
    private readonly LatencyWindow _requests = new(), _syncs = new();
    private TaskCompletionSource _next = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private (long Timestamp, long Revision)? _previous;
    private long _sequence;

    /// <inheritdoc/>
    public IEnumerable<string> ParameterNames => [];

    /// <inheritdoc/>
    public async Task RunAsync(EventStream stream, Parameters parameters, CancellationToken cancellationToken)
    {
        StartOnce();
        for (long sent = 0; ;)
        {
            Sample[] samples;
            Task next;
            lock (_gate)
            {
                (samples, next) = ([.. _samples.Where(sample => sample.Sequence > sent)], _next.Task);
                sent = _sequence;
            }

            await stream.SendAsync("samples", json => Write(json, samples));
            await next.WaitAsync(cancellationToken);
        }
    }

    private void StartOnce()
    {
        lock (_gate)
        {
            if (_previous is not null)
            {
                return;
            }

            TakeSample();
        }

        // The timer outlives this request, so it must not keep the request's context alive.
        using var flow = ExecutionContext.SuppressFlow();
        var timer = time.CreateTimer(_ => TakeSample(), state: null, Interval, Interval);
        services.Stopping.Register(timer.Dispose);
    }

    private void TakeSample()
    {
        lock (_gate)
        {
            var (now, status) = (time.GetTimestamp(), services.Cluster.Status);
            var requests = _requests.Advance(RequestDurations());
            var syncs = _syncs.Advance([services.Monitor.Node.Syncs]);
            if (_previous is var (then, revision) && time.GetElapsedTime(then, now).TotalSeconds is > 0 and var seconds)
            {
                if (_samples.Count == SamplesMax)
                {
                    _samples.Dequeue();
                }

                _samples.Enqueue(new Sample(
                    ++_sequence, time.GetUtcNow().ToUnixTimeMilliseconds(), requests.Count / seconds,
                    Math.Max(0, status.Revision.Value - revision) / seconds, requests, syncs, status.StateBytes,
                    Environment.WorkingSet));
            }

            _previous = (now, status.Revision.Value);
            _next.SetResult();
            _next = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }
    }

    // The latencies of key, lease and transaction requests. Streams and locks are left out, because they wait by design
    // and would distort the percentiles.
    private IEnumerable<Durations> RequestDurations() => metrics.Methods
        .Where(static method => method.Type == MethodType.Unary
            && method.Service.Split('.')[^1] is "KV" or "Lease" or "Transactions")
        .SelectMany(static method => new[] { method.Successes, method.Failures })
        .Concat(routes()
            .Where(static route => route.Name is "key" or "keys" or "range" or "txn" or "set" or "get" or "remove")
            .Select(static route => route.Latency));

    private static void Write(Utf8JsonWriter json, Sample[] samples)
    {
        json.WriteStartArray();
        foreach (var sample in samples)
        {
            json.WriteStartObject();
            json.WriteNumber("at"u8, sample.UnixMs);
            WriteRounded(json, "requests"u8, sample.RequestRate);
            WriteRounded(json, "writes"u8, sample.WriteRate);
            WriteRounded(json, "p50"u8, sample.Requests.P50Ms);
            WriteRounded(json, "p99"u8, sample.Requests.P99Ms);
            WriteRounded(json, "fsyncP50"u8, sample.Syncs.P50Ms);
            WriteRounded(json, "fsyncP99"u8, sample.Syncs.P99Ms);
            json.WriteNumber("storeBytes"u8, sample.StoreBytes);
            json.WriteNumber("memoryBytes"u8, sample.MemoryBytes);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void WriteRounded(Utf8JsonWriter json, ReadOnlySpan<byte> name, double? value)
    {
        if (value is { } known)
        {
            json.WriteNumber(name, Math.Round(known, 3));
        }
    }

    private sealed record Sample(
        long Sequence, long UnixMs, double RequestRate, double WriteRate, Latency Requests, Latency Syncs,
        long StoreBytes, long MemoryBytes);
}
