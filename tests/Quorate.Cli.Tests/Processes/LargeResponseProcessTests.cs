using System.Runtime.Versioning;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Cli.Tests.Processes;

/// <summary>Sends a real node small transaction requests whose responses would not fit in its heap.</summary>
[UnsupportedOSPlatform("windows")]
[Trait("Tier", "System")]
public sealed class LargeResponseProcessTests
{
    private static readonly ByteString Big = ByteString.CopyFromUtf8("big");
    private static readonly RequestOp Read = new() { RequestRange = new RangeRequest { Key = Big } };

    [FactNeeding(Needs.Unix)]
    public async Task Txn_that_reads_more_than_the_heap_gets_an_error_and_the_node_keeps_serving()
    {
        var port = Ports.Take();

        // The heap limit is hexadecimal (384 MiB). With a 0x prefix, the native executable would ignore it.
        using var node = QuorateProcess.StartWith(
            [("DOTNET_GCHeapHardLimit", "18000000")],
            "serve", "--in-memory", $"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}",
            $"--listen-client-urls=http://127.0.0.1:{port}");
        node.AwaitLine("ready to serve client requests");
        using var channel = GrpcChannel.ForAddress(
            $"http://127.0.0.1:{port}", new GrpcChannelOptions { MaxReceiveMessageSize = null });
        var kv = new KV.KVClient(channel);
        await kv.PutAsync(new PutRequest { Key = Big, Value = ByteString.CopyFrom(new byte[1_000_000]) });
        var marker = ByteString.CopyFromUtf8("marker");
        var writing = Reads(32);
        writing.Success.Add(new RequestOp { RequestPut = new PutRequest { Key = marker } });
        writing.Success.Add(Enumerable.Repeat(new RequestOp { RequestTxn = Reads(32) }, 15));

        var applied = await Assert.ThrowsAsync<RpcException>(async () => await kv.TxnAsync(writing));
        var readOnly = await Assert.ThrowsAsync<RpcException>(async () => await kv.TxnAsync(Reads(128)));
        var fitting = await kv.TxnAsync(new TxnRequest { Success = { new RequestOp { RequestTxn = Reads(8) } } });

        Assert.Equal(
            (StatusCode.ResourceExhausted, "quorate: write applied, but its response exceeds the memory budget"),
            (applied.StatusCode, applied.Status.Detail));
        Assert.Equal(1, (await kv.RangeAsync(new RangeRequest { Key = marker })).Count);
        Assert.Equal(
            (StatusCode.ResourceExhausted, "quorate: memory budget exceeded"),
            (readOnly.StatusCode, readOnly.Status.Detail));
        Assert.Equal(
            8_000_000, fitting.Responses[0].ResponseTxn.Responses.Sum(read => read.ResponseRange.Kvs[0].Value.Length));
    }

    private static TxnRequest Reads(int count) => new() { Success = { Enumerable.Repeat(Read, count) } };
}
