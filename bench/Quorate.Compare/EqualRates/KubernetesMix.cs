using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;
using static Quorate.Protocol.Compare.Types;

namespace Quorate.Compare;

/// <summary>
/// Requests like those of Kubernetes, from one client per member. A request's number determines its kind, key and
/// member, so all contenders get the same sequence.
/// </summary>
internal sealed class KubernetesMix(Side side) : IDisposable
{
    public const string Description =
        "The store has 10,000 keys of 2 KiB. Of 50 requests, 30 are linearizable gets, 15 Txns compare a key's "
        + "mod revision and put it, 4 grant a lease that expires after 10 s, and 1 lists 100 keys. Each member has one "
        + "client, which also watches all keys.";

    private const int Keys = 10_000;
    private const int ListedKeys = 100;
    private const int ValueBytes = 2048;
    private const int LeaseSeconds = 10;

    // A prime, so that consecutive requests are spread over the kinds and over the keys.
    private const long Stride = 7919;

    private static readonly string[] Kinds =
        [.. Enumerable.Repeat("get", 30), .. Enumerable.Repeat("txn", 15), .. Enumerable.Repeat("lease", 4), "list"];

    private readonly GrpcChannel[] _channels = [.. side.Cluster.Nodes.Select(node => side.Cluster.OpenChannel(node))];
    private readonly long[] _modRevisions = new long[Keys];
    private long _updates;

    /// <summary>The number of events that the watches must have received once they have caught up.</summary>
    public long EventsExpected => Volatile.Read(ref _updates) * _channels.Length;

    public long Revision => _modRevisions.Max();

    private static CallOptions Limit => new(deadline: DateTime.UtcNow + Side.Patience);

    public static string KindOf(long number) => Kinds[number * Stride % Kinds.Length];

    public async Task FillAsync(int inFlight)
    {
        var options = new ParallelOptions { MaxDegreeOfParallelism = inFlight };
        await Parallel.ForAsync(0, Keys, options, async (key, _) => await UpdateAsync(new(_channels[0]), key, 0));
        _updates = 0;
    }

    /// <summary>Sends a request. A write stores the timestamp at which it was due, for the watches.</summary>
    public Task SendAsync(long number, long dueAt)
    {
        var channel = _channels[number % _channels.Length];
        var kv = new KV.KVClient(channel);

        // The shift after each pass over the keys gives a key another kind of request.
        var key = (int)((number + (number / Keys)) * Stride % Keys);
        var first = key - (key % ListedKeys);
        return KindOf(number) switch
        {
            "get" => kv.RangeAsync(new() { Key = KeyOf(key) }, Limit).ResponseAsync,
            "txn" => UpdateAsync(kv, key, dueAt),
            "lease" => new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = LeaseSeconds }, Limit)
                .ResponseAsync,
            _ => kv.RangeAsync(new() { Key = KeyOf(first), RangeEnd = KeyOf(first + ListedKeys) }, Limit).ResponseAsync,
        };
    }

    public Task CompactAsync(long revision) =>
        new KV.KVClient(_channels[0]).CompactAsync(new() { Revision = revision }, Limit).ResponseAsync;

    /// <summary>Watches at every member, and reports for each event when its write was due.</summary>
    public Task WatchAsync(Action<long> onEvent, CancellationToken stop)
    {
        var create = new WatchCreateRequest { Key = KeyOf(0), RangeEnd = KeyOf(Keys), StartRevision = Revision + 1 };
        return Task.WhenAll(_channels.Select(async channel =>
        {
            using var watch = new Watch.WatchClient(channel).Watch(cancellationToken: stop);
            await watch.RequestStream.WriteAsync(new() { CreateRequest = create }, stop);
            await foreach (var response in watch.ResponseStream.ReadAllAsync(stop))
            {
                foreach (var change in response.Events)
                {
                    onEvent(BinaryPrimitives.ReadInt64LittleEndian(change.Kv.Value.Span));
                }
            }
        }));
    }

    public void Dispose() => Array.ForEach(_channels, static channel => channel.Dispose());

    private static ByteString KeyOf(int key) => ByteString.CopyFromUtf8($"/registry/{key:D6}");

    private async Task UpdateAsync(KV.KVClient kv, int key, long dueAt)
    {
        var value = new byte[ValueBytes];
        Random.Shared.NextBytes(value);
        BinaryPrimitives.WriteInt64LittleEndian(value, dueAt);
        var name = KeyOf(key);
        var known = _modRevisions[key];
        var txn = new TxnRequest
        {
            Compare = { new Protocol.Compare { Key = name, Target = CompareTarget.Mod, ModRevision = known } },
            Success = { new RequestOp { RequestPut = new() { Key = name, Value = ByteString.CopyFrom(value) } } },
            Failure = { new RequestOp { RequestRange = new() { Key = name } } },
        };
        var response = await kv.TxnAsync(txn, Limit);
        if (response.Succeeded)
        {
            _modRevisions[key] = response.Header.Revision;
            Interlocked.Increment(ref _updates);
        }
    }
}
