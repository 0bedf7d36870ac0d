using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server;

/// <summary>Begins streamed responses, and writes bodies, charging a large one to the memory budget.</summary>
internal static class ResponseWrites
{
    private const int SliceBytes = 64 << 10;

    /// <summary>Asks a reverse proxy such as nginx to pass on each part of a streamed response at once.</summary>
    public static void DisableProxyBuffering(HttpResponse response) => response.Headers["X-Accel-Buffering"] = "no";

    /// <summary>Sets the headers of a stream of server-sent events.</summary>
    public static void BeginEvents(HttpResponse response)
    {
        response.ContentType = "text/event-stream";
        response.Headers.CacheControl = "no-store";
        DisableProxyBuffering(response);
    }

    /// <summary>Writes response bytes, and completes when the transport has accepted them.</summary>
    /// <param name="http">The request.</param>
    /// <param name="body">All of the body, or its next piece.</param>
    /// <param name="heldBytes">
    /// The size of the buffer held during the write, to charge to the memory budget; 0 if the caller has reserved it.
    /// </param>
    /// <param name="cancellationToken">Gives up on a client that does not read.</param>
    public static async ValueTask WriteAsync(
        HttpContext http, ReadOnlyMemory<byte> body, long heldBytes, CancellationToken cancellationToken = default)
    {
        HttpCallers.CountBody(http, body.Length);
        if (heldBytes >= SendBacklog.LargeBytes)
        {
            http.Features.Get<MemoryReservation>()?.Grow(heldBytes);
        }

        // Write to Kestrel in slices, because it copies each whole write into a pool that never shrinks. Our HTTP/2
        // listener needs no slices, because it charges its copy to the memory budget.
        var output = http.Response.BodyWriter;
        for (; body.Length > SliceBytes && output is not Transport.Http2.Http2Response; body = body[SliceBytes..])
        {
            if ((await output.WriteAsync(body[..SliceBytes], cancellationToken)).IsCompleted)
            {
                return;
            }
        }

        await output.WriteAsync(body, cancellationToken);
    }
}
