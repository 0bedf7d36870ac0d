using System.Net;
using System.Security.Claims;
using Microsoft.AspNetCore.Authentication.BearerToken;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Quorate.Client;
using Quorate.Server.Tests.Nodes;

namespace Quorate.Server.Tests.Embedding;

/// <summary>Tests serving an embedded node's APIs as routes of the ASP.NET Core application that hosts it.</summary>
[Trait("Tier", "Extended")]
public sealed class MappingTests
{
    [Fact]
    public async Task A_route_group_serves_the_APIs_but_not_process_control_routes_such_as_kill()
    {
        await using var host = await EmbeddedHost.StartAsync(static app =>
        {
            app.UsePathBase("/base");
            app.UseRouting();
            app.MapGroup("/{tenant}").MapQuorateApi("/kv");
            app.Map("/{**other}", static () => Results.StatusCode(StatusCodes.Status418ImATeapot));
        });
        await host.WaitForHealthAsync(HealthStatus.Healthy);

        Assert.Equal(HttpStatusCode.OK, (await host.SendAsync("PUT", "/a%20b/kv/key/x%2Fy%25", "1")).Status);

        Assert.Equal("1", (await host.Client.Kv.GetAsync("x/y%")).First!.Value.ToString());
        Assert.Equal("""{"x/y%":"1"}""", (await host.SendAsync("GET", "/base/t/kv/key?key=eC95JQ")).Text);
        Assert.Contains("\"MQ==\"", (await host.SendAsync("POST", "/t/kv/v3/kv/range", """{"key":"eC95JQ=="}""")).Text);
        Assert.Equal(HttpStatusCode.OK, (await host.SendAsync("GET", "/t/kv/health")).Status);
        foreach (var path in (string[])["kill", "shutdown", "init", "setup", "set", "remove", "key/../kill", "ui", ""])
        {
            Assert.Equal(StatusCodes.Status418ImATeapot, (int)(await host.SendAsync("POST", $"/t/kv/{path}")).Status);
        }

        Assert.Equal(HttpStatusCode.NotFound, (await host.SendAsync("POST", "/t/kv/kill/../status")).Status);
        await host.WaitForHealthAsync(HealthStatus.Healthy);
    }

    [Fact]
    public async Task Authorization_required_by_the_host_application_applies_to_every_route()
    {
        using var keys = new TempFolder();
        await using var host = await EmbeddedHost.StartAsync(
            static app =>
            {
                app.MapGet("/login", static () => Results.SignIn(new ClaimsPrincipal(new ClaimsIdentity("test"))));
                app.MapQuorateApi("/quorate").RequireAuthorization();
                app.MapGroup("/quorate").MapQuorateDashboard().RequireAuthorization();
            },
            builder => builder.Services.AddAuthorization()
                .AddAuthentication(BearerTokenDefaults.AuthenticationScheme).AddBearerToken().Services
                .AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(keys.Path)));
        await host.WaitForHealthAsync(HealthStatus.Healthy);

        foreach (var path in MappedRoute.SafePaths.Append("/ui/"))
        {
            Assert.Equal(HttpStatusCode.Unauthorized, (await host.SendAsync("POST", $"/quorate{path}")).Status);
        }

        using var login = System.Text.Json.JsonDocument.Parse((await host.SendAsync("GET", "/login")).Text);
        host.Http.DefaultRequestHeaders.Authorization =
            new("Bearer", login.RootElement.GetProperty("accessToken").GetString());
        Assert.Equal(HttpStatusCode.OK, (await host.SendAsync("PUT", "/quorate/key/a", "1")).Status);
        Assert.Equal(HttpStatusCode.OK, (await host.SendAsync("POST", "/quorate/v3/cluster/member/list", "{}")).Status);
        Assert.Contains("<html", (await host.SendAsync("GET", "/quorate/ui/")).Text);
        using var redirect = await host.Http.GetAsync($"{host.Url}/quorate/ui");
        var page = redirect.RequestMessage!.RequestUri!;
        Assert.Equal("/quorate/ui/", new Uri(page, redirect.Headers.Location!).LocalPath);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Mapping_at_the_root_path_keeps_the_host_routes_and_serves_gRPC(bool hasProcessControl)
    {
        await using var host = await EmbeddedHost.StartAsync(
            app =>
            {
                _ = hasProcessControl ? (object)app.MapQuorate() : app.MapQuorateApi();
                app.MapHealthChecks("/health");
                app.MapFallback(static () => "fallback");
            },
            settings: "ListenClientUrls=");

        Assert.Equal([host.Url], await host.WaitForClientUrlsAsync());
        Assert.Equal("Healthy", (await host.SendAsync("GET", "/health")).Text);
        Assert.Contains("etcdserver", (await host.SendAsync("GET", "/version")).Text);
        foreach (var path in (string[])["/", "/ui", "/ui/", "/ui/api/keys"])
        {
            Assert.Equal("fallback", (await host.SendAsync("GET", path)).Text);
        }

        await using var remote = new QuorateClient(host.Url);
        await remote.Kv.PutAsync("a", "1");
        Assert.Equal("1", (await host.Client.Kv.GetAsync("a")).First!.Value.ToString());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_redirect_keeps_the_route_prefix_if_the_published_URL_of_the_leader_includes_it(bool hasOwnPort)
    {
        const string Target = "/key/a%2Fb?timeout=9s";
        var members = $"InitialCluster=a=http://{Ports.TakeAddress()},b=http://{Ports.TakeAddress()}";
        await using var a = await StartAsync("a");
        await using var b = await StartAsync("b");
        await Task.WhenAll(a.WaitForClientUrlsAsync(), b.WaitForClientUrlsAsync());
        var (expected, actual) = ("", "");

        // Retry until a request is redirected, because on a busy machine the follower may become the leader.
        await Wait.UntilAsync(async () =>
        {
            var (leader, follower) = a.Node.Running!.Services.Cluster.IsLeader ? (a, b) : (b, a);
            using var response = await follower.Http.PutAsync($"{follower.Url}/q{Target}", new StringContent("1"));
            expected = (hasOwnPort ? leader.Node.ClientUrls[0] : $"{leader.Url}/q") + Target;
            actual = response.Headers.Location?.OriginalString;
            return actual is not null;
        });

        Assert.Equal(expected, actual);

        Task<EmbeddedHost> StartAsync(string name) => EmbeddedHost.StartAsync(
            static app => app.MapQuorateApi("/q"), add: null, $"Name={name}", members, "ListenPeerUrls=",
            "Compat=Raftdb", hasOwnPort ? "InMemory=true" : "ListenClientUrls=");
    }

    [Fact]
    public async Task An_open_watch_does_not_hold_up_the_shutdown_of_the_host()
    {
        await using var host = await EmbeddedHost.StartAsync(
            static app => app.MapQuorateApi("/q"),
            static builder => builder.Services.Configure<HostOptions>(
                static options => options.ShutdownTimeout = Timeout.InfiniteTimeSpan),
            "DrainTimeout=10ms");
        await host.WaitForHealthAsync(HealthStatus.Healthy);
        using var watch = await host.Http.GetAsync(
            $"{host.Url}/q/watch?prefix=a", HttpCompletionOption.ResponseHeadersRead);
        Assert.Equal(HttpStatusCode.OK, watch.StatusCode);

        await host.App.StopAsync().WaitAsync(TimeSpan.FromMinutes(2));

        Assert.True(host.Node.Stopped.IsCompletedSuccessfully);
    }
}
