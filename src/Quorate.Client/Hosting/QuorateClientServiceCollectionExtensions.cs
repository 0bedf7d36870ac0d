using Microsoft.Extensions.DependencyInjection.Extensions;
using Quorate.Client;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers <see cref="IQuorateClient"/> in a service collection.</summary>
public static class QuorateClientServiceCollectionExtensions
{
    /// <summary>Registers a singleton <see cref="IQuorateClient"/>, unless one is registered already.</summary>
    /// <param name="services">The service collection.</param>
    /// <param name="connectionString">The endpoints, such as <c>host1:2379,host2:2379</c>.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateClient(this IServiceCollection services, string connectionString)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!EndpointList.TryParse(connectionString, out var endpoints, out var error))
        {
            throw new ArgumentException(error, nameof(connectionString));
        }

        services.TryAddSingleton<IQuorateClient>(_ => new QuorateClient([.. endpoints]));
        return services;
    }
}
