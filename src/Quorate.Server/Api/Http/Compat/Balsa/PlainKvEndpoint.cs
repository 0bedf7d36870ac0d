using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http.Compat;

/// <summary>
/// Handles <c>/set</c>, <c>/get</c> and <c>/remove</c> for clients of the balsa key/value store. The key and value come
/// from the query or a form, by GET or POST. A failed operation returns an error.
/// </summary>
internal sealed class PlainKvEndpoint(
    Responder responder, Writes writes, KeyReads reads, TimeProvider time, TimeSpan usualTimeout)
{
    /// <summary><c>/set?key=KEY&amp;value=VALUE</c>.</summary>
    public Task SetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        RespondAsync(http, query.ToString(), "/set?key=KEY&value=VALUE", wantsValue: true, (key, value) =>
            writes.RespondAsync(http, new PutCommand(key, value), KeyQuery.Empty, Options(http)));

    /// <summary><c>/get?key=KEY</c>.</summary>
    public Task GetAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        RespondAsync(http, query.ToString(), "/get?key=KEY", wantsValue: false, (key, _) =>
            reads.RespondAsync(http, key, KeyQuery.Empty, Options(http)));

    /// <summary><c>/remove?key=KEY</c>.</summary>
    public Task RemoveAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        RespondAsync(http, query.ToString(), "/remove?key=KEY", wantsValue: false, (key, _) =>
            writes.RespondAsync(http, new DeleteRangeCommand(key), KeyQuery.Empty, Options(http)));

    private async Task RespondAsync(
        HttpContext http, string query, string example, bool wantsValue, Func<byte[], byte[], Task> act)
    {
        var parameters = await Parameters.OfAsync(http, query, wantsValue ? ["key", "value"] : ["key"]);
        var key = Encoding.UTF8.GetBytes(parameters.Text("key") ?? "");
        http.Features.Set(new AuditTarget(AuditKeys.Of(key)));
        var fault = parameters.Fault
            ?? (key.Length == 0 ? $"the key is missing: {example}" : null)
            ?? (wantsValue && parameters.Text("value") is null ? $"the value is missing: {example}" : null);
        await (fault is null
            ? act(key, Encoding.UTF8.GetBytes(parameters.Text("value") ?? ""))
            : responder.SendErrorAsync(http, ApiError.Invalid(fault)));
    }

    private CallOptions Options(HttpContext http) => KeyQuery.Empty.ToOptions(http, time, usualTimeout);
}
