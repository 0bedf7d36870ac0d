using Quorate.Cli.Tests.Fakes;
using Quorate.Client;
using Quorate.Server;

namespace Quorate.Cli.Tests.Keys;

/// <summary>A revert in parts that meets the store's quota or a user's permissions.</summary>
public sealed class RevertInPartsLimitTests : RealNode
{
    private const int Keys = 16_000;

    [Fact]
    public async Task Revert_that_would_displace_its_own_history_writes_nothing()
    {
        var deleted = await FillAndDeleteAsync(new string('v', 300));

        var run = await RunAsync("revert", "--revision", $"{deleted}", "--in-parts", "--yes");

        Assert.Equal((1, 0L), (run.ExitCode, await CountAsync("p/")));
        Assert.Matches("need 6 MiB of quota .* raise --quota-backend-bytes", run.Error);
        var before = new GetOptions { Revision = deleted - 1, CountOnly = true };
        Assert.Equal(Keys, (await Client.Kv.GetAsync(KeyRange.Prefix("p/"), before)).Count);
    }

    [Fact]
    public async Task User_of_one_prefix_undoes_a_revision_beside_hidden_keys()
    {
        var deleted = await FillAndDeleteAsync("v");
        string[] lines =
        [
            "put other 1", "put secret 1", "user add root:secret", "user grant-role root root", "user add app:secret",
            "role add app", "role grant-permission app readwrite p/ --prefix", "user grant-role app app", "auth enable",
        ];
        foreach (var line in lines)
        {
            Assert.Equal(0, (await RunAsync(line.Split())).ExitCode);
        }

        var run = await RunAsync("--user=app:secret", "revert", "--revision", $"{deleted}", "--in-parts", "--yes");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains($"{Keys} added", run.Out);
        await RunAsync("--user=root:secret", "auth", "disable");
    }

    protected override void Configure(EmbeddedNodeOptions node)
    {
        base.Configure(node);
        node.QuotaBytes = 11_000_000;
    }

    private async Task<long> FillAndDeleteAsync(string value)
    {
        // Granting a lease waits for the feature level that history needs.
        await RunAsync("put", "ready", "1", "--ttl", "1h");
        foreach (var numbers in Enumerable.Range(0, Keys).Chunk(1000))
        {
            await Client.Transactions.RunAsync(transaction =>
            {
                Array.ForEach(numbers, number => transaction.Put($"p/{number:D5}", value));
                return Task.CompletedTask;
            });
        }

        return (await Client.Kv.DeleteAsync(KeyRange.Prefix("p/"))).Header.Revision;
    }
}
