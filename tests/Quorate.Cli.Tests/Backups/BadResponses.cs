using Microsoft.AspNetCore.Http;

namespace Quorate.Cli.Tests.Backups;

/// <summary>Ways in which a server or a proxy can spoil any response.</summary>
internal static class BadResponses
{
    public static TheoryData<string> Kinds =>
    [
        "empty", "web page", "no fields", "bad fields", "error with 200", "half", "cut off", "reset", "noise", "huge",
        "bad gateway", "not found", "redirect loop",
    ];

    /// <summary>Lets a request take effect, and then sends a bad response in place of the real one.</summary>
    public static async Task SendAsync(string kind, HttpContext http, Func<Task> serve)
    {
        var (response, wire, real) = (http.Response, http.Response.Body, new MemoryStream());
        response.Body = real;
        await serve();
        response.Body = wire;
        response.Headers.Clear();
        if (kind == "reset")
        {
            http.Abort();
            return;
        }

        var body = kind switch
        {
            "web page" or "bad gateway" => "<html><body>Sign in\nfirst</body></html>"u8.ToArray(),
            "no fields" => "<Result><Contents><A>1</A></Contents><Upload><Key>p/old.db</Key></Upload></Result>"u8
                .ToArray(),
            "bad fields" => "<Result><IsTruncated>7</IsTruncated><UploadId></UploadId></Result>"u8.ToArray(),
            "error with 200" => "<Error><Code>InternalError</Code></Error>"u8.ToArray(),
            "half" or "cut off" => real.ToArray()[..(int)(real.Length / 2)],
            "noise" => [.. Enumerable.Range(0, 256).Select(static value => (byte)value)],
            "huge" => new byte[100_000],
            _ => [],
        };
        response.StatusCode =
            kind switch { "bad gateway" => 502, "not found" => 404, "redirect loop" => 307, _ => 200 };
        response.ContentLength = kind switch { "cut off" => real.Length, "huge" => 1L << 40, _ => body.Length };
        response.Headers.Location = $"http://{http.Request.Host}/";
        await wire.WriteAsync(body);
    }
}
