using System.Net;
using Quorate.Cli.Learn;
using Quorate.Cli.Network;
using Quorate.Cli.Tests.Fakes;

namespace Quorate.Cli.Tests.Learn;

/// <summary>The flags and the web server of <c>learn</c>.</summary>
public sealed class LearnCommandTests : IDisposable
{
    private readonly LoopbackServer _server = new(port: 0, LearnRoutes.Page);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false });
    private readonly TempFolder _folder = new();

    public LearnCommandTests()
    {
        _server.Start(new LearnRoutes(Catalog.BuiltIn()).HandleAsync);
        _http.BaseAddress = new Uri(_server.Url);
    }

    [Theory]
    [InlineData("--port 70000", 2, "--port must be at most 65535")]
    [InlineData("--port http", 2, "--port 'http' is not a whole number")]
    [InlineData("--port 1 --export a.html", 2, "--export starts no server")]
    [InlineData("--export run.golden", 2, "must be a file name that ends in .html")]
    [InlineData("--export DIR/missing/a.html", 1, "cannot write")]
    [InlineData("DIR/missing", 1, "does not exist")]
    [InlineData("DIR", 1, "is a directory")]
    [InlineData("DIR/bad", 1, "bad: line 2: unknown command")]
    [InlineData("--port USED", 1, "is in use by")]
    public async Task Mistake_gets_an_error_that_names_it(string arguments, int exitCode, string error)
    {
        await File.WriteAllTextAsync(Path.Combine(_folder.Path, "bad"), "cluster\n\e[2Jclear\n");
        var words = arguments.Split(' ')
            .Select(word => word.Replace("DIR", _folder.Path).Replace("USED", $"{_http.BaseAddress!.Port}"));

        var run = await TestRun.OfAsync(["learn", .. words]);

        Assert.Equal((exitCode, ""), (run.ExitCode, run.Out));
        Assert.Contains(error, run.Error);
        Assert.DoesNotContain('\e', run.Error);
    }

    [Fact]
    public async Task Exported_page_refers_to_no_other_file_and_keeps_the_scenarios_text_as_text()
    {
        var (scenario, page) = (Path.Combine(_folder.Path, "run"), Path.Combine(_folder.Path, "run.html"));
        await File.WriteAllTextAsync(scenario, "# title: </script><!--<b>\ncluster\n");

        var run = await TestRun.OfAsync(["learn", scenario, "--export", page]);

        var html = await File.ReadAllTextAsync(page);
        Assert.Equal(0, run.ExitCode);
        Assert.DoesNotMatch("(src|href)=\"(?!data:)|<b>|<!--", html);
    }

    [Theory]
    [InlineData("Origin", "https://site.example", 403)]
    [InlineData("Origin", "null", 403)]
    [InlineData("Sec-Fetch-Site", "same-site", 403)]
    [InlineData("Host", "localhost.site.example", 421)]
    [InlineData("Sec-Fetch-Site", "same-origin", 200)]
    public async Task Only_the_labs_own_page_can_use_its_api(string header, string value, int status)
    {
        foreach (var path in (string[])["catalog", "run", "save", "export"])
        {
            using var request = new HttpRequestMessage(
                path == "catalog" ? HttpMethod.Get : HttpMethod.Post, $"/ui/api/learn/{path}");
            request.Content = new StringContent("cluster");
            request.Headers.Add(header, value);

            using var response = await _http.SendAsync(request);

            Assert.Equal(status, (int)response.StatusCode);
        }
    }

    [Fact]
    public async Task Page_is_on_loopback_with_the_dashboards_content_security_policy()
    {
        using var response = await _http.GetAsync("");

        Assert.Equal(("127.0.0.1", HttpStatusCode.OK), (_http.BaseAddress!.Host, response.StatusCode));
        Assert.Contains("trusted-types 'none'", response.Headers.GetValues("Content-Security-Policy").Single());
    }

    public void Dispose()
    {
        _http.Dispose();
        _server.Dispose();
        _folder.Dispose();
    }
}
