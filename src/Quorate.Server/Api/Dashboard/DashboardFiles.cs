using System.Collections.Frozen;
using System.Numerics;
using System.Text;
using Microsoft.AspNetCore.Http;

namespace Quorate.Server.Api.Dashboard;

/// <summary>Serves the static files from src/web, which are embedded in this assembly.</summary>
internal static class DashboardFiles
{
    private const string ResourcePrefix = "ui/";

    // The Content Security Policy. It requires Trusted Types but forbids creating a Trusted Types policy, so a script
    // that assigns HTML (to innerHTML, for example) always throws.
    private const string Policy =
        "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
        + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
        + "trusted-types 'none'";

    // Loaded on the first request, so that startup does not pay for it.
    private static readonly Lazy<FrozenDictionary<string, StaticFile>> Files = new(Load);

    /// <summary>Whether the dashboard has a file with this name. An empty name means the main page.</summary>
    public static bool Contains(string name) => Find(name, hasLab: false) is not null;

    /// <summary>The text of a file that is known to exist.</summary>
    public static string ReadText(string name) => Encoding.UTF8.GetString(Files.Value[name].Bytes);

    /// <summary>Sends a file, or 304 if the browser has it, or 404.</summary>
    /// <param name="http">A GET or HEAD request.</param>
    /// <param name="name">The path under <c>/ui/</c>.</param>
    /// <param name="hasLab">Whether this server has the API that the files under <c>learn/</c> need.</param>
    public static async Task ServeAsync(HttpContext http, string name, bool hasLab = false)
    {
        var (response, headers) = (http.Response, http.Response.Headers);
        if (Find(name, hasLab) is not { } file)
        {
            response.StatusCode = StatusCodes.Status404NotFound;
            return;
        }

        headers.ContentSecurityPolicy = Policy;
        headers.XContentTypeOptions = "nosniff";
        headers.XFrameOptions = "DENY";
        headers["Referrer-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";

        // File names are the same in every release, so the browser must revalidate its cached copies.
        headers.CacheControl = "no-cache";
        headers.ETag = file.ETag;
        if (http.Request.Headers.IfNoneMatch.ToString() is var known
            && (known == "*" || known.Contains(file.ETag, StringComparison.Ordinal)))
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return;
        }

        response.ContentType = file.ContentType;
        response.ContentLength = file.Bytes.Length;
        if (!HttpMethods.IsHead(http.Request.Method))
        {
            await ResponseWrites.WriteAsync(http, file.Bytes, heldBytes: 0);
        }
    }

    private static StaticFile? Find(string name, bool hasLab) =>
        !hasLab && name.StartsWith("learn/", StringComparison.Ordinal) ? null
        : Files.Value.GetValueOrDefault(name is "" ? "index.html" : name);

    private static FrozenDictionary<string, StaticFile> Load()
    {
        var assembly = typeof(DashboardFiles).Assembly;
        var files = new Dictionary<string, StaticFile>();
        foreach (var resource in assembly.GetManifestResourceNames())
        {
            if (resource.StartsWith(ResourcePrefix, StringComparison.Ordinal))
            {
                using var stream = assembly.GetManifestResourceStream(resource)!;
                var bytes = new byte[stream.Length];
                stream.ReadExactly(bytes);

                // A build on Windows names folders with backslashes.
                files[resource[ResourcePrefix.Length..].Replace('\\', '/')] =
                    new StaticFile(bytes, ContentTypeOf(resource), $"\"{bytes.Length:x}-{ChecksumOf(bytes):x8}\"");
            }
        }

        return files.ToFrozenDictionary(StringComparer.Ordinal);
    }

    // Uses CRC-32C, because SHA-256 would require OpenSSL even on a node that does not use TLS.
    private static uint ChecksumOf(byte[] bytes) => bytes.Aggregate(uint.MaxValue, BitOperations.Crc32C);

    public static string ContentTypeOf(string name) => Path.GetExtension(name) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        _ => "application/octet-stream",
    };

    private sealed record StaticFile(byte[] Bytes, string ContentType, string ETag);
}
