using System.Text;
using Microsoft.AspNetCore.Http;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary><c>/health</c>, <c>/readyz</c>, <c>/livez</c> and <c>/version</c>, in etcd's formats.</summary>
internal sealed class HealthEndpoints(HealthCalls health, Responder responder, ServerMetrics metrics)
{
    private static readonly (string Name, HealthCheck Check)[] ReadyChecks =
    [
        ("data_corruption", HealthCheck.DataCorruption),
        ("serializable_read", HealthCheck.SerializableRead),
        ("linearizable_read", HealthCheck.Traffic),
        ("non_learner", HealthCheck.NonLearner),
    ];

    private static readonly (string Name, HealthCheck Check)[] LiveChecks =
        [("serializable_read", HealthCheck.Liveness)];

    /// <summary>
    /// Responds to <c>/livez</c> and <c>/readyz</c> while the store loads. The liveness check passes, and readiness
    /// checks fail with the loading progress as their message. Returns null for other requests.
    /// </summary>
    public static Task? TryRespondWhileLoading(HttpContext http, string progress)
    {
        if (http.Request.Method is not ("GET" or "HEAD")
            || !RequestTarget.TryParse(RawTarget.Of(http), out var target)
            || target.Path.ToString().Split('/', 3) is not [_, ("livez" or "readyz") and var probe, .. var rest])
        {
            return null;
        }

        var (checks, only) = (probe == "livez" ? LiveChecks : ReadyChecks, rest is [var name] ? name : "");
        return IsKnown(checks, only) ? RespondAsync(HealthQuery.Parse(target.Query)) : null;

        async Task RespondAsync(HealthQuery query)
        {
            var (status, report) = await RunAsync(
                checks, only, query, (_, check) => new(check == HealthCheck.Liveness ? null : progress));
            await PlainText.SendAsync(http.Response, status, report.TrimEnd('\n'));
        }
    }

    /// <summary><c>GET /health</c>: whether this member can serve linearizable requests.</summary>
    public Task HealthAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        SendHealthAsync(http, HealthQuery.Parse(query));

    /// <summary><c>GET /readyz</c>: whether this member is ready for traffic.</summary>
    public Task ReadyAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        CheckAsync(http, rest.ToString(), HealthQuery.Parse(query), ReadyChecks);

    /// <summary><c>GET /livez</c>: fails if the process should be restarted.</summary>
    public Task LiveAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query) =>
        CheckAsync(http, rest.ToString(), HealthQuery.Parse(query), LiveChecks);

    /// <summary><c>GET /version</c>.</summary>
    public Task VersionAsync(HttpContext http, ReadOnlySpan<char> rest, ReadOnlySpan<char> query)
    {
        var etcd = ProductVersion.Etcd;
        var body = new VersionBody(etcd, health.HasElected ? etcd : "not_decided", etcd, ProductVersion.Text);
        http.Response.Headers.Server = $"quorate/{ProductVersion.Text}";
        return responder.SendJsonAsync(http, body, AdminJson.Default.VersionBody);
    }

    private async Task SendHealthAsync(HttpContext http, HealthQuery query)
    {
        var problem = await health.FindHealthProblemAsync(
            query.Serializable, isUnhealthyAlarm: kind => !query.Excludes(AlarmsEndpoint.NameOf(kind)));
        metrics.Checked(ServerMetrics.Health, isGood: problem is null);
        http.Response.StatusCode = problem is null
            ? StatusCodes.Status200OK
            : StatusCodes.Status503ServiceUnavailable;
        var body = new HealthBody(problem is null ? "true" : "false", ReasonOf(problem));
        await responder.SendJsonAsync(http, body, AdminJson.Default.HealthBody);
    }

    private static string ReasonOf(HealthProblem? problem) => problem switch
    {
        null => "",
        { Kind: HealthProblemKind.NoSpace } => "ALARM NOSPACE",
        { Kind: HealthProblemKind.Corrupt } => "ALARM CORRUPT",
        { Kind: HealthProblemKind.NoLeader } => "RAFT NO LEADER",
        { Kind: HealthProblemKind.TaskFailed } => problem.Details,
        _ => $"RANGE ERROR:{problem.Details}",
    };

    private async Task CheckAsync(
        HttpContext http, string only, HealthQuery query, (string Name, HealthCheck Check)[] checks)
    {
        if (!IsKnown(checks, only))
        {
            await responder.SendErrorAsync(http, ApiError.NotFound($"unknown health check '{only}'"));
            return;
        }

        var (status, report) = await RunAsync(checks, only, query, async (name, check) =>
        {
            var failure = await health.FindFailureAsync(check);
            metrics.Checked((checks == LiveChecks ? "livez" : "readyz", name), isGood: failure is null);
            return failure;
        });
        http.Response.StatusCode = status;
        await responder.SendTextAsync(http.Response, report);
    }

    private static bool IsKnown((string Name, HealthCheck Check)[] checks, string only) =>
        only.Length == 0 || Array.Exists(checks, check => check.Name == only);

    private static async Task<(int Status, string Report)> RunAsync(
        (string Name, HealthCheck Check)[] checks, string only, HealthQuery query,
        Func<string, HealthCheck, ValueTask<string?>> findFailure)
    {
        var report = new StringBuilder();
        var healthy = true;
        foreach (var (name, check) in checks)
        {
            if ((only.Length == 0 || only == name) && !query.Excludes(name))
            {
                var failure = await findFailure(name, check);
                healthy &= failure is null;
                report.Append(failure is null ? $"[+]{name} ok\n" : $"[-]{name} failed: {failure}\n");
            }
        }

        return healthy
            ? (StatusCodes.Status200OK, query.Verbose ? $"{report}ok\n" : "ok\n")
            : (StatusCodes.Status503ServiceUnavailable, report.ToString());
    }
}
