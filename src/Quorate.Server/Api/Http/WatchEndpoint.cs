using System.Buffers;
using System.Globalization;
using System.IO.Pipelines;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>
/// <c>GET /watch</c>: changes as server-sent events. Each event is one revision, which is also its id. A client that
/// reconnects to any member with <c>Last-Event-ID</c> gets every change exactly once.
/// </summary>
internal sealed class WatchEndpoint(
    ServiceLayer services, ServerOptions options, TimeProvider time, Responder responder)
{
    // Periodic progress events keep proxies from closing an idle stream. They also advance the client's Last-Event-ID,
    // so that it does not refer to a compacted revision.
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(15);

    /// <summary>Handles the request.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var asked = RangeParameters.OfWatch(text, options.RequestTimeoutMax, out var query);
        if ((asked.Fault ?? Resume(http.Request, ref query)) is { } fault)
        {
            return responder.SendErrorAsync(http, ApiError.Invalid(fault));
        }

        return ServeAsync(http, query, asked.Common.Base64);
    }

    private static string? Resume(HttpRequest request, ref WatchQuery query)
    {
        if (request.Headers["Last-Event-ID"].ToString() is not { Length: > 0 } text)
        {
            return null;
        }

        if (!long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var last)
            || last == long.MaxValue)
        {
            return $"Last-Event-ID must be the last revision that was received, not '{text}'";
        }

        query = query with { From = last + 1 };
        return null;
    }

    private async Task ServeAsync(HttpContext http, WatchQuery query, bool wantsBase64)
    {
        using var call = services.LongCalls.Begin(StreamNeeds.Changes | StreamNeeds.Leader, http.RequestAborted);
        var memory = http.Features.Get<MemoryReservation>();
        memory?.Weight = RangeBody.Copies;
        var begun = call.Error ?? await services.Watches.BeginAsync(query, HttpCallers.CallerOf(http), memory);
        await (begun.TryGet(out var reader, out var rejected)
            ? StreamAsync(http, call, reader, query.From, wantsBase64)
            : responder.SendErrorAsync(http, rejected));
    }

    private async Task StreamAsync(HttpContext http, LongCall call, WatchReader reader, long from, bool wantsBase64)
    {
        using var watching = reader;
        using var token = services.Tokens.Hold(HttpCallers.CallerOf(http));
        var (response, gone) = (http.Response, http.RequestAborted);
        responder.StampMember(response, services.Cluster.Raft);
        responder.StampRevision(response, reader.BeganAt);
        ResponseWrites.BeginEvents(response);
        if (HttpMethods.IsHead(http.Request.Method))
        {
            return;
        }

        await using var progress = time.CreateTimer(
            static state => ((WatchReader)state!).AskForProgress(), reader, ProgressInterval, ProgressInterval);
        var news = new WatchBatch([], from > 0 ? new Revision(from - 1) : reader.BeganAt);
        for (; news is not null; news = await NextAsync(reader, call, gone))
        {
            Write(response.BodyWriter, news, wantsBase64);
            var bytes = news.Changes.Sum(static change => (long)change.Kv.Key.Length + change.Kv.Value.Length);
            services.Load.Record(HttpCallers.CallerOf(http), new Cost(Bytes: bytes));
            await response.BodyWriter.FlushAsync(gone);
        }

        if (reader.CompactedAt is { } oldest)
        {
            await response.WriteAsync($"event: compacted\ndata: {{\"oldest\":{oldest}}}\n\n", gone);
        }
        else
        {
            var reason = reader.HasOverflowed
                ? http.Features.Get<MemoryReservation>()?.Reject() ?? services.Memory.Reject()
                : reader.Error ?? call.Error ?? LongCall.Replaced;
            http.Features.Set(ApiError.Of(reason));
            var error = Encoding.UTF8.GetString(ApiError.Of(services.Cluster.Explain(reason)).ToJson());
            await response.WriteAsync($"event: error\ndata: {error}\n\n", gone);
        }
    }

    private static async ValueTask<WatchBatch?> NextAsync(WatchReader reader, LongCall call, CancellationToken gone)
    {
        try
        {
            return await reader.NextBatchAsync(call.Token);
        }
        catch (OperationCanceledException) when (!gone.IsCancellationRequested)
        {
            return null;
        }
    }

    private static void Write(PipeWriter body, WatchBatch news, bool wantsBase64)
    {
        if (news.Changes.Count == 0)
        {
            // Report progress as an event without data. An SSE client then only updates its Last-Event-ID.
            Encoding.UTF8.GetBytes($"id: {news.UpTo}\n\n", body);
        }

        foreach (var revision in news.Changes.GroupBy(static change => change.Kv.ModRevision.Value))
        {
            Encoding.UTF8.GetBytes($"id: {revision.Key}\ndata: ", body);
            using (var json = new Utf8JsonWriter(body, ResponseBuffer.Options))
            {
                json.WriteStartObject();
                json.WriteNumber("revision"u8, revision.Key);
                json.WriteStartArray("changes"u8);
                foreach (var change in revision)
                {
                    TransactionJson.WriteChange(json, change, wantsBase64);
                }

                json.WriteEndArray();
                json.WriteEndObject();
            }

            // Use GetBytes rather than Write, because it requests a minimum buffer size. Without that, an aborted
            // connection may return an empty buffer.
            Encoding.UTF8.GetBytes("\n\n", body);
        }
    }
}
