using System.Net;
using System.Text.Json;
using Quorate.Server.Tests.Grpc;

namespace Quorate.Server.Tests.Http;

/// <summary>Transactions, conditional and repeated writes, and watches over HTTP, on a real node.</summary>
public sealed class TransactionTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    [Fact]
    public async Task Repeating_a_committed_transaction_returns_a_conflict_that_names_the_key()
    {
        var read = await node.PutAsync("t/old", "1");
        var body = $$"""
            {"base":{{read}},"label":"move","reads":[{"prefix":"t/"}],
             "conditions":[{"key":"t/old","value":"1"},{"key":"t/old","is":">","version":0}],
             "writes":[{"op":"put","key":"t/new","value":"1"},{"op":"remove","prefix":"t/"}]}
            """;

        var won = await SendAsync("POST /txn", body);
        var lost = await SendAsync("POST /txn", body);

        Assert.Equal($$"""{"revision":{{read + 1}},"deleted":1}""", won.Text);
        Assert.Equal((HttpStatusCode.Conflict, "not_done"), (lost.Status, lost.Outcome));
        Assert.Equal(
            $$"""{"key":"t/new","start":"t/","end":"t0","deleted":false,"base":{{read}},"revision":{{read + 1}}"""
            + ""","winner":"move"}""",
            lost.Json.GetProperty("conflict").GetRawText());
        var status = (await node.Node.GetAsync("/status")).Json.GetProperty("transactions");
        Assert.Equal(1, status.GetProperty("conflicts").GetInt32());
        Assert.Equal(JsonValueKind.String, status.GetProperty("lastLinearizable").ValueKind);
    }

    [Theory]
    [InlineData("", "is empty")]
    [InlineData("""{"write":[]}""", "unknown field \"write\"")]
    [InlineData("""{"writes":[1]}""", "writes[0]: it must be an object")]
    [InlineData("""{"writes":[{"op":"put","key":"a"}]}""", "writes[0]: the field \"value\" is missing")]
    [InlineData("""{"writes":[{"op":"put","key":"\ud800","value":""}]}""", "UTF-8")]
    [InlineData("""{"writes":[{"op":"remove","prefix":""}]}""", "none may be empty")]
    [InlineData("""{"writes":[{"op":"adjust","key":"a","by":1.5}]}""", "integer")]
    [InlineData("""{"conditions":[{"key":"a"}]}""", "exactly one")]
    [InlineData("""{"reads":[{"key":"a"}]}""", "must specify its base revision")]
    public async Task Invalid_body_is_reported_with_the_location_of_the_error(string body, string words)
    {
        var answer = await SendAsync("POST /txn", body);

        Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        Assert.Contains(words, answer.Message);
    }

    [Fact]
    public async Task Write_with_an_idempotency_key_is_applied_once()
    {
        const string Add = """{"writes":[{"op":"adjust","key":"bg==","by":1}]}""";
        var first = await SendAsync("POST /txn?encoding=base64", Add, "Idempotency-Key: one");
        await SendAsync("PUT /key/once", "old", "Idempotency-Key: two");
        await SendAsync("PUT /key/once", "new");

        var again = await SendAsync("POST /txn?encoding=base64", Add, "Idempotency-Key: one");
        await SendAsync("PUT /key/once", "old", "Idempotency-Key: two");
        var other = await SendAsync("PUT /key/once", "other", "Idempotency-Key: two");

        Assert.Equal((first.Text, "true"), (again.Text, again.Header("Quorate-Replayed")));
        Assert.Equal("""{"n":"AAAAAAAAAAE="}""", (await SendAsync("GET /key/n?encoding=base64")).Text);
        Assert.Equal("""{"once":"new"}""", (await SendAsync("GET /key/once")).Text);
        Assert.Equal("request_id_reused", other.Json.GetProperty("refusal").GetString());
    }

    [Fact]
    public async Task Conditional_requests_with_an_etag_implement_compare_and_set()
    {
        Assert.Equal(412, await StatusAsync("PUT /key/cas", "If-Match: *"));
        Assert.Equal(200, await StatusAsync("PUT /key/cas", "If-None-Match: *"));
        Assert.Equal(412, await StatusAsync("PUT /key/cas", "If-None-Match: *"));
        var match = $"If-Match: {(await SendAsync("GET /key/cas")).Header("ETag")}";
        Assert.Equal(200, await StatusAsync("PUT /key/cas", match));
        Assert.Equal(412, await StatusAsync("DELETE /key/cas", match));
        Assert.Equal(400, await StatusAsync("DELETE /key/cas", "If-Match: W/\"2\""));
        Assert.Equal(400, await StatusAsync("DELETE /range?prefix=cas", match));
        Assert.Contains("\"existed\":true", (await SendAsync("DELETE /key/cas?verbose=true", "", "If-Match: *")).Text);

        async Task<int> StatusAsync(string line, string header) => (int)(await SendAsync(line, "", header)).Status;
    }

    [Fact]
    public async Task Watch_resumes_after_the_last_event_id_unless_that_revision_is_compacted()
    {
        var start = await node.PutAsync("elsewhere", "1");
        using var live = await WatchAsync(header: null);
        await SendAsync("POST /key", """{"w/a":"1\n","w/b":"2","x":"3"}""");
        await SendAsync("PUT /key/w/c?encoding=base64", "/w==");
        await SendAsync("DELETE /key/w/a");
        using var resumed = await WatchAsync($"Last-Event-ID: {start + 1}");

        await ExpectAsync(live, start);
        await ExpectAsync(
            live, start + 1, """{"op":"put","key":"w/a","value":"1\n"},{"op":"put","key":"w/b","value":"2"}""");
        await ExpectAsync(resumed, start + 1);
        await ExpectAsync(resumed, start + 2, """{"op":"put","encoding":"base64","key":"dy9j","value":"/w=="}""");
        await ExpectAsync(resumed, start + 3, """{"op":"remove","key":"w/a"}""");
        await SendAsync("POST /compact");
        Assert.Contains("compacted", (await SendAsync("GET /watch", "", $"Last-Event-ID: {start}")).Message);
    }

    private static async Task ExpectAsync(StreamReader events, long id, string? changes = null)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        string? idLine, dataLine;
        do
        {
            // On a slow machine, the stream may first send events that have an id but no data. Skip those.
            (idLine, dataLine) = (await events.ReadLineAsync(limit.Token), await events.ReadLineAsync(limit.Token));
        }
        while (changes is not null && dataLine == "");

        Assert.Equal($"id: {id}", idLine);
        if (changes is not null)
        {
            Assert.Equal($$"""data: {"revision":{{id}},"changes":[{{changes}}]}""", dataLine);
            Assert.Equal("", await events.ReadLineAsync(limit.Token));
        }
    }

    private async Task<StreamReader> WatchAsync(string? header) =>
        new(await (await BeginAsync("GET /watch?prefix=w/", "", header)).Content.ReadAsStreamAsync());

    private async Task<Answer> SendAsync(string line, string body = "", string? header = null)
    {
        using var response = await BeginAsync(line, body, header);
        return await Answer.ReadAsync(response);
    }

    private async Task<HttpResponseMessage> BeginAsync(string line, string body, string? header)
    {
        var words = $"{line}{(line.Contains('?') ? '&' : '?')}wait=1m".Split(' ');
        using var request = new HttpRequestMessage(new HttpMethod(words[0]), words[1]);
        request.Content = new StringContent(body);
        if (header?.Split(": ") is [var name, var value])
        {
            request.Headers.TryAddWithoutValidation(name, value);
        }

        return await node.Node.Client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }
}
