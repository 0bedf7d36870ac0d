using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>Tests the <c>Transactions</c> gRPC service on a real node.</summary>
public sealed class TransactionServiceTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private readonly Transactions.TransactionsClient _client = new(node.Channel);

    [Fact]
    public async Task Conflicting_commit_fails_and_is_recorded_with_the_labels_of_both_transactions()
    {
        var read = (await _client.BeginAsync(new BeginRequest())).Basis.Revision;
        var check = new CheckRequest { BaseRevision = read, Reads = { Prefix("skew") } };
        Assert.Equal(Verdict.Ok, (await _client.CheckAsync(check)).Verdict);

        var won = await CommitAsync("first");
        var lost = await CommitAsync("second");

        var conflict = new Conflict
        {
            Span = Prefix("skew"),
            Key = Bytes("skew/first"),
            BaseRevision = read,
            Revision = won.Revision,
            Label = "second",
            WinnerLabel = "first",
        };
        Assert.Equal((Verdict.Ok, Verdict.Conflict, conflict), (won.Verdict, lost.Verdict, lost.Conflict));
        Assert.Equal(Verdict.Conflict, (await _client.CheckAsync(check)).Verdict);
        var seen = await _client.ConflictsAsync(new ConflictsRequest());
        Assert.Equal(conflict, seen.Recent[0]);
        Assert.Contains(new PrefixCount { Prefix = Bytes("skew/"), Conflicts = 1 }, seen.Prefixes);

        AsyncUnaryCall<CommitResponse> CommitAsync(string label) => _client.CommitAsync(new CommitRequest
        {
            BaseRevision = read,
            Reads = { Prefix("skew") },
            Label = label,
            Puts = { new Write { Key = Bytes($"skew/{label}") } },
        });
    }

    [Fact]
    public async Task Reads_see_the_transaction_snapshot_and_stop_at_the_key_limit_or_one_mebibyte()
    {
        foreach (var key in "abc")
        {
            await node.PutAsync($"page/{key}", new string(key, 600_000));
        }

        var read = new ReadRequest { Basis = (await _client.BeginAsync(new())).Basis, Span = Prefix("page") };
        await node.PutAsync("page/d", "later");

        Assert.Equal(("ab", true), await ReadAsync(read));
        Assert.Equal(("abc", false), await ReadAsync(new(read) { KeysOnly = true }));
        Assert.Equal(("c", true), await ReadAsync(new(read) { Reverse = true, Limit = 1 }));
    }

    [Fact]
    public async Task Put_to_a_key_reserved_by_a_transaction_waits_until_the_reservation_expires()
    {
        await _client.ReserveAsync(new ReserveRequest { TransactionId = 5, Spans = { Prefix("hot") }, TtlMs = 200 });

        await node.PutAsync("hot/a", "1");

        Assert.Empty((await _client.DescribeAsync(new DescribeRequest())).Claims);
    }

    [Fact]
    public async Task Pinned_revision_is_listed_and_blocks_compaction_until_it_is_released()
    {
        var pinned = (await _client.PinAsync(new PinRequest { TransactionId = 6, Label = "backup" })).Revision;
        var compaction = new CompactionRequest { Revision = await node.PutAsync("pin/a", "1") };

        Assert.Equal("backup", Assert.Single((await _client.DescribeAsync(new DescribeRequest())).Claims).Label);
        Assert.Equal(
            (StatusCode.FailedPrecondition, "quorate: revision pinned"),
            await RefusalOfAsync(node.Kv.CompactAsync(compaction)));
        await _client.ReleaseAsync(new ReleaseRequest { TransactionId = 6 });
        await node.Kv.CompactAsync(compaction);
        var late = await _client.CommitAsync(new CommitRequest { BaseRevision = pinned, Reads = { Prefix("x") } });
        Assert.Equal(Verdict.BaseCompacted, late.Verdict);
    }

    [Fact]
    public async Task Commit_at_the_size_limit_is_applied_once_and_one_byte_more_is_rejected()
    {
        var limits = (await _client.BeginAsync(new BeginRequest())).Limits;
        var value = ByteString.CopyFrom(new byte[limits.CommitBytes - limits.ItemBytes - 1]);
        var commit = new CommitRequest
        {
            Puts = { new Write { Key = Bytes("k"), Value = value } },
            Label = new string('l', (int)limits.LabelBytes),
            RequestId = Bytes("large"),
        };

        Assert.False((await _client.CommitAsync(commit)).Replayed);
        commit.FirstTriedAfter = 1;
        Assert.True((await _client.CommitAsync(commit)).Replayed);
        commit.Puts[0].Key = Bytes("kk");
        Assert.Equal("etcdserver: request is too large", (await RefusalOfAsync(_client.CommitAsync(commit))).Text);
    }

    [Fact]
    public async Task Invalid_requests_are_rejected()
    {
        var refusals = await Task.WhenAll(
            RefusalOfAsync(_client.BeginAsync(new() { Isolation = (Isolation)9 })),
            RefusalOfAsync(_client.ReadAsync(new())),
            RefusalOfAsync(_client.ReadAsync(new() { Span = Prefix("a") })),
            RefusalOfAsync(_client.CommitAsync(new() { Reads = { Prefix("a") } })),
            RefusalOfAsync(_client.CommitAsync(new() { Adjusts = { new Adjust() } })),
            RefusalOfAsync(_client.CheckAsync(new() { Label = new string('l', 70_000) })),
            RefusalOfAsync(_client.ReserveAsync(new() { TransactionId = 1 })),
            RefusalOfAsync(_client.ReserveAsync(new() { TransactionId = 1, Spans = { Prefix("a") }, TtlMs = 2001 })),
            RefusalOfAsync(_client.PinAsync(new())),
            RefusalOfAsync(_client.PinAsync(new() { TransactionId = 1, Revision = -1 })));

        Assert.All(refusals, refusal => Assert.Equal(StatusCode.InvalidArgument, refusal.Code));
    }

    private static KeySpan Prefix(string name) => new() { Key = Bytes($"{name}/"), RangeEnd = Bytes($"{name}0") };

    private async Task<(string Keys, bool More)> ReadAsync(ReadRequest request)
    {
        var page = await _client.ReadAsync(request);
        return (string.Concat(page.Kvs.Select(kv => kv.Key.ToStringUtf8()[^1])), page.More);
    }
}
