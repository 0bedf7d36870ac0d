namespace Quorate.Checks;

/// <summary>
/// Damages one value on a follower's disk while the third member is stopped, so that every write needs that follower's
/// acknowledgement. The first read must return the correct value, the damaged file must be replaced, and the repair
/// must cause less than 1 MB of peer traffic.
/// </summary>
internal sealed class Repair(CheckContext context) : ICheck
{
    private const int ValueBytes = 100_000;
    private const int TrafficBytesMax = 1_000_000;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);

    private readonly int _megabytes = context.Number("--megabytes", 1000, whenShort: 40);

    public Task<string?> FindSkipReasonAsync() => Prerequisites.UnixAsync();

    public async Task<bool> RunAsync()
    {
        await using var cluster = context.NewCluster(nodes: 3);
        cluster.Flags = context.StableLeaderFlags;
        var value = $"{Guid.NewGuid()}".PadRight(ValueBytes, '.');
        await FillAsync(cluster, await cluster.StartAllAsync(), value);
        var leader = await cluster.WaitForLeaderAsync(Patience);
        var followers = cluster.Nodes.Where(node => node != leader).ToList();
        var damaged = followers[0];

        // Wait for the followers to catch up, so that leftover replication does not count toward the repair's traffic
        // limit. Then wait for the first checkpoint, which stores the value that will be damaged (key0).
        await cluster.WaitForHealthAsync(Patience);
        await Cluster.WaitAsync("checkpoint", Patience, () => damaged.HasCheckpoint(index: 1));
        await followers[1].StopAsync();

        var (path, before) = (FindSegment(damaged, value)!, await MeasureTrafficAsync(cluster, damaged));
        Rot.Flip(path, Rot.Find(path, value));
        var isRead = await cluster.Client.GetAsync(damaged.Url, "key0") == value;
        var outcomes = new List<Outcome>();
        await Cluster.WaitAsync("rewrite of the segment", Patience, async () =>
        {
            outcomes.Add(await cluster.Client.PutAsync(leader.Url, "probe", "x"));
            return !File.Exists(path);
        });

        var bytes = await MeasureTrafficAsync(cluster, damaged) - before;
        var failed = outcomes.Count(static outcome => outcome != Outcome.Acknowledged);
        Console.WriteLine(
            $"Store of {_megabytes:N0} MB: {bytes:N0} bytes of peer traffic; {failed} of {outcomes.Count} writes "
            + $"failed; the first read was {(isRead ? "correct" : "WRONG")}.");
        return isRead && failed == 0 && bytes is >= ValueBytes and < TrafficBytesMax
            && FindSegment(damaged, value) is not null;
    }

    private static string? FindSegment(ClusterNode node, string value) => node.FindFiles("snapshots*/*.seg")
        .Select(static file => file.FullName).Order(StringComparer.Ordinal)
        .FirstOrDefault(path => Rot.Find(path, value) >= 0);

    private static async Task<double> MeasureTrafficAsync(Cluster cluster, ClusterNode node) =>
        (await cluster.Client.ReadMetricsAsync(node.Url, CancellationToken.None))
            .Where(static series => series.Key.StartsWith("etcd_network_peer_", StringComparison.Ordinal)
                && series.Key.Contains("_bytes_total", StringComparison.Ordinal))
            .Sum(static series => series.Value);

    private async Task FillAsync(Cluster cluster, ClusterNode node, string first)
    {
        var filler = new string('x', ValueBytes);
        foreach (var keys in Enumerable.Range(0, (int)(_megabytes * 1_000_000L / ValueBytes)).Chunk(8))
        {
            await Task.WhenAll(keys.Select(key => Cluster.WaitAsync("put", Patience, async () =>
                await cluster.Client.PutAsync(node.Url, $"key{key}", key == 0 ? first : filler)
                    == Outcome.Acknowledged)));
        }
    }
}
