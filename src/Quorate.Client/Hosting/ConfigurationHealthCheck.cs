using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Quorate.Client;

/// <summary>
/// A health check that reports the cluster's health, failures to load application settings from it, and failures of
/// the client's background work.
/// </summary>
internal sealed class ConfigurationHealthCheck(IQuorateClient[] clients, IConfigurationStatus[] sources) : IHealthCheck
{
    /// <summary>
    /// Creates the health check. If no service key is given and no default client is registered, it uses the client of
    /// the first Quorate configuration source, or else all keyed clients.
    /// </summary>
    public static IHealthCheck Create(IServiceProvider services, object? serviceKey)
    {
        IConfigurationStatus[] sources = [.. IConfigurationStatus.FindAll(services.GetService<IConfiguration>())];
        var client = serviceKey is null
            ? services.GetService<IQuorateClient>() ?? sources.FirstOrDefault()?.Client
            : services.GetKeyedService<IQuorateClient>(serviceKey)
                ?? services.GetKeyedService<IQuorateClient>(ConnectionNames.PathOf($"{serviceKey}"));
        IQuorateClient[] clients = client is not null ? [client]
            : serviceKey is null ? [.. services.GetKeyedServices<IQuorateClient>(KeyedService.AnyKey)]
            : [];
        return clients.Length > 0
            ? new ConfigurationHealthCheck(clients, sources)
            : throw new InvalidOperationException(serviceKey is null
                ? "The Quorate health check has no client. Call AddQuorateClient."
                : $"The Quorate health check has no client with the key '{serviceKey}'. Call AddKeyedQuorateClient.");
    }

    public async Task<HealthCheckResult> CheckHealthAsync(
        HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var results = await Task.WhenAll(
            clients.Select(client => new ClusterHealthCheck(client).CheckHealthAsync(context, cancellationToken)))
            .ConfigureAwait(false);
        var result = results.MinBy(static one => one.Status);
        var failures = sources.Select(static source => source.Client).Concat(clients).Distinct()
            .SelectMany(static one => LeaseClient.SupervisorOf(one.Lease).Failures)
            .Concat(sources.Select(static source => source.Failure).OfType<string>()).ToList();

        // Report a configuration failure as "degraded", not "unhealthy". An invalid value reaches all instances of the
        // application at once. If they all became unhealthy, none would receive requests.
        return failures.Count == 0 ? result : new HealthCheckResult(
            result.Status == HealthStatus.Healthy ? HealthStatus.Degraded : result.Status,
            string.Join("; ", failures.Prepend(result.Description).OfType<string>()), result.Exception, result.Data);
    }
}
