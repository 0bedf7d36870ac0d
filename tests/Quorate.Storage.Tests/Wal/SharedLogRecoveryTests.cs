using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>
/// One WAL frame can hold the writes of two Raft groups. Recovery must never keep only part of such a frame, whether a
/// crash tore it or it was damaged later.
/// </summary>
public sealed class SharedLogRecoveryTests
{
    private const string First = "data/wal/0000000000000001.wal";
    private static readonly GroupId A = GroupId.First;
    private static readonly GroupId B = SharedLog.Other;

    [Fact]
    public void Unsynced_frame_of_two_groups_is_all_or_nothing_wherever_it_was_cut()
    {
        // A frame is written twice if a group's vote changes, and once otherwise.
        foreach (var vote in new[] { 0ul, 2ul })
        {
            for (var cut = 0; cut <= 2 * 1024; cut += cut % 512 is < 8 or > 504 ? 1 : 31)
            {
                CheckCut(vote, write => write.Bytes[..Math.Min(cut, write.Bytes.Length)]);
            }
        }
    }

    [Fact]
    public void Unsynced_frame_of_two_groups_is_all_or_nothing_whichever_sectors_survive()
    {
        for (var kept = 0; kept < 16; kept++)
        {
            CheckCut(vote: 2, write => WithSectors(write.Bytes, kept));
        }
    }

    [Fact]
    public void Frame_with_a_vote_change_is_written_twice_and_can_be_recovered_from_either_copy()
    {
        foreach (var offset in new[] { 0, 200, 512, 712 })
        {
            var log = Started();
            var plain = log.Begin(A, 1).Add(A, 2, 1).Begin(B, 1).Add(B, 2, 1).Write();
            var doubled = log.Begin(A, 1).Add(A, 3, 1).Begin(B, 1, vote: 2).Add(B, 3, 1).Write();
            log.Begin(A, 1).Add(A, 4, 1).Write();
            log.Disk.Flip(First, doubled.Offset + offset);

            log.ReopenAndCheck();

            Assert.Equal((512, 1024), (plain.Bytes, doubled.Bytes));
            Assert.Contains(log.Wal.RecoveryFacts, fact => fact is StorageFact.FrameCopyBad { Batch: 3 });
            Assert.Equal("t1 vote=n2", log.Wal.OpenGroup(B).Recovered.HardState.ToString());
        }
    }

    [Fact]
    public void Recovery_discards_a_torn_frame_for_both_groups_that_share_it()
    {
        var log = Started();
        log.Begin(A, 1).Add(A, 2, 1).Begin(B, 1).Add(B, 2, 1);
        var write = log.Frame();
        write.File.Write(write.Offset, write.Buffers);
        log.Disk.Crash(unsynced => unsynced.Bytes[..300]);

        log.ReopenAndCheck();

        Assert.Contains(
            log.Wal.RecoveryFacts,
            fact => fact is StorageFact.WalTailCut { Batch: 2 } cut && cut.Offset == write.Offset);
    }

    [Fact]
    public void Any_flipped_byte_of_an_earlier_shared_frame_is_reported_as_damage()
    {
        var log = Started();
        var write = log.Begin(A, 1).Add(A, 2, 1).Begin(B, 1).Add(B, 2, 1).Write();
        log.Begin(A, 1).Add(A, 3, 1).Write();

        for (var offset = write.Offset; offset < write.Offset + write.Bytes; offset++)
        {
            log.Disk.Flip(First, offset);
            var fault = Assert.Throws<DamageException>(() => new WalHarness(disk: log.Disk.Copy()));
            Assert.Equal((First, write.Offset), (fault.Path, fault.Offset));
            log.Disk.Flip(First, offset);
        }

        log.ReopenAndCheck();
    }

    [Fact]
    public void Saved_hard_state_includes_groups_that_were_not_part_of_the_last_write()
    {
        var log = Started();
        log.Begin(A, 1).Add(A, 2, 1).Write();
        log.Begin(B, 5, vote: 3).Add(B, 2, 5).Write();

        using var slots = StateSlots.Open(log.Disk, WalHarness.Directory, WalHarness.Identity);

        Assert.Equal(3ul, slots.Newest.Number);
        Assert.Equal(
            [
                new GroupState(A, WalHarness.Id(2, 1), new HardState(new Term(1), NodeId.None)),
                new GroupState(B, WalHarness.Id(2, 5), new HardState(new Term(5), new NodeId(3))),
            ],
            slots.Newest.Groups);
    }

    [Fact]
    public void Recovery_reports_damage_if_a_frame_that_was_recorded_as_durable_is_missing()
    {
        var log = Started();
        var write = log.Begin(A, 1).Add(A, 2, 1).Begin(B, 2, vote: 3).Write();
        log.Disk.Damage(First, write.Offset, new byte[write.Bytes]);

        var fault = Assert.Throws<DamageException>(log.Reopen);

        Assert.Contains("slots records batch 2 as durable", fault.Message);
    }

    // Creates a WAL with one frame, which holds an entry of term 1 for each Raft group. Neither group has voted.
    private static SharedLog Started()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Add(A, 1, 1).Begin(B, 1).Add(B, 1, 1).Write();
        return log;
    }

    // Crashes after frame 1 is synced but before frame 2 is, and checks that the log recovers and accepts writes. The
    // callback chooses which bytes of frame 2 survive.
    private static void CheckCut(ulong vote, Func<UnsyncedWrite, byte[]> keep)
    {
        var log = Started();
        log.Begin(A, 1).Add(A, 2, 1, payloadLength: 100).Begin(B, 1, vote).Add(B, 2, 1, payloadLength: 400);
        var write = log.Frame();
        write.File.Write(write.Offset, write.Buffers);
        log.Disk.Crash(keep);
        log.ReopenAfterCrash();

        foreach (var group in log.Groups)
        {
            log.Begin(group, 2).Add(group, log.Models[group].Last.Index.Value + 1, 2);
        }

        log.Write();
        log.ReopenAndCheck();
    }

    // Simulates a torn write to a zero-filled file. Sector n survives if bit n of kept is set, and is zeros otherwise.
    private static byte[] WithSectors(byte[] bytes, int kept)
    {
        var merged = bytes.ToArray();
        for (var at = 0; at < merged.Length; at += CrashingFileSystem.Sector)
        {
            if ((kept & (1 << (at / CrashingFileSystem.Sector))) == 0)
            {
                merged.AsSpan(at, Math.Min(CrashingFileSystem.Sector, merged.Length - at)).Clear();
            }
        }

        return merged;
    }
}
