using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Tests.ColdReads;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.Nodes;

/// <summary>A violated invariant of either type stops the node, whichever API or thread runs into it.</summary>
public sealed class InvariantTests
{
    private static readonly TimeSpan Hang = TimeSpan.FromMinutes(1);

    public static TheoryData<string> Apis =>
        ["inline-get", "inline-put", "txn", "in-process", "watch", "gateway", "http-get", "http-put", "http-watch"];

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Violation_in_a_request_stops_the_node(string api)
    {
        foreach (var violation in (Exception[])[new InvariantViolationException("a"), new StoreInvariantException("b")])
        {
            await using var node = await FailRequestAsync(api, violation);

            Assert.Same(violation, node.Faults.Distinct().Single());
        }
    }

    [Theory]
    [MemberData(nameof(Apis))]
    public async Task Read_beyond_the_users_permissions_fails_only_its_request(string api)
    {
        await using var node = await FailRequestAsync(api, new OutOfScopeException());

        Assert.Empty(node.Faults);
        Assert.False(node.Services.Supervisor.Failed.IsCompleted);
    }

    [Theory]
    [InlineData("get")]
    [InlineData("large-range")]
    [InlineData("http-range")]
    [InlineData("watch")]
    [InlineData("snapshot")]
    [InlineData("scheduled backup")]
    public async Task Violation_on_a_thread_that_reads_the_disk_stops_the_node(string api)
    {
        var violation = new StoreInvariantException("a test broke it");
        var cluster = new ColdCluster.OfOne();
        var node = cluster.Node;
        node.ExpectsFatalError = true;
        if (api == "scheduled backup")
        {
            node.Backup = new() { Directory = Path.Combine(node.Root, "backups"), Interval = TimeSpan.FromSeconds(1) };
        }

        try
        {
            await cluster.InitializeAsync();
            cluster.Disk.Fault = violation;
            if (ValueReaders.All.Contains(api))
            {
                await Xunit.Record.ExceptionAsync(() => ValueReaders.ReadAsync(cluster, api));
            }

            var cause = await Xunit.Record.ExceptionAsync(() => node.Server.Stopped.WaitAsync(Hang));
            Assert.Same(violation, cause?.GetBaseException());
        }
        finally
        {
            await cluster.DisposeAsync();
        }
    }

    [Fact]
    public async Task Wrapped_violation_in_background_work_stops_the_node()
    {
        using var supervisor = new Supervisor(new TestLog().CreateLogger(), TimeProvider.System);
        var violation = new StoreInvariantException("a test broke it");

        supervisor.Report("upload", new AggregateException(new IOException(), new IOException("wrapper", violation)));

        Assert.True(supervisor.Failed.IsFaulted);
        Assert.Same(violation, await Assert.ThrowsAsync<StoreInvariantException>(() => supervisor.Failed));
    }

    // Sends a request that fails, because reading and writing the store throws.
    private static async Task<ApiUnderTest> FailRequestAsync(string api, Exception fault)
    {
        var node = await ApiUnderTest.StartAsync();
        node.Member.ViewOpened = () => throw fault;
        node.Member.Propose = () => throw fault;
        using var channel = GrpcChannel.ForAddress(node.Url);
        var kv = new KV.KVClient(api == "in-process" ? node.Grpc.InProcess : channel.CreateCallInvoker());
        var key = Bytes("a");
        await (api switch
        {
            "inline-get" or "in-process" => RefusalOfAsync(kv.RangeAsync(new() { Key = key })),
            "inline-put" => RefusalOfAsync(kv.PutAsync(new() { Key = key })),
            "txn" => RefusalOfAsync(kv.TxnAsync(new() { Compare = { new Compare { Key = key } } })),
            "watch" => Assert.ThrowsAsync<RpcException>(() => WatchAsync(channel)),
            "gateway" => AssertFailsAsync(node.PostAsync("/v3/kv/range", """{"key":"YQ=="}""")),
            "http-get" => AssertFailsAsync(node.GetAsync("/key/a")),
            "http-put" => AssertFailsAsync(node.PostAsync("/key", """{"a":"1"}""")),
            _ => AssertFailsAsync(node.GetAsync("/watch?prefix=a")),
        });
        return node;
    }

    private static async Task AssertFailsAsync(Task<Answer> request) => Assert.Equal(500, (int)(await request).Status);

    private static async Task WatchAsync(GrpcChannel channel)
    {
        using var call = new Watch.WatchClient(channel).Watch(deadline: DateTime.UtcNow + Hang);
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = Bytes("a") } });
        await call.ResponseStream.MoveNext();
    }
}
