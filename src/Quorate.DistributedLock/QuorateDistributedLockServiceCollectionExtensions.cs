using Medallion.Threading;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;
using Quorate.DistributedLock;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Quorate as the provider for the DistributedLock library.</summary>
public static class QuorateDistributedLockServiceCollectionExtensions
{
    /// <summary>
    /// Adds <see cref="IDistributedLockProvider"/>, <see cref="IDistributedSemaphoreProvider"/>,
    /// <see cref="IDistributedReaderWriterLockProvider"/> and
    /// <see cref="IDistributedUpgradeableReaderWriterLockProvider"/>, unless they are already registered.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Configures the locks.</param>
    public static IServiceCollection AddQuorateDistributedLock(
        this IServiceCollection services, Action<QuorateDistributedLockOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<QuorateDistributedLockOptions>()
            .Configure(options => configure?.Invoke(options))
            .ValidateOnStart();
        services.TryAddSingleton(static provider =>
        {
            var options = provider.GetRequiredService<IOptions<QuorateDistributedLockOptions>>().Value;
            return new QuorateDistributedSynchronizationProvider(provider.GetQuorateClient(options.ClientKey), options);
        });
        services.TryAddSingleton<IDistributedLockProvider>(Resolve);
        services.TryAddSingleton<IDistributedSemaphoreProvider>(Resolve);
        services.TryAddSingleton<IDistributedReaderWriterLockProvider>(Resolve);
        services.TryAddSingleton<IDistributedUpgradeableReaderWriterLockProvider>(Resolve);
        return services;

        static QuorateDistributedSynchronizationProvider Resolve(IServiceProvider provider) =>
            provider.GetRequiredService<QuorateDistributedSynchronizationProvider>();
    }
}
