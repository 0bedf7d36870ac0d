using System.Buffers.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Microsoft.Net.Http.Headers;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>Serves the read of one key, as JSON or as raw bytes.</summary>
internal sealed class KeyReads(
    KvCalls kv, HistoryCalls history, LeaseCalls leases, ClusterCalls cluster, Responder responder, Redirects redirects,
    KvCompat mode)
{
    private static readonly ApiError ValueIsNoText = ApiError.NotAcceptable(
        "the value is not UTF-8; use ?encoding=base64 or Accept: application/octet-stream");

    private static readonly ApiError KeyIsNoText = ApiError.NotAcceptable(
        "the key is not UTF-8 and cannot be returned as JSON; use /key?key=<base64url>&encoding=base64 or Accept: "
        + "application/octet-stream");

    /// <summary>Reads <paramref name="key"/> and sends the response.</summary>
    public async Task RespondAsync(HttpContext http, byte[] key, KeyQuery query, CallOptions options)
    {
        if (query.Redirect && options.Level != ReadLevel.Stale && await redirects.TryRespondAsync(http, options))
        {
            return;
        }

        var outcome = await GetAsync(key, query, options);
        while (options.Memory is { } memory && NeededBytesOf(outcome) is > 0 and var needed)
        {
            // The value may have grown since an earlier wait. Reads that kept that memory would block each other.
            memory.Resize(0);
            outcome = await memory.ReserveAsync(needed, http.RequestAborted)
                ? await GetAsync(key, query, options with { Unsent = null })
                : memory.Reject();
        }

        if (!outcome.TryGet(out var found, out var rejected))
        {
            await redirects.RejectAsync(http, rejected);
            return;
        }

        responder.StampRead(http.Response, cluster.Raft, found.At);
        await SendAsync(http, key, query, found);
    }

    private ValueTask<Outcome<Found>> GetAsync(byte[] key, KeyQuery query, CallOptions options) =>
        query.At is { } at ? history.GetAsync(key, at, options) : kv.GetAsync(key, options, RangeBody.Copies);

    private static long NeededBytesOf(in Outcome<Found> outcome) =>
        outcome.TryGet(out var found, out _) ? found.NeededBytes : 0;

    private Task SendAsync(HttpContext http, byte[] key, KeyQuery query, in Found found)
    {
        if (!found.Exists && mode.ReadsMissingAsEmpty && Utf8.IsValid(key))
        {
            return SendEmptyAsync(http, key);
        }

        if (!found.Exists)
        {
            var state = query.At is null ? "does not exist" : $"did not exist at revision {found.At.Revision}";
            return responder.SendErrorAsync(http, ApiError.NotFound($"the key \"{KeyText.Shown(key)}\" {state}"));
        }

        http.Response.Headers.ETag = WriteHeaders.TagOf(found.Kv.ModRevision);
        if (WantsBytes(http.Request))
        {
            return responder.SendBytesAsync(http.Response, found.Kv.Value);
        }

        var keyAsBase64 = query is { Base64: true, Key: not null };
        if (!keyAsBase64 && !Utf8.IsValid(key))
        {
            return responder.SendErrorAsync(http, KeyIsNoText);
        }

        return query.Base64 || Utf8.IsValid(found.Kv.Value.Span)
            ? SendJsonAsync(http, keyAsBase64 ? Base64Url.EncodeToUtf8(key) : key, query, found)
            : responder.SendErrorAsync(http, ValueIsNoText);
    }

    private Task SendEmptyAsync(HttpContext http, byte[] key)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteString(key, ReadOnlySpan<byte>.Empty);
        buffer.Json.WriteEndObject();
        return responder.SendAsync(http.Response, buffer);
    }

    private Task SendJsonAsync(HttpContext http, ReadOnlySpan<byte> key, KeyQuery query, in Found found)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        if (query.Verbose)
        {
            buffer.Json.WriteString("key"u8, key);
            WriteValue(buffer, "value"u8, query, found);
            WriteDetails(buffer, found);
            WriteTtl(buffer, query, found);
        }
        else
        {
            WriteValue(buffer, key, query, found);
        }

        buffer.Json.WriteEndObject();
        return responder.SendAsync(http.Response, buffer);
    }

    private static void WriteValue(ResponseBuffer buffer, ReadOnlySpan<byte> name, KeyQuery query, in Found found)
    {
        if (query.Base64)
        {
            buffer.Json.WriteBase64String(name, found.Kv.Value.Span);
        }
        else
        {
            buffer.Json.WriteString(name, found.Kv.Value.Span);
        }
    }

    private static void WriteDetails(ResponseBuffer buffer, in Found found)
    {
        var (json, at) = (buffer.Json, found.At);
        json.WriteNumber("createRevision"u8, found.Kv.CreateRevision.Value);
        json.WriteNumber("modRevision"u8, found.Kv.ModRevision.Value);
        json.WriteNumber("version"u8, found.Kv.Version);
        json.WriteNumber("revision"u8, at.Revision.Value);
        json.WriteString("level"u8, at.Level.ToString().ToLowerInvariant());
        if (at.Level != ReadLevel.Stale)
        {
            return;
        }

        json.WriteNumber("index"u8, at.Index);
        if (at.AgeMs is { } age)
        {
            json.WriteNumber("ageMs"u8, age);
        }
        else
        {
            json.WriteNull("ageMs"u8);
        }
    }

    // A past version has no TTL: the remaining time of its lease says nothing about it.
    private void WriteTtl(ResponseBuffer buffer, KeyQuery query, in Found found)
    {
        if (found.Kv.Lease != 0 && query.At is null && leases.FindSecondsLeft(found.Kv.Lease) is { } seconds)
        {
            buffer.Json.WriteNumber("ttl"u8, seconds);
        }
    }

    private static bool WantsBytes(HttpRequest request)
    {
        var accept = request.Headers[HeaderNames.Accept];
        foreach (var line in accept)
        {
            if (line is not null && line.Contains("application/octet-stream", StringComparison.OrdinalIgnoreCase))
            {
                return !line.Contains("application/json", StringComparison.OrdinalIgnoreCase);
            }
        }

        return false;
    }
}
