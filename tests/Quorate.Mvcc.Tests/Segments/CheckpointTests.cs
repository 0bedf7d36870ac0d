namespace Quorate.Mvcc.Tests;

/// <summary>Moving values to segment files changes nothing observable except memory and disk usage.</summary>
public sealed class CheckpointTests
{
    private static readonly string Value = new('v', 200);
    private readonly MemoryRecordStore _files = new();

    // Applies the same random commands to an in-memory store and an on-disk store. Between commands, the on-disk store
    // writes part of a checkpoint, and is sometimes reloaded from a checkpoint.
    [Theory]
    [InlineData(1, 0)]
    [InlineData(2, 4096)]
    [InlineData(3, 1 << 20)]
    public void A_state_on_disk_behaves_like_one_in_memory(int seed, int cacheBytes)
    {
        var (random, program) = (new Random(seed), new byte[10_000]);
        random.NextBytes(program);
        var (maker, options) = (new CommandMaker(program), Checkpoints.Options(_files, 512, cacheBytes));
        using var memory = new StoreDriver();
        var disk = new StoreDriver(options);
        (StateCheckpoint State, byte[] Expected)? checkpoint = null;
        while (!maker.IsDone)
        {
            var command = maker.Command(memory.State.CurrentRevision.Value);
            Assert.Equal(
                TwinQuery.Lines(memory.Apply(command), command), TwinQuery.Lines(disk.Apply(command), command));
            disk.State.CompactStep(random.Next(1, 500));
            checkpoint ??= (disk.State.BeginCheckpoint(random.Next(4) > 0), StoreDriver.SnapshotOf(memory.State));
            var (taken, expected) = checkpoint.Value;
            taken.Step(random.Next(1, 300));
            if (taken.Root is null)
            {
                continue;
            }

            var root = Checkpoints.Finish(taken);
            taken.Dispose();
            checkpoint = null;
            Assert.Equal(expected, Checkpoints.Export(root, options));
            Assert.Equal(StoreDriver.SnapshotOf(memory.State), StoreDriver.SnapshotOf(disk.State));
            if (random.Next(5) == 0)
            {
                root = random.Next(2) == 0
                    ? Checkpoints.Take(disk.State)
                    : Checkpoints.Import(StoreDriver.SnapshotOf(memory.State), options);
                disk.Dispose();
                disk = new StoreDriver(Checkpoints.Load(root, options));
                Assert.Equal(memory.State.Stats.KeptBytes, disk.State.Stats.KeptBytes);
            }
        }

        Assert.Equal(memory.State.Hash, disk.State.Hash);
        checkpoint?.State.Dispose();
        disk.Dispose();
        Assert.InRange(_files.Files.Count, 20, int.MaxValue);
        Assert.Empty(_files.OpenFiles);
    }

    [Fact]
    public void A_checkpoint_writes_only_changes_and_frees_the_memory_of_the_written_values()
    {
        using var store = Filled(keys: 500);
        var (written, memory) = (_files.BytesWritten, store.State.Stats.RecordBytesAllocated);

        store.Put("key0007", Value);
        Checkpoints.Take(store.State);

        Assert.InRange(_files.BytesWritten - written, Value.Length, 2 * Value.Length);
        Assert.InRange(memory, 1, 500 * 100);
        Assert.Equal(0, store.State.Stats.UnflushedBytes);
    }

    [Fact]
    public void A_scan_can_start_at_any_row_of_a_revision_that_spans_many_files()
    {
        const int Keys = 500;
        using var store = Filled(Keys);
        store.Delete("key", "kez");
        Checkpoints.Take(store.State);
        using var view = store.State.OpenView();

        Assert.InRange(view.Root.Segments!.Files.Count(file => file.FirstRevision == view.Revision.Value), 10, Keys);
        for (var row = 1; row <= 2 * Keys; row++)
        {
            using var versions = VersionCursor.ScanFromRow(view, row);
            Assert.True(versions.MoveNext());
            Assert.Equal(row, versions.Row);
        }

        using var beyond = VersionCursor.ScanFromRow(view, (2 * Keys) + 1);
        Assert.False(beyond.MoveNext());
    }

    [Fact]
    public void Loading_a_checkpoint_reads_no_values_from_disk()
    {
        using var store = Filled(keys: 500);
        var root = Checkpoints.Take(store.State);

        using var loaded = Checkpoints.Load(root, store.State.Options);

        Assert.Equal(500, loaded.Stats.Keys);
        Assert.Equal(_files.BytesWritten - (500 * Value.Length) - (8 * _files.Files.Count), _files.BytesRead);
    }

    [Fact]
    public void A_deleted_key_stays_deleted_when_its_tombstone_is_gone_but_its_old_value_is_still_on_disk()
    {
        using var store = Filled(keys: 50, segmentBytes: 1 << 14);
        store.Delete("key0007");
        Checkpoints.Take(store.State);
        store.Put("other", "v");
        store.Apply(new CompactCommand());

        var root = Checkpoints.Reclaim(store.State);

        Assert.Equal([0UL, 2UL], _files.OpenFiles.Select(file => file.Id));
        using var loaded = Checkpoints.Load(root, store.State.Options);
        using var view = loaded.OpenView();
        Assert.False(view.TryGet("key0007"u8, out _));
        Assert.Equal(50, loaded.Stats.Keys);
    }

    [Fact]
    public void Reclaiming_space_keeps_segment_files_within_one_and_a_half_times_the_live_data()
    {
        using var store = Filled(keys: 300, segmentBytes: 1 << 12);
        var (live, random) = (store.State.Stats.SegmentBytes, new Random(1));
        for (var round = 0; round < 10; round++)
        {
            for (var i = 0; i < 200; i++)
            {
                store.Put($"key{random.Next(300):d4}", Value);
            }

            store.Apply(new CompactCommand());
            Assert.True(store.State.HasCompactedSinceCheckpoint);
            Checkpoints.Reclaim(store.State);

            Assert.InRange(store.State.Stats.SegmentBytes, live * 0.99, live * 1.5);
            Assert.Equal(store.State.Stats.SegmentBytes, _files.OpenFiles.Sum(file => file.Length));
        }
    }

    [Fact]
    public void A_checkpoint_with_rewrites_disabled_deletes_only_segment_files_without_live_data()
    {
        using var store = Filled(keys: 100);
        store.Delete("key0000", "key0050");
        store.Put("other", "v");
        store.Apply(new CompactCommand());
        var (written, before) = (_files.BytesWritten, store.State.Stats.SegmentBytes);

        Checkpoints.Take(store.State, rewrites: false);

        Assert.InRange(_files.BytesWritten - written, 1, 100);
        Assert.InRange(store.State.Stats.SegmentBytes, before / 2, before * 0.55);
    }

    [Fact]
    public void Small_segments_are_merged()
    {
        using var store = new StoreDriver(Checkpoints.Options(_files, segmentBytes: 1 << 16));
        for (var i = 0; i < 100; i++)
        {
            store.Put($"key{i}", "v");
            Checkpoints.Take(store.State);
            Assert.InRange(store.State.Stats.Segments, 1, 8);
        }
    }

    [Fact]
    public void An_open_snapshot_stays_readable_after_its_keys_are_deleted_and_compacted()
    {
        using var store = Filled(keys: 20);
        store.Put("in the tail", Value);
        var expected = StoreDriver.SnapshotOf(store.State);
        var snapshot = store.State.BeginSnapshot();
        store.Delete("a", "z");
        store.Put("other", "v");
        store.Apply(new CompactCommand());
        Checkpoints.Reclaim(store.State);

        Assert.Equal(expected, StoreDriver.Drain(snapshot, 100));
        snapshot.Dispose();
        store.State.Sweep();
        Assert.Single(_files.OpenFiles);
    }

    [Fact]
    public void A_damaged_value_is_never_returned_and_other_values_stay_readable()
    {
        using var store = Filled(keys: 20);
        var root = Checkpoints.Take(store.State);
        _files.Files[0].Bytes[20] ^= 1;
        using var view = store.State.OpenView();

        var fault = Assert.Throws<InvalidDataException>(() => view.TryGet("key0000"u8, out _));

        Assert.Equal("checksum mismatch in the value of key \"key0000\" at revision 2", fault.Message);
        Assert.Equal(SegmentDamage.Value, _files.Files[0].Damage);
        Assert.True(view.IsCold(new RangeQuery(StoreDriver.Bytes("key0000"))));
        Assert.Throws<InvalidDataException>(() => StoreDriver.SnapshotOf(store.State));
        Assert.Throws<InvalidDataException>(() => Checkpoints.Export(root, store.State.Options));
        Assert.True(view.TryGet("key0001"u8, out _));
        Assert.Equal(20, view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { KeysOnly = true }).Kvs.Count);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_damaged_segment_index_fails_to_load_and_the_next_checkpoint_rewrites_it(bool isTruncated)
    {
        using var store = Filled(keys: 20);
        var (root, file) = (Checkpoints.Take(store.State), _files.Files[1]);
        file.Bytes = isTruncated ? file.Bytes[..^1] : [.. file.Bytes[..^1], (byte)~file.Bytes[^1]];

        Assert.Throws<InvalidDataException>(() => Checkpoints.Load(root, store.State.Options));
        using var loaded = Checkpoints.Load(Checkpoints.Take(store.State), store.State.Options);

        Assert.Equal(0, file.Users);
        Assert.Equal(StoreDriver.SnapshotOf(store.State), StoreDriver.SnapshotOf(loaded));
    }

    [Fact]
    public void A_checkpoint_fails_if_a_value_was_corrupted_in_memory()
    {
        using var store = Filled(keys: 1);
        store.Put("fresh", Value);
        MemoryRot.Strike(store.State.OpenView(), "fresh");

        Assert.Throws<InvalidDataException>(() => Checkpoints.Take(store.State));
    }

    [Fact]
    public void IsCold_reports_whether_a_query_needs_the_disk_without_reading_from_the_disk()
    {
        using var store = Filled(keys: 4);
        using var view = store.State.OpenView();
        var one = new RangeQuery(StoreDriver.Bytes("key0001"));
        var all = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey);
        _files.IsResident = false;

        Assert.Equal((true, true), (view.IsCold(one), view.IsCold(all)));
        Assert.False(view.IsCold(all with { KeysOnly = true }, all with { CountOnly = true }));
        Assert.Equal(0, _files.BytesRead);

        _files.IsResident = true;
        Assert.False(view.IsCold(all));
        Assert.Equal(4, view.Range(all).Kvs.Count);
        Assert.Equal(4 * Value.Length, _files.BytesRead);
    }

    [Fact]
    public void A_cache_miss_also_caches_adjacent_values_but_never_returns_a_damaged_one()
    {
        using var store = Filled(keys: 40, segmentBytes: 1 << 16, cacheBytes: 1 << 20);
        using var view = store.State.OpenView();
        _files.Files[0].Bytes[20] ^= 1;

        Assert.True(view.TryGet("key0020"u8, out _));
        var read = _files.BytesRead;
        var others = view.Range(new RangeQuery(StoreDriver.Bytes("key0001"), KeyRange.FromKey)).Kvs;

        Assert.Equal(39, others.Count(kv => kv.Value.Span.SequenceEqual(StoreDriver.Bytes(Value).Span)));
        Assert.Equal(read, _files.BytesRead);
        Assert.Throws<InvalidDataException>(() => view.TryGet("key0000"u8, out _));
    }

    [Fact]
    public void A_miss_in_a_full_cache_reads_only_the_requested_value_from_disk()
    {
        using var store = Filled(keys: 1000, segmentBytes: 1 << 16, cacheBytes: 1 << 16);
        using var view = store.State.OpenView();
        view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey));
        var read = _files.BytesRead;

        Assert.True(view.TryGet("key0020"u8, out _));

        Assert.Equal(Value.Length, _files.BytesRead - read);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_scan_does_not_evict_the_values_of_gets(bool readsChanges)
    {
        using var store = Filled(keys: 1000, segmentBytes: 1 << 16, cacheBytes: 1 << 15);
        using var gets = store.State.OpenView();
        using var scan = store.State.OpenView();
        Assert.True(gets.TryGet("key0020"u8, out _));

        if (readsChanges)
        {
            using var changes = ChangeReader.OfLog(scan, from: 1, oldest: 1);
            while (changes.MoveNext())
            {
                Assert.Equal(StoreDriver.Bytes(Value).Span, changes.Version.TryCopy()!.Value.Value.Span);
            }
        }
        else
        {
            scan.UseForScan();
            Assert.Equal(1000, scan.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey)).Kvs.Count);
        }

        var read = _files.BytesRead;
        Assert.True(gets.TryGet("key0020"u8, out _));
        Assert.Equal(read, _files.BytesRead);
    }

    [Fact]
    public void Neighbors_leave_space_in_the_cache_for_the_values_that_a_scan_reads()
    {
        using var store = new StoreDriver(Checkpoints.Options(_files, 1 << 20, 1 << 19));
        for (var i = 0; i < 4000; i++)
        {
            store.Put($"{i % 4}/{i:d4}", Value);
        }

        Checkpoints.Take(store.State);
        using var scan = store.State.OpenView();
        scan.UseForScan();
        var everyFourth = new RangeQuery(StoreDriver.Bytes("0"), StoreDriver.Bytes("1"));
        scan.Range(everyFourth);
        var read = _files.BytesRead;

        Assert.Equal(1000, scan.Range(everyFourth).Kvs.Count);
        Assert.Equal(read, _files.BytesRead);
    }

    [Fact]
    public void A_scan_reads_adjacent_values_together_but_never_returns_a_damaged_one()
    {
        using var store = Filled(keys: 1000, segmentBytes: 1 << 17);
        using var scan = store.State.OpenView();
        scan.UseForScan();
        var (all, reads) = (new RangeQuery(KeyRange.FromKey, KeyRange.FromKey), _files.Reads);

        var kvs = scan.Range(all).Kvs;

        Assert.Equal(1000, kvs.Count(kv => kv.Value.Span.SequenceEqual(StoreDriver.Bytes(Value).Span)));
        Assert.InRange(_files.Reads - reads, 1, 30);
        _files.Files[0].Bytes[100 * Value.Length] ^= 1;
        Assert.Throws<InvalidDataException>(() => scan.Range(all));
    }

    [Fact]
    public void Changes_are_read_ahead_but_a_damaged_value_is_never_copied()
    {
        using var store = Filled(keys: 1000, segmentBytes: 1 << 17);
        using var view = store.State.OpenView();
        using var changes = ChangeReader.OfLog(view, from: 1, oldest: 1);
        _files.Files[0].Bytes[100 * Value.Length] ^= 1;

        List<KeyValue?> copies = [];
        while (changes.MoveNext())
        {
            copies.Add(changes.TryCopyVersion());
        }

        Assert.Single(copies, static copy => copy is null);
        Assert.Equal(999, copies.Count(copy => copy?.Value.Span.SequenceEqual(StoreDriver.Bytes(Value).Span) == true));
    }

    [Fact]
    public void Adding_keys_shrinks_the_value_cache_without_affecting_open_views()
    {
        using var store = new StoreDriver(StoreDriver.Tiny.WithStore(_files, 4096, sharedCacheBytes: 1 << 15));
        store.Put("first", Value);
        Checkpoints.Take(store.State);
        using var small = store.State.OpenView();
        Assert.True(small.TryGet("first"u8, out _));
        for (var i = 0; i < 500; i++)
        {
            store.Put($"key{i}", "v");
        }

        Checkpoints.Take(store.State);

        using var large = store.State.OpenView();
        Assert.Equal(4096, large.Root.Segments!.Cache.Bytes);
        Assert.InRange(small.Root.Segments!.Cache.Bytes, 30_000, 1 << 15);
        Assert.True(small.TryGet("first"u8, out _));
        Assert.Equal(Value.Length, _files.BytesRead);
    }

    private StoreDriver Filled(int keys, int segmentBytes = 1024, int cacheBytes = 4096)
    {
        var store = new StoreDriver(Checkpoints.Options(_files, segmentBytes, cacheBytes));
        for (var i = 0; i < keys; i++)
        {
            store.Put($"key{i:d4}", Value);
        }

        Checkpoints.Take(store.State);
        return store;
    }
}
