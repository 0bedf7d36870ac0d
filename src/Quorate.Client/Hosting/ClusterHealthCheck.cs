using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>Checks that the cluster has a quorum, with calls that need no permission for any key.</summary>
internal sealed class ClusterHealthCheck(IQuorateClient client) : IHealthCheck
{
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        try
        {
            var (header, members) =
                await client.Cluster.GetMembersAsync(isStaleAllowed: false, cancellationToken).ConfigureAwait(false);
            var status = await client.Maintenance.GetStatusAsync(header.Endpoint, cancellationToken)
                .ConfigureAwait(false);
            var data = new Dictionary<string, object>
            {
                ["endpoint"] = header.Endpoint,
                ["leader"] = members.FirstOrDefault(member => member.Id == status.Leader)?.Name ?? "",
                ["members"] = members.Count,
                ["term"] = header.Term,
                ["revision"] = header.Revision,
            };
            return status.Errors.Count == 0
                ? HealthCheckResult.Healthy(data: data)
                : HealthCheckResult.Degraded($"The cluster reports: {string.Join("; ", status.Errors)}", data: data);
        }
        catch (QuorateException error)
        {
            return new HealthCheckResult(context.Registration.FailureStatus, error.Message, error);
        }
    }
}
