using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers Quorate as the distributed cache.</summary>
public static class QuorateCacheServiceCollectionExtensions
{
    /// <summary>
    /// Adds an <see cref="IDistributedCache"/> and <see cref="IBufferDistributedCache"/> that stores its entries in
    /// Quorate. Sessions and <c>HybridCache</c> use it automatically.
    /// </summary>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Configures the cache.</param>
    public static IServiceCollection AddQuorateDistributedCache(
        this IServiceCollection services, Action<QuorateCacheOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddOptions<QuorateCacheOptions>()
            .Configure(options => configure?.Invoke(options))
            .Validate(
                static options => !string.IsNullOrEmpty(options.Prefix),
                "The cache's Prefix must not be empty, because cache keys could then overwrite other data.")
            .ValidateOnStart();
        services.TryAddSingleton(static provider =>
        {
            var options = provider.GetRequiredService<IOptions<QuorateCacheOptions>>().Value;
            var loggers = provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
            return new QuorateCache(
                provider.GetQuorateClient(options.ClientKey), options.Prefix,
                provider.GetService<TimeProvider>() ?? TimeProvider.System,
                new SafeLogger(loggers.CreateLogger("Quorate.Cache")));
        });

        // Use Add rather than TryAdd, to override the default in-memory cache that other components register.
        services.AddSingleton<IDistributedCache>(static provider => provider.GetRequiredService<QuorateCache>());
        return services.AddSingleton<IBufferDistributedCache>(
            static provider => provider.GetRequiredService<QuorateCache>());
    }
}
