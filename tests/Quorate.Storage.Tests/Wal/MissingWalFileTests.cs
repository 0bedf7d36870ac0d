using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>Recovery rejects a WAL that has certainly lost a file, and warns only about one that may have.</summary>
public sealed class MissingWalFileTests
{
    private const string Folder = WalHarness.Directory;

    // A segment has space for one such entry, so that entry n is in segment n.
    private const int LargeBytes = 1000;

    private static readonly Action<CrashingFileSystem>[] Crashes =
    [
        static disk => disk.Kill(), static disk => disk.Crash(), static disk => disk.Crash(write => write.Bytes),
        static disk => disk.Crash(write => write.Bytes[..(write.Bytes.Length / 2)]),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Crash_at_any_step_leaves_a_log_that_opens_without_a_warning(bool isEarlierRelease)
    {
        foreach (var crash in Crashes)
        {
            for (var (calls, hasCrashed) = (0, true); hasCrashed; calls++)
            {
                var log = new WalHarness(ahead: 2);
                log.Disk.CallsUntilCrash = log.Disk.Calls + calls;
                var fault = Record.Exception(() => UseSegmentsInEveryWay(log));
                Assert.True(fault is null or CrashException, $"{fault}");
                hasCrashed = fault is not null;
                crash(log.Disk);
                if (isEarlierRelease)
                {
                    EarlierSlots.Write(log.Disk, Folder, EarlierSlots.Read(log.Disk, Folder));
                }

                Assert.True(log.Reopen().Mark >= log.Model.Last);
                Assert.False(Warns(log));
            }
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(2)]
    [InlineData(2, 3)]
    [InlineData(3, 4)]
    [InlineData(3, 4, 5)]
    [InlineData(2, 3, 4, 5)]
    public void Log_without_a_used_file_is_rejected_until_the_file_is_back(params int[] missing)
    {
        var log = WriteThreeSegments(isEarlierRelease: false);
        Array.ForEach(missing, id => log.Disk.Rename(PathOf(id), $"data/{id}"));
        var calls = log.Disk.Calls;

        var fault = Assert.Throws<DamageException>(log.Reopen);

        Assert.Equal(calls, log.Disk.Calls);
        Assert.Contains(missing, id => fault.Message.Contains($"{id:x16}.wal is missing", StringComparison.Ordinal));
        Array.ForEach(missing, id => log.Disk.Rename($"data/{id}", PathOf(id)));
        log.ReopenAndCheck();
        Assert.False(Warns(log));
    }

    [Fact]
    public void Recovery_records_the_last_file_of_an_earlier_release()
    {
        var log = WriteThreeSegments(isEarlierRelease: true);
        log.Reopen();
        log.Disk.Delete(PathOf(3));

        Assert.Contains($"{3:x16}.wal is missing", Assert.Throws<DamageException>(log.Reopen).Message);
    }

    [Theory]
    [InlineData(false, 4)]
    [InlineData(false, 5)]
    [InlineData(false, 4, 5)]
    [InlineData(true, 5)]
    [InlineData(true, 4, 5)]
    public void Log_without_unused_files_opens_without_a_warning(bool isEarlierRelease, params int[] missing)
    {
        var log = WriteThreeSegments(isEarlierRelease);
        Array.ForEach(missing, id => log.Disk.Delete(PathOf(id)));

        log.ReopenAndCheck();

        Assert.False(Warns(log));
    }

    // Release 0.1.0 leaves such gaps when it deletes unused files.
    [Fact]
    public void Gap_is_harmless_while_the_log_approaches_and_passes_it()
    {
        var log = new WalHarness(ahead: 3);
        log.WriteOne(1, 1, LargeBytes);
        log.PumpAll();
        log.Disk.Delete(PathOf(3));
        for (ulong index = 2; index <= 4; index++)
        {
            // The log ends right before the gap once, and only then does it matter which release wrote the slots.
            if (index != 3)
            {
                EarlierSlots.Write(log.Disk, Folder, EarlierSlots.Read(log.Disk, Folder));
            }

            log.ReopenAndCheck();
            Assert.False(Warns(log));
            log.WriteOne(index, 1, LargeBytes);
        }
    }

    [Theory]
    [InlineData(3)]
    [InlineData(3, 4)]
    [InlineData(4)]
    public void Gap_of_an_earlier_release_is_reported_until_its_marker_is_deleted(params int[] missing)
    {
        var log = WriteThreeSegments(isEarlierRelease: true);
        Array.ForEach(missing, id => log.Disk.Delete(PathOf(id)));

        log.Reopen();
        Assert.True(Warns(log));
        log.Reopen();
        Assert.True(Warns(log));
        Assert.DoesNotContain(log.Wal.RecoveryFacts, static fact => fact is StorageFact.UnknownFile);

        log.Disk.Delete($"{PathOf(missing[0])}.missing");
        log.Reopen();
        Assert.False(Warns(log));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(4096)]
    public void Gap_is_not_accepted_silently_if_a_slot_is_damaged_too(int slotOffset)
    {
        var log = WriteThreeSegments(isEarlierRelease: false);
        log.Disk.Delete(PathOf(3));
        log.Disk.Flip(Path.Join(Folder, "slots"), slotOffset);

        Assert.True(Record.Exception(log.Reopen) is DamageException || Warns(log));
    }

    [Fact]
    public void Warning_survives_a_crash_at_any_step_while_the_log_moves_past_the_gap()
    {
        foreach (var crash in Crashes)
        {
            for (var (calls, hasCrashed) = (0, true); hasCrashed; calls++)
            {
                var log = WriteWithGap();
                log.Disk.CallsUntilCrash = log.Disk.Calls + calls;
                var fault = Record.Exception(() =>
                {
                    log.Reopen();
                    log.WriteOne(3, 1, LargeBytes);
                });
                Assert.True(fault is null or CrashException, $"{fault}");
                hasCrashed = fault is not null;
                crash(log.Disk);

                log.Reopen();

                Assert.True(Warns(log));
            }
        }
    }

    [Fact]
    public void Warning_survives_a_disk_that_has_no_space_for_its_marker()
    {
        // The small entry leaves space for another frame before the gap.
        var log = WriteThreeSegments(isEarlierRelease: true);
        log.WriteOne(4, 1);
        log.Disk.Delete(PathOf(4));
        var isFull = true;
        var disk = new FaultyDisk(log.Disk, call =>
        {
            if (isFull && call.Operation == DiskOperation.Create)
            {
                throw new DiskFullException(call.Path, inner: null);
            }
        });
        using (var first = Wal.Open(new WalOptions(), disk, Folder, WalHarness.Identity))
        {
            var batch = new WalBatch(GroupId.First);
            batch.Begin(new WriteId(1), new HardState(new Term(2), NodeId.None));
            DirectoryStart.WriteFrame(first, batch, Folder);
        }

        using var second = Wal.Open(new WalOptions(), disk, Folder, WalHarness.Identity);
        second.Gaps.Update();
        Assert.Single(second.Gaps.Warnings);

        isFull = false;
        second.Gaps.Update();
        Assert.True(log.Disk.FileExists($"{PathOf(4)}.missing"));
    }

    [Fact]
    public void Log_that_ends_at_a_gap_may_have_held_any_entry_of_its_term()
    {
        var log = new WalHarness(ahead: 2);
        log.WriteOne(1, 1, LargeBytes);
        var slots = EarlierSlots.Read(log.Disk, Folder);
        log.WriteOne(2, 1, LargeBytes);
        log.PumpAll();
        EarlierSlots.Write(log.Disk, Folder, slots);
        log.Disk.Delete(PathOf(2));

        var remains = Wal.ReadRemains(log.Disk, Folder, WalHarness.Identity, GroupId.First);

        Assert.Equal(WalHarness.Id(0, 2), remains!.LastHeld);
    }

    [Fact]
    public void First_frame_of_a_segment_is_still_followed_by_a_seal() =>
        Assert.True(WriteThreeSegments(isEarlierRelease: false).Wal.SealNeeded);

    private static string PathOf(int id) => Path.Join(Folder, $"{id:x16}.wal");

    private static bool Warns(WalHarness log) =>
        log.Wal.RecoveryFacts.Any(static fact => $"{fact}".Contains("may be lost", StringComparison.Ordinal));

    // Entries 1 to 3 are in segments 1 to 3. Segments 4 and 5 are preallocated.
    private static WalHarness WriteThreeSegments(bool isEarlierRelease)
    {
        var log = new WalHarness(ahead: 2);
        log.WriteOne(1, 1, LargeBytes);
        var slots = EarlierSlots.Read(log.Disk, Folder);
        log.WriteOne(2, 1, LargeBytes);
        Assert.Equal(CrashingFileSystem.Slashes(PathOf(3)), log.WriteOne(3, 1, LargeBytes).File.Path);
        log.PumpAll();
        if (isEarlierRelease)
        {
            EarlierSlots.Write(log.Disk, Folder, slots);
        }

        return log;
    }

    private static WalHarness WriteWithGap()
    {
        var log = WriteThreeSegments(isEarlierRelease: true);
        log.Disk.Delete(PathOf(3));
        log.Disk.SyncDirectory(Folder);
        return log;
    }

    // Begins new segments, recycles one, replaces two that are too small, and deletes the unused ones for space.
    private static void UseSegmentsInEveryWay(WalHarness log)
    {
        log.WriteOne(1, 1, LargeBytes);
        log.WriteOne(2, 1, LargeBytes);
        log.Group.TrimPrefix(new LogIndex(1));
        log.PumpAll();
        log.WriteOne(3, 1, 2 * LargeBytes);
        log.PumpAll();
        log.Wal.Limit(growthBytesMax: 0, shedsPrepared: true);
        log.PumpAll();
        log.Wal.Limit(growthBytesMax: null, shedsPrepared: false);
        log.WriteOne(4, 1, LargeBytes);
    }
}
