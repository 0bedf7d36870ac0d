using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Mvcc;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Http;

/// <summary>The routes that read history, and that revert, copy, move or delete keys by a plan.</summary>
internal sealed class HistoryEndpoint(
    ServiceLayer services, ServerOptions options, TimeProvider time, Responder responder, Redirects redirects)
{
    private static readonly string[] OfPages = ["prefix", "start", "end", "limit", "cursor", "keys_only"];
    private static readonly string[] OfWrites = ["prefix", "start", "end", "all"];
    private static readonly string[] OfEdits = ["dry_run", "preview", "include_leased"];

    public RouteHandler Changes(bool keyInPath) => Handle(
        keyInPath, [.. OfPages, "since", "until", "author", "limit_per_revision", "readable"], (http, asked) =>
        {
            var (query, onlyReadable) = (asked.ToChanges(), asked.Flag("readable"));
            return RespondAsync(
                http, asked, call => services.History.ChangesAsync(query, call, onlyReadable), (json, page) =>
                {
                    responder.StampRead(http.Response, services.Cluster.Raft, page.At);
                    new HistoryJson(json, asked.Common.Base64).WriteChanges(page);
                });
        });

    public RouteHandler Diff(bool keyInPath) => Handle(keyInPath, [.. OfPages, "from", "to"], (http, asked) =>
    {
        var query = asked.ToDiff();
        return RespondAsync(http, asked, call => services.History.DiffAsync(query, call), (json, page) =>
        {
            responder.StampRead(http.Response, services.Cluster.Raft, page.At);
            new HistoryJson(json, asked.Common.Base64).WriteDiff(page);
        });
    });

    public RouteHandler Revert(bool keyInPath) => Handle(
        keyInPath, [.. OfWrites, .. OfEdits, "to", "revision"],
        (http, asked) => EditAsync(http, asked, asked.ToRevert()));

    public RouteHandler Copy(bool isMove) => Handle(
        keyInPath: false, [.. OfEdits, "source", "destination", "prefix", "overwrite", "prune"],
        (http, asked) => EditAsync(http, asked, asked.ToCopy(isMove)));

    public RouteHandler BulkDelete() => Handle(
        keyInPath: false, [.. OfWrites, .. OfEdits], (http, asked) => EditAsync(http, asked, asked.ToBulkDelete()));

    /// <summary>What it would take to make the prefix <c>destination</c> equal to <c>source</c>.</summary>
    public RouteHandler Compare() => Handle(keyInPath: false, ["source", "destination"], (http, asked) =>
    {
        var copy = asked.ToCopy(isMove: false) with { IsPrefix = true, Overwrites = true, Prunes = true };
        return RespondWithPlanAsync(http, asked, call => services.Edits.CompareAsync(copy, call));
    });

    /// <summary>The keys in the body that an import must skip.</summary>
    public RouteHandler Classify() => Handle(keyInPath: false, [], async (http, asked) =>
    {
        PlannedKey[]? keys;
        using (var body = await RequestBody.RequireAsync(http.Request, EditBody.BytesMax, http.RequestAborted))
        {
            keys = EditBody.ReadPlanned(body.Text);
        }

        asked.Require(keys is not null, "the body must be a JSON array of objects with a base64 key and a hex lease");
        HttpAudit.SetTarget(http, keys is [var first, ..] ? AuditTargets.Of(new KeySpan(first.Key)) : null);
        await RespondWithPlanAsync(
            http, asked, call => services.Edits.ClassifyAsync(keys!, includesLeased: false, call));
    });

    public RouteHandler Purge(bool keyInPath) => Handle(keyInPath, OfWrites, async (http, asked) =>
    {
        using (var body = await RequestBody.ReadAsync(http.Request, bytesMax: 0, http.RequestAborted))
        {
            asked.Require(body is not null, "this request has no body; put its parameters in the query");
        }

        var keys = asked.ToWrittenKeys("purge");
        await RespondAsync(http, asked, call => services.History.PurgeAsync(keys, call), (json, purged) =>
        {
            responder.StampRevision(http.Response, purged.At);
            json.WriteNumber("revision", purged.At.Value);
            json.WriteNumber("compactRevision", purged.Compacted.Value);
            json.WriteNumber("matched", purged.Matched);
        });
    });

    // Ignoring a conditional header could cause an unintended write.
    private static string? ValidateWrite(HttpContext http) => http.Request.Headers is { IfMatch: [], IfNoneMatch: [] }
        ? null
        : "this request does not accept If-Match or If-None-Match";

    private RouteHandler Handle(bool keyInPath, string[] known, Func<HttpContext, RangeParameters, Task> respond) =>
        (http, rest, text) => respond(
            http,
            RangeParameters.OfHistory(keyInPath ? rest.ToString() : null, text, known, options.RequestTimeoutMax));

    private async Task EditAsync(HttpContext http, RangeParameters asked, KeyEdit edit)
    {
        using (var body = await RequestBody.RequireAsync(http.Request, EditBody.BytesMax, http.RequestAborted))
        {
            edit = edit with { Rules = asked.ToRules(body.Text) };
        }

        var (isDryRun, preview) = (asked.Flag("dry_run"), asked.ToPreview());
        await RespondWithPlanAsync(http, asked, call => services.Edits.RunAsync(edit, isDryRun, preview, call));
    }

    private Task RespondWithPlanAsync(
        HttpContext http, RangeParameters asked, Func<CallOptions, ValueTask<Outcome<EditResult>>> run) =>
        RespondAsync(http, asked, run, (json, done) =>
        {
            if (done.IsReplayed)
            {
                http.Response.Headers["Quorate-Replayed"] = "true";
            }

            responder.StampRevision(http.Response, done.At);
            new HistoryJson(json, asked.Common.Base64).WriteEdit(done);
        });

    private async Task RespondAsync<T>(
        HttpContext http, RangeParameters asked, Func<CallOptions, ValueTask<Outcome<T>>> run,
        Action<Utf8JsonWriter, T> writeFields)
    {
        var call = asked.Common.ToOptions(http, time, services.UsualTimeout) with { CallerGone = http.RequestAborted };
        var isRead = HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method);
        var fault = isRead
            ? asked.Fault
            : ValidateWrite(http) ?? asked.Fault ?? WriteHeaders.ReadId(http.Request.Headers, ref call);
        if (fault is not null)
        {
            await responder.SendErrorAsync(http, ApiError.Invalid(fault));
            return;
        }

        var isLocal = isRead && call.Level == ReadLevel.Stale;
        if (asked.Common.Redirect && !isLocal && await redirects.TryRespondAsync(http, call))
        {
            return;
        }

        if (!(await run(call)).TryGet(out var result, out var error))
        {
            await (error.KeptPrefix is { } prefix
                ? responder.SendErrorAsync(http, error, json => json.WriteBase64String("keptPrefix", prefix))
                : redirects.RejectAsync(http, error));
            return;
        }

        var buffer = responder.Rent();
        responder.StampMember(http.Response, services.Cluster.Raft);
        buffer.Json.WriteStartObject();
        writeFields(buffer.Json, result);
        buffer.Json.WriteEndObject();
        await responder.SendAsync(http.Response, buffer);
    }
}
