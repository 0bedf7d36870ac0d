using System.Buffers.Text;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Protocol.V1;
using Quorate.Server.Tests.Http;
using static Quorate.Server.Tests.Grpc.GrpcNode;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>Reads a value through each API. Each API has its own key, so that no read hits the cache.</summary>
internal static class ValueReaders
{
    public static readonly string[] Grpc =
    [
        "get", "in-process", "range", "large-range", "sorted", "stream", "txn", "compare", "leader", "observe",
        "transaction", "watch", "hash", "snapshot",
    ];

    public static readonly string[] Http =
    [
        "http-get", "http-range", "balsa", "gateway", "ui-keys", "ui-search", "ui-history", "changes", "range-at",
        "copy",
    ];

    public static readonly string[] Writes = ["put", "delete", "write-txn"];

    public static readonly string[] All = [.. Grpc, .. Http, .. Writes, "http-watch"];

    public static string KeyOf(string api) => $"{api}/1";

    public static string ValueOf(string api) => $"precious-{api}.";

    /// <summary>Returns the value, or a response that contains it, or the error with its code in front.</summary>
    public static async Task<string> ReadAsync(ColdCluster cluster, string api)
    {
        try
        {
            return await (Http.Contains(api) ? ReadHttpAsync(cluster, api)
                : api == "http-watch" ? WatchHttpAsync(cluster, api)
                : ReadGrpcAsync(cluster, api));
        }
        catch (RpcException error)
        {
            return $"{error.StatusCode}: {error.Status.Detail}";
        }
    }

    private static async Task<string> ReadGrpcAsync(ColdCluster cluster, string api)
    {
        var (kv, channel, key) = (cluster.Kv, cluster.Channel, Bytes(KeyOf(api)));
        var range = new RangeRequest { Key = Bytes($"{api}/"), RangeEnd = Bytes($"{api}0") };
        var (read, election) = (new RequestOp { RequestRange = range }, new LeaderRequest { Name = Bytes(api) });
        var write = new RequestOp { RequestPut = new() { Key = Bytes("other") } };
        var value = api switch
        {
            "get" => (await kv.RangeAsync(new() { Key = key })).Kvs[0].Value,
            "in-process" => (await new KV.KVClient(cluster.Node.Server.CallInvoker)
                .RangeAsync(new() { Key = key, Serializable = true })).Kvs[0].Value,
            "range" or "large-range" => (await kv.RangeAsync(range)).Kvs[0].Value,
            "sorted" => (await kv.RangeAsync(new(range) { SortTarget = RangeRequest.Types.SortTarget.Value }))
                .Kvs[0].Value,
            "stream" => (await FirstAsync(kv.RangeStream(range))).RangeResponse.Kvs[0].Value,
            "txn" => (await kv.TxnAsync(new() { Success = { read } })).Responses[0].ResponseRange.Kvs[0].Value,
            "write-txn" => (await kv.TxnAsync(new() { Success = { read, write } }))
                .Responses[0].ResponseRange.Kvs[0].Value,
            "compare" => await CompareAsync(kv, key, Bytes(ValueOf(api))),
            "put" => (await kv.PutAsync(new() { Key = key, Value = Bytes("new"), PrevKv = true })).PrevKv.Value,
            "delete" => (await kv.DeleteRangeAsync(new() { Key = key, PrevKv = true })).PrevKvs[0].Value,
            "leader" => (await new Election.ElectionClient(channel).LeaderAsync(election)).Kv.Value,
            "observe" => (await FirstAsync(new Election.ElectionClient(channel).Observe(election))).Kv.Value,
            "transaction" => await ReadAtBasisAsync(new(channel), key),
            "watch" => await WatchAsync(new(channel), key),
            "hash" => Bytes($"{await new Maintenance.MaintenanceClient(channel).HashKVAsync(new())}"),
            _ => await SaveAsync(new(channel)),
        };
        return Encoding.Latin1.GetString(value.Span);
    }

    private static async Task<string> ReadHttpAsync(ColdCluster cluster, string api)
    {
        var key = KeyOf(api);
        var answer = await (api switch
        {
            "http-get" => cluster.Node.GetAsync($"/key/{key}"),
            "http-range" => cluster.Node.GetAsync($"/range?prefix={api}/"),
            "changes" => cluster.Node.GetAsync($"/history/{key}"),
            "range-at" => cluster.Node.GetAsync($"/range?prefix={api}/&at=now"),
            "copy" => cluster.Node.PostAsync($"/copy?source={key}&destination=copied", ""),
            "balsa" => cluster.Node.GetAsync($"/get?key={key}"),
            "gateway" => cluster.Node.PostAsync("/v3/kv/range", $$"""{"key":"{{Bytes(key).ToBase64()}}"}"""),
            "ui-keys" => cluster.Node.GetAsync($"/ui/api/keys?prefix={Encode($"{api}/")}"),
            "ui-search" => cluster.Node.GetAsync($"/ui/api/keys/search?prefix={Encode(key)}&text=precious&values=true"),
            _ => cluster.Node.GetAsync($"/ui/api/keys/history?key={Encode(key)}"),
        });
        return $"{(int)answer.Status}: {answer.Text}";
    }

    private static string Encode(string text) => Base64Url.EncodeToString(Encoding.UTF8.GetBytes(text));

    private static async Task<string> WatchHttpAsync(ColdCluster cluster, string api)
    {
        var target = $"/watch?prefix={api}/&revision=1";
        using var events = new StreamReader(await cluster.Node.Client.GetStreamAsync(target));
        var line = await events.ReadLineAsync();
        while (line?.StartsWith("data:", StringComparison.Ordinal) == false)
        {
            line = await events.ReadLineAsync();
        }

        return line ?? "";
    }

    private static async Task<T> FirstAsync<T>(AsyncServerStreamingCall<T> call)
        where T : class
    {
        using (call)
        {
            Assert.True(await call.ResponseStream.MoveNext());
            return call.ResponseStream.Current;
        }
    }

    private static async Task<ByteString> CompareAsync(KV.KVClient kv, ByteString key, ByteString value)
    {
        var equal = new Compare { Key = key, Target = Compare.Types.CompareTarget.Value, Value = value };
        return (await kv.TxnAsync(new() { Compare = { equal } })).Succeeded ? value : ByteString.Empty;
    }

    private static async Task<ByteString> ReadAtBasisAsync(
        Transactions.TransactionsClient client, ByteString key)
    {
        var basis = (await client.BeginAsync(new())).Basis;
        return (await client.ReadAsync(new() { Basis = basis, Span = new() { Key = key } })).Kvs[0].Value;
    }

    private static async Task<ByteString> WatchAsync(Watch.WatchClient client, ByteString key)
    {
        using var call = client.Watch();
        await call.RequestStream.WriteAsync(new() { CreateRequest = new() { Key = key, StartRevision = 1 } });
        Assert.True(await call.ResponseStream.MoveNext() && call.ResponseStream.Current.Created);
        Assert.True(await call.ResponseStream.MoveNext());
        Assert.False(call.ResponseStream.Current.Canceled);
        return call.ResponseStream.Current.Events[0].Kv.Value;
    }

    private static async Task<ByteString> SaveAsync(Maintenance.MaintenanceClient client)
    {
        using var call = client.Snapshot(new());
        using var file = new MemoryStream();
        await foreach (var piece in call.ResponseStream.ReadAllAsync())
        {
            piece.Blob.WriteTo(file);
        }

        return ByteString.CopyFrom(file.ToArray());
    }
}
