using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Node;

namespace Quorate.Server;

/// <summary>Determines which web page, if any, has sent a request; see "Browsers" in SECURITY.md.</summary>
internal static class BrowserRequests
{
    /// <summary>
    /// The header that the dashboard sends with every call. No other origin can send it, because CORS never allows it.
    /// </summary>
    public const string DashboardHeader = "Quorate-Dashboard";

    /// <summary>Whether the request claims to come from the dashboard.</summary>
    public static bool HasDashboardHeader(IHeaderDictionary headers) => headers.ContainsKey(DashboardHeader);

    /// <summary>Whether the browser has added a password to a request of the dashboard, which sends none.</summary>
    public static bool IsBehindProxyLogin(IHeaderDictionary headers) =>
        HasDashboardHeader(headers) && headers.Authorization.ToString().StartsWith("Basic ", StringComparison.Ordinal);

    /// <summary>Whether the page that sent the request has the origin that the request is addressed to.</summary>
    /// <remarks>Browsers send <c>Sec-Fetch-Site</c> only to HTTPS and loopback, and not on all WebSockets.</remarks>
    public static bool IsSameOrigin(HttpRequest request) => FetchSiteOf(request) is { } site
        ? site == "same-origin"
        : request.Headers.Origin.ToString() is var origin
            && (request.IsHttps ? NodeUrl.UsesTls(origin) : NodeUrl.UsesTcp(origin))
            && origin.Split('/') is [_, "", var authority]
            && authority.Equals(request.Headers.Host, StringComparison.OrdinalIgnoreCase);

    /// <summary>
    /// Whether the request comes from this node's dashboard, and uses a host name that is safe from DNS rebinding.
    /// </summary>
    public static bool IsOwnPage(HttpRequest request, WebAccess access) =>
        access.HasDashboard && HasDashboardHeader(request.Headers) && IsSameOrigin(request)
        && HasTrustedHost(request, access);

    /// <summary>Whether the request uses TLS, an IP address, localhost or a host in the allowed list.</summary>
    /// <remarks>
    /// A request with a <c>Sec-Fetch-Site</c> header also qualifies, because browsers send that header only over HTTPS
    /// or to loopback. This covers requests through a proxy that terminates TLS.
    /// </remarks>
    public static bool HasTrustedHost(HttpRequest request, WebAccess access) =>
        request.IsHttps || FetchSiteOf(request) is not null || (HostOf(request).Trim('[', ']') is var host
            && (IPAddress.TryParse(host, out _) || host.Equals("localhost", StringComparison.OrdinalIgnoreCase)
                || (host != WebAccess.Any && access.Hosts.Contains(host, StringComparer.OrdinalIgnoreCase))));

    /// <summary>Whether a browser may have sent the request on behalf of a page of another origin.</summary>
    public static bool IsCrossOrigin(HttpRequest request)
    {
        if (FetchSiteOf(request) is { } site)
        {
            return site is not ("same-origin" or "none");
        }

        // Without Sec-Fetch-Site, detect a browser by its other headers, since a GET for an image or a link has no
        // Origin. PowerShell's User-Agent also starts with Mozilla, but it sends no Accept-Language.
        var headers = request.Headers;
        return headers.UserAgent.ToString().StartsWith("Mozilla/", StringComparison.Ordinal)
            && (headers.Origin.Count > 0 ? !IsSameOrigin(request) : headers.ContainsKey("Accept-Language"));
    }

    /// <summary>Whether the Origin header names another host. The sender need not be a browser.</summary>
    /// <remarks>WebSocket libraries send an origin too: the host that they call, or localhost.</remarks>
    public static bool NamesOtherHost(HttpRequest request) =>
        request.Headers.Origin.Count > 0 && FetchSiteOf(request) != "same-origin"
        && !(Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out var origin)
            && (origin.IsLoopback || origin.Host.Equals(HostOf(request), StringComparison.OrdinalIgnoreCase)));

    /// <summary>
    /// The host name from the raw Host header. <c>HttpRequest.Host</c> would throw for a malformed name.
    /// </summary>
    public static string HostOf(HttpRequest request) => new HostString(request.Headers.Host.ToString()).Host;

    private static string? FetchSiteOf(HttpRequest request) => request.Headers["Sec-Fetch-Site"];
}
