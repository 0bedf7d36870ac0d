namespace Quorate.Extensions.Tests.Integrations;

[Trait("Tier", "System")]
public sealed class StarvedPoolTests(OneNode node) : IClassFixture<OneNode>
{
    [Fact]
    public async Task A_holder_with_a_starved_thread_pool_is_canceled_before_another_client_gets_the_lock()
    {
        string[] names = ["election", "handle", "job", "lock", "service"];
        using var limit = new CancellationTokenSource(2 * Wait.Limit);
        using var holder = TestProcess.Start(nameof(StarvedProcess), node.Cluster.ConnectionString);
        try
        {
            Assert.Equal("holding 5", await holder.StandardOutput.ReadLineAsync(limit.Token));

            var states = new List<string?>();
            var rivals = names.Select(name => node.Client.Lock.AcquireAsync(name, null, limit.Token));
            await foreach (var rival in Task.WhenEach(rivals))
            {
                await holder.StandardInput.WriteLineAsync((await rival).Name.ToString());
                states.Add(await holder.StandardOutput.ReadLineAsync(limit.Token));
            }

            Assert.Equal(names.Select(static name => $"{name} canceled"), states.Order());
        }
        finally
        {
            holder.Kill();
        }
    }
}
