using Microsoft.AspNetCore.Http;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server;

/// <summary>Applies the memory budget to one HTTP/1.1 connection, which has one request at a time.</summary>
/// <param name="admission">Whether the connection was admitted, and its memory account.</param>
/// <param name="output">What its responses are written to.</param>
/// <param name="abort">Closes the connection immediately.</param>
internal sealed class Http1Memory(Admission admission, RejectionWriter output, Action abort)
{
    private const int StalledBytesMin = 64 << 10;

    private int _lastFlushes;
    private int _stalledSeconds;

    /// <summary>The memory reserved for the current response.</summary>
    public MemoryReservation Response { get; } = new(admission.Account);

    /// <summary>
    /// Serves a request. If admission control rejected the connection, only a health or metrics request is served, any
    /// other gets an error, and the connection is then closed.
    /// </summary>
    public Task ServeAsync(HttpContext http, ListenerHandlers handlers)
    {
        var serve = handlers.Http2.Respond;
        if (admission.Rejection is not { } rejection)
        {
            return serve(http);
        }

        http.Response.Headers.Connection = "close";
        return MonitoringPaths.Contains(http.Request.Path.Value) ? serve(http) : handlers.Reject(http, rejection);
    }

    /// <summary>Releases the response's memory after it has been sent.</summary>
    public void EndRequest()
    {
        Response.Resize(0);
        Response.Weight = 1;
    }

    /// <summary>
    /// Called every second. Closes a stalled connection to free its memory, if other requests are waiting for memory. A
    /// connection is stalled if it holds memory but has sent nothing for too long.
    /// </summary>
    public void Tick()
    {
        var account = admission.Account;
        var isStalled = output.Flushes == _lastFlushes && account.HeldFor(MemoryUse.Data) >= StalledBytesMin;
        (_lastFlushes, _stalledSeconds) = (output.Flushes, isStalled ? _stalledSeconds + 1 : 0);
        if (_stalledSeconds >= Http2Connection.StuckSeconds && account.Budget.Waiting > 0)
        {
            _stalledSeconds = 0;
            abort();
        }
    }
}
