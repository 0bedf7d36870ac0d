using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>The writes and the backup of a <see cref="DrawnCase"/>. Nothing is retried.</summary>
internal sealed class DrawnLoad(Cluster cluster, DrawnCase drawn, Timeline timeline)
{
    private const int PutsPerTxn = 128, SmallWriters = 64, ErrorsMax = 20;

    // What a key takes in memory and in the store, apart from its own bytes.
    private const int MemoryBytesPerKey = 110, StoredBytesPerKey = 80;

    // This bounds the time of a run, and leaves most of the smallest disk for history.
    private const long StoredBytesMax = 64 << 20;

    private static readonly TimeSpan OverwritePause = TimeSpan.FromMilliseconds(10);

    private int _keys;
    private int _errors;
    private long _burstBytesLeft;

    /// <summary>Whether the member aborted the backup to free memory.</summary>
    public bool WasBackupAborted { get; private set; }

    // After a member has died, each further request would take a whole timeout.
    private bool HasGivenUp => Volatile.Read(ref _errors) >= ErrorsMax;

    /// <summary>Creates the keys, which take their share of a memory threshold.</summary>
    public async Task FillAsync(long thresholdBytes)
    {
        _keys = (int)Math.Min(
            thresholdBytes / 100 * drawn.KeysPercent / (drawn.KeyBytes + MemoryBytesPerKey),
            StoredBytesMax / (drawn.KeyBytes + drawn.ValueBytes + StoredBytesPerKey));
        using var channel = cluster.OpenChannel(cluster.Nodes[0]);
        await Parallel.ForEachAsync(
            Enumerable.Range(0, _keys).Select(static number => (long)number).Chunk(PutsPerTxn),
            (numbers, _) => new(PutAllAsync(channel, numbers.Select(KeyOf))));
    }

    /// <summary>Overwrites random keys with puts that have an idempotency key.</summary>
    public async Task UseRequestIdsAsync()
    {
        using var http = new HttpClient();
        var value = new byte[drawn.ValueBytes];
        var options = new ParallelOptions { MaxDegreeOfParallelism = SmallWriters };
        var ids = Enumerable.Range(0, drawn.RequestIds).TakeWhile(_ => !HasGivenUp);
        await Parallel.ForEachAsync(ids, options, async (id, cancellationToken) =>
        {
            var url = $"{cluster.Nodes[id % cluster.Nodes.Count].Url}/key/{ScatteredKey(id).ToStringUtf8()}";
            using var put = new HttpRequestMessage(HttpMethod.Put, url) { Content = new ByteArrayContent(value) };
            put.Headers.Add("Idempotency-Key", $"{id}");
            await RecordAsync("put with a request id", SendAsync(put, cancellationToken));
        });

        async Task SendAsync(HttpRequestMessage put, CancellationToken cancellationToken)
        {
            using var response = await http.SendAsync(put, cancellationToken);
            response.EnsureSuccessStatusCode();
        }
    }

    /// <summary>Writes large values as fast as the members accept them, beside overwrites of the small keys.</summary>
    public async Task BurstAsync(IReadOnlyList<ClusterNode> members, BackupPace backup)
    {
        var bytes = (long)drawn.BurstMiB << 20;
        _burstBytesLeft = bytes;
        var value = ByteString.CopyFrom(new byte[drawn.BurstValueBytes]);
        var burst = Task.WhenAll(Enumerable.Range(0, drawn.BurstWriters).Select(async writer =>
        {
            using var channel = cluster.OpenChannel(members[writer % members.Count]);
            var put = new PutRequest { Key = ByteString.CopyFromUtf8($"burst/{writer}"), Value = value };
            while (Interlocked.Add(ref _burstBytesLeft, -value.Length) >= 0 && !HasGivenUp)
            {
                await RecordAsync("large put", new KV.KVClient(channel).PutAsync(put).ResponseAsync);
            }
        }));
        var overwrites = OverwriteAsync(members[^1], burst);

        // By then the backup's view has the most values that await a checkpoint.
        await Workloads.UntilAsync(() => HasGivenUp || Interlocked.Read(ref _burstBytesLeft) < bytes / 4 * 3, default);
        if (backup != BackupPace.None)
        {
            await RecordAsync("backup", BackUpAsync(members[0], backup == BackupPace.Stalled ? burst : null));
        }

        await Task.WhenAll(burst, overwrites);
    }

    private async Task OverwriteAsync(ClusterNode member, Task until)
    {
        using var channel = cluster.OpenChannel(member);
        for (var first = 0; !until.IsCompleted; first += PutsPerTxn)
        {
            await PutAllAsync(channel, Enumerable.Range(first, PutsPerTxn).Select(ScatteredKey).Distinct());
            await Task.Delay(OverwritePause);
        }
    }

    private Task PutAllAsync(ChannelBase channel, IEnumerable<ByteString> keys)
    {
        var value = ByteString.CopyFrom(new byte[drawn.ValueBytes]);
        var puts = keys.Select(key => new RequestOp { RequestPut = new() { Key = key, Value = value } });
        var call = new KV.KVClient(channel).TxnAsync(new() { Success = { puts } });
        return RecordAsync("transaction", call.ResponseAsync);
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

    private ByteString KeyOf(long number) => ByteString.CopyFromUtf8($"{number:D8}".PadRight(drawn.KeyBytes, 'k'));

    // A prime stride visits the keys out of order.
    private ByteString ScatteredKey(int turn) => KeyOf(turn * 7919L % _keys);

    private async Task RecordAsync(string what, Task call)
    {
        var start = timeline.Now;
        string? error = null;
        try
        {
            await call;
        }
        catch (Exception e) when (e is RpcException or HttpRequestException)
        {
            error = $"{what}: {(e as RpcException)?.Status.Detail ?? e.Message}";
            Interlocked.Increment(ref _errors);
        }

        timeline.Calls.Enqueue(new(what, start, timeline.Now - start, error));
    }
}
