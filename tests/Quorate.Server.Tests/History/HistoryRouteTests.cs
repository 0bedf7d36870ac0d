using System.Net;
using System.Text;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Tests.Http;

/// <summary>
/// Tests the HTTP history routes on a real store. To simulate a race, a test can apply other commands after the server
/// has prepared a move or revert, and before that edit is applied.
/// </summary>
public sealed class HistoryRouteTests : IAsyncLifetime
{
    private const string Move = "/move?source=a/&destination=b/&prefix&include_leased";

    private readonly Queue<Action> _beforeApply = [];
    private ApiUnderTest _api = null!;

    private FakeMember Member => _api.Member;

    public async Task InitializeAsync()
    {
        _api = await ApiUnderTest.StartAsync();
        Member.Apply(new FeatureLevelCommand(8));
        Member.Apply(new LeaseGrantCommand(7, 60));
        Member.Apply(new CommitCommand { Puts = [Put("a/1"), Put("a/2") with { Lease = 7 }] });
        Member.Propose = () =>
        {
            (_beforeApply.TryDequeue(out var other) ? other : null)?.Invoke();
            return ProposeOutcome.Done(Member.Execute(Member.Proposed[^1], Member.LastHead), new(new Term(3), new(43)));
        };
    }

    public async Task DisposeAsync() => await _api.DisposeAsync();

    [Theory]
    [InlineData(false, HttpStatusCode.OK, "b/1 b/2 b/3")]
    [InlineData(true, HttpStatusCode.Conflict, "a/1 a/2 a/3")]
    public async Task Server_retries_a_conflicting_key_move_only_if_the_client_did_not_preview_it(
        bool hasPreview, HttpStatusCode status, string keys)
    {
        var target = hasPreview ? await PreviewAsync(Move) : Move;
        _beforeApply.Enqueue(() => Member.Apply(Put("a/3")));

        Assert.Equal((status, keys), ((await PostAsync(target)).Status, await KeysAsync()));
    }

    [Fact]
    public async Task Key_move_succeeds_if_history_is_compacted_between_its_preview_and_its_apply()
    {
        _beforeApply.Enqueue(() => Member.Apply(new CompactCommand(Member.Execute(Put("z")).Revision.Value)));

        await PostAsync(await PreviewAsync(Move));

        Assert.Equal((2, "b/1 b/2 z"), (Member.Proposed.Count, await KeysAsync()));
    }

    [Fact]
    public async Task Revert_skips_a_key_whose_lease_is_revoked_concurrently()
    {
        Member.Apply(new DeleteRangeCommand("a"u8.ToArray(), "b"u8.ToArray()));
        _beforeApply.Enqueue(() => Member.Apply(new LeaseRevokeCommand(7)));

        var first = await PostAsync("/revert?prefix=a/&to=2&include_leased");
        Member.Apply(Put("a/3"));
        var retry = await PostAsync("/revert?prefix=a/&to=2&include_leased");

        Assert.Equal(
            """[{"key":"a/2","lease":"7","reason":"lease_ended","message":"its lease 0000000000000007 has ended"}]""",
            $"{first.Json.GetProperty("skipped")}");
        Assert.Equal(("4", "true"), (retry.Header("Quorate-Revision"), retry.Header("Quorate-Replayed")));
        Assert.Equal("a/1 a/3", await KeysAsync());
    }

    [Fact]
    public async Task If_a_delayed_key_move_is_applied_just_before_its_retry_the_retry_returns_its_result()
    {
        var apply = Member.Propose;
        Member.Propose = static () => ProposeOutcome.Unknown();
        Assert.Equal("unknown", (await PostAsync(Move)).Outcome);
        var (delayed, head) = (Member.Proposed[0], Member.LastHead);
        Member.Apply(Put("z"));
        Member.Propose = apply;
        _beforeApply.Enqueue(() => Member.Execute(delayed, head));

        var retry = await PostAsync(Move);

        Assert.Equal(("4", 4), (retry.Header("Quorate-Revision"), retry.Json.GetProperty("diffs").GetArrayLength()));
        Assert.Equal("b/1 b/2 z", await KeysAsync());
    }

    [Theory]
    [InlineData("/move?source=a/&destination=b/&prefix", "a/lock/{0}", 2)]
    [InlineData("/revert?prefix=a/&to=1", "a/lock/{0}", 2)]
    [InlineData("/bulk-delete?prefix=a/", "a/lock{0}/holder", 4)]
    [InlineData("/revert?revision=2", "a/2", 1)]
    public async Task Edit_succeeds_although_a_lock_changes_before_every_commit(string edit, string key, int commits)
    {
        foreach (var number in Enumerable.Range(0, 100))
        {
            _beforeApply.Enqueue(() => Member.Apply(Put(key.Replace("{0}", $"{number}")) with { Lease = 7 }));
        }

        var done = await PostAsync(await PreviewAsync(edit));

        Assert.Equal((HttpStatusCode.OK, commits), (done.Status, Member.Proposed.Count));
        Assert.StartsWith("a/2", await KeysAsync());
    }

    [Theory]
    [InlineData("a/lock/1", "a/new")]
    [InlineData("a/lock", "a/1")]
    public async Task Edit_that_ignores_a_busy_lock_still_notices_a_changed_setting(string held, string setting)
    {
        _beforeApply.Enqueue(() => Member.Apply(Put(held) with { Lease = 7 }));
        _beforeApply.Enqueue(() => Member.Apply(Put(setting) with { Value = "new"u8.ToArray() }));

        var error = await PostAsync(await PreviewAsync("/bulk-delete?prefix=a/"));

        Assert.Contains($"\"{setting}\" changed after the preview", error.Message);
    }

    [Theory]
    [InlineData("{}", "b/1")]
    [InlineData("""{"only":["b/1","a/old"]}""", "b/1 b/older")]
    [InlineData("""{"excludeKeys":["a/1","b/old"]}""", "b/old")]
    [InlineData("""{"excludePrefixes":["Yi9vbGQ="],"encoding":"base64"}""", "b/1 b/old b/older")]
    public async Task Copy_with_prune_applies_the_selected_differences(string body, string expected)
    {
        Member.Apply(new CommitCommand { Puts = [Put("b/old"), Put("b/older"), Put("b/z") with { Lease = 7 }] });

        await _api.PostAsync("/copy?source=a/&destination=b/&prefix&overwrite&prune", body);

        Assert.Equal($"a/1 a/2 {expected} b/z", await KeysAsync());
    }

    [Fact]
    public async Task History_shows_a_binary_key_as_base64_and_an_unrecorded_author_as_unknown()
    {
        Member.Store([0, 255], "v"u8.ToArray());

        Assert.Equal(
            """
            {"revision":3,"oldestRevision":1,"oldestTime":null,
            "changes":[{"revision":3,"time":null,"author":null,"authorKind":"unknown",
            "op":"put","encoding":"base64","key":"AP8=","before":null,"after":{"value":"dg==","size":1,
            "createRevision":3,"modRevision":3,"version":1,"lease":null},"omitted":0}],"more":false}
            """.ReplaceLineEndings(""),
            (await _api.GetAsync("/history?key=AP8")).Text);
    }

    [Theory]
    [InlineData("orleans/s/clusters/c/version", true)]
    [InlineData("own/s/clusters/c/version", true)]
    [InlineData("own/s/clusters/c/heartbeats/10.0.0.1:11111@7", true)]
    [InlineData("own/s/clusters/kafka/version", false)]
    [InlineData("orleans/s/state/default/cart/1/version", false)]
    public async Task Orleans_membership_is_edited_only_by_naming_a_key(string key, bool isSkipped)
    {
        Member.Apply(Put("own/s/clusters/c/silos/10.0.0.1:11111@7"));
        var undo = $"?revision={Member.Execute(Put(key)).Revision.Value}&dry_run";
        var planned = $$"""[{"key":"{{Convert.ToBase64String(Encoding.UTF8.GetBytes(key))}}"}]""";

        Assert.Equal(isSkipped ? $"{key} membership" : key, Describe(await PostAsync($"/revert{undo}")));
        Assert.Equal(key, Describe(await PostAsync($"/revert/{key}{undo}")));
        Assert.Equal(isSkipped ? $"{key} membership" : "", Describe(await _api.PostAsync("/ui/api/classify", planned)));

        static string Describe(Answer plan) => string.Join(", ", [
            .. plan.Json.GetProperty("diffs").EnumerateArray().Select(static diff => $"{diff.GetProperty("key")}"),
            .. from skip in plan.Json.GetProperty("skipped").EnumerateArray()
               select $"{skip.GetProperty("key")} {skip.GetProperty("reason")}"]);
    }

    [Theory]
    [InlineData("/move?source=a&destination=b&prefix", "also selects \"ab/1\"")]
    [InlineData("/copy?source=a/&destination=b&prefix", "becomes \"b1\"")]
    [InlineData("/copy?source=ab/&destination=b/&prefix", null)]
    [InlineData("/copy?source=ab&destination=b&prefix", null)]
    [InlineData("/bulk-delete?prefix=a", "also selects \"ab/1\"")]
    [InlineData("/revert?prefix=a&to=2", "also selects \"ab/1\"")]
    [InlineData("/revert?start=a&end=c&to=2", null)]
    public async Task Plan_warns_if_a_missing_slash_changes_it(string target, string? expected)
    {
        Member.Apply(Put("ab/1"));

        var warnings = (await PostAsync($"{target}&dry_run")).Json.GetProperty("warnings").EnumerateArray()
            .Where(static warning => warning.GetProperty("code").ValueEquals("missing_separator")).ToList();

        Assert.Equal(expected is null ? 0 : 1, warnings.Count);
        Assert.All(warnings, warning => Assert.Contains(expected!, $"{warning.GetProperty("message")}"));
    }

    [Theory]
    [InlineData("POST", "/ui/api/classify", 400, "JSON array", """{"key":"YQ=="}""")]
    [InlineData("POST", "/ui/api/classify", 400, "JSON array", """[{"key":"YQ==","lease":"10000000000000000"}]""")]
    [InlineData("POST", "/ui/api/classify", 400, "must not be empty", "[{}]")]
    [InlineData("GET", "/ui/api/compare?source=a/&destination=a/b/", 400, "overlap")]
    [InlineData("POST", "/revert?to=1", 400, "all=true")]
    [InlineData("POST", "/revert?revision=2&prefix=", 400, "no keys selected")]
    [InlineData("POST", "/revert/?revision=2", 400, "must not be empty")]
    [InlineData("POST", "/revert?revision=2&preview=", 400, "preview is empty")]
    [InlineData("POST", "/revert?revision=2&preview=AAAA", 400, "preview is not valid")]
    [InlineData("POST", "/revert?revision=2", 400, "in the query", """{"dry_run":true}""")]
    [InlineData("POST", "/revert?revision=2", 400, "not empty", """{"only":[]}""")]
    [InlineData("POST", "/revert?revision=2", 400, "lists of keys", """{"excludeKeys":"a/1"}""")]
    [InlineData("POST", "/revert?revision=2", 400, "must not be empty", """{"excludePrefixes":[""]}""")]
    [InlineData("POST", "/bulk-delete?prefix=a/", 400, "outside the keys", """{"excludeKeys":["1"]}""")]
    [InlineData("POST", "/bulk-delete?prefix=", 400, "no keys selected")]
    [InlineData("POST", "/copy?source=a/&destination=b/&prefix&prune", 400, "prune needs")]
    [InlineData("POST", "/revert?all&to=2026-03-01T14:30", 400, "no time zone")]
    [InlineData("POST", "/revert?all&to=2999-03-01T14:30Z", 412, "in the future")]
    [InlineData("POST", "/revert?revision=2&to=1&all", 400, "either")]
    [InlineData("POST", "/revert?revision=3", 412, "future")]
    [InlineData("POST", "/move?source=a&destination=a/b&prefix", 400, "overlap")]
    [InlineData("POST", "/move?source=a/1&destination=a/2", 409, "\"a/2\" already exists")]
    [InlineData("POST", "/copy?source=%1b&destination=b", 404, "source \"\\x1b\"")]
    [InlineData("DELETE", "/history", 400, "to purge all keys")]
    [InlineData("DELETE", "/history?key=/app/pw", 400, "must be base64url")]
    [InlineData("DELETE", "/key/a/1?at=1", 400, "unknown query parameter")]
    [InlineData("GET", "/key/a/1?at=1", 404, "did not exist at revision 1")]
    [InlineData("GET", "/range?at=10m+ago", 412, "before times were recorded")]
    [InlineData("GET", "/diff?from=yesterdy", 400, "from must be a revision")]
    [InlineData("GET", "/history?cursor=AAAA", 400, "cursor is not valid")]
    public async Task Bad_request_changes_nothing(string verb, string target, int status, string text, string body = "")
    {
        var error = await (verb == "POST" ? _api.PostAsync(target, body) : _api.SendAsync(new(verb), target));

        Assert.Equal(status, (int)error.Status);
        Assert.Contains(text, error.Message, StringComparison.Ordinal);
        Assert.Empty(Member.Proposed);
    }

    private static PutCommand Put(string key) => new(Encoding.UTF8.GetBytes(key), "v"u8.ToArray());

    private async Task<string> PreviewAsync(string target) =>
        $"{target}&preview={(await PostAsync($"{target}&dry_run")).Json.GetProperty("preview")}";

    private async Task<string> KeysAsync() => string.Join(' ', (await _api.GetAsync("/range")).Json.GetProperty("kvs")
        .EnumerateArray().Select(static kv => kv.GetProperty("key")));

    private async Task<Answer> PostAsync(string target)
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, target);
        request.Headers.Add("Idempotency-Key", "id");
        using var response = await _api.Client.SendAsync(request);
        return await Answer.ReadAsync(response);
    }
}
