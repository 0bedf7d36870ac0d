using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests.Checks;

/// <summary>History that is being freed raises no alarm, but live data that does not fit still does.</summary>
public sealed class ReloadTests
{
    // The store of a member with this limit may use a sixth of it.
    private const long LimitBytes = 3 << 20, ThresholdBytes = LimitBytes / 6;

    // These keys take 85% of the threshold. They are created in turns in five groups, so each chunk has some of each.
    private const int KeyBytes = 1000, Keys = 380, Groups = 5, KeysPerTxn = 10;

    [Theory]
    [InlineData(1, Groups)]
    [InlineData(3, Groups)]
    [InlineData(1, 2)]
    public void Keys_that_fit_in_memory_can_be_deleted_and_reloaded(int members, int deletedGroups)
    {
        using var cluster = Start(members, out _);
        var keys = Enumerable.Range(0, Keys).ToList();
        Assert.All(PutAll(cluster, keys), static error => Assert.Equal(ApplyError.None, error));

        for (var round = 1; round <= 2; round++)
        {
            cluster.Apply(new DeleteRangeCommand("0"u8.ToArray(), Encoding.ASCII.GetBytes($"{deletedGroups}")));
            var reloaded = keys.Where(key => key % Groups < deletedGroups).Select(key => key + (round * Keys));

            Assert.All(PutAll(cluster, reloaded), static error => Assert.Equal(ApplyError.None, error));
        }
    }

    [Fact]
    public void Growing_keys_raise_the_alarm_in_time_although_history_is_always_being_freed()
    {
        using var cluster = Start(members: 1, out var small);

        // Every other transaction overwrites the first keys.
        var keys = Enumerable.Range(0, 2 * Keys).Chunk(KeysPerTxn)
            .SelectMany(static fresh => fresh.Concat(Enumerable.Range(0, KeysPerTxn)));

        Assert.Contains(ApplyError.NoSpace, PutAll(cluster, keys));
        using var view = small.Member.OpenView();
        Assert.InRange(view.Stats.LiveBytes, ThresholdBytes * 3 / 4, ThresholdBytes);
    }

    [Fact]
    public void History_that_a_set_retention_keeps_raises_the_alarm_in_time_while_a_view_delays_a_compaction()
    {
        using var cluster = Start(members: 1, out var small, hasDefaultHistory: false);
        var overwrites = Enumerable.Range(0, 2 * Keys).Select(static key => key % KeysPerTxn);
        Assert.DoesNotContain(ApplyError.NoSpace, PutAll(cluster, overwrites.Take(4 * KeysPerTxn)));
        using var old = small.Member.OpenView();
        cluster.Apply(new CompactCommand());

        Assert.Contains(ApplyError.NoSpace, PutAll(cluster, overwrites));

        using var view = small.Member.OpenView();
        Assert.InRange(view.Stats.KeptBytes, ThresholdBytes * 3 / 4, ThresholdBytes * 9 / 8);
    }

    // The last member is the small one, and follows if it can.
    private static TestCluster Start(int members, out TestNode small, bool hasDefaultHistory = true)
    {
        var cluster = new TestCluster();
        var numbers = Enumerable.Range(1, members).ToList();
        StartMember[] list = [.. numbers.Select(number => new StartMember($"n{number}", [TestCluster.UrlOf(number)]))];
        foreach (var node in numbers.ConvertAll(number => cluster.Add(number, list)))
        {
            node.MemoryLimitBytes = node.Number == members ? LimitBytes : null;
            node.Build = new() { ChunkBytes = 16 << 10, RetiredNodesMax = 16 };
            node.Options = new()
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = list,
                SegmentBytes = 256 << 10,
                History = new HistoryKept(TimeSpan.FromHours(1)),
                HasDefaultHistory = hasDefaultHistory,
            };
            node.Start();
        }

        cluster.UntilLed().Member.TransferLeadership(cluster[1].Member.Self, static _ => { });
        cluster.Until(() => cluster[1].Leads);
        cluster.Tick(200);
        small = cluster[members];
        return cluster;
    }

    private static IEnumerable<ApplyError> PutAll(TestCluster cluster, IEnumerable<int> keys)
    {
        foreach (var some in keys.Chunk(KeysPerTxn))
        {
            yield return cluster.Apply(new TxnCommand([], [.. some.Select(PutOf)], [])).Error;
            cluster.Tick();
        }
    }

    private static TxnOperation PutOf(int key) => new TxnOperation.Put(
        new PutCommand(Encoding.ASCII.GetBytes($"{key % Groups}/{key}".PadRight(KeyBytes)), default));
}
