using Microsoft.AspNetCore.Http;

namespace Quorate.Server;

/// <summary>Errors that occur before a request reaches an API. As in etcd, the body is one line of text.</summary>
internal static class PlainText
{
    public static Task SendAsync(HttpResponse response, int status, string line)
    {
        response.StatusCode = status;
        response.ContentType = "text/plain; charset=utf-8";
        response.Headers.XContentTypeOptions = "nosniff";
        return response.WriteAsync(line + "\n");
    }
}
