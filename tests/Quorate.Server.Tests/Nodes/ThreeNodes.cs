namespace Quorate.Server.Tests.Nodes;

/// <summary>Three real nodes in this process that have elected a leader.</summary>
public sealed class ThreeNodes : IAsyncLifetime
{
    internal RunningNode[] Nodes { get; } = RunningNode.Cluster("n1", "n2", "n3");

    /// <summary>If false, the nodes have the default election timeout, so a slow fsync can change the leader.</summary>
    internal bool HasStableLeader { get; init; } = true;

    public async Task InitializeAsync()
    {
        await (HasStableLeader
            ? RunningNode.StartWithStableLeaderAsync(Nodes)
            : Task.WhenAll(Nodes.Select(node => node.StartAsync())));
        foreach (var node in Nodes)
        {
            await Wait.UntilAsync(async () => (await node.GetAsync("/health")).Text.Contains("\"true\""));
        }
    }

    public Task DisposeAsync() => RunningNode.DisposeAllAsync(Nodes);

    /// <summary>The leader and the followers as the nodes see them now, once all agree.</summary>
    internal async Task<(RunningNode Leader, RunningNode[] Followers)> RolesAsync()
    {
        RunningNode[] leaders = [];
        await Wait.UntilAsync(async () =>
        {
            var names = await Task.WhenAll(Nodes.Select(LeaderOfAsync));
            leaders = [.. Nodes.Where(node => names.All(name => name == node.Name))];
            return leaders.Length == 1;
        });
        return (leaders[0], [.. Nodes.Where(node => node != leaders[0])]);
    }

    private static async Task<string?> LeaderOfAsync(RunningNode node) =>
        (await node.GetAsync("/status")).Json.GetProperty("leader").GetProperty("id").GetString();
}
