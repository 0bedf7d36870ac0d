using System.Net;
using Quorate.Client;

namespace WebFarm;

/// <summary>Shows the shared configuration, the user, the session and the state of the jobs.</summary>
internal static class HomePage
{
    public static async Task<IResult> RenderAsync(HttpContext http, IConfiguration configuration, IQuorateClient client)
    {
        await http.Session.LoadAsync(http.RequestAborted);
        var visits = (http.Session.GetInt32("visits") ?? 0) + 1;
        http.Session.SetInt32("visits", visits);
        await http.Session.CommitAsync(http.RequestAborted);
        var job = await client.Kv.GetAsync(CountingJob.Key, cancellationToken: http.RequestAborted);
        var report = await client.Kv.GetAsync(ReportJob.Key, cancellationToken: http.RequestAborted);

        var page = $"""
            <!doctype html>
            <html lang="en">
            <title>Web farm</title>
            <h1>{Encode(configuration["Greeting"])}, {Encode(http.User.Identity?.Name ?? "guest")}</h1>
            <p>Visit {visits} of your session, served by {Encode(configuration["Quorate:Name"])}.</p>
            <p>Job: {Encode(job.First?.Value.ToString() ?? "not started")}.</p>
            <p>Last report: {Encode(report.First?.Value.ToString() ?? "none yet")}.</p>
            <form method="post" action="/signin">
              <label>Name <input name="name" required></label> <button>Sign in</button>
            </form>

            """;
        return Results.Content(page, "text/html; charset=utf-8");
    }

    private static string? Encode(string? text) => WebUtility.HtmlEncode(text);
}
