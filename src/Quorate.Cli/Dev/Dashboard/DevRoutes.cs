using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Quorate.Cli.Serve.Supervised;
using Quorate.Server;
using Quorate.Server.Api.Dashboard;
using Quorate.Server.Api.Http;
using static Quorate.Cli.Network.LoopbackServer;

namespace Quorate.Cli.Dev.Dashboard;

/// <summary>The routes of the <c>dev</c> dashboard; see docs/start/dev.md.</summary>
internal sealed class DevRoutes(string url, string[] nodes, TraceFeed feed, DevEvents events, NodeProxy proxy)
{
    private static readonly TimeSpan BatchInterval = TimeSpan.FromMilliseconds(50);

    public async Task HandleAsync(HttpContext http)
    {
        var request = http.Request;
        var isRead = HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);
        await ((request.Path.Value ?? "").Split('/') switch
        {
            // Static files skip the cross-site check: other pages may link to them, and they hold no private data.
            ["", "" or "ui"] when isRead => RedirectAsync(http),
            ["", "ui", not "api", ..] when isRead => ServeFileAsync(http, request.Path.Value!["/ui/".Length..]),
            _ when IsCrossSite(request) => RejectCrossSiteAsync(http),
            ["", "ui", "api", "dev", "events"] => HttpMethods.IsGet(request.Method)
                ? StreamAsync(http)
                : SendErrorAsync(http, ApiError.WrongMethod("use GET", "GET")),
            ["", "ui", "api", "dev", "nodes", var node, var verb] => HttpMethods.IsPost(request.Method)
                ? ControlAsync(http, node, verb)
                : SendErrorAsync(http, ApiError.WrongMethod("use POST", "POST")),
            _ when BrowserRequests.HasDashboardHeader(request.Headers) => proxy.ForwardAsync(http),
            _ => SendErrorAsync(
                http, ApiError.NotFound("this port serves only the dashboard; send API requests to a node")),
        });
    }

    private static Task RedirectAsync(HttpContext http)
    {
        http.Response.Redirect("/ui/#/raft");
        return Task.CompletedTask;
    }

    private Task ServeFileAsync(HttpContext http, string name) => name == DevScript.Name
        ? DevScript.ServeAsync(http, url, isSupervisor: true)
        : DashboardFiles.ServeAsync(http, name);

    private async Task ControlAsync(HttpContext http, string node, string verb)
    {
        if (!nodes.Contains(node) || !DevControls.Verbs.Contains(verb))
        {
            await SendErrorAsync(http, ApiError.NotFound(
                $"unknown node or command; the nodes are {string.Join(", ", nodes)}, and the commands are "
                + string.Join(", ", DevControls.Verbs)));
            return;
        }

        var done = new TaskCompletionSource<ControlResult>(TaskCreationOptions.RunContinuationsAsynchronously);
        events.Post(new DevEvent.Control(verb, node, done));
        var result = await done.Task.WaitAsync(http.RequestAborted);
        if (result.Event is null)
        {
            await SendErrorAsync(http, new(409, "conflict", result.Message));
        }
        else
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
        }
    }

    private async Task StreamAsync(HttpContext http)
    {
        ResponseWrites.BeginEvents(http.Response);
        using var timer = new PeriodicTimer(BatchInterval);
        long? position = null;
        do
        {
            var (isSnapshot, lines) = feed.Read(ref position);
            if (isSnapshot || lines.Length > 0)
            {
                var data = JsonSerializer.Serialize(lines, TraceJson.Default.TraceLineArray);
                await http.Response.WriteAsync(
                    $"event: {(isSnapshot ? "snapshot" : "trace")}\ndata: {data}\n\n", http.RequestAborted);
            }
        }
        while (await timer.WaitForNextTickAsync(http.RequestAborted));
    }
}
