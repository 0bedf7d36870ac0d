using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>
/// Unhealthy if the node needs a restart or an operator, and degraded if only its cluster is unavailable or full. An
/// election must not make a liveness probe restart every host.
/// </summary>
internal sealed class EmbeddedNodeHealthCheck(EmbeddedNode node) : IHealthCheck
{
    public const string Name = "quorate-server";

    /// <inheritdoc/>
    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        if (node.Running is not { } server)
        {
            return HealthCheckResult.Unhealthy(node.WhyNotRunning);
        }

        if (server.Services.Cluster.Status.NodeState == NodeState.Removed)
        {
            return HealthCheckResult.Unhealthy("the embedded node was removed from its cluster");
        }

        var problem = await server.Services.Health.FindHealthProblemAsync(localOnly: false, static _ => true)
            .AsTask().WaitAsync(cancellationToken);
        return problem?.Kind switch
        {
            null => HealthCheckResult.Healthy(),
            HealthProblemKind.Corrupt => HealthCheckResult.Unhealthy("the CORRUPT alarm is active"),
            HealthProblemKind.NoSpace =>
                HealthCheckResult.Degraded("the NOSPACE alarm is active, so puts are rejected"),
            HealthProblemKind.NoLeader => HealthCheckResult.Degraded("the embedded node has no leader"),
            _ => HealthCheckResult.Degraded(problem.Details),
        };
    }
}
