using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Raft;
using Quorate.Server.Api.Dashboard;
using Quorate.Server.Api.Http;
using Shared;
using static Quorate.Cli.Network.LoopbackServer;

namespace Quorate.Cli.Learn;

/// <summary>The routes of the lab. Each POST has a scenario as its body, and changes nothing on the server.</summary>
internal sealed class LearnRoutes(CatalogEntry[] catalog)
{
    public const string Page = "/ui/learn/";
    private const string Json = "application/json";

    // Scenarios run one at a time, which bounds the memory that they use.
    private readonly SemaphoreSlim _turn = new(1);

    public Task HandleAsync(HttpContext http)
    {
        var request = http.Request;
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        return (request.Path.Value ?? "").Split('/') switch
        {
            ["", "" or "ui"] or ["", "ui", "" or "learn" or "index.html"] when isRead => RedirectAsync(http),
            ["", "ui", "learn", ""] when isRead => DashboardFiles.ServeAsync(http, "learn/index.html", hasLab: true),
            ["", "ui", not "api", ..] when isRead =>
                DashboardFiles.ServeAsync(http, request.Path.Value![4..], hasLab: true),
            _ when IsCrossSite(request) => RejectCrossSiteAsync(http),
            ["", "ui", "api", "learn", "catalog"] => isRead
                ? SendAsync(http, Json, JsonSerializer.Serialize(catalog, LabJson.Default.CatalogEntryArray))
                : SendErrorAsync(http, ApiError.WrongMethod("use GET", "GET")),
            ["", "ui", "api", "learn", var verb and ("run" or "save" or "export")] => HttpMethods.IsPost(request.Method)
                ? RunAsync(http, verb)
                : SendErrorAsync(http, ApiError.WrongMethod("use POST", "POST")),
            _ => SendErrorAsync(http, ApiError.NotFound($"this port serves only the lab, at {Page}")),
        };
    }

    private static Task RedirectAsync(HttpContext http)
    {
        http.Response.Redirect(Page);
        return Task.CompletedTask;
    }

    private static Task SendAsync(HttpContext http, string type, string body)
    {
        http.Response.ContentType = type;
        http.Response.Headers.XContentTypeOptions = "nosniff";
        return http.Response.WriteAsync(body, http.RequestAborted);
    }

    private async Task RunAsync(HttpContext http, string verb)
    {
        await _turn.WaitAsync(http.RequestAborted);
        try
        {
            var text = await ScenarioFile.ReadAsync(http.Request.Body, http.RequestAborted);
            await (verb == "run"
                ? SendAsync(http, Json, Record(text, http.Request.Query["from"]))
                : SendAsync(http, "application/octet-stream", verb == "save"
                    ? ScenarioFile.Parse(text).ToGolden()
                    : OfflinePage.Of([Catalog.EntryOf("file", text, "A recorded run")])));
        }
        catch (Exception e) when (e is ScenarioException or InvariantViolationException)
        {
            await SendErrorAsync(http, ApiError.Invalid(e.Message));
        }
        finally
        {
            _turn.Release();
        }
    }

    // The page already has the frames before "from".
    private static string Record(string text, string? from) => JsonSerializer.Serialize(
        Recorder.Record(ScenarioFile.Parse(text), ScenarioSyntax.Number(from ?? "0", 0, int.MaxValue, "a frame")),
        LabJson.Default.Recording);
}
