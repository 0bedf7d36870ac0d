using System.Net;
using System.Net.Sockets;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Server.Api.Http;

namespace Quorate.Server.Tests.Http;

/// <summary>
/// How the HTTP API responds to unusual or malformed requests, to internal errors and during shutdown.
/// </summary>
public sealed class EdgeTests
{
    [Theory]
    [InlineData("GET", "/", "404", null)]
    [InlineData("GET", "/keys/foo", "404", null)]
    [InlineData("GET", "/kv", "404", null)]
    [InlineData("PATCH", "/key/a", "405", "GET, HEAD, PUT, DELETE, OPTIONS")]
    [InlineData("POST", "/key/a", "405", "GET, HEAD, PUT, DELETE, OPTIONS")]
    [InlineData("PATCH", "/key", "405", "GET, HEAD, POST, PUT, DELETE, OPTIONS")]
    [InlineData("POST", "/status", "405", "GET, HEAD, OPTIONS")]
    [InlineData("GET", "/compact", "405", "POST, OPTIONS")]
    [InlineData("DELETE", "/health", "405", "GET, HEAD, OPTIONS")]
    [InlineData("HEAD", "/compact", "405", "POST, OPTIONS")]
    [InlineData("DELETE", "/members", "405", "GET, HEAD, POST, OPTIONS")]
    [InlineData("PUT", "/members/", "405", "GET, HEAD, POST, OPTIONS")]
    [InlineData("POST", "/members/n2", "405", "GET, HEAD, PUT, DELETE, OPTIONS")]
    [InlineData("GET", "/members/n2/promote", "405", "POST, OPTIONS")]
    [InlineData("PUT", "/members/n2/replace", "405", "POST, OPTIONS")]
    [InlineData("GET", "/members/n2/elect", "404", null)]
    public async Task Unknown_path_or_method_gets_a_response_with_only_error_fields(
        string method, string target, string status, string? allow)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendAsync(new HttpMethod(method), target);

        Assert.Equal(status, $"{(int)answer.Status}");
        Assert.Equal(allow, answer.Header("Allow"));
        if (method == "HEAD")
        {
            Assert.Empty(answer.Bytes);
            return;
        }

        Assert.Equal(allow is null ? "not_found" : "method_not_allowed", answer.Code);
        Assert.Equal(5, answer.Json.EnumerateObject().Count());
        Assert.Contains(allow ?? target, answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Head_matches_get_without_a_body_on_every_route()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store("a"u8.ToArray(), "1"u8.ToArray());
        var targets = api.Api.Routes.All.Where(route => route.Find("GET") is not null).Select(SampleOf).ToArray();

        // These event streams never end, so there is no complete GET response to compare with HEAD.
        string[] streams = ["/watch", "/ui/api/events"];
        foreach (var stream in streams)
        {
            var begun = await api.SendAsync(HttpMethod.Head, stream);
            Assert.Equal("text/event-stream", begun.Header("Content-Type"));
            Assert.Equal("no", begun.Header("X-Accel-Buffering"));
        }

        // These responses change in length between requests, so HEAD is not compared with GET.
        string[] changing = ["/metrics", "/top"];
        foreach (var target in changing)
        {
            var head = await api.SendAsync(HttpMethod.Head, target);
            Assert.Equal((HttpStatusCode.OK, 0), (head.Status, head.Bytes.Length));
        }

        foreach (var target in targets.Except([.. streams, .. changing]))
        {
            var get = await api.GetAsync(target);
            var head = await api.SendAsync(HttpMethod.Head, target);

            Assert.Equal((target, get.Status), (target, head.Status));
            Assert.Equal(Told(get), Told(head));
            Assert.Empty(head.Bytes);
        }

        Assert.Contains("/health", targets);
        Assert.Contains("/key/a", targets);
    }

    [Fact]
    public async Task Options_request_lists_the_allowed_methods_of_every_route()
    {
        await using var api = await ApiUnderTest.StartAsync();

        foreach (var route in api.Api.Routes.All)
        {
            var answer = await api.SendAsync(HttpMethod.Options, SampleOf(route));

            Assert.Equal(
                (route.Path, HttpStatusCode.NoContent, route.Allowed),
                (route.Path, answer.Status, answer.Header("Allow")));
            Assert.Equal(route.Allowed.Contains("GET"), route.Allowed.Contains("HEAD"));
            Assert.EndsWith("OPTIONS", route.Allowed, StringComparison.Ordinal);
        }

        Assert.Empty(api.Member.Changes);
        Assert.Empty(api.Member.Asked);
    }

    [Fact]
    public async Task Options_request_for_the_whole_server_lists_all_http_methods()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendRawAsync("OPTIONS * HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n");

        Assert.StartsWith("HTTP/1.1 204 ", answer, StringComparison.Ordinal);
        Assert.Contains("Allow: GET, HEAD, PUT, DELETE, OPTIONS, POST\r\n", answer, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "Extended")]
    public async Task Body_that_comes_too_slowly_is_answered_with_408()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendRawAsync("POST /key HTTP/1.1\r\nHost: h\r\nContent-Length: 100\r\n\r\n{");

        Assert.StartsWith("HTTP/1.1 408 Request Timeout\r\n", answer, StringComparison.Ordinal);
        Assert.Contains("timed out reading the request body", answer, StringComparison.Ordinal);
        Assert.Contains("\"retryable\":true,\"outcome\":\"not_done\"", answer, StringComparison.Ordinal);
        Assert.Empty(api.Member.Proposed);
    }

    [Theory]
    [InlineData("/key/..", "..")]
    [InlineData("/key/../status", "../status")]
    [InlineData("/key/./a", "./a")]
    [InlineData("/key/%2e%2E/a", "../a")]
    [InlineData("/key//", "/")]
    [InlineData("/key/a%2F%2fb", "a//b")]
    [InlineData("/key/a%2520", "a%20")]
    [InlineData("http://h/key/a%2Fb", "a/b")]
    public async Task Key_in_the_url_path_is_not_normalized(string target, string key)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store(System.Text.Encoding.UTF8.GetBytes(key), "1"u8.ToArray());

        var answer = await api.GetRawAsync(target);

        Assert.StartsWith("HTTP/1.1 200 OK\r\n", answer, StringComparison.Ordinal);
        Assert.EndsWith($"{{\"{key}\":\"1\"}}", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("/key/a%00b")]
    [InlineData("/key/é")]
    [InlineData("/key/a b")]
    public async Task Http_parser_rejections_have_a_json_body(string target)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.GetRawAsync(target);

        Assert.StartsWith("HTTP/1.1 400 Bad Request\r\n", answer, StringComparison.Ordinal);
        Assert.Contains("\r\nContent-Type: application/json\r\n", answer, StringComparison.Ordinal);
        Assert.Contains("\"code\":\"invalid_argument\"", answer, StringComparison.Ordinal);
        Assert.Contains("?key=<base64url>", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_percent_escape_is_reported_with_its_position()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.GetRawAsync("/key/ab%2");

        Assert.StartsWith("HTTP/1.1 400 ", answer, StringComparison.Ordinal);
        Assert.Contains("the percent sign at character 3 of the key", answer, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("GET /key/a HTTP/3.0\r\nHost: h\r\n\r\n", "505")]
    [InlineData("GET /key/a HTTP/1.1\r\n\r\n", "400")]
    [InlineData("GET /key/a HTTP/1.1\r\nHost: h\r\nBad Header: 1\r\n\r\n", "400")]
    [InlineData("POST /key HTTP/1.1\r\nHost: h\r\nContent-Length: x\r\n\r\n", "400")]
    [InlineData("POST /key HTTP/1.1\r\nHost: h\r\nTransfer-Encoding: chunked\r\n\r\nzz\r\n", "400")]
    [InlineData("\u0016\u0003\u0001 this is no HTTP\r\n\r\n", "400")]
    public async Task Malformed_requests_get_json_errors(string request, string status)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendRawAsync(request);

        Assert.StartsWith($"HTTP/1.1 {status} ", answer, StringComparison.Ordinal);
        Assert.EndsWith("}", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Oversized_request_lines_and_headers_get_json_errors()
    {
        await using var api = await ApiUnderTest.StartAsync();

        var line = await api.GetRawAsync("/key/" + new string('a', 70_000));
        var header = await api.SendRawAsync(
            $"GET /key/a HTTP/1.1\r\nHost: h\r\nX: {new string('a', 40_000)}\r\n\r\n");
        var fits = await api.GetRawAsync("/key/" + new string('a', 60_000));

        Assert.StartsWith("HTTP/1.1 414 ", line, StringComparison.Ordinal);
        Assert.Contains("too_large", line, StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 431 ", header, StringComparison.Ordinal);
        Assert.StartsWith("HTTP/1.1 404 ", fits, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Rejected_client_can_finish_sending_its_request()
    {
        await using var api = await ApiUnderTest.StartAsync();
        using var client = new TcpClient { SendBufferSize = 16 * 1024 };
        await client.ConnectAsync(IPAddress.Loopback, api.Client.BaseAddress!.Port);
        var stream = client.GetStream();

        // This is more than the sockets can buffer, so it fails if the server stops reading.
        await stream.WriteAsync(System.Text.Encoding.ASCII.GetBytes("GET /key/" + new string('a', 400_000)));

        using var reader = new StreamReader(stream);
        Assert.StartsWith("HTTP/1.1 414 ", await reader.ReadToEndAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_request_pipelined_after_valid_ones_gets_400_with_an_explanation()
    {
        await using var api = await ApiUnderTest.StartAsync();
        const string Good = "GET /key/a HTTP/1.1\r\nHost: h\r\n\r\n";
        const string Bad = "GET /key/%00 HTTP/1.1\r\nHost: h\r\n\r\n";

        var answers = await api.SendRawAsync(Good + Good + Bad);

        var parts = answers.Split("HTTP/1.1 ", StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(["404", "404", "400"], parts.Select(part => part[..3]));
        Assert.Contains("?key=<base64url>", parts[2], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Internal_error_never_has_an_empty_body()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Propose = static () => throw new InvalidOperationException("Nobody foresaw this.");

        var answer = await api.PostAsync("/key", "{\"a\":\"1\"}");

        Assert.Equal((HttpStatusCode.InternalServerError, "internal"), (answer.Status, answer.Code));
        Assert.Equal("unknown", answer.Outcome);
        Assert.Empty(api.Faults);
    }

    [Fact]
    public async Task Violated_invariant_stops_the_node()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Propose = static () => throw new InvariantViolationException("a test may break it");

        var answer = await api.PostAsync("/key", "{\"a\":\"1\"}");

        Assert.Equal("internal", answer.Code);
        Assert.IsType<InvariantViolationException>(Assert.Single(api.Faults));
    }

    [Fact]
    public async Task Stopping_server_rejects_requests_and_closes_the_connection()
    {
        await using var api = await ApiUnderTest.StartAsync();

        api.Services.BeginStop();
        var answer = await api.GetAsync("/status");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "shutting_down"), (answer.Status, answer.Code));
        Assert.Equal("close", answer.Header("Connection"));
    }

    [Fact]
    public async Task Request_waiting_for_a_leader_gets_503_when_the_node_stops()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var waits = new TaskCompletionSource();
        api.Member.Status = FakeMember.StatusOf(leader: 0);
        api.Member.Propose = static () => ProposeOutcome.NotDone(RefusalReason.NoLeader);
        api.Member.WaitForLeader = async stopping =>
        {
            waits.SetResult();
            await Task.Delay(Timeout.InfiniteTimeSpan, stopping);
            return false;
        };

        var asked = api.PostAsync("/key?wait=5m", "{\"a\":\"1\"}");
        await waits.Task;
        api.Services.BeginStop();
        var answer = await asked;

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "not_done"), (answer.Status, answer.Outcome));
    }

    // A request target for which the route returns content.
    private static string SampleOf(Route route) => route.Path switch
    {
        "/key" => "/key?key=YQ",
        "/readyz/*" or "/livez/*" => route.Path.Replace("*", "serializable_read", StringComparison.Ordinal),
        "/join" => "/join?nodeId=n9&raftPort=22380",
        "/set" => "/set?key=a&value=1",
        "/get" or "/remove" => $"{route.Path}?key=a",
        var path => path.Replace("**", "a", StringComparison.Ordinal).Replace("*", "n2", StringComparison.Ordinal),
    };

    private static string Told(Answer answer) => string.Join('\n', answer.Headers
        .Where(header => header.Key != "Date")
        .Select(header => $"{header.Key}: {header.Value}")
        .Order(StringComparer.Ordinal));
}
