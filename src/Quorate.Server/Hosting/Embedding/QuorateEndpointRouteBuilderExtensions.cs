using System.Diagnostics.CodeAnalysis;
using Microsoft.AspNetCore.Routing;
using Quorate.Server;

namespace Microsoft.AspNetCore.Builder;

/// <summary>Maps the APIs of an embedded Quorate node onto the host's listeners.</summary>
public static class QuorateEndpointRouteBuilderExtensions
{
    /// <summary>
    /// Maps the HTTP API, the JSON gateway and the gRPC API, at the root or in a route group. Routes that stop or reset
    /// the node are left out, and the host's own health and metrics routes take precedence.
    /// </summary>
    /// <param name="endpoints">The application or a route group.</param>
    /// <param name="prefix">A path prefix, such as <c>/quorate</c>.</param>
    /// <returns>A builder for conventions such as <c>RequireAuthorization</c>, which apply to every route.</returns>
    public static IEndpointConventionBuilder MapQuorateApi(
        this IEndpointRouteBuilder endpoints, [StringSyntax("Route")] string prefix = "")
    {
        var group = endpoints.MapGroup(prefix);
        MappedRoute.MapAll(group, MappedRoute.SafePaths);
        return group;
    }
}
