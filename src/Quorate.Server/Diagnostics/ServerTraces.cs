using System.Diagnostics;

namespace Quorate.Server;

/// <summary>The tracing spans of a node. They are created only if <see cref="SourceName"/> has a listener.</summary>
public static class ServerTraces
{
    /// <summary>The name of the activity source, to pass to OpenTelemetry's <c>AddSource</c>.</summary>
    public const string SourceName = "Quorate.Server";

    internal static ActivitySource Source { get; } = new(SourceName);

    /// <summary>Whether the activity source has a listener.</summary>
    internal static bool AreWanted => Source.HasListeners();

    /// <summary>Starts the span of a request, as a child of its W3C <c>traceparent</c> if it has one.</summary>
    internal static Activity? Begin(string name, string? traceParent)
    {
        _ = ActivityContext.TryParse(traceParent, traceState: null, isRemote: true, out var parent);
        return Source.StartActivity(name, ActivityKind.Server, parent);
    }
}
