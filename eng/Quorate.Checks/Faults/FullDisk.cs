using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Quorate.Protocol;

namespace Quorate.Checks;

/// <summary>
/// Checks two full-disk scenarios on a small tmpfs. First, it fills the disk of one of three nodes under load (the
/// leader's, with --leader). All three must keep serving reads and writes, and the full node must catch up once it has
/// space. Second, it fills the disk of a single-node cluster until only --left-kib KiB remain, using up even the node's
/// free-space reserve. A delete and a compaction must then let writes resume, even if no space was left.
/// </summary>
internal sealed class FullDisk(CheckContext context) : ICheck
{
    private const long SizeBytes = 160L << 20;

    // An idle node starts a checkpoint only if it has at least this many unflushed bytes.
    private const int IdleUnflushedBytes = 1 << 20;

    private static readonly string[] Unshare = ["unshare", "--map-root-user", "--mount"];
    private readonly int _seconds = context.Number("--seconds", 20, whenShort: 2);
    private readonly int _connections = context.Number("--connections", 8);
    private readonly int _leftKiB = context.Number("--left-kib", 0);
    private readonly bool _isLeader = context.Switch("--leader");
    private readonly Cluster _cluster = context.NewCluster(nodes: 3);
    private readonly Cluster _lone = context.NewCluster(nodes: 1, "lone", portOffset: 30);

    private ClusterNode Small => _cluster.Nodes[0];

    // This file takes all the free space.
    private string Filling => Path.Combine(Small.Data, ".filling");

    public Task<string?> FindSkipReasonAsync() => Prerequisites.CommandAsync(
        Environment.IsPrivilegedProcess ? ["unshare", "--mount", "true"] : [.. Unshare, "true"],
        "needs Linux, and root or user namespaces, to mount a tmpfs.");

    public async Task<bool> RunAsync()
    {
        if (!Environment.IsPrivilegedProcess)
        {
            // A non-root user can mount a tmpfs only in a new namespace, so rerun the check in one.
            return await context.RerunUnderAsync(Unshare);
        }

        return await OnSmallDiskAsync(_cluster, RunClusterAsync) & await OnSmallDiskAsync(_lone, RunLoneAsync);
    }

    private static async Task<bool> OnSmallDiskAsync(Cluster nodes, Func<Task<bool>> run)
    {
        var data = Directory.CreateDirectory(nodes.Nodes[0].Data).FullName;
        await Checkout.RunAsync("mount", "-t", "tmpfs", "-o", $"size={SizeBytes}", "tmpfs", data);
        try
        {
            return await run();
        }
        catch (TimeoutException e)
        {
            Console.WriteLine(e.Message);
            return false;
        }
        finally
        {
            await nodes.DisposeAsync();
            await Checkout.RunAsync("umount", data);
        }
    }

    // Fills the disk of a single-node cluster with a file. That file is not deleted, so the node can recover only by
    // freeing its own data.
    private async Task<bool> RunLoneAsync()
    {
        var node = await _lone.StartAllAsync();
        var value = new string('x', 500_000);
        await _lone.Client.PutAsync(node.Url, "kept", value);
        for (var number = 0; number < 100; number++)
        {
            await _lone.Client.PutAsync(node.Url, $"old/{number}", value);
        }

        await Cluster.WaitAsync("checkpoint", TimeSpan.FromMinutes(1), () => Task.FromResult(
            node.FindFiles("snapshots/*").Sum(static file => file.Exists ? file.Length : 0)
            > (101 * value.Length) - IdleUnflushedBytes));
        await _lone.Client.PutAsync(node.Url, "unflushed", value);
        await Fill(Path.Combine(node.Data, ".filling"), leftBytes: 1024L * _leftKiB);
        await Cluster.WaitAsync("rejected put", TimeSpan.FromMinutes(1), async () =>
            await _lone.Client.PutAsync(node.Url, "new", "value") != Outcome.Acknowledged);
        var before = node.DataBytes;

        var clock = Stopwatch.StartNew();
        foreach (var command in new[] { new[] { "del", "--prefix", "old/" }, ["compact"] })
        {
            var line = context.Build.CommandLine([.. command, "--endpoints", node.Url]);
            await Checkout.RunAsync(line[0], line[1..]);
        }

        await Cluster.WaitAsync("accepted put after the compaction", TimeSpan.FromMinutes(1), async () =>
            await _lone.Client.PutAsync(node.Url, "new", value) == Outcome.Acknowledged);
        Console.WriteLine(
            $"lone node: writes resumed {clock.Elapsed.TotalSeconds:F1} s after a delete and a compaction, which freed "
            + $"{(before - node.DataBytes) >> 20} MiB");

        // The history starts only now, because the steps above need an idle node.
        var restart = new Step("kill the node", async () =>
        {
            await node.KillAsync();
            await _lone.StartAllAsync();
        });
        return await context.RunStepsAsync(_lone, [new Registers(_lone)], restart)
            && await _lone.Client.GetAsync(node.Url, "kept") == value
            && await _lone.Client.GetAsync(node.Url, "unflushed") == value
            && await _lone.Client.GetAsync(node.Url, "new") == value
            && await _lone.Client.GetAsync(node.Url, "old/0") is null;
    }

    private async Task<bool> RunClusterAsync()
    {
        _cluster.Flags = context.StableLeaderFlags;
        await _cluster.StartAllAsync();
        var writers = new Writers(_cluster, _connections, "write");
        return await context.RunStepsAsync(
            _cluster, [writers, new Registers(_cluster)],
            new($"make {Small.Name} {(_isLeader ? "the leader" : "a follower")}", GiveLeadershipAsync),
            new("fill its disk", FillSmallDiskAsync),
            new("use all nodes", () => ServeAsync(writers)),
            new("free the space", FreeSpaceAsync));
    }

    private async Task FillSmallDiskAsync()
    {
        var logged = Small.ReadLog().Count;
        await Fill(Filling, leftBytes: 0);

        // The WAL still has space in its preallocated segments, so write until those are full too.
        await Cluster.WaitAsync("full log", TimeSpan.FromMinutes(2), async () =>
        {
            await PutLargeAsync();
            return await _cluster.Client.StatusAsync(Small.Url) is { NoSpace: true };
        });
        await Cluster.WaitAsync("report of the full disk", TimeSpan.FromMinutes(2), () => Task.FromResult(
            Small.ReadLog().Skip(logged).Any(static line => line.Contains("No space left", StringComparison.Ordinal))));
        Console.WriteLine($"{Small.Name} is full; it logs: {Small.ReadLog().Skip(logged).First(MentionsSpace)}");
    }

    private async Task FreeSpaceAsync()
    {
        File.Delete(Filling);
        var clock = Stopwatch.StartNew();
        var leader = await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30));
        await _cluster.WaitForCaughtUpAsync(Small, leader, TimeSpan.FromMinutes(1));
        Console.WriteLine($"{Small.Name} has caught up after {clock.Elapsed.TotalSeconds:F1} s");
    }

    // Waits for a leader with free space, and then runs puts and gets continuously at all three nodes.
    private async Task ServeAsync(Writers writers)
    {
        var moment = Stopwatch.GetTimestamp();
        await Cluster.WaitAsync("leader with free space", TimeSpan.FromMinutes(1), async () =>
        {
            if (await _cluster.Client.StatusAsync(Small.Url) is { IsLeader: false, Leader.Length: > 0 })
            {
                return true;
            }

            // A leader hands over after its WAL has stalled for an election timeout. It may free some space before
            // that, so keep the disk full.
            await Fill(Filling, leftBytes: 0);
            await PutLargeAsync();
            return false;
        });
        Console.WriteLine("| asked | puts done | puts not done | gets right | gets not | slowest, ms |");
        Console.WriteLine("|---|---|---|---|---|---|");
        var rows = await Task.WhenAll(
            [.. _cluster.Nodes.Select(AskByHttpAsync), .. _cluster.Nodes.Select(AskByGrpcAsync)]);
        Console.WriteLine(string.Join('\n', rows.Select(static row => row.Text)));
        Console.WriteLine($"longest gap of writes: {writers.LongestGapSince(moment).TotalMilliseconds:F0} ms");
        context.Require(rows.All(static row => row.IsGood), "A node did not serve while the disk was full.");
    }

    private Task<(string Text, bool IsGood)> AskByHttpAsync(ClusterNode node) => AskAsync(
        $"{node.Name}, HTTP",
        async value => await _cluster.Client.PutAsync(node.Url, $"at-{node.Name}", value) == Outcome.Acknowledged,
        () => _cluster.Client.GetAsync(node.Url, $"at-{node.Name}"));

    private async Task<(string Text, bool IsGood)> AskByGrpcAsync(ClusterNode node)
    {
        using var channel = GrpcChannel.ForAddress(node.Url);
        var (kv, key) = (new KV.KVClient(channel), ByteString.CopyFromUtf8($"grpc-at-{node.Name}"));
        return await AskAsync(
            $"{node.Name}, gRPC",
            async value => await kv.PutAsync(new() { Key = key, Value = ByteString.CopyFromUtf8(value) }) is not null,
            async () => (await kv.RangeAsync(new() { Key = key })).Kvs.SingleOrDefault()?.Value.ToStringUtf8());
    }

    private async Task<(string Text, bool IsGood)> AskAsync(
        string asked, Func<string, Task<bool>> putAsync, Func<Task<string?>> getAsync)
    {
        var (put, notPut, got, notGot, slowest) = (0, 0, 0, 0, TimeSpan.Zero);
        for (var clock = Stopwatch.StartNew(); clock.Elapsed.TotalSeconds < _seconds || put + notPut < 20;)
        {
            var begun = clock.Elapsed;
            var value = $"{put + notPut}";
            var isPut = await OrDefaultAsync(putAsync(value));
            (put, notPut) = isPut ? (put + 1, notPut) : (put, notPut + 1);
            var isRight = await OrDefaultAsync(getAsync()) is { } found && (!isPut || found == value);
            (got, notGot) = isRight ? (got + 1, notGot) : (got, notGot + 1);
            slowest = clock.Elapsed - begun > slowest ? clock.Elapsed - begun : slowest;
        }

        // Allow two failures, because a request that was in flight when the disk filled up may have an unknown outcome.
        var text = $"| {asked} | {put} | {notPut} | {got} | {notGot} | {slowest.TotalMilliseconds:F0} |";
        return (text, put > 0 && got > 0 && notPut + notGot <= 2);
    }

    private static async Task<T?> OrDefaultAsync<T>(Task<T> call)
    {
        try
        {
            return await call;
        }
        catch (Exception e) when (e is HttpRequestException or TaskCanceledException or RpcException)
        {
            return default;
        }
    }

    private Task PutLargeAsync() => _cluster.Client.PutAsync(_cluster.Nodes[1].Url, "large", new string('x', 500_000));

    private Task GiveLeadershipAsync() => Cluster.WaitAsync("change of leader", TimeSpan.FromMinutes(1), async () =>
    {
        if ((await _cluster.WaitForLeaderAsync(TimeSpan.FromSeconds(30)) == Small) == _isLeader)
        {
            return true;
        }

        await _cluster.Client.ElectAsync(_cluster.Nodes[_isLeader ? 0 : 1].Url);
        return false;
    });

    private static async Task Fill(string path, long leftBytes)
    {
        await using var file = new FileStream(path, FileMode.Append, FileAccess.Write, FileShare.None, bufferSize: 0);
        var zeros = new byte[1 << 16];
        try
        {
            while (true)
            {
                await file.WriteAsync(zeros);
            }
        }
        catch (IOException)
        {
            file.SetLength(new FileInfo(path).Length - leftBytes);
        }
    }

    private static bool MentionsSpace(string line) => line.Contains("space", StringComparison.OrdinalIgnoreCase);
}
