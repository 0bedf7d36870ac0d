using Quorate.Raft;
using static Quorate.TestKit.CrashingFileSystem;

namespace Quorate.Storage.Tests;

/// <summary>The log when nothing goes wrong.</summary>
public sealed class WalTests
{
    [Fact]
    public void New_log_is_empty()
    {
        var log = new WalHarness();

        Assert.Empty(log.Group.Recovered.Entries);
        Assert.Equal(EntryId.Zero, log.Group.Recovered.Mark);
        Assert.Equal(default, log.Group.Recovered.HardState);
        Assert.Equal(["data/wal/0000000000000001.wal", "data/wal/slots"], log.Disk.Paths);
    }

    [Fact]
    public void Entries_and_hard_state_survive_a_restart()
    {
        var log = new WalHarness();
        log.Begin(term: 2, vote: 9).Add(1, 1).Add(2, 2).Write();
        log.Begin().Add(3, 2).Write();

        var recovered = log.ReopenAndCheck();

        Assert.Equal("t2 vote=n9 log=(0@0)..3@2", recovered.ToString());
        Assert.Equal(new ProposalId(new NodeId(1), 77, 3), recovered.Entries[2].Proposal);
    }

    [Fact]
    public void Appending_at_an_existing_index_replaces_that_entry_and_all_later_ones()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Add(3, 1).Add(4, 1).Write();
        log.Begin(term: 2).Add(3, 2).Write();

        Assert.Equal(WalHarness.Id(3, 2), log.Group.Store.Last);
        log.ReopenAndCheck();
    }

    [Fact]
    public void Entries_overwritten_within_one_batch_are_not_written_to_disk()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Add(3, 1);
        log.Begin(term: 2).Add(2, 2);
        log.Begin(term: 3).Add(3, 3);

        var write = log.Write();

        Assert.Equal([(GroupId.First, new WriteId(3))], write.HandOvers);
        Assert.Equal(3, write.Records);
        Assert.Equal("t3 vote=- log=(0@0)..3@3", log.ReopenAndCheck().ToString());
    }

    [Fact]
    public void Records_adjacent_in_memory_are_written_as_one_buffer()
    {
        var log = new WalHarness();
        var memory = new byte[400];
        log.Begin(term: 1);
        for (var i = 0; i < 4; i++)
        {
            var (header, record) = WalHarness.Record(WalHarness.Id((ulong)i + 1, 1));
            record.CopyTo(memory, i * record.Length);
            log.Batch.Add(header, memory.AsMemory(i * record.Length, record.Length));
        }

        var write = log.Frame();

        // Three buffers (header, records, padding) times two: a frame that changes the term is stored in two copies.
        Assert.Equal(6, write.Buffers.Count);
        log.Finish(write);
        log.ReopenAndCheck();
    }

    [Fact]
    public void Frame_is_stored_in_two_copies_only_if_it_changes_the_term_or_vote()
    {
        var log = new WalHarness();

        Assert.Equal(1024, log.Begin(term: 1).Add(1, 1).Write().Bytes);
        Assert.Equal(512, log.Begin().Add(2, 1).Write().Bytes);
        Assert.Equal(1024, log.Begin(term: 1, vote: 2).Write().Bytes);
        Assert.Equal("t1 vote=n2 log=(0@0)..2@1", log.ReopenAndCheck().ToString());
    }

    [Theory]
    [InlineData(340, 512)]
    [InlineData(341, 1024)]
    public void Small_entry_takes_one_block(int payload, int bytes)
    {
        var log = new WalHarness();
        log.WriteOne(1, 1);

        Assert.Equal(bytes, log.WriteOne(2, 1, payload).Bytes);
    }

    [Fact]
    public void Log_rolls_over_to_a_new_segment_file_even_for_an_entry_larger_than_the_segment_size()
    {
        var log = new WalHarness();
        log.WriteOne(1, 1, payloadLength: 3000);
        log.WriteOne(2, 1, payloadLength: 3000);
        log.WriteOne(3, 1, payloadLength: 100_000);
        log.WriteOne(4, 1, payloadLength: 3000);

        Assert.Equal(4, log.Segments.Count);
        log.ReopenAndCheck();
        log.WriteOne(5, 1);
        log.ReopenAndCheck();
    }

    [Fact]
    public void Snapshot_install_marker_discards_the_earlier_log()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Write();
        log.Begin(term: 3);
        log.Batch.AddInstall(WalHarness.Snapshot(10, 3), keepSuffix: false);
        log.Add(11, 3).Write();

        var recovered = log.ReopenAndCheck();

        Assert.Equal(WalHarness.Id(10, 3), recovered.Before);
        Assert.Equal(WalHarness.Snapshot(10, 3), recovered.Install);
    }

    [Fact]
    public void Snapshot_install_with_keepSuffix_keeps_the_entries_after_the_snapshot()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Add(3, 1).Add(4, 1).Write();
        log.Begin();
        log.Batch.AddInstall(WalHarness.Snapshot(2, 1), keepSuffix: true);
        log.Write();

        var recovered = log.ReopenAndCheck();

        Assert.Equal("t1 vote=- log=(2@1)..4@1", recovered.ToString());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Entries_kept_after_a_snapshot_install_survive_log_trimming(int more)
    {
        var log = new WalHarness(spares: 0);
        log.Begin(term: 1).Add(1, 1, 1000).Add(2, 1, 1000).Add(3, 1, 1000).Write();
        log.WriteOne(4, 1, payloadLength: 1000);
        log.Begin();
        log.Batch.AddInstall(WalHarness.Snapshot(2, 1), keepSuffix: true);
        for (var index = 1; index <= more; index++)
        {
            log.Add(4 + (ulong)index, 1);
        }

        log.Write();
        log.Group.TrimPrefix(new LogIndex(3));
        log.PumpAll();
        Assert.DoesNotContain("data/wal/0000000000000001.wal", log.Segments);

        var recovered = log.ReopenAndCheck();

        Assert.Equal($"t1 vote=- log=(3@1)..{4 + more}@1", recovered.ToString());
    }

    [Fact]
    public void Snapshot_install_does_not_bring_back_entries_truncated_in_the_same_batch()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Add(3, 1).Add(4, 1).Add(5, 1).Write();
        log.Begin(term: 2).Add(2, 2).Add(3, 2);
        log.Begin();
        log.Batch.AddInstall(WalHarness.Snapshot(3, 2), keepSuffix: true);
        log.Write();

        Assert.Equal("t2 vote=- log=(3@2)..3@2", log.ReopenAndCheck().ToString());
    }

    [Fact]
    public void Configurations_are_recovered_with_their_indexes()
    {
        var log = new WalHarness();
        var first = new ClusterConfig([new NodeId(1)]);
        var second = new ClusterConfig([new NodeId(1), new NodeId(2)]);
        AddConfig(log.Begin(term: 1), 1, 1, first);
        log.Add(2, 1).Write();
        AddConfig(log.Begin(), 3, 1, second);
        log.Write();

        Assert.Equal(
            [new ConfigEntry(new LogIndex(1), first), new ConfigEntry(new LogIndex(3), second)], log.Reopen().Configs);

        log.Begin(term: 2).Add(3, 2).Write();

        Assert.Equal([new ConfigEntry(new LogIndex(1), first)], log.Reopen().Configs);
    }

    [Fact]
    public void Recovered_commit_index_is_capped_at_the_last_log_index()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1);
        log.Batch.CommitHint = new LogIndex(9);
        log.Write();

        Assert.Equal(new LogIndex(2), log.Reopen().CommitHint);
    }

    [Fact]
    public void Commit_index_saved_in_an_empty_WAL_frame_survives_later_writes_and_restarts()
    {
        var log = new WalHarness();
        log.WriteOne(1, 1);
        log.WriteOne(2, 1);
        log.Group.CommitHint = new LogIndex(9);
        Assert.True(log.Wal.TrySeal(out var seal));
        log.Finish(seal!);

        Assert.Equal(new LogIndex(2), log.Reopen().CommitHint);

        log.WriteOne(3, 1);

        Assert.Equal(new LogIndex(2), log.Reopen().CommitHint);
    }

    [Fact]
    public void Trimmed_WAL_segments_are_reused_or_deleted_if_there_are_enough_spares()
    {
        var log = new WalHarness(spares: 1);
        for (ulong index = 1; index <= 40; index++)
        {
            log.WriteOne(index, 1, payloadLength: 1500);
        }

        log.PumpAll();
        var before = log.Segments.Count;
        log.Group.TrimPrefix(new LogIndex(38));
        log.PumpAll();

        Assert.True(before > 10);
        Assert.True(log.Segments.Count <= 5, string.Join(' ', log.Segments));
        for (ulong index = 41; index <= 80; index++)
        {
            log.WriteOne(index, 1, payloadLength: 1500);
            log.Group.TrimPrefix(new LogIndex(index - 2));
        }

        log.PumpAll();
        Assert.Contains(log.Wal.TakeFacts(), fact => fact is StorageFact.SegmentRecycled);
        Assert.True(log.Segments.Count <= 5, string.Join(' ', log.Segments));
        log.ReopenAndCheck();
    }

    [Fact]
    public void Read_fails_for_trimmed_entries_and_succeeds_for_the_remaining_entry()
    {
        var log = new WalHarness(spares: 0);
        log.WriteOne(1, 1, payloadLength: 3000);
        log.WriteOne(2, 1, payloadLength: 3000);
        log.WriteOne(3, 1, payloadLength: 3000);
        log.Group.TrimPrefix(new LogIndex(3));
        log.PumpAll();

        var records = new List<ReadOnlyMemory<byte>>();
        Assert.False(log.Group.Store.TryRead(new EntryRange(new LogIndex(1), new LogIndex(3)), 10_000, records));
        Assert.Empty(records);
        Assert.True(log.Group.Store.TryRead(new EntryRange(new LogIndex(3), new LogIndex(3)), 10_000, records));
        Assert.Single(records);
    }

    [Fact]
    public void Read_returns_only_durable_entries_and_stops_at_the_byte_limit()
    {
        var log = new WalHarness();
        log.Begin(term: 1).Add(1, 1).Add(2, 1).Add(3, 1).Write();
        var size = EntryRecord.SizeOf(40);
        var all = new EntryRange(new LogIndex(1), new LogIndex(9));

        Assert.Equal(1, Count(all, 1));
        Assert.Equal(2, Count(all, 2 * size));
        Assert.Equal(2, Count(all, (3 * size) - 1));
        Assert.Equal(3, Count(all, int.MaxValue));
        Assert.Equal(0, Count(new EntryRange(new LogIndex(4), new LogIndex(9)), int.MaxValue));
        Assert.Equal(0, Count(EntryRange.Empty, int.MaxValue));

        int Count(EntryRange range, int bytesMax)
        {
            var records = new List<ReadOnlyMemory<byte>>();
            Assert.Equal(log.Group.Store.TryRead(range, bytesMax, records), records.Count > 0);
            return records.Count;
        }
    }

    [Fact]
    public void Full_disk_is_reported_until_there_is_space_again()
    {
        var log = new WalHarness();
        log.WriteOne(1, 1, payloadLength: 1000);
        log.Disk.Room = 0;
        log.Begin().Add(2, 1, payloadLength: 1000);

        Assert.False(log.Wal.TryFrame([log.Batch], out _));
        log.PumpAll();
        Assert.True(log.Wal.NoRoom);
        log.PumpAll();
        Assert.False(log.Wal.TryFrame([log.Batch], out _));
        Assert.DoesNotContain(log.Disk.Paths, path => path.EndsWith(".tmp", StringComparison.Ordinal));

        log.Disk.Room = long.MaxValue;
        log.Write();

        Assert.False(log.Wal.NoRoom);
        Assert.Equal(
            [
                "no space left for data/wal/0000000000000002.wal.tmp; free some space (retrying)",
                "disk space is available again", "segment 2 created, 4096 bytes",
            ],
            log.Wal.TakeFacts().Skip(1).Select(fact => Slashes($"{fact}")));
        log.ReopenAndCheck();
    }

    [Fact]
    public void Write_without_a_term_or_vote_change_must_be_sealed_by_an_empty_frame()
    {
        var log = new WalHarness();
        Assert.False(log.Wal.SealNeeded);
        log.WriteOne(1, 1);
        Assert.False(log.Wal.SealNeeded);
        log.WriteOne(2, 1);
        Assert.True(log.Wal.SealNeeded);

        Assert.True(log.Wal.TrySeal(out var seal));
        DiskWrite.Run(seal!);
        log.Wal.Written(seal!);

        Assert.Equal("0 records 512 bytes at 2048", seal!.ToString());
        Assert.False(log.Wal.SealNeeded);
        Assert.False(log.Wal.TrySeal(out _));
        log.ReopenAndCheck();
    }

    private static void AddConfig(WalHarness log, ulong index, ulong term, ClusterConfig config)
    {
        var (header, record) = WalHarness.Record(WalHarness.Id(index, term), EntryKind.ConfigChange, config.ToBytes());
        log.Batch.Add(header, record);
    }
}
