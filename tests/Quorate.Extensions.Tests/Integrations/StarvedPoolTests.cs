namespace Quorate.Extensions.Tests.Integrations;

[Trait("Tier", "System")]
public sealed class StarvedPoolTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task A_holder_with_a_starved_thread_pool_is_canceled_before_another_client_gets_the_lock()
    {
        string[] names = ["election", "handle", "job", "lock", "service"];
        using var limit = new CancellationTokenSource(2 * Wait.Limit);
        using var holder = new TestProcess(nameof(StarvedProcess), node.Cluster.ConnectionString);
        Assert.Equal("holding 5", await holder.ReadLineAsync());

        var states = new List<string>();
        var rivals = names.Select(name => node.Client.Lock.AcquireAsync(name, null, limit.Token));
        await foreach (var rival in Task.WhenEach(rivals))
        {
            holder.Type((await rival).Name.ToString());
            states.Add(await holder.ReadLineAsync());
        }

        Assert.Equal(names.Select(static name => $"{name} canceled"), states.Order());
    }
}
