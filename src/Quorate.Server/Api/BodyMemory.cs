using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>Charges request bodies that Kestrel has received to the memory budget.</summary>
internal static class BodyMemory
{
    // A body is in memory three times: as received, as one contiguous buffer, and as the proposed command.
    private const int Copies = 3;

    /// <summary>
    /// Creates a memory reservation for a request body. Returns null for a request from our own HTTP/2 listener, which
    /// charges bodies to the memory budget itself.
    /// </summary>
    public static MemoryReservation? For(HttpContext http, PipeReader body) =>
        body is not RequestPipe && http.Features.Get<MemoryReservation>() is { } response
            ? new MemoryReservation(response.Account) { Weight = Copies }
            : null;
}
