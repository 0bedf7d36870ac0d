using Microsoft.Extensions.Diagnostics.HealthChecks;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers the health check of a Quorate client.</summary>
public static class QuorateHealthChecksBuilderExtensions
{
    /// <summary>
    /// Adds a check that is healthy if the cluster serves linearizable reads to the registered
    /// <see cref="IQuorateClient"/>, and degraded if it also has an alarm, such as a full disk, if the application's
    /// Quorate configuration cannot be updated, or if a background task of the client failed in the last minute.
    /// </summary>
    /// <remarks>
    /// Without a service key or a default client, it checks the client of the Quorate configuration source, or else
    /// every keyed client, such as those that the Orleans providers create from configuration.
    /// </remarks>
    /// <param name="builder">The health checks builder.</param>
    /// <param name="name">The name of the check. The default is <c>quorate</c>, followed by the service key.</param>
    /// <param name="failureStatus">The status if the read fails. The default is unhealthy.</param>
    /// <param name="tags">Tags for filtering checks.</param>
    /// <param name="timeout">The time limit of the check. By default, the client's own timeouts apply.</param>
    /// <param name="serviceKey">The key of a client that was registered with <c>AddKeyedQuorateClient</c>.</param>
    /// <returns>The builder.</returns>
    public static IHealthChecksBuilder AddQuorate(
        this IHealthChecksBuilder builder, string? name = null, HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null, TimeSpan? timeout = null, object? serviceKey = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.Add(CreateRegistration(serviceKey, name, failureStatus, tags, timeout));
    }

    internal static HealthCheckRegistration CreateRegistration(
        object? serviceKey, string? name = null, HealthStatus? failureStatus = null, IEnumerable<string>? tags = null,
        TimeSpan? timeout = null) => new(
        name ?? (serviceKey is null ? "quorate" : $"quorate_{serviceKey}"),
        services => ConfigurationHealthCheck.Create(services, serviceKey),
        failureStatus, tags, timeout);
}
