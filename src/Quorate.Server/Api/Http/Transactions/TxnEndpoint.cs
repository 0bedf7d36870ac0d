using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>POST /txn</c>: commits writes if the keys that were read have not changed.</summary>
internal sealed class TxnEndpoint(
    ServerOptions options, TimeProvider time, TimeSpan usualTimeout, Responder responder, Writes writes,
    UserLimits limits)
{
    public Task PostAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> text)
    {
        var fault = KeyQuery.Parse(text, options.RequestTimeoutMax, out var query)
            ?? (query.Key is null ? null : "a transaction reads its keys from the body, not from ?key=");
        return fault is null ? CommitAsync(http, query) : responder.SendErrorAsync(http, ApiError.Invalid(fault));
    }

    private async Task CommitAsync(HttpContext http, KeyQuery query)
    {
        var call = query.ToOptions(http, time, usualTimeout);
        using var body = await RequestBody.RequireAsync(http.Request, options.BodyBytesMax, http.RequestAborted);
        var fields = JsonFields.Parse(body.Text);
        var commit = new TxnBody(query.Base64).Read(fields);
        var tooFast = await CallScope.AdmitTransactionAsync(
            limits, OperationTable.Commit, call.Caller, fields.Fault is null ? commit : null, body.Bytes.Length,
            call.Deadline.Left);
        if (tooFast is not null)
        {
            await responder.SendErrorAsync(http, tooFast);
            return;
        }

        await (fields.Fault is { } fault
            ? responder.SendErrorAsync(http, ApiError.Invalid(fault))
            : writes.RespondAsync(http, commit, query, call, result => PrintAsync(http, result)));
    }

    private Task PrintAsync(HttpContext http, in ApplyResult result)
    {
        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        buffer.Json.WriteNumber("revision"u8, result.Revision.Value);
        buffer.Json.WriteNumber("deleted"u8, result.Deleted);
        buffer.Json.WriteEndObject();
        return responder.SendAsync(http.Response, buffer);
    }
}
