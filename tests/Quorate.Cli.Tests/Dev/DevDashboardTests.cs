using System.Net;
using System.Net.Sockets;
using Quorate.Cli.Dev;
using Quorate.Cli.Dev.Dashboard;
using Quorate.Cli.Serve.Supervised;

namespace Quorate.Cli.Tests.Dev;

/// <summary>The web server of <c>dev</c>, without any node.</summary>
public sealed class DevDashboardTests : IDisposable
{
    private const string Kill = "/ui/api/dev/nodes/n2/kill";
    private readonly DevPlan _plan = new("/d", Ports.TakeRow(30));
    private readonly DevEvents _events = new();
    private readonly DevDashboard _dashboard;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });

    public DevDashboardTests()
    {
        _dashboard = DevDashboard.Start(_plan, _events);
        _http.BaseAddress = new Uri(_dashboard.Url);
    }

    [Theory]
    [InlineData("Origin", "https://site.example", 403)]
    [InlineData("Origin", "http://127.0.0.1:1", 403)]
    [InlineData("Origin", "null", 403)]
    [InlineData("Sec-Fetch-Site", "cross-site", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", 403)]
    [InlineData("Host", "site.example", 421)]
    [InlineData("Host", "127.0.0.1.site.example", 421)]
    [InlineData("Host", "localhost.site.example", 421)]
    [InlineData("Host", "192.0.2.1", 421)]
    public async Task Cross_site_requests_are_rejected(string header, string value, int status)
    {
        foreach (var (method, path) in new[] { ("POST", Kill), ("GET", "/ui/api/dev/events"), ("GET", "/key/a") })
        {
            using var response = await SendAsync(method, path, (header, value), ("Quorate-Dashboard", "1"));

            Assert.Equal(status, (int)response.StatusCode);
        }

        Assert.Null(_events.Take(TimeSpan.Zero));
    }

    [Theory]
    [InlineData("GET", Kill, 405)]
    [InlineData("OPTIONS", Kill, 405)]
    [InlineData("POST", "/ui/api/dev/nodes/n4/kill", 404)]
    [InlineData("POST", "/ui/api/dev/nodes/n1/quit", 404)]
    [InlineData("GET", "/key/a", 404)]
    public async Task Invalid_request_gets_an_error_status_and_triggers_no_action(
        string method, string path, int status)
    {
        using var response = await SendAsync(method, path);

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Null(_events.Take(TimeSpan.Zero));
    }

    [Theory]
    [InlineData("127.0.0.1", true, 204)]
    [InlineData("localhost", false, 409)]
    public async Task Http_status_of_a_kill_request_shows_whether_the_kill_succeeded(
        string host, bool isDone, int status)
    {
        var authority = $"{host}:{_plan.DashboardPort}";
        var sent = SendAsync(
            "POST", Kill, ("Host", authority), ("Origin", $"http://{authority}"), ("Sec-Fetch-Site", "same-origin"));

        var control = Assert.IsType<DevEvent.Control>(await Task.Run(() => _events.Take(TimeSpan.FromMinutes(1))));
        control.Result.SetResult(new ControlResult("n2 is not running", isDone ? new TracedEvent("", "", "") : null));
        using var response = await sent;

        Assert.Equal(("kill", "n2", status), (control.Verb, control.Node, (int)response.StatusCode));
    }

    [Fact]
    public async Task Dashboard_page_loads_even_if_no_node_is_running()
    {
        using var root = await SendAsync("GET", "/");
        using var page = await SendAsync("GET", "/ui/", ("Sec-Fetch-Site", "same-site"));
        using var lab = await SendAsync("GET", "/ui/learn/index.html");
        using var key = await SendAsync("GET", "/key/a", ("Quorate-Dashboard", "1"));

        Assert.Equal("/ui/#/raft", root.Headers.Location?.OriginalString);
        Assert.Equal(HttpStatusCode.NotFound, lab.StatusCode);
        Assert.Equal(HttpStatusCode.OK, page.StatusCode);
        Assert.Contains("frame-ancestors 'none'", page.Headers.GetValues("Content-Security-Policy").Single());
        Assert.Equal(HttpStatusCode.ServiceUnavailable, key.StatusCode);
        Assert.Contains("no node is running", await key.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Dashboard_uses_a_free_loopback_port_if_its_default_port_is_in_use()
    {
        var plan = new DevPlan("/d", Ports.TakeRow(30));
        using var owner = new TcpListener(IPAddress.Loopback, plan.DashboardPort);
        owner.Start();

        using var dashboard = DevDashboard.Start(plan, _events);
        var url = new Uri(dashboard.Url);

        Assert.Equal("127.0.0.1", url.Host);
        Assert.NotEqual(plan.DashboardPort, url.Port);
        Assert.Contains("<html", await _http.GetStringAsync(url));
    }

    public void Dispose()
    {
        _http.Dispose();
        _dashboard.Dispose();
        _events.Dispose();
    }

    private async Task<HttpResponseMessage> SendAsync(
        string method, string path, params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        foreach (var (name, value) in headers)
        {
            request.Headers.Add(name, value);
        }

        return await _http.SendAsync(request);
    }
}
