using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.ServiceDiscovery;
using Quorate.Client;
using Quorate.ServiceDiscovery;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers an application as a service in Quorate, and finds the services that are registered.</summary>
public static class QuorateServiceDiscoveryExtensions
{
    /// <summary>Keeps the application's addresses registered under a lease while it is running and healthy.</summary>
    /// <remarks>The host starts without waiting for the cluster.</remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="name">The host name that callers use, such as <c>orders</c> for <c>http://orders</c>.</param>
    /// <param name="configure">Configures the registration.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateRegistration(
        this IServiceCollection services, string name, Action<ServiceRegistrationOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(name);
        if (!name.Equals(ServiceAddress.Parse($"{name}:1", scheme: null)?.Host, StringComparison.OrdinalIgnoreCase))
        {
            throw new ArgumentException($"The service name '{name}' is not a host name, such as orders.", nameof(name));
        }

        var options = services.AddOptions<ServiceRegistrationOptions>(name).Configure(configure ?? (static _ => { }));
        if (services.Any(one => one.ServiceType == typeof(ServiceRegistration) && name.Equals(one.ServiceKey)))
        {
            return services;
        }

        options
            .Validate(
                static one => one.LeaseDuration.TotalSeconds is >= 1 and <= 86_400,
                $"LeaseDuration of the service '{name}' must be between 1 second and 1 day.")
            .Validate(
                static one => one.CheckInterval.TotalDays is > 0 and <= 1 && one.DrainDelay.TotalDays is >= 0 and <= 1,
                $"CheckInterval of the service '{name}' must be greater than 0, DrainDelay must not be negative, and "
                + "both must be at most 1 day.");
        services.AddKeyedSingleton(name, (provider, _) => new ServiceRegistration(
            name, provider.GetRequiredService<IOptionsMonitor<ServiceRegistrationOptions>>().Get(name), provider,
            CreateLogger(provider)));
        services.AddSingleton(provider => provider.GetRequiredKeyedService<ServiceRegistration>(name));
        LoopHealth.Add(
            services, $"quorate_registration_{name}",
            provider => provider.GetRequiredKeyedService<ServiceRegistration>(name));
        return services.AddLogging().AddHostedService<RegistrationService>();
    }

    /// <summary>
    /// Adds a service discovery provider that watches the registrations in Quorate. It is used by each HTTP or gRPC
    /// client on which <c>AddServiceDiscovery()</c> is called.
    /// </summary>
    /// <remarks>During an outage of the cluster, the provider keeps the last known endpoints.</remarks>
    /// <param name="services">The service collection.</param>
    /// <param name="configure">Configures the provider.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateServiceEndpointProvider(
        this IServiceCollection services, Action<ServiceEndpointProviderOptions>? configure = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        var options = services.AddOptions<ServiceEndpointProviderOptions>().Configure(configure ?? (static _ => { }));
        if (services.Any(static one => one.ServiceType == typeof(ServiceCatalog)))
        {
            return services;
        }

        // The default providers let configuration override a service, and leave unknown names to DNS.
        if (!services.Any(static one => one.ServiceType == typeof(IServiceEndpointProviderFactory)))
        {
            services.AddServiceDiscovery();
        }

        options.Validate(
            static one => !string.IsNullOrEmpty(one.Prefix) && !one.Targets.Values.Any(string.IsNullOrEmpty),
            "The Prefix and Targets of Quorate's service endpoint provider must not be empty. To find a service that "
            + "is registered without a prefix, add it to Targets.");
        options.Validate(
            static one => one.FirstReadTimeout.TotalDays is >= 0 and <= 1
                && one.ReplacementTimeout.TotalDays is >= 0 and <= 1,
            "FirstReadTimeout and ReplacementTimeout of Quorate's service endpoint provider must be between 0 and 1 "
            + "day.");
        services.AddSingleton(static provider =>
        {
            var settings = provider.GetRequiredService<IOptions<ServiceEndpointProviderOptions>>().Value;
            return new ServiceCatalog(
                provider.GetQuorateClient(settings.ClientKey), settings,
                provider.GetService<TimeProvider>() ?? TimeProvider.System, CreateLogger(provider));
        });
        services.AddHostedService(static provider => provider.GetRequiredService<ServiceCatalog>());
        LoopHealth.Add(services, "quorate_discovery", static provider => provider.GetRequiredService<ServiceCatalog>());
        services.AddSingleton<IServiceEndpointProviderFactory, EndpointProviderFactory>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IHttpMessageHandlerBuilderFilter, FailoverFilter>());
        return services.PostConfigureAll<QuorateClientSettings>(LoginRequests.Configure);
    }

    private static SafeLogger CreateLogger(IServiceProvider provider) =>
        new(provider.GetRequiredService<ILoggerFactory>().CreateLogger("Quorate.ServiceDiscovery"));
}
