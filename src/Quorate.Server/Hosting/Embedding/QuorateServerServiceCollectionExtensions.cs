using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Quorate.Client;
using Quorate.Node;
using Quorate.Server;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Registers an embedded Quorate node in a service collection.</summary>
public static class QuorateServerServiceCollectionExtensions
{
    /// <summary>
    /// Registers a node that is configured by the <c>Quorate</c> section and runs with the host, its health check, and
    /// an <see cref="IQuorateClient"/> that calls it in process.
    /// </summary>
    /// <param name="services">The host's service collection.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateServer(this IServiceCollection services) =>
        services.AddQuorateServer(static _ => { });

    /// <inheritdoc cref="AddQuorateServer(IServiceCollection)"/>
    /// <param name="services">The host's service collection.</param>
    /// <param name="configure">Changes the options after they have been bound.</param>
    public static IServiceCollection AddQuorateServer(
        this IServiceCollection services, Action<EmbeddedNodeOptions> configure) => AddBound(
            services,
            static provider => provider.GetService<IConfiguration>()?.GetSection(EmbeddedNodeOptions.SectionName))
        .Configure(configure);

    /// <summary>
    /// Registers a node that is configured by the specified section and runs with the host, its health check, and an
    /// <see cref="IQuorateClient"/> that calls it in process.
    /// </summary>
    /// <param name="services">The host's service collection.</param>
    /// <param name="section">The section to bind instead of <c>Quorate</c>.</param>
    /// <returns>The service collection.</returns>
    public static IServiceCollection AddQuorateServer(this IServiceCollection services, IConfiguration section)
    {
        ArgumentNullException.ThrowIfNull(section);
        return AddBound(services, _ => section);
    }

    /// <summary>Registers the node and its services. A later call replaces the options of an earlier one.</summary>
    internal static IServiceCollection AddNode(
        IServiceCollection services, Func<IServiceProvider, (ServerOptions, MemberOptions)> findOptions)
    {
        ArgumentNullException.ThrowIfNull(services);
        if (!services.Any(static service => service.ServiceType == typeof(EmbeddedNode)))
        {
            services.AddHostedService(static provider => provider.GetRequiredService<EmbeddedNode>());
            services.AddOptions().AddHealthChecks()
                .AddCheck<EmbeddedNodeHealthCheck>(EmbeddedNodeHealthCheck.Name, tags: ["quorate"]);
            services.TryAddSingleton<IQuorateClient>(static provider => new QuorateClient(
                provider, provider.GetRequiredService<IOptions<EmbeddedNodeOptions>>().Value.Client,
                provider.GetRequiredService<EmbeddedNode>().CallInvoker));
            PrefixCheck.Add(services, key: null, FindPrefix);
        }

        return services.Replace(ServiceDescriptor.Singleton(provider =>
        {
            var (options, settings) = findOptions(provider);
            return new EmbeddedNode(
                options, settings, provider.GetRequiredService<ILoggerFactory>(), provider.GetService<IMeterFactory>());
        }));
    }

    private static PrefixSetting FindPrefix(IServiceProvider services)
    {
        var prefix = services.GetRequiredService<IOptions<EmbeddedNodeOptions>>().Value.Client.Prefix;
        var isConfigured = services.GetService<IConfiguration>()?[PrefixSetting.EmbeddedPath] == prefix.ToString();
        return new(prefix, isConfigured ? PrefixSetting.EmbeddedPath : "EmbeddedNodeOptions.Client");
    }

    private static IServiceCollection AddBound(
        IServiceCollection services, Func<IServiceProvider, IConfiguration?> findSection)
    {
        services.AddOptions<EmbeddedNodeOptions>().Configure<IServiceProvider>((options, provider) =>
        {
            if (findSection(provider) is { } section)
            {
                EmbeddedNodeBinder.Bind(section, options);
            }
        });
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IValidateOptions<EmbeddedNodeOptions>, EmbeddedNodeBinder>());
        return AddNode(services, static provider =>
        {
            var options = provider.GetRequiredService<IOptions<EmbeddedNodeOptions>>().Value;
            var root = Path.GetFullPath(provider.GetService<IHostEnvironment>()?.ContentRootPath ?? ".");
            return (options.ToServerOptions(root), options.ToMemberOptions(root));
        });
    }
}
