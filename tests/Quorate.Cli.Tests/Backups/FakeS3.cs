using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Xml.Linq;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.S3;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>
/// An in-memory S3 server with one bucket, named "bucket". It injects faults that a real server cannot produce on
/// demand.
/// </summary>
internal sealed class FakeS3 : IAsyncDisposable
{
    private const int PageItems = 2;
    private FakeNode _server = null!;

    public ConcurrentDictionary<string, byte[]> Objects { get; } = [];

    /// <summary>The parts of the unfinished uploads, by key.</summary>
    public ConcurrentDictionary<string, SortedList<int, byte[]>> Uploads { get; } = [];

    /// <summary>Returns the error status for a request, or null to serve it.</summary>
    public Func<HttpRequest, int?> Reject { get; set; } = static _ => null;

    /// <summary>Handles each request. It is given the normal handler, which it may call.</summary>
    public Func<HttpContext, Func<Task>, Task> Intercept { get; set; } = static (_, serve) => serve();

    public IEnumerable<SeenRequest> Seen => _server.Seen;

    public string ETag { get; set; } = "\"0-1\"";

    public bool DamagesObjects { get; set; }

    /// <summary>A download breaks after this many bytes.</summary>
    public int ResponseBytesMax { get; set; } = int.MaxValue;

    public int LargestRequestBytes => _server.Seen.Max(static request => request.Body.Length);

    public string Url => $"http://{_server.Endpoint}";

    public string[] Variables => S3Server.VariablesFor(Url);

    public static Task FailAsync(HttpResponse response, int status, string code)
    {
        response.StatusCode = status;
        return response.WriteAsync($"<Error><Code>{code}</Code><Message>The reason.</Message></Error>");
    }

    /// <summary>Opens the prefix "p". Each <c>NAME=VALUE</c> overrides those after it.</summary>
    public S3Destination Open(TimeProvider time, params string[] variables) => new(
        new S3Url("bucket", "p"),
        new S3Settings(
            name => variables.Concat(Variables).Select(static pair => pair.Split('=', 2))
                .FirstOrDefault(pair => pair[0] == name)?[1],
            addressing: "auto", kmsKeyId: null)
        {
            Time = time,
        });

    public async Task StartAsync()
    {
        // The AWS SDK reads this variable from the process environment, not from a command's context.
        Environment.SetEnvironmentVariable("AWS_EC2_METADATA_DISABLED", "true");
        _server = await FakeNode.StartAsync((seen, response) =>
            Intercept(response.HttpContext, () => ServeAsync(response.HttpContext, seen.Body)));
    }

    public ValueTask DisposeAsync() => _server.DisposeAsync();

    private Task ServeAsync(HttpContext http, byte[] body)
    {
        var (query, response) = (http.Request.Query, http.Response);
        var key = http.Request.Path.Value!["/bucket".Length..].TrimStart('/');
        if (Reject(http.Request) is { } status)
        {
            return FailAsync(response, status, status == 403 ? "AccessDenied" : "ServiceUnavailable");
        }

        switch (http.Request.Method)
        {
            case "GET" when query.ContainsKey("uploads"):
                return ListAsync(http, Uploads.Keys, "Upload", "key-marker", "NextKeyMarker");
            case "GET" when key.Length == 0:
                return ListAsync(http, Objects.Keys, "Contents", "continuation-token", "NextContinuationToken");
            case "GET":
                return Objects.TryGetValue(key, out var stored)
                    ? SendAsync(http, stored)
                    : FailAsync(response, 404, "NoSuchKey");
            case "POST" when query.ContainsKey("uploads"):
                Uploads[key] = [];
                return response.WriteAsync("<Result><UploadId>1</UploadId></Result>");
            case "PUT" when http.Request.Headers.ContentMD5 == Convert.ToBase64String(MD5.HashData(body)):
                if (query.ContainsKey("partNumber"))
                {
                    Uploads[key][int.Parse(query["partNumber"]!)] = body;
                }
                else
                {
                    Objects[key] = body;
                }

                response.Headers.ETag = $"\"{Convert.ToHexStringLower(MD5.HashData(body))}\"";
                return Task.CompletedTask;
            case "POST" when Uploads.TryRemove(key, out var parts):
                var whole = parts.Values.SelectMany(static part => part).ToArray();
                whole[whole.Length / 2] ^= DamagesObjects ? (byte)1 : (byte)0;
                Objects[key] = whole;
                return response.WriteAsync("<CompleteMultipartUploadResult></CompleteMultipartUploadResult>");
            case "POST":
                return FailAsync(response, 404, "NoSuchUpload");
            case "DELETE":
                _ = query.ContainsKey("uploadId") ? Uploads.TryRemove(key, out _) : Objects.TryRemove(key, out _);
                response.StatusCode = 204;
                return Task.CompletedTask;
            default:
                return FailAsync(response, 400, "InvalidRequest");
        }
    }

    private Task ListAsync(HttpContext http, IEnumerable<string> keys, string item, string marker, string nextMarker)
    {
        var (query, prefix) = (http.Request.Query, $"{http.Request.Query["prefix"]}");
        var rest = keys.Order(StringComparer.Ordinal)
            .Where(key => key.StartsWith(prefix, StringComparison.Ordinal)
                && string.CompareOrdinal(key, query[marker]) > 0
                && !(query.ContainsKey("delimiter") && key[prefix.Length..].Contains('/')))
            .ToList();
        var folders = keys.Where(key => key.StartsWith(prefix, StringComparison.Ordinal))
            .Select(key => key[..(key.IndexOf('/', prefix.Length) + 1)]).Where(static folder => folder.Length > 0);
        return http.Response.WriteAsync(new XElement(
            "Result",
            folders.Distinct().Select(folder => new XElement("CommonPrefixes", new XElement("Prefix", folder))),
            new XElement("IsTruncated", rest.Count > PageItems),
            new XElement(nextMarker, rest.Take(PageItems).LastOrDefault() ?? ""),
            rest.Take(PageItems).Select(key => new XElement(
                item, new XElement("Key", key), new XElement("UploadId", 1),
                new XElement("Size", Objects.GetValueOrDefault(key, []).Length),
                new XElement("LastModified", "2021-01-01T00:00:00.000Z")))).ToString());
    }

    // Kestrel closes the connection after a body that is shorter than its Content-Length.
    private async Task SendAsync(HttpContext http, byte[] stored)
    {
        var rest = stored.AsMemory((int)(http.Request.GetTypedHeaders().Range?.Ranges.Single().From ?? 0));
        http.Response.StatusCode = rest.Length == stored.Length ? 200 : 206;
        http.Response.ContentLength = rest.Length;
        http.Response.Headers.ETag = ETag;

        // Kestrel sends each write as a list of small buffers, and Wine cannot send more than 1,024 at once.
        const int WriteBytesMax = 1 << 20;
        var body = rest[..Math.Min(rest.Length, ResponseBytesMax)];
        for (var at = 0; at < body.Length; at += WriteBytesMax)
        {
            await http.Response.Body.WriteAsync(body[at..Math.Min(at + WriteBytesMax, body.Length)]);
        }
    }
}
