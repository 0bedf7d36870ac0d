using System.Buffers.Text;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/policies</c>: lists, sets and deletes policies; see docs/operations/policies.md.</summary>
internal sealed class PoliciesEndpoint(PolicyCalls policies, ClusterCalls cluster, Responder responder)
{
    private const string Prefix = "prefix", PrefixBase64 = "prefixBase64", User = "user";
    private const string NoSubject = $"give exactly one of {Prefix}, {PrefixBase64} (valid base64) and {User}";

    /// <summary>The query parameters of a delete.</summary>
    public static readonly string[] Subjects = [Prefix, PrefixBase64, User];

    private static readonly string[] PrefixSettings = ["keepHistorySeconds", "maxBytes", "maxKeys"];
    private static readonly string[] UserSettings = ["maxRequestsPerSecond", "maxWatchers", "maxLeases"];

    public async Task ListAsync(ClusterRequest request) =>
        await SendAsync(request.Http, await policies.ListAsync(request.Options), Write);

    public async Task SetAsync(ClusterRequest request)
    {
        var fields = await JsonFields.ReadAsync(request.Http);
        var change = SubjectOf(fields.Text);
        if (change is null)
        {
            fields.Refuse(NoSubject);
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
            static (json, result) => json.WriteNumber("revision"u8, result.Revision.Value));
    }

    public async Task DeleteAsync(ClusterRequest request, Parameters query)
    {
        var subject = SubjectOf(query.Text);
        await SendAsync(
            request.Http,
            subject is null ? Failure.Invalid(NoSubject) : await policies.DeleteAsync(subject, request.Options),
            static (json, result) => json.WriteBoolean("existed"u8, result.Deleted > 0));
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

    private static void Write(Utf8JsonWriter json, PolicyList list)
    {
        json.WriteStartArray("prefixes"u8);
        foreach (var (policy, used) in list.Prefixes)
        {
            json.WriteStartObject();
            json.WriteString(Prefix, Encoding.UTF8.GetString(policy.Prefix));
            json.WriteBase64String(PrefixBase64, policy.Prefix);
            Write(json, PrefixSettings, [policy.KeepHistorySeconds, policy.MaxBytes, policy.MaxKeys]);
            Write(json, ["usedBytes", "usedKeys"], [used.Bytes, used.Keys]);
            json.WriteEndObject();
        }

        json.WriteEndArray();
        json.WriteStartArray("users"u8);
        foreach (var (policy, used) in list.Users)
        {
            json.WriteStartObject();
            json.WriteString(User, policy.User);
            Write(json, UserSettings, [policy.MaxRequestsPerSecond, policy.MaxWatchers, policy.MaxLeases]);
            Write(json, ["usedWatchers", "usedLeases"], [used.Watchers, used.Leases]);
            json.WriteEndObject();
        }

        json.WriteEndArray();
    }

    private static void Write(Utf8JsonWriter json, ReadOnlySpan<string> names, ReadOnlySpan<long> values)
    {
        for (var at = 0; at < names.Length; at++)
        {
            json.WriteNumber(names[at], values[at]);
        }
    }

    private Task SendAsync<T>(HttpContext http, Outcome<T> outcome, Action<Utf8JsonWriter, T> write)
    {
        if (!outcome.TryGet(out var value, out var failure))
        {
            return responder.SendErrorAsync(http, failure);
        }

        var buffer = responder.Rent();
        buffer.Json.WriteStartObject();
        write(buffer.Json, value);
        buffer.Json.WriteEndObject();
        responder.StampMember(http.Response, cluster.Raft);
        return responder.SendAsync(http.Response, buffer);
    }
}
