namespace Quorate.Mvcc.Tests;

/// <summary>Compaction reclaims memory without affecting readers.</summary>
public sealed class CompactionTests
{
    private static readonly StateMachineOptions Small = new() { ChunkBytes = 1 << 16 };

    [Fact]
    public void Overwriting_the_same_keys_with_compaction_keeps_memory_bounded()
    {
        using var store = new StoreDriver(Small);
        var most = 0L;
        for (var round = 0; round < 20; round++)
        {
            Overwrite(store, keys: 2_000, puts: 4_000, seed: round);
            store.Apply(new CompactCommand());
            store.CompactFully();
            most = Math.Max(most, store.State.Stats.NativeBytes);
        }

        // The live data is about 700 KB: 2,000 keys of about 350 bytes. That fits in 4 MiB even if half of each memory
        // chunk is wasted on old versions.
        Assert.InRange(most, 0, 4 << 20);
        Assert.Equal(2_000, store.State.Stats.Keys);

        // RetiredChunks counts the memory chunks that are waiting to be freed. Allow one, because it may have been
        // freed after the statistics were last updated.
        Assert.InRange(store.State.Stats.RetiredChunks, 0, 1);
    }

    [Fact]
    public void Search_for_a_compaction_gets_past_a_compacted_delete_that_is_larger_than_its_bound()
    {
        using var store = new StoreDriver();
        foreach (var keys in Enumerable.Range(0, CompactionSearch.RecordsMax).Chunk(1000))
        {
            foreach (var key in keys)
            {
                store.Gather(new PutCommand(StoreDriver.Bytes($"key{key:d6}"), StoreDriver.Bytes("v")));
            }

            store.Flush();
        }

        store.Apply(new DeleteRangeCommand(StoreDriver.Bytes("key"), KeyRange.FromKey));
        store.Apply(new CompactCommand());
        store.Apply(new PutCommand(StoreDriver.Bytes("next"), StoreDriver.Bytes("v")));
        using var view = store.State.OpenView();
        var newest = view.Root.Revision.Value;

        var found = CompactionSearch.Find(view, limitPolicy: -1, newest, new HistoryAmount(Least: 1, Most: 1));

        Assert.Equal(newest, found);
    }

    [Fact]
    public void Compaction_frees_the_index_entries_and_records_of_deleted_keys()
    {
        using var store = new StoreDriver();
        for (var i = 0; i < 5_000; i++)
        {
            store.Gather(new PutCommand(StoreDriver.Bytes($"key{i:d5}"), StoreDriver.Bytes("value")));
        }

        store.Gather(new DeleteRangeCommand(StoreDriver.Bytes("key"), KeyRange.FromKey));
        store.Flush();
        Assert.Equal((0, 5_000), (store.State.Stats.Keys, store.State.Stats.IndexedKeys));

        // Tombstones exactly at the compact revision stay readable until the next compaction.
        store.Apply(new CompactCommand());
        store.CompactFully();
        Assert.Equal(5_000, store.State.Stats.IndexedKeys);
        store.Put("other", "v");
        store.Put("other", new string('v', 2_000));
        store.Apply(new CompactCommand());
        store.CompactFully();

        Assert.Equal((1, 1), (store.State.Stats.Keys, store.State.Stats.IndexedKeys));
        Assert.InRange(store.State.Stats.RecordBytes, 1, 20_000);
    }

    [Fact]
    public void A_tombstone_at_the_compact_revision_is_in_the_snapshot_and_one_below_is_not()
    {
        using var store = new StoreDriver();
        store.Put("a", "v");
        store.Delete("a");
        store.Put("b", "v");
        store.Delete("b");

        store.Apply(new CompactCommand());
        store.CompactFully();

        using var loaded = StoreDriver.Load(StoreDriver.SnapshotOf(store.State));
        Assert.Equal((0, 1), (loaded.Stats.Keys, loaded.Stats.IndexedKeys));
    }

    [Fact]
    public void Index_memory_stays_bounded_while_a_snapshot_is_open_during_writes()
    {
        const int keys = 20_000;
        using var store = new StoreDriver(new StateMachineOptions());
        Overwrite(store, keys, keys * 2, seed: 1);
        var before = store.State.Stats;
        using var snapshot = store.State.BeginSnapshot();

        for (var round = 0; round < 10; round++)
        {
            Overwrite(store, keys, 50_000, seed: round, valueBytes: 8);
        }

        // The key index is a copy-on-write tree. The limit allows for the snapshot's copy, the current copy and tree
        // nodes not yet freed. Keeping a copy for every write batch would exceed it.
        var after = store.State.Stats;
        Assert.InRange(after.IndexBytes, before.IndexBytes, (before.IndexBytes * 4) + (2 << 20));
        Assert.Equal(new Revision(keys * 2 + 1), snapshot.Revision);
    }

    [Fact]
    public void An_open_view_does_not_keep_versions_written_after_it_from_being_reclaimed()
    {
        using var store = new StoreDriver(Small);
        Overwrite(store, keys: 100, puts: 5_000, seed: 3);
        using var view = store.State.OpenView();
        var seen = store.State.Stats.RecordBytes;
        var history = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = 4_000 };
        var before = Texts(view.Range(history)).ToList();

        for (var round = 0; round < 10; round++)
        {
            Overwrite(store, keys: 100, puts: 5_000, seed: round);
            store.Apply(new CompactCommand());
            store.CompactFully();
        }

        // Despite ten more rounds of overwrites, memory use has barely grown since the view was opened.
        Assert.InRange(store.State.Stats.RecordBytesAllocated, seen, seen + (16 * Small.ChunkBytes));
        Assert.Equal(before, Texts(view.Range(history)));
        view.Dispose();
        store.CompactFully();

        Assert.InRange(store.State.Stats.RecordBytes, 1, seen / 5);
    }

    [Fact]
    public void Store_reports_whether_a_compaction_is_still_reclaiming_space()
    {
        using var store = new StoreDriver(Small);
        Overwrite(store, keys: 100, puts: 5_000, seed: 3);
        Assert.False(store.State.IsReclaiming);

        store.Apply(new CompactCommand());
        Assert.True(store.State.IsReclaiming);
        store.State.CompactStep(1 << 12);
        Assert.True(store.State.IsReclaiming);

        store.CompactFully();
        Assert.False(store.State.IsReclaiming);

        // A compaction finishes even while a reader has a view of the state from before it.
        using var view = store.State.OpenView();
        store.Put("key", "value");
        store.Apply(new CompactCommand());
        store.CompactFully();
        Assert.False(store.State.IsReclaiming);
    }

    [Fact]
    public void A_thorough_pass_frees_scattered_versions_once_no_older_view_holds_them()
    {
        using var store = new StoreDriver(new StateMachineOptions { ChunkBytes = 4096 });
        var keys = Enumerable.Range(0, 2000).ToList();
        keys.ForEach(key => store.Put($"key{key}", "old"));
        keys.FindAll(static key => key % 5 == 0).ForEach(key => store.Put($"key{key}", "new"));
        var view = store.State.OpenView();
        var before = store.State.Stats.RecordBytes;
        store.Apply(new CompactCommand());

        store.State.CompactThoroughly();
        store.CompactFully();
        Assert.Equal((before, true), (store.State.Stats.RecordBytes, store.State.MayFreeMore));
        view.Dispose();
        store.CompactFully();

        var stats = store.State.Stats;
        Assert.False(store.State.MayFreeMore);
        Assert.InRange(stats.RecordBytes, stats.LiveRecordBytes, stats.LiveRecordBytes / 15 * 16);
    }

    [Fact]
    public void A_compaction_step_respects_its_byte_limit_even_within_a_chunk()
    {
        const int step = 1 << 12;
        using var store = new StoreDriver(Small);
        Overwrite(store, keys: 1_000, puts: 20_000, seed: 4);
        store.Apply(new CompactCommand());
        var steps = 0;
        for (var before = Written(); store.State.CompactStep(step); steps++)
        {
            // The 400 extra bytes allow a step to exceed its limit by about one record.
            var after = Written();
            Assert.InRange(before - after, 0, step + 400);
            before = after;
        }

        Assert.InRange(steps, 20_000 * 350 / step / 2, int.MaxValue);

        long Written() => store.State.Stats.RecordBytes;
    }

    // Views opened at different times must keep returning the same data while compaction rewrites memory chunks.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Open_views_keep_their_history_during_later_writes_and_compactions(int seed)
    {
        using var store = new StoreDriver(
            new StateMachineOptions { ChunkBytes = 1 << 12, RetiredNodesMax = 1, PoisonFreedMemory = true });
        var random = new Random(seed);
        var views = new List<(ReadView View, List<string>[] Histories)>();
        for (var i = 1; i <= 4_000; i++)
        {
            var key = random.Next(10) == 0 ? random.Next(200) : random.Next(10);
            _ = i % 13 == 0 ? store.Delete($"key{key}") : store.Put($"key{key}", $"{i}");
            if (random.Next(40) == 0)
            {
                var revision = store.State.CurrentRevision.Value - random.Next(200);
                store.Apply(new CompactCommand(revision));
            }

            store.State.CompactStep(random.Next(1, 2_000));
            if (random.Next(50) == 0)
            {
                var view = store.State.OpenView();
                views.Add((view, HistoriesOf(view)));
            }

            if (views.Count > 0 && random.Next(60) == 0)
            {
                var (view, histories) = views[random.Next(views.Count)];
                Assert.Equal(histories, HistoriesOf(view));
                view.Dispose();
                views.RemoveAll(each => each.View == view);
            }
        }

        Assert.All(views, each => Assert.Equal(each.Histories, HistoriesOf(each.View)));
        views.ForEach(each => each.View.Dispose());
        store.CompactFully();
        store.Put("sizes", "are told with the next root");
        Assert.Equal(0, store.State.Stats.RetiredChunks);
    }

    [Fact]
    public void Small_chunks_left_by_compaction_are_merged()
    {
        using var store = new StoreDriver(Small);
        for (var i = 0; i < 2_000; i++)
        {
            store.Put($"cold{i}", "stays");
            Overwrite(store, keys: 10, puts: 20, seed: i);
            if (i % 200 == 0)
            {
                store.Apply(new CompactCommand());
                store.CompactFully();
            }
        }

        store.Apply(new CompactCommand());
        store.CompactFully();

        // The test filled 200 memory chunks. Few remain, because each compaction merges the small chunks that the
        // previous compaction left.
        Assert.InRange(store.State.Table.Log.Count, 1, 40);
    }

    [Fact]
    public void Values_larger_than_a_chunk_are_stored_and_reclaimed()
    {
        using var store = new StoreDriver(Small);
        for (var i = 0; i < 10; i++)
        {
            store.Apply(new PutCommand(StoreDriver.Bytes($"k{i % 2}"), new byte[1_500_000]));
            store.Put("small", "v");
            store.Apply(new CompactCommand());
            store.CompactFully();
        }

        using var view = store.State.OpenView();
        Assert.True(view.TryGet("k1"u8, out var kv));
        Assert.Equal(1_500_000, kv.Value.Length);
        Assert.InRange(store.State.Stats.RecordBytesAllocated, 3_000_000, 6_200_000);
    }

    [Fact]
    public void State_hash_does_not_depend_on_whether_compacted_space_was_reclaimed()
    {
        using var lazy = new StoreDriver(Small);
        using var eager = new StoreDriver();
        foreach (var store in new[] { lazy, eager })
        {
            for (var round = 0; round < 10; round++)
            {
                Overwrite(store, keys: 50, puts: 300, seed: round);
                store.Apply(new CompactCommand(store.State.CurrentRevision.Value - 20));
                if (store == eager)
                {
                    store.CompactFully();
                }
            }
        }

        Assert.Equal(lazy.State.Hash, eager.State.Hash);
        Assert.Equal(StoreDriver.SnapshotOf(lazy.State), StoreDriver.SnapshotOf(eager.State));
    }

    // The compact revision trails the current one by 250, so each key keeps a long linked list of versions. Compaction
    // moves those versions in memory one by one, and so updates the pointers between them many times.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Compacting_to_an_old_revision_preserves_all_later_versions_of_each_key(int seed)
    {
        using var rewritten = new StoreDriver(
            new StateMachineOptions { ChunkBytes = 1 << 13, RetiredNodesMax = 1, PoisonFreedMemory = true });
        using var untouched = new StoreDriver(new StateMachineOptions());
        var random = new Random(seed);
        for (var i = 1; i <= 1_500; i++)
        {
            // One write in ten picks from a larger key set, so that some keys have long gaps between their versions.
            var key = random.Next(10) == 0 ? random.Next(400) : random.Next(20);
            foreach (var store in new[] { rewritten, untouched })
            {
                _ = i % 13 == 0 ? store.Delete($"key{key}") : store.Put($"key{key}", $"{i}");
                if (i % 5 == 0 && i > 300)
                {
                    store.Apply(new CompactCommand(store.State.CurrentRevision.Value - 250));
                }
            }

            rewritten.CompactFully();
            if (i % 100 == 0)
            {
                HistoriesAgree(untouched.State, rewritten.State);
            }
        }
    }

    private static void HistoriesAgree(StateMachine expected, StateMachine actual)
    {
        using var left = expected.OpenView();
        using var right = actual.OpenView();
        for (var revision = Math.Max(1, left.CompactRevision.Value); revision <= left.Revision.Value; revision += 3)
        {
            var query = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = revision };
            Assert.Equal(Texts(left.Range(query)), Texts(right.Range(query)));
        }
    }

    private static List<string>[] HistoriesOf(ReadView view)
    {
        var first = Math.Max(1, view.CompactRevision.Value);
        var step = Math.Max(1, (view.Revision.Value - first) / 5);
        return
        [
            .. Enumerable.Range(0, 6)
                .Select(i => Math.Min(first + (i * step), view.Revision.Value))
                .Select(revision => new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Revision = revision })
                .Select(query => Texts(view.Range(query)).ToList()),
        ];
    }

    private static IEnumerable<string> Texts(RangeResult result) =>
        result.Kvs.Select(kv => $"{kv} {TwinStore.Text(kv.Value)}");

    private static void Overwrite(StoreDriver store, int keys, int puts, int seed, int valueBytes = 256)
    {
        var random = new Random(seed);
        var value = new byte[valueBytes];
        for (var i = 0; i < puts; i++)
        {
            var key = i < keys && seed == 0 ? i : random.Next(keys);
            store.Gather(new PutCommand(StoreDriver.Bytes($"key{key:d8}"), value), wantsResult: false);
            if (i % 16 == 0)
            {
                store.Flush();
            }
        }

        store.Flush();
    }
}
