using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Writes HTTP response headers, JSON bodies and errors. It awaits nothing but socket writes.</summary>
internal sealed class Responder(ClusterCalls cluster)
{
    private const string Json = "application/json";
    private const string Bytes = "application/octet-stream";
    private const string Text = "text/plain; charset=utf-8";
    private readonly ResponseBuffers _buffers = new();
    private Stamp _stamp = new(default, default, "", "");

    /// <summary>Rents a buffer for a JSON response. <see cref="SendAsync"/> returns it to the pool.</summary>
    public ResponseBuffer Rent() => _buffers.Rent();

    /// <summary>Sets the <c>Quorate-Member</c> and <c>Quorate-Term</c> response headers.</summary>
    public void StampMember(HttpResponse response, RaftStatus raft)
    {
        // Cache the formatted term and member id, which every response needs. There is no lock, because a race only
        // costs an extra allocation.
        var stamp = _stamp;
        if (stamp.Term != raft.HardState.Term.Value || stamp.Self != raft.Self.Value)
        {
            var term = raft.HardState.Term.Value;
            stamp = new Stamp(term, raft.Self.Value, Number(term), $"{raft.Self.Value:x16}");
            _stamp = stamp;
        }

        response.Headers["Quorate-Term"] = stamp.TermText;
        response.Headers["Quorate-Member"] = stamp.SelfText;
    }

    /// <summary>Sets the header with the revision that was written or read.</summary>
    public void StampRevision(HttpResponse response, Revision revision) =>
        response.Headers["Quorate-Revision"] = revision.Value.ToString(CultureInfo.InvariantCulture);

    /// <summary>Sets a read's headers: the member, the revision and, for a stale read, the index and age.</summary>
    public void StampRead(HttpResponse response, RaftStatus raft, in ReadPoint at)
    {
        StampMember(response, raft);
        StampRevision(response, at.Revision);
        if (at.Level != ReadLevel.Stale)
        {
            return;
        }

        response.Headers["Quorate-Index"] = Number(at.Index);
        if (at.AgeMs is { } age)
        {
            response.Headers["Quorate-Age-Ms"] = age.ToString(CultureInfo.InvariantCulture);
        }
    }

    /// <summary>Sends a response with an empty body.</summary>
    public Task SendNothingAsync(HttpResponse response)
    {
        response.ContentLength = 0;
        return Task.CompletedTask;
    }

    /// <summary>Responds to OPTIONS with the allowed methods and no body.</summary>
    public static Task SendMethodsAsync(HttpResponse response, string allowed)
    {
        response.StatusCode = StatusCodes.Status204NoContent;
        response.Headers[HeaderNames.Allow] = allowed;
        return Task.CompletedTask;
    }

    /// <summary>Sends an object as JSON, with the headers of <see cref="StampMember"/> if a status is given.</summary>
    public Task SendJsonAsync<T>(HttpContext http, T body, JsonTypeInfo<T> type, RaftStatus? raft = null)
    {
        if (raft is not null)
        {
            StampMember(http.Response, raft);
        }

        var buffer = Rent();
        JsonSerializer.Serialize(buffer.Json, body, type);
        return SendAsync(http.Response, buffer);
    }

    /// <summary>Sends a JSON response and returns its buffer to the pool.</summary>
    public async Task SendAsync(HttpResponse response, ResponseBuffer buffer)
    {
        await WriteAsync(response, buffer.Finish(), Json, buffer.Capacity);
        _buffers.Return(buffer);
    }

    /// <summary>
    /// Sends the buffered part of a long JSON response and clears the buffer. Waits if the client is slow.
    /// </summary>
    public async Task SendPieceAsync(HttpContext http, ResponseBuffer buffer)
    {
        // Kestrel silently accepts writes after the client has disconnected.
        http.RequestAborted.ThrowIfCancellationRequested();
        if (!http.Response.HasStarted)
        {
            http.Response.ContentType = Json;
        }

        await ResponseWrites.WriteAsync(http, buffer.Finish(), buffer.Capacity);
        buffer.Clear();
    }

    /// <summary>Sends the last or only part of a JSON response, and returns its buffer to the pool.</summary>
    public async Task SendLastAsync(HttpContext http, ResponseBuffer buffer)
    {
        if (!http.Response.HasStarted)
        {
            await SendAsync(http.Response, buffer);
            return;
        }

        await SendPieceAsync(http, buffer);
        _buffers.Return(buffer);
    }

    /// <summary>Returns a buffer to the pool without sending it.</summary>
    public void Return(ResponseBuffer buffer) => _buffers.Return(buffer);

    /// <summary>Sends a value as raw bytes.</summary>
    public Task SendBytesAsync(HttpResponse response, ReadOnlyMemory<byte> value) =>
        WriteAsync(response, value, Bytes);

    /// <summary>Sends lines of text.</summary>
    public Task SendTextAsync(HttpResponse response, string text) =>
        WriteAsync(response, System.Text.Encoding.UTF8.GetBytes(text), Text);

    /// <summary>Sends a 307 redirect with its reason. Without a body, it would look like a success in curl.</summary>
    public Task RedirectAsync(HttpResponse response, string location, string reason)
    {
        response.StatusCode = StatusCodes.Status307TemporaryRedirect;
        response.Headers[HeaderNames.Location] = location;
        return SendTextAsync(response, $"Nothing was done: {reason}. Follow the redirect (with curl, add -L).\n");
    }

    /// <summary>Sends a service layer failure as an error response.</summary>
    public Task SendErrorAsync(HttpContext http, Failure rejection) => SendErrorAsync(http, rejection, static _ => { });

    /// <summary>Sends a service layer failure with additional JSON fields.</summary>
    public Task SendErrorAsync(HttpContext http, Failure rejection, Action<Utf8JsonWriter> writeMore) =>
        SendErrorAsync(http, ApiError.Of(cluster.Explain(rejection)), writeMore);

    /// <summary>Sends an error response; see docs/reference/http-api.md for its fields.</summary>
    public Task SendErrorAsync(HttpContext http, ApiError error) => SendErrorAsync(http, error, static _ => { });

    /// <summary>Sends an error response with additional JSON fields.</summary>
    public Task SendErrorAsync(HttpContext http, ApiError error, Action<Utf8JsonWriter> writeMore)
    {
        var status = cluster.Status;
        var response = http.Response;
        http.Features.Set(error);
        response.StatusCode = error.Status;
        StampMember(response, status.Raft);
        if (error.HasRetryAfter)
        {
            response.Headers[HeaderNames.RetryAfter] = "1";
        }

        var isUnauthenticated = error.Status == StatusCodes.Status401Unauthorized;
        if (isUnauthenticated && BrowserRequests.IsBehindProxyLogin(http.Request.Headers))
        {
            // On a 401, the browser would discard the proxy's password and ask for it again.
            response.StatusCode = StatusCodes.Status403Forbidden;
        }
        else if (isUnauthenticated)
        {
            // Do not offer Basic authentication to the dashboard: the browser would open its own password dialog over
            // the dashboard's login form.
            response.Headers.WWWAuthenticate = BrowserRequests.HasDashboardHeader(http.Request.Headers)
                ? new("Bearer")
                : new(["Basic realm=\"quorate\", charset=\"UTF-8\"", "Bearer"]);
        }

        if (error.Allow is { } allowed)
        {
            response.Headers[HeaderNames.Allow] = allowed;
        }

        var buffer = Rent();
        var json = buffer.Json;
        json.WriteStartObject();
        json.WriteString("code"u8, error.Code);
        json.WriteString("message"u8, error.Message);
        WriteLeader(buffer, isUnauthenticated ? null : LeaderInfo.Of(status), http.Request);
        json.WriteBoolean("retryable"u8, error.Retryable);
        json.WriteString("outcome"u8, error.Outcome);
        if (error.Reason is { } reason)
        {
            json.WriteString("refusal"u8, reason);
        }

        writeMore(json);
        json.WriteEndObject();
        return SendAsync(response, buffer);
    }

    private static void WriteLeader(ResponseBuffer buffer, LeaderInfo? leader, HttpRequest request)
    {
        var json = buffer.Json;
        if (leader is null)
        {
            json.WriteNull("leader"u8);
            return;
        }

        json.WriteStartObject("leader"u8);
        json.WriteString("id"u8, leader.Name);
        json.WriteString("address"u8, leader.PeerAddress);
        json.WriteString("url"u8, leader.ClientUrl(request.Scheme, request.PathBase));
        json.WriteEndObject();
    }

    private static async Task WriteAsync(
        HttpResponse response, ReadOnlyMemory<byte> body, string contentType, int capacity = 0)
    {
        response.ContentType = contentType;
        response.ContentLength = body.Length;

        // A HEAD response has the Content-Length of the GET response, but no body.
        if (!HttpMethods.IsHead(response.HttpContext.Request.Method))
        {
            await ResponseWrites.WriteAsync(response.HttpContext, body, Math.Max(capacity, body.Length));
        }
    }

    private static string Number(ulong value) => value.ToString(CultureInfo.InvariantCulture);

    private sealed record Stamp(ulong Term, ulong Self, string TermText, string SelfText);
}
