using System.Net;
using System.Text;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

/// <summary><c>GET /range</c> and <c>DELETE /range</c>.</summary>
public sealed class RangeTests
{
    [Theory]
    [InlineData("/range", "a b1 b2 b3 c")]
    [InlineData("/range?prefix=&start=&end=&limit=&revision=", "a b1 b2 b3 c")]
    [InlineData("/range?prefix=b", "b1 b2 b3")]
    [InlineData("/range?start=b2", "b2 b3 c")]
    [InlineData("/range?end=b2", "a b1")]
    [InlineData("/range?start=b1&end=b3", "b1 b2")]
    [InlineData("/range?start=b3&end=b1", "")]
    [InlineData("/range?start=b1&end=b1%00", "b1")]
    [InlineData("/range?prefix=b&order=DESCEND", "b3 b2 b1")]
    [InlineData("/range?order=descend&limit=2", "c b3")]
    [InlineData("/range?sort_by=modify&limit=2", "c b3")]
    [InlineData("/range?sort_by=modify&order=descend", "a b1 b2 b3 c")]
    [InlineData("/range?revision=4", "b2 b3 c")]
    public async Task Range_returns_the_requested_keys(string target, string keys)
    {
        await using var api = await StartAsync("c", "b3", "b2", "b1", "a");

        var answer = await api.GetAsync(target);

        Assert.Equal(HttpStatusCode.OK, answer.Status);
        Assert.Equal(keys, string.Join(' ', KeysOf(answer.Json)));
        Assert.Equal("6", answer.Header("Quorate-Revision"));
        Assert.Equal($"{answer.Bytes.Length}", answer.Header("Content-Length"));
    }

    [Fact]
    public async Task Response_has_the_requested_level_of_detail()
    {
        await using var api = await StartAsync("a", "b", "c");

        Assert.Equal(
            """{"revision":4,"kvs":[{"key":"a","value":"1"}],"more":true,"cursor":"*"}""",
            await ShapeAsync("/range?limit=1"));
        Assert.Equal(
            """{"revision":4,"count":3,"kvs":[{"key":"a"},{"key":"b"}],"more":true,"cursor":"*"}""",
            await ShapeAsync("/range?limit=2&keys_only&count"));
        Assert.Equal("""{"revision":3,"count":2}""", await ShapeAsync("/range?count_only&revision=3"));
        Assert.Equal("""{"revision":4,"kvs":[],"more":false}""", await ShapeAsync("/range?prefix=x"));
        Assert.Equal(
            """{"revision":4,"kvs":[{"key":"Yw==","value":"MQ==","createRevision":4,"modRevision":4,"version":1}],"""
                + "\"more\":false}",
            await ShapeAsync("/range?prefix=c&encoding=base64&verbose"));

        async Task<string> ShapeAsync(string target)
        {
            var answer = await api.GetAsync(target);
            return answer.Json.TryGetProperty("cursor", out var cursor)
                ? answer.Text.Replace(cursor.GetString()!, "*", StringComparison.Ordinal)
                : answer.Text;
        }
    }

    [Theory]
    [InlineData("", "limit=2")]
    [InlineData("order=descend", "limit=2")]
    [InlineData("sort_by=value", "limit=2")]
    [InlineData("", "max_bytes=1")]
    [InlineData("prefix=k&encoding=base64", "max_bytes=100")]
    public async Task All_pages_are_read_at_one_revision_despite_writes_between_them(string range, string size)
    {
        await using var api = await StartAsync([.. Enumerable.Range(10, 9).Select(number => $"k{number}")]);
        var whole = KeysOf((await api.GetAsync($"/range?{range}")).Json);

        var (found, cursor) = (new List<string>(), "");
        do
        {
            var page = (await api.GetAsync($"/range?{range}&{size}{cursor}")).Json;
            Assert.Equal(10, page.GetProperty("revision").GetInt64());
            found.AddRange(KeysOf(page));
            cursor = page.GetProperty("more").GetBoolean() ? $"&cursor={page.GetProperty("cursor").GetString()}" : "";
            api.Member.Store(Encoding.UTF8.GetBytes($"k1{found.Count}x"), "later"u8.ToArray());
        }
        while (cursor.Length > 0);

        Assert.Equal(9, whole.Length);
        Assert.Equal(whole, found);
    }

    [Fact]
    public async Task Large_range_is_returned_in_full_with_chunked_encoding()
    {
        await using var api = await StartAsync([.. Enumerable.Range(0, 5_000).Select(number => $"key{number:d5}")]);
        using var response = await api.Client.GetAsync("/range?verbose", HttpCompletionOption.ResponseHeadersRead);

        var body = await response.Content.ReadAsByteArrayAsync();

        Assert.True(response.Headers.TransferEncodingChunked);
        Assert.True(body.Length > 300_000);
        var json = JsonDocument.Parse(body).RootElement;
        Assert.Equal(5_000, KeysOf(json).Distinct().Count());
        Assert.False(json.GetProperty("more").GetBoolean());
    }

    [Fact]
    public async Task HEAD_request_for_a_large_range_reads_only_the_first_batch_of_keys()
    {
        await using var api = await StartAsync([.. Enumerable.Range(0, 9_000).Select(number => $"key{number:d5}")]);
        var views = 0;
        api.Member.ViewOpened = () => views++;

        var whole = await api.SendAsync(HttpMethod.Head, "/range");
        var viewsOfLong = views;
        var page = await api.SendAsync(HttpMethod.Head, "/range?limit=2");

        // The request opens three read views of the store: to estimate its cost, to choose the revision, and to read
        // the first batch of keys.
        Assert.Equal((HttpStatusCode.OK, 0, 3), (whole.Status, whole.Bytes.Length, viewsOfLong));
        Assert.Equal(
            $"{(await api.GetAsync("/range?limit=2")).Bytes.Length}", page.Header("Content-Length"));
    }

    [Fact]
    public async Task Next_page_request_fails_if_the_revision_of_its_cursor_was_compacted()
    {
        await using var api = await StartAsync("a", "b", "c");
        var page = (await api.GetAsync("/range?limit=1")).Json;
        var next = $"/range?limit=1&cursor={page.GetProperty("cursor").GetString()}";
        Assert.Equal(["b"], KeysOf((await api.GetAsync(next)).Json));

        api.Member.Store("d"u8.ToArray(), []);
        api.Member.Apply(new CompactCommand());
        var refused = await api.GetAsync(next);

        Assert.Equal((HttpStatusCode.PreconditionFailed, "precondition_failed"), (refused.Status, refused.Code));
        Assert.Equal(
            "revision 4 has been compacted; the oldest available is 5; start again from the current "
            + "revision", refused.Message);
    }

    [Fact]
    public async Task Response_in_progress_ends_early_if_the_read_fails()
    {
        await using var api = await StartAsync([.. Enumerable.Range(0, 5_000).Select(number => $"key{number:d5}")]);
        var views = 0;
        api.Member.ViewOpened = () =>
        {
            if (++views == 4)
            {
                api.Member.Store("later"u8.ToArray(), []);
                api.Member.Apply(new CompactCommand());
            }
        };

        var cut = await api.GetAsync("/range");

        Assert.Equal(HttpStatusCode.OK, cut.Status);
        Assert.InRange(KeysOf(cut.Json).Length, 100, 4_000);
        Assert.True(cut.Json.GetProperty("more").GetBoolean());
        var error = cut.Json.GetProperty("error");
        Assert.Equal("precondition_failed", error.GetProperty("code").GetString());
        Assert.Contains("has been compacted", error.GetProperty("message").GetString(), StringComparison.Ordinal);
        var next = await api.GetAsync($"/range?cursor={cut.Json.GetProperty("cursor").GetString()}");
        Assert.Contains("has been compacted", next.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Response_that_is_cut_short_by_a_shutdown_is_still_valid_json()
    {
        await using var api = await StartAsync([.. Enumerable.Range(0, 5_000).Select(number => $"key{number:d5}")]);
        var views = 0;
        api.Member.ViewOpened = () =>
        {
            if (++views == 3)
            {
                api.Services.BeginStop();
            }
        };

        var cut = (await api.GetAsync("/range")).Json;

        Assert.True(cut.GetProperty("more").GetBoolean());
        Assert.Equal("shutting_down", cut.GetProperty("error").GetProperty("code").GetString());
        Assert.InRange(KeysOf(cut).Length, 100, 4_000);
    }

    [Fact]
    public async Task Reading_stops_when_the_client_disconnects()
    {
        await using var api = await StartAsync([.. Enumerable.Range(0, 9_000).Select(number => $"key{number:d5}")]);
        var views = 0;
        api.Member.ViewOpened = () => views++;
        var http = new DefaultHttpContext { RequestAborted = new CancellationToken(canceled: true) };
        http.Request.Method = "GET";
        http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget = "/range";

        await api.Api.HandleAsync(http);

        // Reading the keys would have opened another read view of the store.
        Assert.Equal(1, views);
    }

    [Fact]
    public async Task Reading_binary_data_without_base64_encoding_fails_with_an_error_that_names_the_key()
    {
        await using var api = await StartAsync("a");
        api.Member.Store("pic"u8.ToArray(), [0xff, 0x00]);
        api.Member.Store([0xff, 0x01], "1"u8.ToArray());

        var value = await api.GetAsync("/range");
        var key = await api.GetAsync("/range?prefix=%FF");
        var both = await api.GetAsync("/range?start=b&encoding=base64");

        Assert.Equal((HttpStatusCode.NotAcceptable, "not_acceptable"), (value.Status, value.Code));
        Assert.Equal(
            "the value of the key \"pic\" is not UTF-8; add &encoding=base64 to get keys and values as "
            + "base64", value.Message);
        Assert.StartsWith("the key \"_wE\" is not UTF-8", key.Message, StringComparison.Ordinal);
        Assert.Equal(
            """[{"key":"cGlj","value":"/wA="},{"key":"/wE=","value":"MQ=="}]""",
            both.Json.GetProperty("kvs").GetRawText());
    }

    [Fact]
    public async Task Base64_key_from_a_response_can_be_used_in_a_request()
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Store([0xff, 0x01], "1"u8.ToArray());
        var key = KeysOf((await api.GetAsync("/range?encoding=base64")).Json).Single();

        var answer = await api.GetAsync($"/key?key={key}&encoding=base64");

        Assert.Equal("{\"_wE\":\"MQ==\"}", answer.Text);
    }

    [Fact]
    public async Task Stale_range_needs_no_quorum_and_reports_its_age()
    {
        await using var api = await StartAsync("a", "b");
        api.Member.ReadIndex = static () => throw new InvalidOperationException("A stale read asks nobody.");
        api.Member.Status = FakeMember.StatusOf(FakeMember.Other) with { MsSinceLeader = 70 };

        var answer = await api.GetAsync("/range?level=stale");

        Assert.Equal(["a", "b"], KeysOf(answer.Json));
        Assert.Equal(("2", "70"), (answer.Header("Quorate-Index"), answer.Header("Quorate-Age-Ms")));
    }

    [Fact]
    public async Task Range_read_returns_503_if_there_is_no_leader()
    {
        await using var api = await StartAsync("a");
        api.Member.ReadIndex = static () => new ReadOutcome(false, RefusalReason.NoLeader, LogIndex.Zero);

        var answer = await api.GetAsync("/range");

        Assert.Equal((HttpStatusCode.ServiceUnavailable, "no_leader"), (answer.Status, answer.Code));
    }

    [Theory]
    [InlineData("/range?limt=1", "unknown query parameter 'limt'")]
    [InlineData("/range?limit=1&limit=2", "duplicate parameter 'limit'")]
    [InlineData("/range?limit=-1", "limit must be an integer, not '-1'")]
    [InlineData("/range?order=up", "order must be ascend or descend, not 'up'")]
    [InlineData("/range?sort_by=size", "sort_by must be key or create or modify or version or value, not 'size'")]
    [InlineData("/range?keys_only=2", "keys_only must be true or false, not '2'")]
    [InlineData("/range?prefix=a&start=b", "prefix= cannot be combined with start= or end=")]
    [InlineData("/range?key=YQ", "key= is only valid on /key; select a range with prefix=, or with start= and end=")]
    [InlineData("/range?level=fresh", "level must be stale, default or consistent, not 'fresh'")]
    [InlineData("/range?cursor=a", "the cursor is not valid for this range")]
    [InlineData("/range?cursor=*", "the cursor is not valid for this range")]
    [InlineData("/range?revision=99", "revision 99 is a future revision; this member is at revision 2")]
    [InlineData("/range?count&revision=99", "revision 99 is a future revision; this member is at revision 2")]
    [InlineData("/key/", "list keys with GET /range")]
    [InlineData("/key", "list keys with GET /range")]
    public async Task Invalid_query_is_rejected_with_the_reason(string target, string message)
    {
        await using var api = await StartAsync("a");

        var answer = await api.GetAsync(target);

        Assert.Equal(
            target.Contains("revision=99") ? HttpStatusCode.PreconditionFailed : HttpStatusCode.BadRequest,
            answer.Status);
        Assert.Contains(message, answer.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Invalid_percent_escape_is_reported_with_its_position()
    {
        await using var api = await StartAsync("a");

        var answer = await api.GetRawAsync("/range?prefix=%2");

        Assert.StartsWith("HTTP/1.1 400 ", answer, StringComparison.Ordinal);
        Assert.Contains("the query parameter 'prefix' is not percent-encoded ASCII", answer, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Cursor_is_valid_only_for_its_own_range()
    {
        await using var api = await StartAsync("a1", "a2", "b");
        var cursor = (await api.GetAsync("/range?prefix=a&limit=1")).Json.GetProperty("cursor").GetString();

        foreach (var other in (string[])["prefix=b", "", "prefix=a&order=descend", "prefix=a&revision=2"])
        {
            var answer = await api.GetAsync($"/range?{other}&cursor={cursor}");

            Assert.Equal(HttpStatusCode.BadRequest, answer.Status);
        }

        Assert.Equal(["a2"], KeysOf((await api.GetAsync($"/range?prefix=a&cursor={cursor}")).Json));
    }

    [Theory]
    [InlineData("prefix=a%2F", "a/", "a0")]
    [InlineData("start=a&end=b", "a", "b")]
    [InlineData("start=a", "a", "\0")]
    [InlineData("end=b", "\0", "b")]
    [InlineData("all=true", "\0", "\0")]
    [InlineData("all&prefix=", "\0", "\0")]
    [InlineData("start=%00", "\0", "\0")]
    public async Task Delete_returns_the_number_of_deleted_keys(string query, string key, string end)
    {
        await using var api = await ApiUnderTest.StartAsync();
        api.Member.Propose = static () => ProposeOutcome.Done(
            new ApplyResult { Revision = new Revision(18), Deleted = 3 }, new EntryId(new Term(3), new LogIndex(43)));

        var answer = await api.SendAsync(HttpMethod.Delete, $"/range?{query}");

        Assert.Equal("{\"revision\":18,\"deleted\":3}", answer.Text);
        Assert.Equal("18", answer.Header("Quorate-Revision"));
        var command = Assert.IsType<DeleteRangeCommand>(Assert.Single(api.Member.Proposed));
        Assert.Equal(key, Encoding.UTF8.GetString(command.Key.Span));
        Assert.Equal(end, Encoding.UTF8.GetString(command.RangeEnd.Span));
    }

    [Theory]
    [InlineData("", "to delete all keys, use all=true")]
    [InlineData("prefix=", "to delete all keys, use all=true")]
    [InlineData("all=false", "to delete all keys, use all=true")]
    [InlineData("start=&end=b", "start is empty; give it a value or omit it")]
    [InlineData("start=a&end=", "end is empty; give it a value or omit it")]
    [InlineData("all=true&prefix=a", "all=true cannot be combined")]
    [InlineData("prefix=a&limit=1", "unknown query parameter 'limit'")]
    [InlineData("prefix=a&prev_kv", "prev_kv requires encoding=base64")]
    public async Task Delete_that_does_not_specify_which_keys_is_rejected(string query, string message)
    {
        await using var api = await ApiUnderTest.StartAsync();

        var answer = await api.SendAsync(HttpMethod.Delete, $"/range?{query}");

        Assert.Equal((HttpStatusCode.BadRequest, "not_done"), (answer.Status, answer.Outcome));
        Assert.Contains(message, answer.Message, StringComparison.Ordinal);
        Assert.Empty(api.Member.Proposed);
    }

    [Fact]
    public async Task Delete_returns_previous_values_on_request()
    {
        await using var api = await ApiUnderTest.StartAsync();
        var before = new KeyValue { Key = "a"u8.ToArray(), Value = new byte[] { 0xff } };
        api.Member.Propose = () => ProposeOutcome.Done(
            new ApplyResult { Revision = new Revision(18), Deleted = 1, PrevKvs = [before] },
            new EntryId(new Term(3), new LogIndex(43)));

        var answer = await api.SendAsync(HttpMethod.Delete, "/range?prefix=a&prev_kv&encoding=base64");

        Assert.Equal("{\"revision\":18,\"deleted\":1,\"kvs\":[{\"key\":\"YQ==\",\"value\":\"/w==\"}]}", answer.Text);
    }

    private static string[] KeysOf(JsonElement answer) =>
        [.. answer.GetProperty("kvs").EnumerateArray().Select(kv => kv.GetProperty("key").GetString()!)];

    private static async Task<ApiUnderTest> StartAsync(params string[] keys)
    {
        var api = await ApiUnderTest.StartAsync();
        foreach (var key in keys)
        {
            api.Member.Store(Encoding.UTF8.GetBytes(key), "1"u8.ToArray());
        }

        return api;
    }
}
