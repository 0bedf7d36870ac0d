using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Aspire.Hosting;

/// <summary>Healthy if at least one of the nodes serves linearizable reads, which requires a quorum.</summary>
internal sealed class ReadinessCheck(ExecutableResource[] nodes, Supervisor? supervisor) : IHealthCheck
{
    private static readonly HttpClient Http =
        new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken)
    {
        var results = await Task.WhenAll(nodes.Select(node => FindProblemAsync(node, cancellationToken)))
            .ConfigureAwait(false);
        string[] failures = [.. supervisor?.Failures ?? []];
        var lines = nodes.Zip(results, static (node, problem) => $"{node.Name}: {problem ?? "ready"}");
        var status = !results.Contains(null) ? HealthStatus.Unhealthy
            : failures.Length > 0 ? HealthStatus.Degraded
            : HealthStatus.Healthy;
        return new HealthCheckResult(status, string.Join('\n', lines.Concat(failures)));
    }

    private static async Task<string?> FindProblemAsync(ExecutableResource node, CancellationToken cancellationToken)
    {
        try
        {
            var url = $"{LocalCluster.UrlOf(node, QuorateResource.ClientEndpoint)}/readyz";
            using var response = await Http.GetAsync(url, cancellationToken).ConfigureAwait(false);
            return response.IsSuccessStatusCode
                ? null
                : (await response.Content.ReadAsStringAsync(cancellationToken).ConfigureAwait(false)).Trim();
        }
        catch (Exception error) when (error is HttpRequestException or { InnerException: TimeoutException })
        {
            return error.Message;
        }
    }
}
