using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>The WAL on a copy-on-write file system, where any write or sync can fail with ENOSPC.</summary>
public sealed class WalFullDiskTests
{
    // In each case, the disk becomes full at a different file system call during WAL recovery. Recovery first syncs the
    // directory. It then writes and syncs, in order: the second copy of the last frame, the first copy of that frame,
    // and the hard state slot.
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void Log_recovered_on_a_full_disk_accepts_no_writes_until_its_last_frame_is_durable(int callsUntilFull)
    {
        var log = new WalHarness(segmentBytes: 65_536, wholePages: true);
        log.WriteOne(1, 1);
        var unsynced = log.Begin().Add(2, 1).Frame();
        unsynced.File.Write(unsynced.Offset, unsynced.Buffers);
        log.Disk.Kill();

        log.Disk.CallsUntilFull = log.Disk.Calls + callsUntilFull;
        var recovered = log.Reopen();

        Assert.Equal(WalHarness.Id(2, 1), recovered.Mark);
        Assert.True(log.Wal.NoRoom);
        Assert.Contains(log.Wal.RecoveryFacts, fact => fact is StorageFact.NoRoom);
        Assert.False(log.Wal.PumpBackground());
        Assert.False(log.Wal.TryFrame([log.Begin().Add(3, 1).Batch], out _));

        log.Disk.CallsUntilFull = int.MaxValue;
        log.PumpAll();
        Assert.False(log.Wal.NoRoom);
        log.Disk.CrashTearingPages();
        Assert.Equal(WalHarness.Id(2, 1), log.Reopen().Mark);
    }

    // The first entry needs a segment of an unusual size, which cannot be reused.
    [Fact]
    public void Trimmed_segment_that_cannot_be_reused_is_deleted_to_make_space_for_a_new_one()
    {
        var log = new WalHarness();
        log.WriteOne(1, 1, payloadLength: 9000);
        for (ulong index = 2; index <= 20; index++)
        {
            log.WriteOne(index, 1, payloadLength: 1500);
        }

        log.Disk.Room = log.Disk.Paths.Sum(path => log.Disk.Open(path, writable: false).Length);
        var next = 21UL;
        while (log.Wal.TryFrame([log.Begin().Add(next, 1, payloadLength: 1500).Batch], out var write))
        {
            log.Finish(write!);
            log.PumpAll();
            next++;
        }

        log.PumpAll();
        Assert.True(log.Wal.NoRoom);
        log.Group.TrimPrefix(new LogIndex(18));
        log.Write();

        log.ReopenAndCheck();
    }

    // The WAL syncs a frame and then marks it as durable in the hard state. That second write can reach the disk even
    // if it reports a failure. A retry must not rewrite the frame: a crash could tear the rewrite, and recovery would
    // then report the log as damaged.
    [Fact]
    public void Retry_of_a_failed_hard_state_write_does_not_rewrite_the_synced_frame()
    {
        var log = new WalHarness(segmentBytes: 65_536, wholePages: true);
        var write = log.Begin(term: 1).Add(1, 1).Frame();
        log.Disk.CallsUntilFull = log.Disk.Calls + 3;
        Assert.Throws<DiskFullException>(() => DiskWrite.Run(write));

        log.Disk.CallsUntilFull = int.MaxValue;
        log.Disk.CallsUntilCrash = log.Disk.Calls + 1;
        Assert.Throws<CrashException>(() => DiskWrite.Run(write));
        log.Disk.CrashTearingPages();

        Assert.Equal(WalHarness.Id(1, 1), log.Reopen().Mark);
    }
}
