namespace Quorate.Cli.Tests.Processes;

/// <summary>The only process test that runs by default. It needs no shell, signals or privileges.</summary>
public sealed class FailoverProcessTests : IDisposable
{
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly TempFolder _directory = new();

    [Fact]
    public async Task Three_processes_keep_every_acknowledged_write_when_the_leader_is_killed()
    {
        await using var cluster = new TestKit.Cluster(_directory, Ports.TakeRow(30), nodes: 3, Build.UnderTest);

        // Use a long election timeout: other tests load the machine, and only the kill should cause an election.
        cluster.Flags = ["--election-timeout", "5000"];
        var leader = await cluster.StartAllAsync();
        await cluster.WaitForHealthAsync(Limit);
        var writers = new Writers(cluster, connections: 2, "key");
        writers.Start();
        try
        {
            await writers.WaitForMoreAsync(writes: 20);
            await leader.KillAsync();
            await writers.WaitForMoreAsync(writes: 20);
        }
        finally
        {
            await writers.StopAsync();
        }

        Assert.Empty(await Checker.FindLostAsync(cluster, writers.List));
        cluster.Start(leader);
        Assert.True(await cluster.HashesAgreeAsync(Limit));
    }

    public void Dispose() => _directory.Dispose();
}
