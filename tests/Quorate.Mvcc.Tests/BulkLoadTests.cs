using System.Text;

namespace Quorate.Mvcc.Tests;

/// <summary>Loading a snapshot sorts all its records and builds the index bottom-up.</summary>
public sealed unsafe class BulkLoadTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Records_are_sorted_by_key_and_then_in_write_order(int seed)
    {
        var random = new Random(seed);
        using var log = new RevisionLog(new MemoryRecordChunks(1 << 16, poison: false), 1 << 16);
        var expected = new List<(string Key, ulong Position)>();
        for (var i = 0; i < 5_000; i++)
        {
            var key = KeyOf(random);
            expected.Add((key, log.Append(StoreDriver.Bytes(key).Span, [], out _)));
        }

        var positions = expected.Select(entry => entry.Position).ToArray();
        new KeySort(log.Chunks).Sort(positions, new ulong[positions.Length]);

        Assert.Equal(
            expected.GroupBy(entry => entry.Key, entry => entry.Position)
                .OrderBy(key => key.Key, StringComparer.Ordinal)
                .SelectMany(key => key.Select((position, age) => position | (age > 0 ? KeySort.RepeatBit : 0))),
            positions);
    }

    [Theory]
    [InlineData("a")]
    [InlineData("prefix")]
    [InlineData("z")]
    public void One_key_that_lacks_the_prefix_shared_by_all_other_keys_is_sorted_correctly(string outlier)
    {
        using var log = new RevisionLog(new MemoryRecordChunks(1 << 16, poison: false), 1 << 16);
        var keys = Enumerable.Range(0, 1_000).Select(i => i == 1 ? outlier : $"prefix/{i}").ToArray();
        var positions = Array.ConvertAll(keys, key => log.Append(StoreDriver.Bytes(key).Span, [], out _));
        var expected = positions.ToArray();
        Array.Sort(keys, expected, StringComparer.Ordinal);

        new KeySort(log.Chunks).Sort(positions, new ulong[positions.Length]);

        Assert.Equal(expected, positions);
    }

    [Fact]
    public void Keys_with_very_long_common_prefixes_do_not_overflow_the_stack()
    {
        using var log = new RevisionLog(new MemoryRecordChunks(1 << 20, poison: false), 1 << 20);
        var positions = Enumerable.Range(0, 3_000)
            .Select(i => log.Append(Encoding.ASCII.GetBytes(new string('a', 9 * (3_000 - i))), [], out _))
            .ToArray();
        var expected = positions.Reverse().ToArray();

        new KeySort(log.Chunks).Sort(positions, new ulong[positions.Length]);

        Assert.Equal(expected, positions);
    }

    // With 20,000 keys, the index tree is three levels deep.
    [Fact]
    public void Loaded_state_behaves_like_the_original()
    {
        using var store = new StoreDriver(new StateMachineOptions());
        var random = new Random(5);
        Change(store, random, 30_000);
        store.Apply(new CompactCommand(store.State.CurrentRevision.Value - 500));
        using var loaded = new StoreDriver(StoreDriver.Load(StoreDriver.SnapshotOf(store.State)));

        foreach (var each in (StoreDriver[])[store, loaded])
        {
            Change(each, new Random(6), 10_000);
            each.Apply(new CompactCommand());
            each.CompactFully();
            Change(each, new Random(7), 2_000);
        }

        Assert.Equal(store.State.Hash, loaded.State.Hash);
        Assert.Equal(store.State.Stats.KeptBytes, loaded.State.Stats.KeptBytes);
        Assert.Equal(StoreDriver.SnapshotOf(store.State), StoreDriver.SnapshotOf(loaded.State));
        Assert.Equal(KeysOf(store), KeysOf(loaded));
    }

    // Short and long keys, including prefixes of others, common prefixes over eight bytes, and trailing zeros.
    private static string KeyOf(Random random)
    {
        var prefix = new string((char)('a' + random.Next(3)), random.Next(4) * random.Next(12));
        return prefix + random.Next(50) + new string('\0', random.Next(3));
    }

    private static void Change(StoreDriver store, Random random, int changes)
    {
        for (var i = 0; i < changes; i++)
        {
            var key = StoreDriver.Bytes($"/registry/{random.Next(20)}/{random.Next(1_500):d6}");
            store.Gather(random.Next(8) == 0 ? new DeleteRangeCommand(key) : new PutCommand(key, key), false);
            if (i % 100 == 0)
            {
                store.Flush();
            }
        }

        store.Flush();
    }

    private static IEnumerable<string> KeysOf(StoreDriver store)
    {
        using var view = store.State.OpenView();
        return [.. view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey)).Kvs.Select(kv => kv.ToString())];
    }
}
