using System.Diagnostics;
using Grpc.Core;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>The span and the measurements of one call. Error messages are left out, because they name keys.</summary>
internal sealed class ObservedCall
{
    private readonly ClientTelemetry _telemetry;
    private readonly string _operation;
    private readonly Activity? _span;
    private readonly long _startedAt = Stopwatch.GetTimestamp();
    private EndpointAddress? _address;

    public ObservedCall(ClientTelemetry telemetry, ActivitySource source, string operation)
    {
        (_telemetry, _operation) = (telemetry, operation);
        _span = source.HasListeners()
            ? source.StartActivity(operation, ActivityKind.Client, default(ActivityContext), TagsOf(errorType: null))
            : null;
    }

    /// <summary>Records the endpoint of an attempt, and returns the headers with the W3C trace context added.</summary>
    public Metadata BeginAttempt(Endpoint endpoint, Metadata headers)
    {
        _address = endpoint.Address;

        // Make this call's span the parent of the server's span. By default the parent would be the gRPC library's own
        // span, which is not exported and so would be missing from the trace.
        if (_span is not { IdFormat: ActivityIdFormat.W3C, Id: { } id })
        {
            return headers;
        }

        return _span.TraceStateString is { Length: > 0 } state
            ? [.. headers, new("traceparent", id), new("tracestate", state)]
            : [.. headers, new("traceparent", id)];
    }

    public void OnRetry(QuorateErrorReason reason)
    {
        var tags = TagsOf(reason.ToString());
        _telemetry.Retries.Add(1, tags);
        _span?.AddEvent(new ActivityEvent("retry", tags: [.. tags]));
    }

    public void End(string? errorType)
    {
        var tags = TagsOf(errorType);
        _telemetry.Duration.Record(Stopwatch.GetElapsedTime(_startedAt).TotalSeconds, tags);
        if (_span is null)
        {
            return;
        }

        foreach (var (key, value) in tags)
        {
            _span.SetTag(key, value);
        }

        _span.SetStatus(errorType is null ? ActivityStatusCode.Unset : ActivityStatusCode.Error).Dispose();
    }

    private TagList TagsOf(string? errorType)
    {
        TagList tags = new() { { "db.system.name", "quorate" }, { "db.operation.name", _operation } };
        if (_address is not null)
        {
            tags.Add("server.address", _address.SocketPath ?? _address.Url.IdnHost);
        }

        if (_address is { SocketPath: null })
        {
            tags.Add("server.port", _address.Url.Port);
        }

        if (errorType is not null)
        {
            tags.Add("error.type", errorType);
        }

        return tags;
    }
}
