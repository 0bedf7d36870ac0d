using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>Two Raft groups in one log: recovery and trimming.</summary>
public sealed class SharedLogTests
{
    private const string First = "data/wal/0000000000000001.wal";
    private static readonly GroupId A = GroupId.First;
    private static readonly GroupId B = SharedLog.Other;

    [Fact]
    public void Entries_of_two_groups_share_one_frame_and_one_sync()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Add(A, 1, 1).Begin(B, 5, vote: 2).Add(B, 1, 5).Add(B, 2, 5);

        var write = log.Write();

        Assert.Equal([(A, new WriteId(1)), (B, new WriteId(2))], write.HandOvers);
        Assert.Equal(3, write.Records);
        log.ReopenAndCheck();
    }

    [Fact]
    public void Truncation_and_snapshot_install_affect_only_their_own_group()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Add(A, 1, 1).Add(A, 2, 1).Begin(B, 1).Add(B, 1, 1).Add(B, 2, 1).Write();
        log.Begin(A, 2).Add(A, 2, 2).Write();
        log.Begin(B, 3).Install(B, WalHarness.Snapshot(9, 3)).Add(B, 10, 3).Write();

        log.ReopenAndCheck();

        Assert.Equal("(0@0)..2@2", Span(log, A));
        Assert.Equal("(9@3)..10@3", Span(log, B));
    }

    [Fact]
    public void Wal_segment_is_kept_while_any_raft_group_still_needs_one_of_its_entries()
    {
        var log = new SharedLog();
        log.Begin(B, 4, vote: 3).Add(B, 1, 4).Write();
        WriteMany(log, A, entries: 12);
        log.Wal.OpenGroup(A).TrimPrefix(new LogIndex(12));
        log.PumpAll();
        var before = log.Segments;

        log.Wal.OpenGroup(B).TrimPrefix(new LogIndex(1));
        log.PumpAll();

        Assert.True(before > 3 && log.Segments <= 2, $"{before} segments, then {log.Segments}");
    }

    [Fact]
    public void Term_and_vote_of_an_idle_group_outlive_the_segment_they_were_written_in()
    {
        var log = new SharedLog();
        log.Begin(B, 4, vote: 3).Add(B, 1, 4).Write();
        WriteMany(log, A, entries: 12);
        log.Wal.OpenGroup(A).TrimPrefix(new LogIndex(12));
        log.Wal.OpenGroup(B).TrimPrefix(new LogIndex(1));
        log.PumpAll();
        Assert.DoesNotContain(First, log.Disk.Paths);

        log.Disk.Crash();
        log.ReopenAndCheck();

        var found = log.Wal.OpenGroup(B).Recovered;
        Assert.Equal("t4 vote=n3 log=(1@4)..1@4", found.ToString());
    }

    [Fact]
    public void Raft_group_that_is_not_opened_keeps_its_entries_when_another_group_trims_the_log()
    {
        var log = new SharedLog();
        log.Begin(B, 4, vote: 3).Add(B, 1, 4).Write();
        log.Reopen();
        WriteMany(log, A, entries: 12);
        log.Wal.OpenGroup(A).TrimPrefix(new LogIndex(12));
        log.PumpAll();

        log.ReopenAndCheck();

        Assert.Equal("(0@0)..1@4", Span(log, B));
    }

    [Fact]
    public void Sealing_the_log_persists_the_commit_index_of_every_group()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Begin(B, 1).Write();
        log.Begin(A, 1).Add(A, 1, 1).Add(A, 2, 1).Begin(B, 1).Add(B, 1, 1).Write();
        log.Wal.OpenGroup(A).CommitHint = new LogIndex(2);
        log.Wal.OpenGroup(B).CommitHint = new LogIndex(9);

        Assert.True(log.Wal.TrySeal(out var seal));
        DiskWrite.Run(seal!);
        log.Wal.Written(seal!);
        log.ReopenAndCheck();

        Assert.Equal(new LogIndex(2), log.Wal.OpenGroup(A).Recovered.CommitHint);
        Assert.Equal(new LogIndex(1), log.Wal.OpenGroup(B).Recovered.CommitHint);
    }

    [Fact]
    public void Damaged_record_of_one_group_prevents_opening_the_whole_log()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Begin(B, 1).Write();
        var write = log.Begin(A, 1).Add(A, 1, 1).Begin(B, 1).Add(B, 1, 1).Write();
        log.Begin(A, 1).Add(A, 2, 1).Write();
        log.Disk.Flip(First, write.Offset + 400);

        Assert.Throws<DamageException>(log.Reopen);
    }

    [Fact]
    public void Writing_a_batch_for_a_raft_group_that_was_not_opened_throws()
    {
        var options = new WalOptions { SegmentBytes = 16_384 };
        var wal = Wal.Open(options, new CrashingFileSystem(), WalHarness.Directory, WalHarness.Identity);
        var batch = new WalBatch(B);
        batch.Begin(new WriteId(1), default);

        Assert.ThrowsAny<Exception>(() => wal.TryFrame([batch], out _));
    }

    [Fact]
    public void New_group_starts_empty_and_does_not_affect_the_others()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Add(A, 1, 1).Write();

        var late = log.Wal.OpenGroup(new GroupId(3));

        Assert.Equal("t0 vote=- log=(0@0)..0@0", late.Recovered.ToString());
        log.ReopenAndCheck();
    }

    [Fact]
    public void Number_of_groups_per_log_is_limited()
    {
        var files = new CrashingFileSystem();
        var options = new WalOptions { SegmentBytes = 65536 };
        var wal = Wal.Open(options, files, WalHarness.Directory, WalHarness.Identity);
        var batches = Enumerable.Range(0, GroupId.CountMax).Select(id => new WalBatch(new GroupId((uint)id))).ToList();
        foreach (var batch in batches)
        {
            wal.OpenGroup(batch.Group);
            batch.Begin(new WriteId(1), new HardState(new Term(1), new NodeId(2)));
        }

        Assert.ThrowsAny<Exception>(() => wal.OpenGroup(new GroupId(GroupId.CountMax)));
        Assert.True(wal.TryFrame(batches, out var write));
        DiskWrite.Run(write!);
        wal.Written(write!);
        wal.Dispose();
        wal = Wal.Open(options, files, WalHarness.Directory, WalHarness.Identity);

        Assert.All(batches, batch =>
            Assert.Equal("t1 vote=n2", wal.OpenGroup(batch.Group).Recovered.HardState.ToString()));
        using var slots = StateSlots.Open(files, WalHarness.Directory, WalHarness.Identity);
        Assert.Equal(GroupId.CountMax, slots.Newest.Groups.Length);
    }

    [Fact]
    public void Second_batch_of_a_group_in_one_frame_is_an_error_and_not_silently_dropped()
    {
        var log = new SharedLog();
        var first = new WalBatch(A);
        var second = new WalBatch(A);
        first.Begin(new WriteId(1), default);
        second.Begin(new WriteId(2), default);

        Assert.ThrowsAny<Exception>(() => log.Wal.TryFrame([first, second], out _));
    }

    private static string Span(SharedLog log, GroupId group)
    {
        var found = log.Wal.OpenGroup(group).Recovered;
        return $"({found.Before})..{found.Mark}";
    }

    private static void WriteMany(SharedLog log, GroupId group, int entries)
    {
        for (var index = 1; index <= entries; index++)
        {
            log.Begin(group, 1).Add(group, (ulong)index, 1, payloadLength: 1200).Write();
        }
    }
}
