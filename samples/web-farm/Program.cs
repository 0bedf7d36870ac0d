using System.Security.Claims;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Authentication.Cookies;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Mvc;
using WebFarm;

var builder = WebApplication.CreateBuilder(args);

// Each instance is one member of the cluster. The "Quorate" configuration section has its settings.
builder.AddQuorateServer();

// Sessions and the keys that protect cookies are replicated, so any instance can serve any user.
builder.Services.AddQuorateDistributedCache().AddSession();
builder.Services.AddDataProtection().SetApplicationName("web-farm").PersistKeysToQuorate();
builder.Services.AddAuthentication(CookieAuthenticationDefaults.AuthenticationScheme).AddCookie();

// One instance runs the job. If it crashes, another takes over when its lease expires.
builder.Services.AddLeaderElectedHostedService<CountingJob>(
    "counting", options => builder.Configuration.Bind("Job", options));

// One instance saves a report at each time of the schedule.
builder.Services.AddQuorateScheduledJob<ReportJob>(
    "report", builder.Configuration["Report:Cron"]!, options => builder.Configuration.Bind("Job", options));

await using var app = builder.Build();

// The node must be running before configuration can be read from it. With Optional, an instance that has no quorum yet
// starts with the values in appsettings.json and loads the shared ones later.
var client = await app.StartQuorateServerAsync();

// The settings of the environment, such as config-Production/Greeting, override those for all environments.
builder.Configuration.AddQuorate(
    ["config/", $"config-{app.Environment.EnvironmentName}/"],
    source => (source.Client, source.Optional) = (client, true));

app.UseSession();
app.MapHealthChecks("/health");
app.MapGet("/", HomePage.RenderAsync);

// This sample has no passwords. A real application verifies the user here and keeps antiforgery enabled.
app.MapPost("/signin", async ([FromForm] string name, HttpContext http) =>
{
    await http.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, name)], "sample")));
    return Results.Redirect("/");
}).DisableAntiforgery();

await app.RunAsync();
