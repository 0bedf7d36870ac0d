using System.Net;
using Quorate.Server.Api.Grpc;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Dashboard;

/// <summary>Tests which web pages may send write requests; see "Browsers" in SECURITY.md.</summary>
public sealed class BrowserRequestsTests
{
    private const string Browser = "User-Agent: Mozilla/5.0|Accept-Language: en";
    private const string Page = $"{Browser}|Quorate-Dashboard: 1";

    [Theory]
    [InlineData("Sec-Fetch-Site: cross-site")]
    [InlineData("Sec-Fetch-Site: same-site|Origin: http://127.0.0.1:1")]
    [InlineData($"{Browser}|Origin: http://localhost:1")]
    [InlineData($"{Browser}|Origin: null")]
    [InlineData(Browser)]
    public async Task Cross_origin_page_is_forbidden_on_every_write_route(string headers)
    {
        await using var api = await ApiUnderTest.StartAsync(
            new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], InsecureAdmin = true });
        (string Method, string Path)[] writes =
        [
            .. from route in api.Api.Routes.All
               from verb in route.Verbs
               where verb.Method != "GET"
               select (verb.Method, route.Path.Replace("*", "a")),
            .. RpcTable.Paths.Keys.Select(static path => ("POST", $"/v3/{path}")),
            ("GET", "/v3/watch"), ("GET", "/set?key=a&value=1"), ("HEAD", "/remove?key=a"), ("GET", "/join"),
        ];

        foreach (var (method, path) in writes)
        {
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, await SendAsync(api, method, path, headers)));
        }

        Assert.Equal(HttpStatusCode.OK, await SendAsync(api, "GET", "/ui/", headers));
    }

    [Fact]
    public async Task Origin_of_another_host_is_forbidden_on_every_write_route_for_any_user_agent()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var writes =
            from route in api.Api.Routes.All
            from verb in route.Verbs
            where verb.Method == "GET" ? route.Name is "set" or "remove" or "join" : route.Name is not ("get" or "info")
            select (verb.Method, route.Path.Replace("*", "a"));

        foreach (var (method, path) in writes)
        {
            var status = await SendAsync(api, method, path, "Origin: http://other.example");
            Assert.Equal((path, HttpStatusCode.Forbidden), (path, status));
        }
    }

    [Theory]
    [InlineData("User-Agent: curl/8")]
    [InlineData("User-Agent: Mozilla/5.0 PowerShell/7")]
    [InlineData("Origin: http://localhost")]
    [InlineData($"{Browser}|Sec-Fetch-Site: none")]
    [InlineData($"{Browser}|Sec-Fetch-Site: cross-site|Origin: https://ops.example.com")]
    public async Task Writes_are_allowed_from_non_browser_clients_the_address_bar_and_allowed_origins(string headers)
    {
        await using var api = await ApiUnderTest.StartAsync(new ServerOptions
        {
            ListenClientUrls = ["http://127.0.0.1:0"],
            Web = new() { Origins = ["https://ops.example.com"] },
        });

        Assert.Equal(HttpStatusCode.OK, await SendAsync(api, "GET", "/set?key=a&value=1", headers));
    }

    [Theory]
    [InlineData("*", $"{Page}|Host: 10.0.0.1:2379|Origin: http://10.0.0.1:2379", true)]
    [InlineData("*", $"{Page}|Host: [::1]:2379|Origin: http://[::1]:2379", true)]
    [InlineData("*", $"{Page}|Host: db.example|Origin: https://db.example|Sec-Fetch-Site: same-origin", true)]
    [InlineData("db.example", $"{Page}|Host: db.example|Origin: http://db.example", true)]
    [InlineData("*", $"{Page}|Host: rebound.example|Origin: http://rebound.example", false)]
    [InlineData("*", $"{Browser}|Host: 10.0.0.1:2379|Origin: http://10.0.0.1:2379", false)]
    [InlineData("*", $"{Page}|Host: 10.0.0.1:2379|Origin: https://ops.example.com", false)]
    public async Task Browser_admin_requests_are_allowed_only_from_the_dashboard_on_a_trusted_host(
        string hosts, string headers, bool isAllowed)
    {
        await using var api = await ApiUnderTest.StartAsync(new ServerOptions
        {
            ListenClientUrls = ["http://127.0.0.1:0"],
            Web = new() { Hosts = [hosts], Origins = ["https://ops.example.com"] },
        });

        var status = await SendAsync(api, "POST", "/compact", headers);

        Assert.Equal(isAllowed ? HttpStatusCode.OK : HttpStatusCode.Forbidden, status);
    }

    private static async Task<HttpStatusCode> SendAsync(ApiUnderTest api, string method, string path, string headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        foreach (var header in headers.Split('|').Select(static line => line.Split(": ")))
        {
            request.Headers.Add(header[0], header[1]);
        }

        using var response = await api.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
        return response.StatusCode;
    }
}
