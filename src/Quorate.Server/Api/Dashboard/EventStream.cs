using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Api.Dashboard;

/// <summary>
/// The stream of server-sent events to one open dashboard. It has no queue: each sender waits until the transport has
/// accepted its event.
/// </summary>
/// <param name="http">The request.</param>
/// <param name="closing">Cancelled when the stream ends, which unblocks any waiting senders.</param>
internal sealed class EventStream(HttpContext http, CancellationToken closing) : IDisposable
{
    private static readonly TimeSpan ClosingGrace = TimeSpan.FromSeconds(1);

    private readonly SemaphoreSlim _writing = new(1);

    /// <summary>The request.</summary>
    public HttpContext Http => http;

    /// <summary>The user who opened the stream.</summary>
    public Caller Caller { get; } = HttpCallers.CallerOf(http);

    /// <summary>Sends one event.</summary>
    /// <param name="type">The name of the event.</param>
    /// <param name="write">Writes its data, which is one JSON value.</param>
    public async Task SendAsync(string type, Action<Utf8JsonWriter> write)
    {
        await _writing.WaitAsync(closing);
        try
        {
            var body = http.Response.BodyWriter;
            Encoding.UTF8.GetBytes($"event: {type}\ndata: ", body);
            using (var json = new Utf8JsonWriter(body, ResponseBuffer.Options))
            {
                write(json);
            }

            Encoding.UTF8.GetBytes("\n\n", body);

            // When the stream closes, cancel this flush only after a grace period, because cancelling resets the
            // connection. That way, only a client that has stopped reading gets a reset.
            using var stalled = new CancellationTokenSource();
            using var grace = closing.Register(() => stalled.CancelAfter(ClosingGrace));
            await body.FlushAsync(stalled.Token);
        }
        finally
        {
            _writing.Release();
        }
    }

    /// <summary>Sends an event whose data is an error object of the HTTP API.</summary>
    public Task SendErrorAsync(string type, Failure failure) =>
        SendAsync(type, json =>
        {
            // Attach the error to the request, for the audit log. No lock is needed, because SendAsync runs these
            // callbacks one at a time.
            http.Features.Set(ApiError.Of(failure));
            json.WriteRawValue(ApiError.Of(failure).ToJson());
        });

    /// <inheritdoc/>
    public void Dispose() => _writing.Dispose();
}
