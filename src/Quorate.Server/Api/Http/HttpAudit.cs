using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;

namespace Quorate.Server.Api.Http;

/// <summary>
/// Records the admin requests, edits and denied requests of the HTTP API. Handlers supply further details through two
/// request features: an <see cref="AuditTarget"/> and an <see cref="ApiError"/>.
/// </summary>
internal static class HttpAudit
{
    /// <summary>
    /// The query parameters and JSON fields that identify what a request acts on. Only these go into the audit log,
    /// because others may hold a value or a password.
    /// </summary>
    public static IReadOnlyList<string> TargetNames { get; } =
    [
        "key", "prefix", "start", "end", "changes", "name", "id", "nodeId", "to", "address", "peerUrls", "leaderId",
        "clientIds", "user", "prefixBase64",
    ];

    /// <summary>Audits a completed request if it was an admin request or an edit, or if it was denied.</summary>
    public static void Record(AuditLog log, HttpContext http, Route route, Verb verb, int status)
    {
        var (error, caller) = (http.Features.Get<ApiError>(), http.Features.Get<Caller>());
        var isEdit = http.Features.Get<AuditTarget>() is { IsEdit: true };

        // /top is not audited as an admin request, because a live view polls it every second.
        var isAdmin = verb.Access is Access.Admin or Access.Setup or Access.Join && route.Name != TopEndpoint.RouteName;
        status = error?.Status ?? status;
        if (!isAdmin && !isEdit && status < StatusCodes.Status400BadRequest)
        {
            return;
        }

        // Also audit a login as failed if its password check never finished, because the client disconnected or the
        // password hashing queue was full.
        var credentials = HttpCallers.CredentialsOf(http);
        var isAbandoned = status == StatusCodes.Status499ClientClosedRequest;
        var isUnchecked = (isAbandoned || status == StatusCodes.Status429TooManyRequests)
            && (route.Name == "ui_login" || (credentials.Basic is not null && caller is not { Error: null }));
        var isDenied = isUnchecked || status is StatusCodes.Status401Unauthorized or StatusCodes.Status403Forbidden
            || error?.Message == Services.UserFailures.NoPassword.Message;
        if (isDenied || isAdmin || isEdit)
        {
            log.Record(new AuditEvent(credentials, caller?.User, $"{verb.Method} {route.Path}", isDenied)
            {
                Target = !isEdit && route.HasStar && PathOf(http) != route.Path.TrimEnd('*')
                    ? PathOf(http)
                    : http.Features.Get<AuditTarget>()?.Text ?? QueryOf(http),
                IsUnknown = caller is not null && (isAbandoned || error?.Outcome == "unknown"),
                Error = isAbandoned ? AuditEvent.Abandoned
                    : status < StatusCodes.Status300MultipleChoices ? null
                    : $"HTTP status {status}",
            });
        }
    }

    /// <summary>Records a request that the host or origin checks rejected before it was routed.</summary>
    public static void RecordUnrouted(AuditLog? log, HttpContext http, int status) => log?.Record(
        new AuditEvent(HttpCallers.CredentialsOf(http), null, $"{http.Request.Method} {PathOf(http)}", IsDenied: true)
        {
            Target = QueryOf(http),
            Error = $"HTTP status {status}",
        });

    /// <summary>Records the keys or the revision that a command names as the request's audit target.</summary>
    public static void SetTarget(HttpContext http, Command command) =>
        http.Features.Set(TargetOf(command) is { } text ? new AuditTarget(text) : null);

    private static string? TargetOf(Command command) => command switch
    {
        PutCommand put => AuditKeys.Of(put.Key),
        DeleteRangeCommand delete => AuditKeys.Of(delete.Key, delete.RangeEnd),
        CompactCommand { Revision: { } revision } => $"revision {revision}",
        TxnCommand txn => AuditKeys.Join(txn.Success.OfType<TxnOperation.Put>().Select(put => TargetOf(put.Command))),
        CommitCommand commit => AuditKeys.Join(commit.Puts.Select(static put => AuditKeys.Of(put.Key))
            .Concat(commit.Adjusts.Select(static adjust => AuditKeys.Of(adjust.Key)))
            .Concat(commit.Conditions.Select(static compare => AuditKeys.Of(compare.Key, compare.RangeEnd)))
            .Concat(commit.Removes.Concat(commit.Reads).Select(static span => AuditKeys.Of(span.Key, span.RangeEnd)))),
        _ => null,
    };

    private static string PathOf(HttpContext http) => RawTarget.Of(http).Split('?')[0];

    private static string? QueryOf(HttpContext http) => RawTarget.Of(http).Split('?', 2) is [_, var query]
        ? AuditKeys.Join(query.Split('&').Where(static pair => TargetNames.Contains(pair.Split('=')[0])))
        : null;
}
