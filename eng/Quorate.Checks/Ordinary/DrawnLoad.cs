using System.Net;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// The writes and the backup of a <see cref="DrawnCase"/>. Every failure is recorded. A rejected write is then sent
/// again, so that all builds store the same data.
/// </summary>
internal sealed class DrawnLoad(Cluster cluster, DrawnCase drawn, Timeline timeline)
{
    private const int PutsPerTxn = 128, TxnWriters = 4, SmallWriters = 64, ErrorsMax = 20;

    // What a key takes in memory and in the store, apart from its own bytes.
    private const int MemoryBytesPerKey = 110, StoredBytesPerKey = 80;

    // This bounds the time of a run, and leaves most of the smallest disk for history.
    private const long StoredBytesMax = 64 << 20;

    // One transaction of small keys goes with this much of a burst, so their number does not depend on a build's speed.
    private const long BurstBytesPerTxn = 512 << 10;

    // From this limit on, one connection has space for all bodies of a wide burst.
    private const int WideBurstMemoryMiB = 256;

    private const string LargePut = "large put";

    // The load gives up once all writes have been rejected for as long as the limit.
    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(100), RetryLimit = TimeSpan.FromSeconds(15);

    private int _keys;
    private long _firstKey;
    private int _errors;
    private int _rejected;
    private long _burstBytesLeft;
    private double _lastSuccess;

    /// <summary>Whether the member aborted the backup to free memory.</summary>
    public bool WasBackupAborted { get; private set; }

    /// <summary>The writes that were rejected at least once.</summary>
    public int Rejected => Volatile.Read(ref _rejected);

    /// <summary>Whether the work was cut short. After a member has died, each request can take a timeout.</summary>
    public bool HasGivenUp => Volatile.Read(ref _errors) >= ErrorsMax;

    /// <summary>Creates the keys, which take their share of a memory threshold.</summary>
    public Task FillAsync(long thresholdBytes)
    {
        _keys = (int)Math.Min(
            thresholdBytes / 100 * drawn.KeysPercent / (drawn.KeyBytes + MemoryBytesPerKey),
            StoredBytesMax / (drawn.KeyBytes + drawn.ValueBytes + StoredBytesPerKey));
        return CreateKeysAsync();
    }

    /// <summary>Deletes all those keys and creates others, as often as the case says.</summary>
    public async Task ReloadAsync()
    {
        using var channel = cluster.OpenChannel(cluster.Nodes[0]);
        for (var round = 0; round < drawn.Reloads && !HasGivenUp; round++)
        {
            var all = new DeleteRangeRequest { Key = KeyOf(0), RangeEnd = KeyOf(_keys) };
            await WriteAsync("delete", () => new KV.KVClient(channel).DeleteRangeAsync(all).ResponseAsync);
            _firstKey += _keys;
            await CreateKeysAsync();
        }
    }

    /// <summary>Overwrites random keys with puts that have an idempotency key.</summary>
    public async Task UseRequestIdsAsync()
    {
        using var http = new HttpClient();
        var value = new byte[drawn.ValueBytes];
        var options = new ParallelOptions { MaxDegreeOfParallelism = SmallWriters };
        var ids = Enumerable.Range(0, drawn.RequestIds).TakeWhile(_ => !HasGivenUp);
        await Parallel.ForEachAsync(ids, options, (id, _) => new(WriteAsync("put with an id", () => SendAsync(id))));

        async Task SendAsync(int id)
        {
            var url = $"{cluster.Nodes[id % cluster.Nodes.Count].Url}/key/{ScatteredKey(id).ToStringUtf8()}";
            using var put = new HttpRequestMessage(HttpMethod.Put, url) { Content = new ByteArrayContent(value) };
            put.Headers.Add("Idempotency-Key", $"{id}");
            using var response = await http.SendAsync(put);
            response.EnsureSuccessStatusCode();
        }
    }

    /// <summary>Writes large values as fast as the members accept them, beside overwrites of the small keys.</summary>
    public async Task BurstAsync(IReadOnlyList<ClusterNode> members, BackupPace backup)
    {
        var bytes = (long)drawn.BurstMiB << 20;
        _burstBytesLeft = bytes;
        var value = ByteString.CopyFrom(new byte[drawn.BurstValueBytes]);
        using var shared = drawn.SharesConnection ? cluster.OpenChannel(members[0]) : null;
        var burst = Task.WhenAll(Enumerable.Range(0, drawn.BurstWriters).Select(async writer =>
        {
            using var own = shared is null ? cluster.OpenChannel(members[writer % members.Count]) : null;
            var kv = new KV.KVClient(shared ?? own);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"burst/{writer}"), Value = value };
            while (Interlocked.Add(ref _burstBytesLeft, -value.Length) >= 0 && !HasGivenUp)
            {
                await WriteAsync(LargePut, () => kv.PutAsync(put).ResponseAsync);
            }
        }));
        var overwrites = OverwriteAsync(members[^1], bytes);

        // By then the backup's view has the most values that await a checkpoint.
        await UntilLeftAsync(bytes / 4 * 3);
        if (backup != BackupPace.None)
        {
            var start = timeline.Now;
            var failure = await TryAsync(BackUpAsync(members[0], backup == BackupPace.Stalled ? burst : null));
            Record("backup", start, failure);
        }

        await Task.WhenAll(burst, overwrites);
    }

    private async Task CreateKeysAsync()
    {
        using var channel = cluster.OpenChannel(cluster.Nodes[0]);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, _keys).Chunk(PutsPerTxn).TakeWhile(_ => !HasGivenUp),
            new ParallelOptions { MaxDegreeOfParallelism = TxnWriters },
            (numbers, _) => new(PutAllAsync(channel, numbers.Select(number => KeyOf(number)))));
    }

    private Task UntilLeftAsync(long burstBytes) =>
        Workloads.UntilAsync(() => HasGivenUp || Interlocked.Read(ref _burstBytesLeft) <= burstBytes, default);

    private async Task OverwriteAsync(ClusterNode member, long burstBytes)
    {
        using var channel = cluster.OpenChannel(member);
        for (var txn = 0; txn < burstBytes / BurstBytesPerTxn && !HasGivenUp; txn++)
        {
            await UntilLeftAsync(burstBytes - (txn * BurstBytesPerTxn));
            await PutAllAsync(channel, Enumerable.Range(txn * PutsPerTxn, PutsPerTxn).Select(ScatteredKey).Distinct());
        }
    }

    private Task PutAllAsync(ChannelBase channel, IEnumerable<ByteString> keys)
    {
        var value = ByteString.CopyFrom(new byte[drawn.ValueBytes]);
        var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = key, Value = value } });
        var txn = new TxnRequest { Success = { puts } };
        return WriteAsync("transaction", () => new KV.KVClient(channel).TxnAsync(txn).ResponseAsync);
    }

    private async Task BackUpAsync(ClusterNode member, Task? stallsUntil)
    {
        using var channel = cluster.OpenChannel(member);
        using var call = new Maintenance.MaintenanceClient(channel).Snapshot(new());
        using var digest = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var last = ByteString.Empty;
        try
        {
            await foreach (var piece in call.ResponseStream.ReadAllAsync())
            {
                digest.AppendData(last.Span);
                last = piece.Blob;
                await (stallsUntil ?? Task.CompletedTask);
            }

            timeline.Require(last.Span.SequenceEqual(digest.GetHashAndReset()), "The backup's checksum is wrong.");
        }
        catch (RpcException e) when (stallsUntil is not null && e.StatusCode == StatusCode.ResourceExhausted)
        {
            WasBackupAborted = true;
        }
    }

    private ByteString KeyOf(long number) =>
        ByteString.CopyFromUtf8($"{_firstKey + number:D8}".PadRight(drawn.KeyBytes, 'k'));

    // A prime stride visits the keys out of order.
    private ByteString ScatteredKey(int turn) => KeyOf(turn * 7919L % _keys);

    private async Task WriteAsync(string what, Func<Task> send)
    {
        var start = timeline.Now;
        var failure = await TryAsync(send());
        Record(what, start, IsBeyondConnectionShare(what, failure) ? null : failure);
        if (IsRejection(failure))
        {
            Interlocked.Increment(ref _rejected);
        }

        while (IsRejection(failure) && !HasGivenUp)
        {
            if (timeline.Now - Math.Max(start, Volatile.Read(ref _lastSuccess)) > RetryLimit.TotalSeconds)
            {
                Interlocked.Add(ref _errors, ErrorsMax);
                return;
            }

            await Task.Delay(RetryPause);
            failure = await TryAsync(send());
        }

        if (failure is null)
        {
            Volatile.Write(ref _lastSuccess, timeline.Now);
        }
        else
        {
            Interlocked.Increment(ref _errors);
        }
    }

    private void Record(string what, double start, Exception? failure)
    {
        var error = failure is null ? null : $"{what}: {(failure as RpcException)?.Status.Detail ?? failure.Message}";
        timeline.Calls.Enqueue(new(what, start, timeline.Now - start, error));
    }

    // The .NET client interleaves the bodies of a wide burst, which then exceed the smallest members' limit for one
    // connection; see docs/reference/connections.md. Those rejections are compared with earlier releases instead.
    private bool IsBeyondConnectionShare(string what, Exception? failure) =>
        drawn is { SharesConnection: true, MemoryMiB: < WideBurstMemoryMiB } && what == LargePut
        && failure is RpcException { Status.Detail: "quorate: memory budget exceeded" };

    // As in etcd, a backlog of apply has the status Unknown.
    private static bool IsRejection(Exception? failure) => failure
        is RpcException { StatusCode: StatusCode.ResourceExhausted }
        or RpcException { Status.Detail: "etcdserver: too many requests" }
        or HttpRequestException { StatusCode: HttpStatusCode.TooManyRequests or HttpStatusCode.InsufficientStorage }
        or HttpRequestException { StatusCode: HttpStatusCode.ServiceUnavailable };

    private static async Task<Exception?> TryAsync(Task call)
    {
        try
        {
            await call;
            return null;
        }
        catch (Exception e) when (e is RpcException or HttpRequestException)
        {
            return e;
        }
    }
}
