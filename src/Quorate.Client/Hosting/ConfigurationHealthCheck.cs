using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>
/// A health check that reports the cluster's health, failures to load application settings from it, and failures of
/// the client's background work.
/// </summary>
internal sealed class ConfigurationHealthCheck(IQuorateClient client, IConfigurationStatus[] sources) : IHealthCheck
{
    /// <summary>
    /// Creates the health check. If no service key is given and no default client is registered, it uses the client of
    /// the first Quorate configuration source.
    /// </summary>
    public static IHealthCheck Create(IServiceProvider services, object? serviceKey)
    {
        IConfigurationStatus[] sources = [.. IConfigurationStatus.FindAll(services.GetService<IConfiguration>())];
        var client = serviceKey is null && sources is [var first, ..]
            ? services.GetService<IQuorateClient>() ?? first.Client
            : services.GetRequiredKeyedService<IQuorateClient>(serviceKey);
        return new ConfigurationHealthCheck(client, sources);
    }

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var result = await new ClusterHealthCheck(client).CheckHealthAsync(context, cancellationToken)
            .ConfigureAwait(false);
        var failures = sources.Select(static source => source.Client).Append(client).Distinct()
            .SelectMany(static one => LeaseClient.SupervisorOf(one.Lease).Failures)
            .Concat(sources.Select(static source => source.Failure).OfType<string>()).ToList();

        // Report a configuration failure as "degraded", not "unhealthy". An invalid value reaches all instances of the
        // application at once. If they all became unhealthy, none would receive requests.
        return failures.Count == 0 ? result : new HealthCheckResult(
            result.Status == HealthStatus.Healthy ? HealthStatus.Degraded : result.Status,
            string.Join("; ", failures.Prepend(result.Description).OfType<string>()), result.Exception, result.Data);
    }
}
