using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/range</c>: reads or deletes a range of keys.</summary>
internal sealed class RangeEndpoint(
    ServerOptions options,
    TimeProvider time,
    TimeSpan usualTimeout,
    Responder responder,
    Writes writes,
    RangeReads reads)
{
    /// <summary><c>GET</c>: the keys in order.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var asked = RangeParameters.OfRead(text, options.RequestTimeoutMax, out var query);
        return asked.Fault is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : reads.RespondAsync(http, asked, query, OptionsOf(http, asked));
    }

    /// <summary><c>DELETE</c>: deletes the range atomically and returns the number of keys deleted.</summary>
    public Task DeleteAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var asked = RangeParameters.OfDeletion(text, options.RequestTimeoutMax, out var command);
        return asked.Fault is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : writes.RespondAsync(
                http,
                command,
                asked.Common,
                OptionsOf(http, asked),
                result => PrintAsync(http, asked, command, result));
    }

    private CallOptions OptionsOf(HttpContext http, RangeParameters asked) =>
        asked.Common.ToOptions(http, time, usualTimeout);

    private async Task PrintAsync(
        HttpContext http, RangeParameters asked, DeleteRangeCommand command, ApplyResult result)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteNumber("revision"u8, result.Revision.Value);
        buffer.Json.WriteNumber("deleted"u8, result.Deleted);
        if (command.PrevKv)
        {
            await WriteDeletedAsync(http, asked, buffer, result.PrevKvs);
        }

        buffer.Json.WriteEndObject();
        await responder.SendLastAsync(http, buffer);
    }

    private async Task WriteDeletedAsync(
        HttpContext http, RangeParameters asked, ResponseBuffer buffer, IReadOnlyList<KeyValue> kvs)
    {
        var body = new RangeBody(buffer, asked.Common, query: default, bytesMax: long.MaxValue);
        buffer.Json.WriteStartArray("kvs"u8);
        foreach (var kv in kvs)
        {
            if (!body.TryTake(StoredKeyValue.Of(kv)))
            {
                await responder.SendPieceAsync(http, buffer);
                body.BeginPiece();
                body.TryTake(StoredKeyValue.Of(kv));
            }
        }

        buffer.Json.WriteEndArray();
    }
}
