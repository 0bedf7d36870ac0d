using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests;

/// <summary>Tests CORS, the Host header check, disabling the gateway, and the version route.</summary>
public sealed class EntranceTests
{
    private const string Page = "https://ops.example.com";
    private const string Status = "/v3/maintenance/status";

    [Theory]
    [InlineData("", "POST", Status, Page, 403, null)]
    [InlineData("", "POST", Status, "null", 403, null)]
    [InlineData("", "POST", Status, "http://localhost", 200, null)]
    [InlineData("", "GET", "/version", Page, 200, null)]
    [InlineData("", "POST", "/txn", Page, 403, null)]
    [InlineData("", "POST", "/key", Page, 403, null)]
    [InlineData(Page, "POST", "/txn", Page, 400, Page)]
    [InlineData("*", "POST", Status, Page, 200, "*")]
    [InlineData(Page, "POST", Status, Page, 200, Page)]
    [InlineData(Page, "POST", Status, Page + ".net", 403, null)]
    [InlineData(Page, "OPTIONS", Status, Page, 200, Page)]
    [InlineData(Page, "OPTIONS", "/key/a", Page, 200, Page)]
    [InlineData(Page, "POST", "/v3/kv/compaction", Page, 403, Page)]
    public async Task Cors_allows_only_configured_origins_and_never_allows_admin_requests(
        string listed, string method, string path, string origin, int status, string? allowed)
    {
        using var response = await AskAsync(
            new WebAccess { Origins = listed == "" ? [] : [listed] }, method, path, ("Origin", origin));

        response.Headers.TryGetValues("Access-Control-Allow-Origin", out var said);
        Assert.Equal((status, allowed), ((int)response.StatusCode, said?.Single()));
    }

    [Theory]
    [InlineData("DB.example.com:2379", 200)]
    [InlineData("[::1]:2379", 200)]
    [InlineData("rebound.example.net", 421)]
    public async Task Request_is_served_only_if_its_host_header_is_allowed(string host, int status)
    {
        using var response = await AskAsync(
            new WebAccess { Hosts = ["db.example.com", "::1"] }, "GET", "/version", ("Host", host));

        Assert.Equal(status, (int)response.StatusCode);
        Assert.Contains(status == 200 ? "etcdserver" : "DNS Rebinding", await response.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Gateway_can_be_switched_off()
    {
        using var response = await AskAsync(new WebAccess { HasGateway = false }, "POST", Status);

        Assert.Equal(404, (int)response.StatusCode);
    }

    [Fact]
    public async Task Version_route_reports_the_etcd_version_and_the_Quorate_version()
    {
        using var response = await AskAsync(new WebAccess(), "GET", "/version");

        Assert.Equal(
            $$"""{"etcdserver":"3.7.0","etcdcluster":"3.7.0","storage":"3.7.0","quorate":"{{ProductVersion.Text}}"}""",
            await response.Content.ReadAsStringAsync());
        Assert.Equal($"quorate/{ProductVersion.Text}", response.Headers.Server.ToString());
    }

    private static async Task<HttpResponseMessage> AskAsync(
        WebAccess access, string method, string path, params (string Name, string Value)[] headers)
    {
        await using var api = await ApiUnderTest.StartAsync(
            new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], Web = access });
        using var request = new HttpRequestMessage(new HttpMethod(method), path);
        Array.ForEach(headers, header => request.Headers.Add(header.Name, header.Value));
        return await api.Client.SendAsync(request);
    }
}
