using Quorate.Client.Tests.Nodes;

namespace Quorate.Client.Tests.Transactions;

/// <summary>Many clients at all members of a cluster. <c>eng/check contention</c> does the same at full size.</summary>
public sealed class ContentionTests(ContentionTests.ThreeNodes nodes) : IClassFixture<ContentionTests.ThreeNodes>
{
    private static readonly TransactionOptions Stubborn = Patient.Options with
    {
        Retry = Patient.Options.Retry with { Tries = 2000, PauseMax = TimeSpan.FromMilliseconds(100) },
    };

    [Theory]
    [InlineData("adjusted", 20)]
    [InlineData("read-and-put", 2)]
    [Trait("Tier", "System")]
    public async Task Counter_incremented_by_32_concurrent_clients_loses_no_update(string key, int times)
    {
        await Task.WhenAll(Enumerable.Range(0, 32).Select(async i =>
        {
            for (var n = 0; n < times; n++)
            {
                await nodes[i].Transactions.RunAsync(AddOneAsync, Stubborn);
            }
        }));

        Assert.Equal(32 * times, Counter.Decode((await nodes[0].Kv.GetAsync(key)).First));
        Assert.DoesNotContain((await nodes[0].Transactions.GetConflictsAsync()).Prefixes, n => n.Prefix == "adjusted");

        async Task AddOneAsync(ITransaction tx)
        {
            if (key == "adjusted")
            {
                tx.Adjust(key, 1);
            }
            else
            {
                tx.Put(key, Counter.Encode(Counter.Decode(await tx.GetAsync(key)) + 1));
            }
        }
    }

    [Fact]
    public async Task Competing_writers_wait_until_a_priority_transaction_has_committed()
    {
        var writers = new List<Task>();

        // A priority transaction reserves the keys that it reads. So the writes under "hot/" must wait for it, but the
        // write to "cold" must not.
        // Allow retries, because a leader change fails an attempt. So does a stall that outlasts the reservation.
        var commit = await nodes[0].Transactions.RunAsync(
            async tx =>
            {
                tx.Put("hot/count", $"{await tx.ScanAsync(KeyRange.Prefix("hot/")).CountAsync()}");
                writers.AddRange(Enumerable.Range(0, 16).Select(i => AddAsync(i, $"hot/{i}")));
                await AddAsync(0, "cold");
            },
            Stubborn with { HasPriority = true, Retry = Stubborn.Retry with { Tries = 20 } });
        await Task.WhenAll(writers);

        var after = new GetOptions { MinModRevision = commit.Revision + 1 };
        Assert.Equal(16, (await nodes[0].Kv.GetAsync(KeyRange.Prefix("hot/"), after)).KeyValues.Count);
    }

    [Fact]
    public async Task Transaction_that_runs_out_of_attempts_suggests_priority()
    {
        var error = await Assert.ThrowsAsync<QuorateException>(() => nodes[0].Transactions.RunAsync(
            async tx =>
            {
                await tx.GetAsync("starved");
                await nodes[0].Kv.PutAsync("starved", "theirs");
                tx.Put("starved", "ours");
            },
            Stubborn with { Retry = Stubborn.Retry with { Tries = 2 } }));

        Assert.Equal((QuorateErrorReason.Conflict, "starved"), (error.Reason, $"{error.Conflict?.Key}"));
        Assert.Contains("HasPriority", error.Message);
    }

    [Fact]
    public async Task Change_reported_by_a_key_watch_is_visible_at_every_isolation_level()
    {
        var (watch, _) = await nodes[1].Transactions.RunAsync(
            tx => Task.FromResult(tx.WatchKeyAsync("watched")), Stubborn);

        var writing = AddAsync(2, "watched");

        Assert.Equal(KeyWatchReason.Changed, await watch.WaitAsync(Wait.Limit));
        foreach (var level in Enum.GetValues<Isolation>())
        {
            var options = Stubborn with { Isolation = level };
            Assert.NotNull((await nodes[1].Transactions.RunAsync(tx => tx.GetAsync("watched"), options)).Value);
        }

        await writing;
    }

    private Task<CommitAnswer> AddAsync(int client, string key) => nodes[client].Transactions.RunAsync(
        tx =>
        {
            tx.Adjust(key, 1);
            return Task.CompletedTask;
        },
        Stubborn);

    /// <summary>A cluster, and a client at each member.</summary>
    public sealed class ThreeNodes() : ClusterFixture(3)
    {
        private QuorateClient[] _clients = [];

        public QuorateClient this[int i] => _clients[i % _clients.Length];

        public override Task InitializeAsync()
        {
            var options = Patient.Client with { LeaderTimeout = Wait.Limit };
            _clients = [.. Cluster.Nodes.Select(node => node.CreateClient(options))];
            return base.InitializeAsync();
        }
    }
}
