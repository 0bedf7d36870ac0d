using Quorate.Raft;
using static Quorate.TestKit.CrashingFileSystem;

namespace Quorate.Storage.Tests;

/// <summary>Changing a directory's identity is atomic, wherever it is interrupted.</summary>
public sealed class DirectoryStepTests
{
    private static readonly DirectoryIdentity Old = new(0, new NodeId(7), new UInt128(1, 2), "n1");
    private static readonly PeerNote Met = new(new NodeId(9), 99);
    private static readonly WalOptions Options = new() { SegmentBytes = 16_384 };

    public enum Step
    {
        TakeOver,
        Reset,
        Recover,
    }

    [Theory]
    [InlineData(Step.TakeOver, false)]
    [InlineData(Step.TakeOver, true)]
    [InlineData(Step.Reset, false)]
    [InlineData(Step.Reset, true)]
    [InlineData(Step.Recover, false)]
    [InlineData(Step.Recover, true)]
    public void Crash_during_an_identity_change_leaves_the_old_or_the_new_directory_intact(Step step, bool keepsCache)
    {
        var (old, done) = (0, 0);
        for (var calls = 0; ; calls++)
        {
            var disk = MakeOld();
            disk.CallsUntilCrash = disk.Calls + calls;
            var crashed = Record.Exception(() => Take(disk, step)) is CrashException;
            if (keepsCache)
            {
                disk.Kill();
            }
            else
            {
                disk.Crash();
            }

            var isNew = ExpectWhole(disk, step);
            if (!crashed)
            {
                // At least one injected crash must have come after the directory got its new identity. Step.Recover is
                // exempt: it deletes no old files afterwards, so there may be no later disk operation to crash at.
                var hasRest = done > 0 || step == Step.Recover;
                Assert.True(isNew && old > 5 && hasRest, $"{old} before, {done} behind the step");
                return;
            }

            (old, done) = isNew ? (old, done + 1) : (old + 1, done);

            // Leftovers from the crash do not block later operations.
            if (!isNew)
            {
                Take(disk, step);
                Assert.True(ExpectWhole(disk, step));
            }
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Term_is_preserved_if_a_crash_interrupts_the_replacement_of_a_damaged_log(bool keepsCache)
    {
        for (var (calls, hasEnded) = (0, false); !hasEnded; calls++)
        {
            var disk = MakeOld();
            DamageLog(disk);
            disk.CallsUntilCrash = disk.Calls + calls;
            hasEnded = Record.Exception(() => BeginAgain(disk)) is not CrashException;
            if (keepsCache)
            {
                disk.Kill();
            }
            else
            {
                disk.Crash();
            }

            using (var left = DataDirectory.Open(disk, "data"))
            {
                if (left.LastHeld == EntryId.Zero)
                {
                    Assert.False(hasEnded);
                    Assert.Throws<DamageException>(() => left.OpenLog(Options));
                    left.Dispose();
                    BeginAgain(disk);
                }
            }

            using var directory = DataDirectory.Open(disk, "data");
            using var wal = directory.OpenLog(Options);
            Assert.Equal("t3 vote=- log=(0@0)..0@0", wal.OpenGroup(GroupId.First).Recovered.ToString());
            Assert.Equal((Old, WalHarness.Id(0, 3)), (directory.Identity, directory.LastHeld));
            Assert.Equal([Met], directory.Peers);
            Assert.True(disk.FileExists("data/wal/0000000000000001.wal"));
        }
    }

    [Fact]
    public void ReadRemains_returns_null_if_one_copy_of_the_hard_state_is_damaged()
    {
        var disk = MakeOld();
        disk.Damage("data/wal/slots", 16, 77);

        Assert.Null(Wal.ReadRemains(disk, "data/wal", Old.Log, GroupId.First));
    }

    [Fact]
    public void ReadRemains_returns_the_hard_state_and_last_entry_of_an_intact_log()
    {
        var left = Wal.ReadRemains(MakeOld(), "data/wal", Old.Log, GroupId.First)!;

        Assert.Equal((new HardState(new Term(2), new NodeId(7)), WalHarness.Id(3, 2)), (left.HardState, left.LastHeld));
    }

    [Fact]
    public void Assigning_a_new_member_identity_keeps_the_directory_id_and_clears_the_saved_peers()
    {
        var disk = MakeOld();

        using (var directory = DataDirectory.Open(disk, "data"))
        {
            directory.TakeOver(42, new NodeId(8), "given", Options);
            Assert.Empty(directory.Peers);
            directory.NotePeer(new PeerNote(new NodeId(5), 55));
        }

        using var again = DataDirectory.Open(disk, "data");
        Assert.Equal(
            new DirectoryIdentity(42, new NodeId(8), Old.Directory, "given") { Alias = "n1" }, again.Identity);
        Assert.Equal([new PeerNote(new NodeId(5), 55)], again.Peers);
        Assert.Equal("data/wal-2", Slashes(again.WalPath));
    }

    [Fact]
    public void Every_identity_change_creates_a_new_WAL_directory_and_deletes_the_old_one()
    {
        var disk = MakeOld();
        for (ulong i = 1; i < 5; i++)
        {
            using var directory = DataDirectory.Open(disk, "data");
            directory.TakeOver(i, new NodeId(i), $"n{i}", Options);
        }

        Assert.Equal(
            ["data/identity", "data/wal-5/0000000000000001.wal", "data/wal-5/slots"], disk.Paths);
    }

    [Fact]
    public void Recovery_retains_the_old_files_and_can_be_undone()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);
        var kept = disk.Paths.Where(path => path.StartsWith("data/wal/", StringComparison.Ordinal)).ToList();
        Assert.NotEmpty(kept);

        disk.Rename("data/identity-before-recovery-1", "data/identity");

        using var directory = DataDirectory.Open(disk, "data");
        Assert.Equal(Old, directory.Identity);
        Assert.Equal([Met], directory.Peers);
        Assert.Null(directory.Recovery);
        directory.OpenLog(Options).Dispose();
        Assert.DoesNotContain(disk.Paths, path => path.StartsWith("data/wal-2", StringComparison.Ordinal));
    }

    [Fact]
    public void After_a_quorum_recovery_deleting_the_old_identity_file_makes_startup_delete_the_old_WAL()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);
        disk.Delete("data/identity-before-recovery-1");

        using var directory = DataDirectory.Open(disk, "data");

        Assert.DoesNotContain(disk.Paths, path => path.StartsWith("data/wal/", StringComparison.Ordinal));
        Assert.NotNull(directory.Recovery);
    }

    [Fact]
    public void Each_recovery_keeps_its_own_backup_of_the_identity_file()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);
        var second = Note() with { Cluster = 78 };
        using (var directory = DataDirectory.Open(disk, "data"))
        {
            var identity = new DirectoryIdentity(78, new NodeId(79), 80, "n1");
            directory.Begin(identity, new DirectoryStart { Log = Options, Recovery = second });
        }

        using var again = DataDirectory.Open(disk, "data");
        Assert.Equal<UInt128>(78, again.Recovery!.Cluster);
        Assert.True(disk.FileExists("data/identity-before-recovery-1"));
        Assert.True(disk.FileExists("data/identity-before-recovery-2"));
        Assert.Equal("data/wal-3", Slashes(again.WalPath));
    }

    [Fact]
    public void Reset_deletes_all_files_left_by_earlier_recoveries()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);

        Take(disk, Step.Reset);

        Assert.Equal(
            ["data/identity", "data/wal-3/0000000000000001.wal", "data/wal-3/slots"], disk.Paths);
        using var directory = DataDirectory.Open(disk, "data");
        Assert.True(directory.Identity.IsUnconfigured);
        Assert.Equal("n1", directory.Identity.Name);
        Assert.NotEqual<UInt128>(79, directory.Identity.Directory);
    }

    [Fact]
    public void Note_saved_by_quorum_recovery_is_read_back_when_the_directory_is_opened()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);

        using var directory = DataDirectory.Open(disk, "data");

        var note = directory.Recovery!;
        Assert.Equal(Note() with { Doubts = note.Doubts }, note);
        Assert.Equal(Note().Doubts, note.Doubts);
    }

    [Fact]
    public void Unreadable_recovery_notes_are_reported_and_do_not_prevent_startup()
    {
        var disk = MakeOld();
        Take(disk, Step.Recover);
        disk.Damage("data/recovered.json", 0, (byte)'{');

        using var directory = DataDirectory.Open(disk, "data");

        Assert.Null(directory.Recovery);
        Assert.Single(directory.TakeFacts().OfType<StorageFact.RecoveryNotesUnreadable>());
    }

    [Fact]
    public void Leftover_WAL_directory_that_cannot_be_deleted_is_reported_and_does_not_prevent_startup()
    {
        var disk = MakeOld();
        disk.Create("data/wal-2/deep/file").Dispose();

        using var directory = DataDirectory.Open(disk, "data");

        Assert.Single(directory.TakeFacts().OfType<StorageFact.LeftoverStays>());
        Assert.Equal(Old, directory.Identity);
    }

    // The old directory has three log entries and one recorded peer.
    private static CrashingFileSystem MakeOld()
    {
        var disk = new CrashingFileSystem();
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), new HardState(new Term(2), new NodeId(7)));
        for (ulong i = 1; i <= 3; i++)
        {
            var (header, record) = WalHarness.Record(WalHarness.Id(i, 2));
            batch.Add(header, record);
        }

        using var directory = DataDirectory.Create(
            disk, "data", Old, new DirectoryStart { Log = Options, FirstFrame = batch });
        directory.NotePeer(Met);
        return disk;
    }

    private static void Take(CrashingFileSystem disk, Step step)
    {
        using var directory = DataDirectory.Open(disk, "data");
        switch (step)
        {
            case Step.TakeOver:
                directory.TakeOver(42, new NodeId(8), "given", Options);
                break;
            case Step.Reset:
                directory.Reset(new Counter(100), Options);
                break;
            default:
                directory.Begin(new DirectoryIdentity(77, new NodeId(78), 79, "n1"), Recovered());
                break;
        }
    }

    // Damages the WAL's only frame. The WAL holds two copies of that frame, so this damages both.
    private static void DamageLog(CrashingFileSystem disk)
    {
        for (var offset = 512; offset < Options.SegmentBytes; offset += 512)
        {
            disk.Damage("data/wal/0000000000000001.wal", offset, 0);
        }
    }

    private static void BeginAgain(CrashingFileSystem disk)
    {
        using var directory = DataDirectory.Open(disk, "data");
        var left = Wal.ReadRemains(disk, directory.WalPath, directory.Identity.Log, GroupId.First)!;
        directory.BeginAgain(left, new DamageException("data/wal", 0, "it is damaged"), Options);
    }

    private static DirectoryStart Recovered()
    {
        var snapshot = WalHarness.Snapshot(4, 3);
        var batch = new WalBatch(GroupId.First);
        batch.Begin(new WriteId(1), new HardState(new Term(3), NodeId.None));
        batch.AddInstall(snapshot, keepSuffix: false);
        return new DirectoryStart
        {
            Log = Options,
            FirstFrame = batch,
            Recovery = Note(),
            WriteSnapshot = snapshots =>
            {
                using var writer = snapshots.Create(snapshot);
                writer.Append(new byte[5000]);
                writer.Complete();
            },
        };
    }

    private static RecoveryNote Note() => new()
    {
        At = new DateTimeOffset(2026, 1, 31, 12, 30, 15, TimeSpan.Zero),
        Cluster = 77,
        From = Old.Log,
        Last = WalHarness.Id(3, 2),
        KnownCommitted = new LogIndex(2),
        Doubts = ["entry 3 is not known to be committed", "\"n2\" was not surveyed"],
        Program = "0.1.0",
    };

    // Checks that the directory is intact, and returns whether it has the new identity. Opening a directory cleans up
    // after a crash, so this checks a second time that the cleanup did not change the result.
    private static bool ExpectWhole(CrashingFileSystem disk, Step step)
    {
        var isNew = Expect(disk, step);
        Assert.Equal(isNew, Expect(disk, step));
        return isNew;
    }

    private static bool Expect(CrashingFileSystem disk, Step step)
    {
        using var directory = DataDirectory.Open(disk, "data");
        using var wal = directory.OpenLog(Options);
        var snapshots = directory.OpenSnapshots().List();
        if (directory.Identity == Old)
        {
            Assert.Equal("t2 vote=n7 log=(0@0)..3@2", wal.OpenGroup(GroupId.First).Recovered.ToString());
            Assert.Equal([Met], directory.Peers);
            Assert.Null(directory.Recovery);
            Assert.DoesNotContain(disk.Paths, path => path.Contains("-2", StringComparison.Ordinal));
            Assert.False(disk.FileExists("data/identity-before-recovery-1"));
            return false;
        }

        Assert.Empty(directory.Peers);
        var isRecovered = step == Step.Recover;
        Assert.Equal(
            isRecovered ? "t3 vote=- log=(4@3)..4@3" : "t0 vote=- log=(0@0)..0@0",
            wal.OpenGroup(GroupId.First).Recovered.ToString());
        Assert.Equal(isRecovered ? [WalHarness.Id(4, 3)] : [], snapshots.Select(snapshot => snapshot.Last));
        Assert.Equal(isRecovered, directory.Recovery is not null);
        Assert.Equal(isRecovered, disk.FileExists("data/wal/slots"));
        Assert.Equal(isRecovered, disk.FileExists("data/identity-before-recovery-1"));
        Assert.Equal(step == Step.TakeOver, directory.Identity.Directory == Old.Directory);
        return true;
    }

    private sealed class Counter(ulong next) : IRandomSource
    {
        public ulong Next() => next++;
    }
}
