using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Quorate.Server.Api.Http;

namespace Quorate.Server;

/// <summary>
/// Exposes one of the node's HTTP paths as an endpoint of the host application. Before the node sees a request, the
/// route group's prefix is moved from <c>Path</c> to <c>PathBase</c>.
/// </summary>
/// <param name="node">The node that handles the requests.</param>
/// <param name="path">An exact path, or one that ends with a slash and covers all paths below it.</param>
internal sealed class MappedRoute(EmbeddedNode node, string path)
{
    private const string Rest = "{**rest}";

    // Matches after all of the host's routes, but before its fallback.
    private const int LastOrder = int.MaxValue - 1;

    // First path segments that the host application may use too. If it does, its routes override the node's.
    private static readonly string[] SharedNames =
    [
        "health", "livez", "readyz", "metrics", "version", "history", "diff", "revert", "copy", "move", "policies",
        "top", "bulk-delete",
    ];

    private readonly string _name = path.Split('/')[1];
    private readonly int _segments = path.Count('/');

    /// <summary>
    /// The API paths, without those that stop or reset the node and without the balsa-compatible routes. The balsa
    /// routes write on GET, so following a hyperlink could trigger a write with a signed-in user's cookie.
    /// </summary>
    public static IEnumerable<string> SafePaths =>
        Router.Beginnings.Except(["/kill", "/shutdown", "/init", "/setup", "/info", "/set", "/get", "/remove"]);

    /// <summary>
    /// Maps the paths as endpoints of the host. Once the host has started, a node that has no client URLs of its own
    /// advertises the host's URLs.
    /// </summary>
    public static void MapAll(IEndpointRouteBuilder endpoints, IEnumerable<string> paths)
    {
        var services = endpoints.ServiceProvider;
        var node = EmbeddedNode.In(services);
        foreach (var path in paths)
        {
            Map(endpoints, path);
        }

        services.GetService<IHostApplicationLifetime>()?.ApplicationStarted.Register(
            () => node.AdvertiseIfNone([.. FindHostUrls(services)]));
    }

    /// <summary>Maps one path.</summary>
    public static IEndpointConventionBuilder Map(IEndpointRouteBuilder endpoints, string path)
    {
        var route = new MappedRoute(EmbeddedNode.In(endpoints.ServiceProvider), path);
        var endpoint = endpoints.Map(path.EndsWith('/') ? path + Rest : path, (RequestDelegate)route.HandleAsync);
        endpoint.Add(route.Adjust);
        return endpoint;
    }

    private static IEnumerable<string> FindHostUrls(IServiceProvider services) =>
        from endpoint in services.GetRequiredService<EndpointDataSource>().Endpoints.OfType<RouteEndpoint>()
        where endpoint.Metadata.GetMetadata<MappedRoute>()?._name == "status"
            && endpoint.RoutePattern.Parameters.Count == 0
        from address in services.GetService<IServer>()?.Features.Get<IServerAddressesFeature>()?.Addresses ?? []
        where BindingAddress.Parse(address) is { IsUnixPipe: false, IsNamedPipe: false }
        select $"{address.TrimEnd('/')}/{endpoint.RoutePattern.RawText!.TrimStart('/')}"[..^"/status".Length];

    private static int IndexAfterSegments(ReadOnlySpan<char> text, int count)
    {
        var at = 0;
        for (var i = 0; i < count && at < text.Length; i++)
        {
            at = text[(at + 1)..].IndexOfAny('/', '?') is >= 0 and var next ? at + 1 + next : text.Length;
        }

        return at;
    }

    private void Adjust(EndpointBuilder endpoint)
    {
        endpoint.Metadata.Add(this);
        if (endpoint is RouteEndpointBuilder route && route.RoutePattern.PathSegments.Count == _segments
            && SharedNames.Contains(_name))
        {
            route.Order = LastOrder;
        }
    }

    private async Task HandleAsync(HttpContext http)
    {
        var request = http.Features.GetRequiredFeature<IHttpRequestFeature>();
        var original = (request.PathBase, request.Path, request.RawTarget);
        var prefixSegments = ((RouteEndpoint)http.GetEndpoint()!).RoutePattern.PathSegments.Count - _segments;
        var split = IndexAfterSegments(request.Path, prefixSegments);
        if (FindTarget(http, prefixSegments) is not { } target)
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        (request.PathBase, request.Path, request.RawTarget) =
            (request.PathBase + request.Path[..split], request.Path[split..], target);
        try
        {
            await node.HandleAsync(http);
        }
        finally
        {
            (request.PathBase, request.Path, request.RawTarget) = original;
        }
    }

    // Returns the raw request target without the host's prefix, or null if it does not match this route. The host
    // routes by the normalized path, but the node uses the raw target to keep keys intact. Without this check, a
    // request could reach a route that the host has not mapped.
    private string? FindTarget(HttpContext http, int prefixSegments)
    {
        var request = http.Request;

        // A test server has no raw target.
        var raw = RawTarget.Of(http).Length > 0
            ? RawTarget.PathAndQuery(http)
            : (request.PathBase + request.Path).ToUriComponent() + request.QueryString;

        // Strip the route prefix from the raw URL. Try both with and without the segments of PathBase, because a proxy
        // may already have removed those.
        int[] counts = [prefixSegments + (request.PathBase.Value ?? "").Count('/'), prefixSegments];
        var own = path.TrimEnd('/');
        return counts.Select(count => raw[IndexAfterSegments(raw, count)..]).FirstOrDefault(target =>
            target.StartsWith(own, StringComparison.Ordinal) && target[own.Length..] is [] or ['/' or '?', ..]);
    }
}
