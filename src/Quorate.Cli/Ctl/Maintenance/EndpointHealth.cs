using Quorate.Cli.Errors;
using Quorate.Client;

namespace Quorate.Cli.Ctl.Maintenance;

/// <summary>An endpoint's health. It is healthy if a linearizable read succeeds and no alarm is raised.</summary>
/// <param name="Endpoint">The endpoint that was checked.</param>
/// <param name="Took">The duration of the check.</param>
/// <param name="Error">The error message; empty if the endpoint is healthy.</param>
internal sealed record EndpointHealth(string Endpoint, TimeSpan Took, string Error)
{
    public bool IsHealthy => Error.Length == 0;

    /// <summary>Checks the call's only endpoint.</summary>
    public static async Task<EndpointHealth> AskAsync(ClientCall call, string name, CancellationToken cancellationToken)
    {
        var startedAt = call.Context.Time.GetTimestamp();
        string error;
        try
        {
            await ReadAsync(call, cancellationToken);
            var (_, alarms) = await call.AskAsync(
                client => client.Maintenance.GetAlarmsAsync(cancellationToken), cancellationToken);
            var causes = string.Concat(alarms.Select(static alarm => $"{alarm.Cause} ".ToUpperInvariant()));
            error = alarms.Count == 0 ? "" : $"Active Alarm(s): {causes}";
        }
        catch (QuorateException fault) when (fault.Reason == QuorateErrorReason.PermissionDenied)
        {
            // Some versions of etcd let only the root user list alarms, so "permission denied" does not mean that the
            // endpoint is unhealthy.
            error = "";
        }
        catch (QuorateException fault)
        {
            error = fault.Message + (fault.IsAboutSecurity ? RejectionAdvice.For(fault) : "");
        }

        return new EndpointHealth(name, call.Context.Time.GetElapsedTime(startedAt), error);
    }

    private static async Task ReadAsync(ClientCall call, CancellationToken cancellationToken)
    {
        try
        {
            await call.AskAsync(client => client.Kv.GetAsync("health", null, cancellationToken), cancellationToken);
        }
        catch (QuorateException fault) when (fault.Reason == QuorateErrorReason.PermissionDenied)
        {
            // "Permission denied" does not prove that there is a quorum. Check with a linearizable member list instead,
            // which any user may request.
            await call.AskAsync(
                client => client.Cluster.GetMembersAsync(isStaleAllowed: false, cancellationToken), cancellationToken);
        }
    }
}
