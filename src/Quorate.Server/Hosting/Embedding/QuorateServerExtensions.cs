using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Extension methods that embed a Quorate node in a .NET host.</summary>
public static class QuorateServerExtensions
{
    /// <summary>Registers a node that runs with the host, its health check, and an in-process client.</summary>
    /// <param name="services">The host's service collection.</param>
    /// <param name="options">
    /// The listener and client API options. Without client URLs, clients are served only through
    /// <see cref="MapQuorate"/>.
    /// </param>
    /// <param name="settings">The member options.</param>
    public static IServiceCollection AddQuorateServer(
        this IServiceCollection services, ServerOptions options, MemberOptions settings) =>
        QuorateServerServiceCollectionExtensions.AddNode(services, _ => (options, settings));

    /// <summary>
    /// Maps the HTTP API and etcd's gRPC API onto the host's own listeners. gRPC requires an HTTP/2 listener: use TLS
    /// or <see cref="UseHttp2WithoutTls"/>. This includes the routes that stop or reset the node; use
    /// <c>MapQuorateApi</c> to leave them out or to require authorization.
    /// </summary>
    /// <param name="endpoints">The host's endpoint route builder.</param>
    public static IEndpointRouteBuilder MapQuorate(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        MappedRoute.MapAll(endpoints, Router.Beginnings);
        return endpoints;
    }

    /// <summary>
    /// Maps the dashboard onto <c>/ui</c> of the host's own listeners. The page calls the API, so it also needs
    /// <c>MapQuorateApi</c> or <see cref="MapQuorate"/> in the same route group.
    /// </summary>
    /// <param name="endpoints">The host's endpoint route builder.</param>
    /// <returns>A builder for conventions, such as <c>RequireHost</c>, that apply to the dashboard's routes.</returns>
    public static IEndpointConventionBuilder MapQuorateDashboard(this IEndpointRouteBuilder endpoints)
    {
        ArgumentNullException.ThrowIfNull(endpoints);
        return MappedRoute.Map(endpoints, Api.Dashboard.DashboardRoutes.Root + "/");
    }

    /// <summary>
    /// Enables HTTP/2 alongside HTTP/1.1 on a listener without TLS. Clients must use HTTP/2 with prior knowledge, as
    /// gRPC clients do.
    /// </summary>
    /// <param name="listen">The listener to configure.</param>
    public static ListenOptions UseHttp2WithoutTls(this ListenOptions listen)
    {
        ArgumentNullException.ThrowIfNull(listen);
        listen.Protocols = HttpProtocols.Http1AndHttp2;
        var settings = listen.KestrelServerOptions;

        // An HTTP/2 request carries its own scheme, which may not match that of the connection.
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
