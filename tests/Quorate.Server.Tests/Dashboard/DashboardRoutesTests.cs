using System.Net;
using Microsoft.AspNetCore.Http;
using Quorate.Node;
using Quorate.Server.Api.Dashboard;
using Quorate.Server.Tests.Http;

namespace Quorate.Server.Tests.Dashboard;

/// <summary>The dashboard's files, redirects and stream. The page itself is tested in tests/dashboard.</summary>
public sealed class DashboardRoutesTests
{
    [Theory]
    [InlineData("/ui/", "text/html; charset=utf-8")]
    [InlineData("/ui/lib/dom.js", "text/javascript; charset=utf-8")]
    [InlineData("/ui/lib/styles/tokens.css", "text/css; charset=utf-8")]
    [InlineData("/ui/logo.svg", "image/svg+xml")]
    public async Task Static_file_has_a_content_type_a_strict_security_policy_and_an_etag(string path, string type)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var file = await api.GetAsync(path);
        api.Client.DefaultRequestHeaders.Add("If-None-Match", file.Header("ETag"));
        var (again, other) = (await api.GetAsync(path), await api.GetAsync("/ui/dashboard/app.js"));

        Assert.Equal((HttpStatusCode.OK, type), (file.Status, file.Header("Content-Type")));
        Assert.StartsWith("default-src 'none';", file.Header("Content-Security-Policy"));
        Assert.Contains("frame-ancestors 'none'", file.Header("Content-Security-Policy"));
        Assert.DoesNotContain("unsafe", file.Header("Content-Security-Policy"));
        Assert.Equal((HttpStatusCode.NotModified, 0), (again.Status, again.Bytes.Length));
        Assert.Equal(HttpStatusCode.OK, other.Status);
    }

    [Theory]
    [InlineData(true, "/", "text/html,*/*", 302)]
    [InlineData(true, "/", "*/*", 404)]
    [InlineData(true, "/ui", "*/*", 302)]
    [InlineData(true, "/ui/../status", "*/*", 404)]
    [InlineData(true, "/ui/learn/index.html", "*/*", 404)]
    [InlineData(true, "/ui/api/events?what=1", "*/*", 400)]
    [InlineData(false, "/", "text/html", 404)]
    [InlineData(false, "/ui/", "text/html", 404)]
    [InlineData(false, "/ui/api/events", "*/*", 404)]
    public async Task Only_browsers_are_redirected_from_the_root_and_only_while_the_dashboard_is_on(
        bool isOn, string target, string accept, int status)
    {
        await using var api = await ApiUnderTest.StartAsync(
            new ServerOptions { ListenClientUrls = ["http://127.0.0.1:0"], Web = new() { HasDashboard = isOn } });

        var response = await api.SendRawAsync(
            $"GET {target} HTTP/1.1\r\nHost: h\r\nAccept: {accept}\r\nConnection: close\r\n\r\n");

        Assert.StartsWith($"HTTP/1.1 {status} ", response);
        Assert.Equal(status == 302, response.Contains("Location: ui/\r\n"));
    }

    [Fact]
    public async Task Event_streams_are_limited_in_number_and_close_when_the_node_stops()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var streams = await Task.WhenAll(
            Enumerable.Range(0, EventsEndpoint.StreamsMax).Select(_ => api.Client.GetStreamAsync("/ui/api/events")));

        var rejected = await api.GetAsync("/ui/api/events");
        api.Services.BeginStop();

        Assert.Equal(HttpStatusCode.TooManyRequests, rejected.Status);
        foreach (var stream in streams)
        {
            using var reader = new StreamReader(stream);
            Assert.StartsWith("event: ", await reader.ReadToEndAsync().WaitAsync(TimeSpan.FromMinutes(1)));
        }
    }

    [Fact]
    public async Task Closing_a_stream_completes_the_event_that_is_being_sent()
    {
        using var body = new MemoryStream();
        using var closing = new CancellationTokenSource();
        var http = new DefaultHttpContext { Response = { Body = body } };
        http.Features.Set(Caller.Node);
        using var stream = new EventStream(http, closing.Token);

        await stream.SendAsync("last", json =>
        {
            closing.Cancel();
            json.WriteNumberValue(1);
        });

        Assert.Equal("event: last\ndata: 1\n\n"u8.ToArray(), body.ToArray());
    }

    [Fact]
    public void Latency_percentiles_cover_only_the_samples_since_the_previous_reading()
    {
        var (window, histogram) = (new LatencyWindow(), new Durations());
        histogram.Add(TimeSpan.FromMinutes(1));
        var slow = window.Advance([histogram]);

        for (var count = 0; count < 100; count++)
        {
            histogram.Add(TimeSpan.FromMilliseconds(count < 98 ? 1.5 : 100));
        }

        var mixed = window.Advance([histogram]);

        Assert.Equal(new Latency(1, 8192, 8192), slow);
        Assert.Equal((100, 96), (mixed.Count, mixed.P99Ms));
        Assert.InRange(mixed.P50Ms!.Value, 1.5, 1.52);
        Assert.Equal(default, window.Advance([histogram]));
    }
}
