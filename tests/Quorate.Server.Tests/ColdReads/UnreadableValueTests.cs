using System.Net;
using Quorate.Protocol;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>A value that cannot be read fails the requests that need it, and no others.</summary>
[Collection("real nodes")]
public sealed class UnreadableValueTests(ColdCluster.OfOne cluster) : IClassFixture<ColdCluster.OfOne>
{
    private const string GrpcError = "quorate: this member cannot read a stored value";

    public static TheoryData<string> Reads => [.. ValueReaders.All.Except(ValueReaders.Writes)];

    public static TheoryData<string> Writes => [.. ValueReaders.Writes];

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task Damaged_value_is_an_error_that_clients_retry(string api)
    {
        cluster.Flip(ValueReaders.ValueOf(api));

        var text = await ValueReaders.ReadAsync(cluster, api);

        Assert.Matches(
            ValueReaders.Grpc.Contains(api) ? $"^Unavailable: {GrpcError}$"
            : api == "gateway" ? $"^503: .*{GrpcError}"
            : "^(503|data): {\"code\":\"unreadable\".*damaged.*\"retryable\":true",
            text);
        Assert.DoesNotMatch(@"\.seg|recious", text);
        Assert.Equal(Bytes("resident"), (await cluster.Kv.RangeAsync(new() { Key = Bytes("warm") })).Kvs[0].Value);
    }

    [Theory]
    [MemberData(nameof(Writes))]
    public async Task Write_whose_response_is_unreadable_is_reported_as_applied(string api)
    {
        var probe = new RangeRequest { Key = Bytes("warm") };
        var before = (await cluster.Kv.RangeAsync(probe)).Header.Revision;
        cluster.Flip(ValueReaders.ValueOf(api));

        var text = await ValueReaders.ReadAsync(cluster, api);

        Assert.StartsWith("Internal: the write was applied", text);
        Assert.Equal(before + 1, (await cluster.Kv.RangeAsync(probe)).Header.Revision);
    }

    [Fact]
    public async Task Disk_error_is_logged_and_a_retry_succeeds()
    {
        cluster.Disk.Fails = true;
        var failed = await cluster.Node.GetAsync("/key/cold");
        cluster.Disk.Fails = false;

        Assert.Equal(HttpStatusCode.ServiceUnavailable, failed.Status);
        Assert.DoesNotContain(".seg", failed.Text);
        Assert.Contains(cluster.Log.Lines, static line => line.Contains("could not be read") && line.Contains(".seg"));
        Assert.Equal("""{"cold":"on disk"}""", (await cluster.Node.GetAsync("/key/cold")).Text.Trim());
    }

    [Fact]
    public async Task Range_that_is_cut_short_resumes_at_the_damaged_key()
    {
        // In the middle of the second piece. The flipped bit is in the padding, so the value can be found again.
        cluster.Flip("page-20.", skip: 100);
        var first = await cluster.Node.GetAsync("/range?prefix=page/");
        cluster.Flip("page-20.", skip: 100);

        var rest = await cluster.Node.GetAsync($"/range?prefix=page/&cursor={first.Json.GetProperty("cursor")}");

        Assert.Equal("unreadable", first.Json.GetProperty("error").GetProperty("code").GetString());
        Assert.Equal(
            Enumerable.Range(0, ColdCluster.PageKeys).Select(static at => $"page/{at:D2}"),
            KeysOf(first).Concat(KeysOf(rest)));

        static IEnumerable<string> KeysOf(Answer page) =>
            page.Json.GetProperty("kvs").EnumerateArray().Select(static kv => $"{kv.GetProperty("key")}");
    }
}
