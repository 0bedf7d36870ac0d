using Grpc.Core;
using Quorate.Protocol;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>A value that cannot be read fails the requests that need it, and no others.</summary>
public sealed class UnreadableValueTests(ColdCluster.OfOne cluster) : IClassFixture<ColdCluster.OfOne>
{
    private const string GrpcError = "quorate: this member cannot read a stored value";

    public static TheoryData<string> Reads => [.. ValueReaders.All.Except(ValueReaders.Writes)];

    public static TheoryData<string> Writes => [.. ValueReaders.Writes];

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task Reading_a_damaged_value_returns_a_retryable_error(string api)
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
    public async Task Write_is_reported_as_applied_even_if_a_value_in_its_response_is_damaged(string api)
    {
        var probe = new RangeRequest { Key = Bytes("warm") };
        var before = (await cluster.Kv.RangeAsync(probe)).Header.Revision;
        cluster.Flip(ValueReaders.ValueOf(api));

        var text = await ValueReaders.ReadAsync(cluster, api);

        Assert.StartsWith("Internal: the write was applied", text);
        Assert.Equal(before + 1, (await cluster.Kv.RangeAsync(probe)).Header.Revision);
    }

    [Fact]
    public async Task Damaged_value_can_be_compared_for_equality_but_fails_writes_that_must_read_it()
    {
        var (key, value) = (Bytes("page/07"), Bytes("page-7.".PadRight(4096)));
        var equal = new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = value };
        var less = new Compare(equal) { Result = Compare.Types.CompareResult.Less };
        var put = new RequestOp { RequestPut = new() { Key = Bytes("swapped") } };
        cluster.Flip("page-7.");

        var swap = await cluster.Kv.TxnAsync(new() { Compare = { equal }, Success = { put } });
        RpcException[] errors =
        [
            await Assert.ThrowsAsync<RpcException>(
                () => cluster.Kv.TxnAsync(new() { Compare = { less }, Success = { put } }).ResponseAsync),
            await Assert.ThrowsAsync<RpcException>(
                () => cluster.Kv.PutAsync(new() { Key = key, IgnoreValue = true }).ResponseAsync),
        ];

        Assert.True(swap.Succeeded);
        Assert.All(errors, static error => Assert.Equal(GrpcError, error.Status.Detail));
        Assert.All(errors, static error => Assert.Equal(
            "code=unreadable outcome=not_done retryable=true", error.Trailers.GetValue("quorate-error")));
        Assert.Equal(swap.Header.Revision + 1, (await cluster.Kv.PutAsync(new() { Key = key })).Header.Revision);
    }
}
