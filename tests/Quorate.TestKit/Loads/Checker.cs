namespace Quorate.TestKit;

/// <summary>Reads back acknowledged writes and reports those that are missing.</summary>
public static class Checker
{
    /// <summary>Finds the keys with a missing or wrong value, using linearizable reads at all running nodes.</summary>
    public static async Task<IReadOnlyList<string>> FindLostAsync(
        Cluster cluster, IEnumerable<KeyValuePair<string, string>> acknowledged)
    {
        var nodes = cluster.Nodes.Where(node => node.IsRunning).ToList();
        foreach (var node in nodes)
        {
            // A node may still be starting when the others have elected a leader.
            await Cluster.WaitAsync(
                $"answer of {node.Name}", TimeSpan.FromMinutes(1),
                async () => await cluster.Client.StatusAsync(node.Url) is { Leader.Length: > 0 });
        }

        var lost = new List<string>();
        foreach (var (index, some) in acknowledged.Chunk(64).Index())
        {
            var node = nodes[index % nodes.Count];
            var found = await Task.WhenAll(
                some.Select(write => cluster.Client.GetAsync(node.Url, write.Key, waitsForLeader: true)));
            lost.AddRange(
                some.Zip(found).Where(pair => pair.First.Value != pair.Second).Select(pair => pair.First.Key));
        }

        return lost;
    }
}
