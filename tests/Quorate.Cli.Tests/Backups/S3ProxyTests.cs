using System.Collections.Concurrent;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Backups;

/// <summary>These tests start processes, because .NET reads the proxy variables only once.</summary>
[Trait("Tier", "System")]
public sealed class S3ProxyTests
{
    [FactNeeding(Needs.Unix)]
    public async Task Proxy_gets_its_password_and_the_error_omits_it()
    {
        var logins = new ConcurrentQueue<string>();
        await using var proxy = await FakeNode.StartAsync((_, response) =>
        {
            var login = $"{response.HttpContext.Request.Headers.ProxyAuthorization}";
            logins.Enqueue(login);
            response.StatusCode = login.Length == 0 ? 407 : 403;
            response.Headers.ProxyAuthenticate = "Basic realm=test";
            return Task.CompletedTask;
        });

        var output = await FailToListAsync("https://s3.test", $"https_proxy=http://user:hunter2@{proxy.Endpoint}");

        Assert.Contains($"Basic {Convert.ToBase64String("user:hunter2"u8)}", logins);
        Assert.Contains($"proxy 'http://{proxy.Endpoint}/'", output);
        Assert.DoesNotContain("hunter2", output);
    }

    [FactNeeding(Needs.Unix)]
    public async Task Storage_on_loopback_is_reached_without_the_proxy()
    {
        var isReached = false;
        await using var s3 = await FakeNode.StartAsync((_, response) =>
        {
            isReached = true;
            response.StatusCode = 403;
            return Task.CompletedTask;
        });

        var output = await FailToListAsync($"http://{s3.Endpoint}", $"http_proxy=http://{Ports.TakeAddress()}");

        Assert.True(isReached, output);
    }

    private static async Task<string> FailToListAsync(string endpoint, string proxy)
    {
        var command = Build.UnderTest.CommandLine("snapshot", "list", "s3://bucket/prefix");
        using var list =
            new ChildProcess(["env", .. S3Server.VariablesFor(endpoint), proxy, "no_proxy=other", .. command]);
        Assert.NotEqual(0, await list.AwaitExitAsync(Wait.Limit));
        return list.Output;
    }
}
