using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Http;

/// <summary><c>POST /compact</c>: discards the history before a revision.</summary>
internal sealed class CompactEndpoint(
    ServerOptions options, TimeProvider time, TimeSpan usualTimeout, Responder responder, Writes writes)
{
    private const int BodyBytesMax = 1024;

    private static readonly ApiError BadBody = ApiError.Invalid(
        "the body must be {\"revision\":n}, where n is a positive integer, or empty for the current revision");

    public Task PostAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text) =>
        KeyQuery.Parse(text, options.RequestTimeoutMax, out var query) is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : CompactAsync(http, query);

    private async Task CompactAsync(HttpContext http, KeyQuery query)
    {
        var call = query.ToOptions(http, time, usualTimeout);
        using var body = await RequestBody.ReadAsync(http.Request, BodyBytesMax, http.RequestAborted);
        if (body is null || !TryRevision(body.Text.Span, out var revision))
        {
            await responder.SendErrorAsync(http, BadBody);
            return;
        }

        await writes.RespondAsync(http, new CompactCommand(revision), query, call);
    }

    private static bool TryRevision(ReadOnlySpan<byte> body, out long? revision)
    {
        revision = null;
        if (body.IsEmpty)
        {
            return true;
        }

        try
        {
            var reader = new Utf8JsonReader(body);
            return reader.Read() && reader.TokenType == JsonTokenType.StartObject
                && reader.Read() && reader.TokenType == JsonTokenType.PropertyName
                && reader.ValueTextEquals("revision"u8)
                && reader.Read() && reader.TokenType == JsonTokenType.Number
                && reader.TryGetInt64(out var asked) && (revision = asked) > 0
                && reader.Read() && reader.TokenType == JsonTokenType.EndObject
                && !reader.Read();
        }
        catch (JsonException)
        {
            return false;
        }
    }
}
