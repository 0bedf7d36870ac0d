using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers hosted services that run on one instance of an application at a time.</summary>
public static class LeaderElectionServiceCollectionExtensions
{
    /// <summary>Adds a hosted service that runs only while this instance is the leader of an election.</summary>
    /// <remarks>
    /// Each term creates a new <typeparamref name="T"/> in its own scope, where <see cref="LeaderContext"/> can be
    /// injected. The service is stopped at shutdown and before its lease can expire. Services that are registered with
    /// the same name run together on one instance. The host starts without waiting for the cluster.
    /// </remarks>
    /// <typeparam name="T">Any hosted service, such as a <see cref="LeaderElectedBackgroundService"/>.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The election. It uses the keys under <c>name/</c>; do not store data there.</param>
    public static IServiceCollection AddLeaderElectedHostedService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name)
        where T : class, IHostedService => services.AddLeaderElectedHostedService<T>(name, static _ => { });

    /// <summary>Adds a hosted service that runs only while this instance is the leader of an election.</summary>
    /// <typeparam name="T">Any hosted service, such as a <see cref="LeaderElectedBackgroundService"/>.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The election. It uses the keys under <c>name/</c>; do not store data there.</param>
    /// <param name="configure">Configures the election.</param>
    public static IServiceCollection AddLeaderElectedHostedService<
        [DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        this IServiceCollection services, string name, Action<LeaderElectionOptions> configure)
        where T : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(configure);
        return services.AddLeaderElectedHostedService(
            name, static scope => ActivatorUtilities.CreateInstance<T>(scope), configure);
    }

    /// <summary>Adds a hosted service that runs only while this instance is the leader of an election.</summary>
    /// <typeparam name="T">Any hosted service, such as a <see cref="LeaderElectedBackgroundService"/>.</typeparam>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The election. It uses the keys under <c>name/</c>; do not store data there.</param>
    /// <param name="factory">Creates the service for a term. It is disposed when the term ends.</param>
    /// <param name="configure">Configures the election.</param>
    public static IServiceCollection AddLeaderElectedHostedService<T>(
        this IServiceCollection services, string name, Func<IServiceProvider, T> factory,
        Action<LeaderElectionOptions>? configure = null)
        where T : class, IHostedService
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentException.ThrowIfNullOrWhiteSpace(name);
        ArgumentNullException.ThrowIfNull(factory);
        services.AddOptions<LeaderElectionOptions>(name).Configure(options =>
        {
            options.Services.TryAdd(typeof(T), factory);
            configure?.Invoke(options);
        });
        if (!services.Any(service => service.ServiceType == typeof(ElectionRunner) && name.Equals(service.ServiceKey)))
        {
            AddElection(services, name);
        }

        return services;
    }

    private static void AddElection(IServiceCollection services, string name)
    {
        services.AddOptions<LeaderElectionOptions>(name)
            .Validate(
                static options => options.LeaseDuration.TotalSeconds is >= 1 and <= 86_400,
                $"LeaseDuration of the election '{name}' must be between 1 second and 1 day.")
            .Validate(
                static options => options.RetryPeriod.TotalDays is > 0 and <= 1,
                $"RetryPeriod of the election '{name}' must be greater than 0 and at most 1 day.")
            .Validate(
                static options => options.Identity is not null, $"Identity of the election '{name}' must not be null.");
        services.TryAddScoped<TermScope>();
        services.TryAddScoped(static scope => scope.GetRequiredService<TermScope>().Context);
        services.TryAddScoped(static scope => scope.GetRequiredService<LeaderContext>().Leadership);

        // All elections share one stop signal, so that they resign in parallel even though the host stops its services
        // one by one.
        services.TryAddKeyedSingleton(nameof(ElectionRunner), (_, _) => new CancellationSignal(NullLogger.Instance));
        services.AddKeyedSingleton(name, (provider, _) =>
        {
            var options = provider.GetRequiredService<IOptionsMonitor<LeaderElectionOptions>>().Get(name);
            var loggers = provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance;
            return new ElectionRunner(
                name, options, provider.GetQuorateClient(options.ClientKey),
                provider.GetRequiredKeyedService<CancellationSignal>(nameof(ElectionRunner)),
                provider.GetRequiredService<IServiceScopeFactory>(),
                new SafeLogger(loggers.CreateLogger("Quorate.LeaderElection")));
        });
        services.AddSingleton<IHostedService>(provider => provider.GetRequiredKeyedService<ElectionRunner>(name));
        LoopHealth.Add(
            services, $"quorate_election_{name}", provider => provider.GetRequiredKeyedService<ElectionRunner>(name));
    }
}
