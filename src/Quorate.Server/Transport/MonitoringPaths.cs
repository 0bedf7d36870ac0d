namespace Quorate.Server;

/// <summary>The paths of health probes and metrics, which are served even when other requests are rejected.</summary>
internal static class MonitoringPaths
{
    public static bool Contains(ReadOnlySpan<char> path) =>
        path is "/grpc.health.v1.Health/Check"
        || (path is ['/', .. var rest]
            && (rest.IndexOf('/') is var end and >= 0 ? rest[..end] : rest)
                is "health" or "livez" or "readyz" or "metrics");
}
