using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/policies</c>: lists, sets and deletes policies; see docs/reference/policies.md.</summary>
internal sealed class PoliciesEndpoint(PolicyCalls policies, ClusterCalls cluster, Responder responder)
{
    private const string Prefix = "prefix", PrefixBase64 = "prefixBase64", User = "user";
    private const string NoSubject = $"give exactly one of {Prefix}, {PrefixBase64} (valid base64) and {User}";

    /// <summary>The query parameters of a delete.</summary>
    public static readonly string[] Subjects = [Prefix, PrefixBase64, User];

    private static readonly string[] PrefixSettings = ["keepHistorySeconds", "maxBytes", "maxKeys"];
    private static readonly string[] UserSettings = ["maxRequestsPerSecond", "maxWatchers", "maxLeases"];

    public async Task ListAsync(ClusterRequest request) =>
        await SendAsync(request.Http, await policies.ListAsync(request.Options), BodyOf);

    public async Task SetAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var change = SubjectOf(fields.Text);
        if (change is null)
        {
            fields.Reject(NoSubject);
        }
        else
        {
            var values = Array.ConvertAll(change.IsForUser ? UserSettings : PrefixSettings, fields.Number);
            change = PolicyCommand.Of(change.IsForUser, change.Name, values);
        }

        SetAuditTarget(request.Http, change);
        await SendAsync(
            request.Http,
            fields.Fault is { } fault ? Failure.Invalid(fault) : await policies.SetAsync(change, request.Options),
            static result => new(Revision: result.Revision.Value));
    }

    public async Task DeleteAsync(ClusterRequest request, Parameters query)
    {
        var subject = SubjectOf(query.Text);
        await SendAsync(
            request.Http,
            subject is null ? Failure.Invalid(NoSubject) : await policies.DeleteAsync(subject, request.Options),
            static result => new(Existed: result.Deleted > 0));
    }

    /// <inheritdoc cref="UrlTarget"/>
    public static string? TargetOf(string? rest, string query) =>
        PolicyText.TargetOf(SubjectOf(Parameters.Of(query, Subjects).Text));

    // Parses the prefix or user that a policy applies to. Spaces in base64 are changed back to "+", because an
    // unescaped "+" in a query arrives as a space, which the base64 decoder would skip.
    private static PolicyCommand? SubjectOf(Func<string, string?> read) =>
        (read(Prefix), read(PrefixBase64)?.Replace(' ', '+'), read(User)) switch
        {
            ({ } text, null, null) => PolicyCommand.ForPrefix(Encoding.UTF8.GetBytes(text)),
            (null, { } base64, null) when Base64.IsValid(base64) =>
                PolicyCommand.ForPrefix(Convert.FromBase64String(base64)),
            (null, null, { } user) => PolicyCommand.ForUser(user),
            _ => null,
        };

    private static void SetAuditTarget(HttpContext http, PolicyCommand? change) =>
        http.Features.Set(PolicyText.TargetOf(change) is { } target ? new AuditTarget(target) : null);

    private static PoliciesBody BodyOf(PolicyList list) => new(
        list.Prefixes.Select(static row => new PrefixPolicyBody(
            Encoding.UTF8.GetString(row.Policy.Prefix), row.Policy.Prefix, row.Policy.KeepHistorySeconds,
            row.Policy.MaxBytes, row.Policy.MaxKeys, row.Used.Bytes, row.Used.Keys, row.Space.Stored,
            row.MaxStoredBytes)),
        list.Users.Select(static row => new UserPolicyBody(
            row.Policy.User, row.Policy.MaxRequestsPerSecond, row.Policy.MaxWatchers, row.Policy.MaxLeases,
            row.Used.Watchers, row.Used.Leases)));

    private Task SendAsync<T>(HttpContext http, Outcome<T> outcome, Func<T, PoliciesBody> bodyOf)
    {
        if (!outcome.TryGet(out var value, out var failure))
        {
            return responder.SendErrorAsync(http, failure);
        }

        var buffer = responder.Rent();
        JsonSerializer.Serialize(buffer.Json, bodyOf(value), UsageJson.Default.PoliciesBody);
        responder.StampMember(http.Response, cluster.Raft);
        return responder.SendAsync(http.Response, buffer);
    }
}
