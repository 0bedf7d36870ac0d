using System.Net;
using System.Runtime.CompilerServices;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Services;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Grpc;

/// <summary>
/// Tests that expensive reads do not delay other requests. No other test may run in parallel, because these tests
/// occupy the read threads that the whole process shares.
/// </summary>
[Collection(nameof(RunsAlone))]
public sealed class ExpensiveReadTests(GrpcNode node) : IClassFixture<GrpcNode>
{
    private const int Keys = 640;

    [Fact]
    public async Task Lease_renewals_health_probes_and_small_reads_do_not_wait_for_expensive_reads()
    {
        foreach (var some in Enumerable.Range(0, Keys).Chunk(128))
        {
            var puts = some.Select(static at => new RequestOp { RequestPut = new() { Key = Bytes($"k{at:D3}") } });
            await node.Kv.TxnAsync(new TxnRequest { Success = { puts } });
        }

        var lease = await node.Lease.LeaseGrantAsync(new LeaseGrantRequest { TTL = 1000 });
        var all = new RangeRequest { Key = Bytes("k"), RangeEnd = Bytes("l") };
        var read = new RequestOp { RequestRange = all };
        var write = new RequestOp { RequestPut = new() { Key = all.RangeEnd } };
        var busy = new TaskCompletionSource();
        for (var i = 0; i < Environment.ProcessorCount; i++)
        {
            ThreadScheduler.Reads.Queue(busy.Task.Wait);
        }

        var range = node.Kv.RangeAsync(all).ResponseAsync;
        Task[] expensive =
        [
            range, node.Kv.TxnAsync(new TxnRequest { Success = { read } }).ResponseAsync,
            node.Kv.TxnAsync(new TxnRequest { Success = { write, read } }).ResponseAsync,
            node.Node.GetAsync("/range?prefix=k"),
            node.Node.PostAsync("/v3/kv/range", """{"key":"aw==","range_end":"bA=="}"""),
        ];
        try
        {
            using var renewals = node.Lease.LeaseKeepAlive();
            for (var round = 0; round < 20; round++)
            {
                await renewals.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.ID });
                Assert.True(await renewals.ResponseStream.MoveNext());
                Assert.Equal(HttpStatusCode.OK, (await node.Node.GetAsync("/health")).Status);
                Assert.Equal(100, (await node.Kv.RangeAsync(new() { Key = all.Key, RangeEnd = Bytes("k1") })).Count);
            }

            Assert.All(expensive, static call => Assert.False(call.IsCompleted));
        }
        finally
        {
            busy.SetResult();
        }

        await Task.WhenAll(expensive);
        Assert.Equal(Keys, (await range).Kvs.Count);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Expensive_range_pauses_for_a_lease_renewal(bool overHttp)
    {
        foreach (var some in Enumerable.Range(0, Keys).Chunk(128))
        {
            var puts = some.Select(static at => new RequestOp { RequestPut = new() { Key = Bytes($"p{at:D99}") } });
            await node.Kv.TxnAsync(new TxnRequest { Success = { puts } });
        }

        NextPauseAt(ReadPacing.Renewals) = 0;
        ReadPacing.Renewals.Enter();
        try
        {
            await (overHttp
                ? (Task)node.Node.GetAsync("/range?prefix=p")
                : node.Kv.RangeAsync(new() { Key = Bytes("p"), RangeEnd = Bytes("q") }).ResponseAsync);
        }
        finally
        {
            ReadPacing.Renewals.Exit();
        }

        Assert.NotEqual(0, NextPauseAt(ReadPacing.Renewals));
    }

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_nextPauseAt")]
    private static extern ref long NextPauseAt(PriorityGate gate);
}
