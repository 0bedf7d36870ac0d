using System.Diagnostics.Metrics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Puts a node into a .NET program that has a host of its own.</summary>
public static class QuorateServerExtensions
{
    /// <summary>Adds a node that starts and stops with the host.</summary>
    /// <param name="services">The host's services.</param>
    /// <param name="options">The client side; without URLs only <see cref="MapQuorate"/> serves them.</param>
    /// <param name="settings">The member.</param>
    public static IServiceCollection AddQuorateServer(
        this IServiceCollection services, ServerOptions options, MemberOptions settings)
    {
        ArgumentNullException.ThrowIfNull(services);
        services.AddSingleton(provider => new EmbeddedNode(
            options,
            settings,
            provider.GetRequiredService<ILoggerFactory>(),
            provider.GetService<IMeterFactory>(),
            provider.GetRequiredService<IHostApplicationLifetime>()));
        return services.AddHostedService(provider => provider.GetRequiredService<EmbeddedNode>());
    }

    /// <summary>
    /// Serves the paths of the HTTP API, and etcd's API over gRPC, from the host's own listeners. gRPC needs one that
    /// speaks HTTP/2: with TLS, or <see cref="UseHttp2WithoutTls"/>.
    /// </summary>
    /// <param name="endpoints">The host's endpoints.</param>
    public static IEndpointRouteBuilder MapQuorate(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        var node = endpoints.ServiceProvider.GetRequiredService<EmbeddedNode>();
        foreach (var path in Entrance.Beginnings)
        {
            endpoints.Map(path.EndsWith('/') ? path + "{**rest}" : path, (RequestDelegate)node.HandleAsync);
        }

        return endpoints;
    }

    /// <summary>
    /// Lets a listener of the host that has no TLS speak HTTP/2 beside HTTP/1.1. A client must know it beforehand, as
    /// those of gRPC do.
    /// </summary>
    /// <param name="listen">The listener.</param>
    public static ListenOptions UseHttp2WithoutTls(this ListenOptions listen)
    {
        ArgumentNullException.ThrowIfNull(listen);
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        var settings = listen.KestrelServerOptions;

        // Without TLS a request still says which scheme its client thinks of.
        settings.AllowAlternateSchemes = true;
        listen.Use(next => async connection =>
        {
            if (await PriorKnowledge.AgreeAsync(connection, settings.Limits.KeepAliveTimeout) is not null)
            {
                await next(connection);
            }
        });
        return listen;
    }
}
