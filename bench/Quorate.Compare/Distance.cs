using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Quorate.TestKit;
using Quorate.Protocol;
using Cluster = Quorate.TestKit.Cluster;

namespace Quorate.Compare;

/// <summary>Measures latency and catch-up with a long round trip between members. Clients are not delayed.</summary>
internal sealed class Distance(Settings settings, Report report)
{
    private const string IsolatedVariable = "COMPARE_IN_NAMESPACE";
    private const int RoundTripMs = 100, Samples = 21, Values = 1000, ValueBytes = 100_000;

    // Both systems keep 5,000 entries before a snapshot, which they are set to take every 1,000.
    private const int EntriesToTrim = 8000;

    // Of three members, a follower and the leader are a quorum, so a get at a follower needs only one round trip.
    private static readonly (string Title, bool IsPut, bool IsAtLeader, int RoundTrips)[] Requests =
    [
        ("put at the leader", true, true, 1), ("put at a follower", true, false, 2),
        ("get at the leader", false, true, 1), ("get at a follower", false, false, 1),
    ];

    /// <summary>Whether this process was started by <see cref="RunIsolatedAsync"/>.</summary>
    public static bool IsIsolated => Environment.GetEnvironmentVariable(IsolatedVariable) is not null;

    /// <summary>Runs this program again, in a new network namespace.</summary>
    public static Task<bool> RunIsolatedAsync(string[] arguments)
    {
        string[] user = Environment.IsPrivilegedProcess ? [] : ["--map-root-user"];
        return Checkout.RunAttachedAsync(
        [
            "unshare", .. user, "--net", "env", $"{IsolatedVariable}=1",
            "dotnet", typeof(Distance).Assembly.Location, .. arguments,
        ]);
    }

    /// <summary>Measures and prints. A failed request throws.</summary>
    public async Task<bool> MeasureAsync()
    {
        await DelayedLink.StartAsync();
        List<List<string>> columns = [];
        for (var number = 0; number < settings.Contenders.Count; number++)
        {
            await using var side = new Side(settings, number);
            columns.Add(await MeasureAsync(side));
        }

        string[] rows =
        [
            .. Requests.Select(request => $"{request.Title} | {request.RoundTrips}"),
            "catch-up of 100 MB, by snapshot |",
        ];
        report.Line($"Members are {RoundTripMs} ms apart (round trip), delayed at the IP level with an MTU of 9,000. "
            + $"Latencies are medians of {Samples} requests, one at a time, with their ratio to the round trips "
            + "needed. Catch-up is from the restart of a follower until it serves the last write.");
        report.Line();
        report.Line($"| | round trips needed | {string.Join(" | ", settings.Contenders.Select(one => one.Name))} |");
        report.Line($"|---|--:|{string.Concat(columns.Select(_ => "--:|"))}");
        foreach (var (at, row) in rows.Index())
        {
            report.Line($"| {row} | {string.Join(" | ", columns.Select(column => column[at]))} |");
        }

        return true;
    }

    private static async Task<List<string>> MeasureAsync(Side side)
    {
        DelayedLink.RoundTrip = TimeSpan.FromMilliseconds(RoundTripMs);
        foreach (var node in side.Cluster.Nodes)
        {
            Start(side.Cluster, node);
        }

        await side.Cluster.WaitForHealthAsync(Side.Patience);
        var leader = await side.FindLeaderAsync();
        var follower = side.Cluster.Nodes.First(node => node != leader);
        List<string> cells = [];
        foreach (var (_, isPut, isAtLeader, roundTrips) in Requests)
        {
            var ms = await MeasureLatencyAsync(side.Cluster, isAtLeader ? leader : follower, isPut);
            cells.Add($"{ms:F0} ms ({ms / (roundTrips * RoundTripMs):F2})");
        }

        return await side.FindLeaderAsync() == leader
            ? [.. cells, $"{(await MeasureCatchUpAsync(side, leader, follower)).TotalSeconds:F1} s"]
            : throw new InvalidOperationException($"The leader of {side.Name} changed during the measurement.");
    }

    private static async Task<double> MeasureLatencyAsync(Cluster cluster, ClusterNode node, bool isPut)
    {
        using var channel = cluster.OpenChannel(node);
        var (kv, put, times) = (new KV.KVClient(channel), PutOf(0, 256), new List<TimeSpan>());
        while (times.Count < Samples)
        {
            var began = Stopwatch.GetTimestamp();
            await (isPut ? (Task)kv.PutAsync(put).ResponseAsync : kv.RangeAsync(new() { Key = put.Key }).ResponseAsync);
            times.Add(Stopwatch.GetElapsedTime(began));
        }

        return times.Median(time => time.TotalMilliseconds);
    }

    private static async Task<TimeSpan> MeasureCatchUpAsync(Side side, ClusterNode leader, ClusterNode follower)
    {
        await follower.KillAsync();
        DelayedLink.RoundTrip = TimeSpan.Zero;
        using var channel = side.Cluster.OpenChannel(leader);
        var (kv, last) = (new KV.KVClient(channel), PutOf(Values, 1));
        await PutAllAsync(Values, 8, key => PutOf(key, ValueBytes));
        await PutAllAsync(EntriesToTrim, 64, _ => PutOf(-1, 1));
        await kv.PutAsync(last);

        // Let the leader finish its snapshot and trim its log.
        DelayedLink.RoundTrip = TimeSpan.FromMilliseconds(RoundTripMs);
        await Task.Delay(TimeSpan.FromSeconds(6));

        var (began, get) = (Stopwatch.GetTimestamp(), $$"""{"key":"{{last.Key.ToBase64()}}","serializable":true}""");
        Start(side.Cluster, follower);
        await Cluster.WaitAsync(
            "catch-up", Side.Patience, async () => (await side.AskAsync(follower, "kv/range", get))?["kvs"] != null);
        return Stopwatch.GetElapsedTime(began);

        Task PutAllAsync(int count, int outstanding, Func<int, PutRequest> putOf) => Parallel.ForAsync(
            0, count, new ParallelOptions { MaxDegreeOfParallelism = outstanding },
            async (key, stop) => await kv.PutAsync(putOf(key), cancellationToken: stop));
    }

    private static PutRequest PutOf(int key, int bytes) => new()
    {
        Key = ByteString.CopyFromUtf8($"{key,16}"),
        Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(bytes)),
    };

    private static void Start(Cluster cluster, ClusterNode node)
    {
        (node.ListenPeerUrl, node.PeerUrl) = (UrlOf(node, DelayedLink.Near), UrlOf(node, DelayedLink.Far));
        node.Start(
        [
            "--snapshot-count", "1000", "--initial-cluster",
            string.Join(',', cluster.Nodes.Select(one => $"{one.Name}={UrlOf(one, DelayedLink.Far)}")),
            .. cluster.Flags,
        ]);

        static string UrlOf(ClusterNode one, string host) => $"http://{host}:{new Uri(one.PeerUrl).Port}";
    }
}
