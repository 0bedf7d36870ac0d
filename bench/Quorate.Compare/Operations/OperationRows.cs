using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Compare;

/// <summary>One measured operation.</summary>
/// <param name="Name">Its description in the table.</param>
/// <param name="RunAsync">Performs it, and throws if the response is wrong.</param>
internal sealed record OperationRow(string Name, Func<OperationNode, Task> RunAsync)
{
    /// <summary>Writes the data that one run uses up. This is not measured.</summary>
    public Func<OperationNode, Task>? PrepareAsync { get; init; }

    /// <summary>Whether the server may still work on it after responding. That CPU time counts too.</summary>
    public bool LeavesWork { get; init; }
}

/// <summary>Rows that share a node and its data.</summary>
internal sealed record OperationGroup(Func<OperationNode, Task>? FillAsync, params OperationRow[] Rows)
{
    public bool UsesTls { get; init; }

    public bool VerifiesClients { get; init; }
}

/// <summary>The operations that <see cref="Operations"/> measures.</summary>
internal static class OperationRows
{
    private const int Objects = 30_000, ObjectBytes = 4096, PageKeys = 500;
    private const int LeasedKeys = 100_000, LeasedValueBytes = 16, LeaseSeconds = 3600;
    private const int Streams = 1000, Commands = 10, Scrapes = 50, Handshakes = 150;
    private const string Prefix = "/registry/pods/", PrefixEnd = "/registry/pods0";

    private static readonly string[] Keys = [.. Enumerable.Range(0, Objects).Select(at => $"{Prefix}pod-{at:D7}")];

    public static IReadOnlyList<OperationGroup> All { get; } =
    [
        new(
            FillAsync,
            new("Range of 30,000 values of 4 KiB", node => RangeAsync(node, Range(Prefix, PrefixEnd), Objects)),
            new("The same in pages of 500", ReadPagesAsync),
            new("A quarter of them at an old revision", ReadOldRevisionAsync),
            new("`get --prefix` of all of them", node => node.RunCommandAsync("get", "--prefix", Prefix)),
            new("A watch catches up on 15,000 of them", node => CatchUpAsync(node, withPrevious: false)),
            new("The same with `prev_kv`", node => CatchUpAsync(node, withPrevious: true)),
            new("Physical compaction after half are overwritten", CompactAsync)
            {
                PrepareAsync = async node => node.Revision = await OverwriteHalfAsync(node),
                LeavesWork = true,
            },
            new("Delete of a quarter with `prev_kv`", DeleteQuarterAsync)
            {
                PrepareAsync = node => node.WriteAsync(Shuffled(Keys[..(Objects / 4)]), ObjectBytes),
                LeavesWork = true,
            }),
        new(
            FillAsync: null,
            new("Opening and closing 1,000 watch streams", OpenStreamsAsync) { LeavesWork = true },
            new("Ten runs of `put`", Repeat(Commands, node => node.RunCommandAsync("put", "key", "value"))),
            new("Ten runs of `get`", Repeat(Commands, node => node.RunCommandAsync("get", "key"))),
            new("50 scrapes of `/metrics`", ScrapeAsync)),
        new(
            AttachAsync,
            new("Listing a lease's 100,000 keys", ListLeasedAsync),
            new("Revoking that lease", async node => await node.Leases.LeaseRevokeAsync(new() { ID = node.LeaseId }))
            {
                PrepareAsync = AttachAsync,
                LeavesWork = true,
            }),
        new(FillAsync: null, Connecting("150 TLS handshakes with ECDSA")) { UsesTls = true },
        new(FillAsync: null, Connecting("The same with a client certificate"))
        {
            UsesTls = true,
            VerifiesClients = true,
        },
    ];

    private static OperationRow Connecting(string name) =>
        new(name, Repeat(Handshakes, node => node.ShakeHandsAsync()));

    private static Func<OperationNode, Task> Repeat(int times, Func<OperationNode, Task> runAsync) => async node =>
    {
        for (var run = 0; run < times; run++)
        {
            await runAsync(node);
        }
    };

    private static string[] Shuffled(IEnumerable<string> keys, long seed = 0)
    {
        var shuffled = keys.ToArray();
        new Random((int)seed).Shuffle(shuffled);
        return shuffled;
    }

    private static RangeRequest Range(string from, string to) =>
        new() { Key = ByteString.CopyFromUtf8(from), RangeEnd = ByteString.CopyFromUtf8(to) };

    private static void Expect(long expected, long actual)
    {
        if (actual != expected)
        {
            throw new InvalidDataException($"A response has {actual} entries instead of {expected}.");
        }
    }

    private static async Task FillAsync(OperationNode node)
    {
        node.Revision = await node.WriteAsync(Shuffled(Keys), ObjectBytes);
        await OverwriteHalfAsync(node);
    }

    // It is another half each time, so that a compaction cannot just drop what the previous round has written.
    private static Task<long> OverwriteHalfAsync(OperationNode node) =>
        node.WriteAsync(Shuffled(Keys, seed: node.Revision)[..(Objects / 2)], ObjectBytes);

    private static async Task RangeAsync(OperationNode node, RangeRequest request, int expected) =>
        Expect(expected, (await node.Kv.RangeAsync(request)).Kvs.Count);

    private static async Task ReadPagesAsync(OperationNode node)
    {
        for (var at = 0; at < Objects; at += PageKeys)
        {
            var page = Range(Keys[at], PrefixEnd);
            page.Limit = PageKeys;
            await RangeAsync(node, page, PageKeys);
        }
    }

    private static Task ReadOldRevisionAsync(OperationNode node)
    {
        var request = Range(Prefix, Keys[Objects / 4]);
        request.Revision = node.Revision;
        return RangeAsync(node, request, Objects / 4);
    }

    private static async Task CatchUpAsync(OperationNode node, bool withPrevious)
    {
        using var stream = await node.WatchAsync(new WatchCreateRequest
        {
            Key = ByteString.CopyFromUtf8(Prefix),
            RangeEnd = ByteString.CopyFromUtf8(PrefixEnd),
            StartRevision = node.Revision + 1,
            PrevKv = withPrevious,
        });
        var events = 0;
        var responses = stream.ResponseStream;
        while (events < Objects / 2 && await responses.MoveNext() && !responses.Current.Canceled)
        {
            events += responses.Current.Events.Count;
        }

        Expect(Objects / 2, events);
    }

    private static async Task CompactAsync(OperationNode node) =>
        await node.Kv.CompactAsync(new CompactionRequest { Revision = node.Revision, Physical = true });

    private static async Task DeleteQuarterAsync(OperationNode node)
    {
        var range = Range(Prefix, Keys[Objects / 4]);
        var deleted =
            await node.Kv.DeleteRangeAsync(new() { Key = range.Key, RangeEnd = range.RangeEnd, PrevKv = true });
        Expect(Objects / 4, deleted.PrevKvs.Count);
    }

    private static async Task OpenStreamsAsync(OperationNode node)
    {
        var streams = await Task.WhenAll(
            Keys[..Streams].Select(key => node.WatchAsync(new() { Key = ByteString.CopyFromUtf8(key) })));
        Array.ForEach(streams, static stream => stream.Dispose());
    }

    private static async Task ScrapeAsync(OperationNode node)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        await Repeat(Scrapes, _ => http.GetByteArrayAsync($"{node.Node.Url}/metrics"))(node);
    }

    private static async Task AttachAsync(OperationNode node)
    {
        node.LeaseId = (await node.Leases.LeaseGrantAsync(new() { TTL = LeaseSeconds })).ID;
        var keys = Enumerable.Range(0, LeasedKeys).Select(static at => $"/leased/{at:D7}");
        await node.WriteAsync(Shuffled(keys), LeasedValueBytes, node.LeaseId);
    }

    private static async Task ListLeasedAsync(OperationNode node)
    {
        var lease = await node.Leases.LeaseTimeToLiveAsync(new() { ID = node.LeaseId, Keys = true });
        Expect(LeasedKeys, lease.Keys.Count);
    }
}
