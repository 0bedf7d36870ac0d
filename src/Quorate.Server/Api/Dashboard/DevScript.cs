using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// Generates the script that gives the dashboard the URL of the Raft view. Under <c>quorate dev</c>, it is served
/// instead of the static file of the same name.
/// </summary>
internal static class DevScript
{
    /// <summary>The file's path under <c>/ui/</c>.</summary>
    public const string Name = "lib/dev.js";

    /// <summary>Sends the generated script.</summary>
    /// <param name="http">A GET or HEAD request.</param>
    /// <param name="url">The URL of the Raft view.</param>
    /// <param name="isSupervisor">Whether this is the <c>dev</c> process rather than one of its nodes.</param>
    public static Task ServeAsync(HttpContext http, string url, bool isSupervisor)
    {
        http.Response.ContentType = "text/javascript; charset=utf-8";
        http.Response.Headers.CacheControl = "no-store";
        http.Response.Headers.XContentTypeOptions = "nosniff";
        return HttpMethods.IsHead(http.Request.Method) ? Task.CompletedTask : http.Response.WriteAsync(
            $$"""export const dev = { url: "{{JsonEncodedText.Encode(url)}}", isSupervisor: """
            + $"{(isSupervisor ? "true" : "false")} }};\n");
    }
}
