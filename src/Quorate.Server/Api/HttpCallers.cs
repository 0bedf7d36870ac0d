using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Quorate.Server;

/// <summary>The credentials and the caller of an HTTP request, for every API.</summary>
internal static class HttpCallers
{
    /// <summary>Carries a token, and overrides <c>Authorization</c>, which a proxy may use for its own login.</summary>
    public const string TokenHeader = "Quorate-Token";

    /// <summary>The credentials in the headers and the connection of a request.</summary>
    /// <param name="http">The request.</param>
    /// <param name="token">Overrides the <c>Authorization</c> header.</param>
    public static Credentials CredentialsOf(HttpContext http, string? token = null)
    {
        var headers = http.Request.Headers;

        // The remote address is null if the request arrived on a Unix socket of an application that embeds the node.
        return Credentials.Of(
            http.Connection.RemoteIpAddress ?? System.Net.IPAddress.None,
            http.Features.Get<VerifiedCertificate>(),
            token ?? (string?)headers[TokenHeader] ?? headers.Authorization, headers[Credentials.ForwardedHeader]);
    }

    /// <summary>Returns the caller that was attached to the request on admission. Throws if there is none.</summary>
    public static Caller CallerOf(HttpContext http) => http.Features.GetRequiredFeature<Caller>();

    /// <summary>
    /// Adds to the caller's <see cref="RequestUsage.BodyBytes"/>. Does nothing if no caller is attached to the request.
    /// </summary>
    public static void CountBody(HttpContext http, int bytes)
    {
        if (http.Features.Get<Caller>() is { } caller)
        {
            caller.Usage.BodyBytes += bytes;
        }
    }

    /// <summary>Whether a web page has sent the request.</summary>
    /// <remarks>The GET of an image or a link has no Origin, but browsers mark it with Sec-Fetch-Site.</remarks>
    public static bool IsWebPage(IHeaderDictionary headers) =>
        headers.Origin.Count > 0 || headers["Sec-Fetch-Site"].ToString() is "cross-site" or "same-site"
        || BrowserRequests.HasDashboardHeader(headers);
}
