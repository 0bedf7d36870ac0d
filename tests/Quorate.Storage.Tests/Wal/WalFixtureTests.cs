using System.Runtime.CompilerServices;
using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>The WAL is written and read exactly as in the recorded fixtures.</summary>
public sealed class WalFixtureTests
{
    private const string First = "data/wal/0000000000000001.wal";
    private const string Slots = "data/wal/slots";
    private const int SlotBytes = 128;
    private static readonly GroupId A = GroupId.First;
    private static readonly GroupId B = SharedLog.Other;

    [Fact]
    public void WAL_written_for_one_Raft_group_matches_the_recorded_bytes()
    {
        var log = new WalHarness();
        log.Begin(term: 1, vote: 2).Add(1, 1, payloadLength: 8).Write();
        log.Begin().Add(2, 1, payloadLength: 8).Write();

        var segment = log.Disk.Content(First);
        Demand(segment, "wal-one-group-segment", "a doubled frame of one group, then a plain one", 2048);
        DemandSlot(log.Disk, "wal-one-group-slot", "the first frame of one group is durable");
    }

    [Fact]
    public void Log_of_one_group_is_read_from_the_fixture()
    {
        var log = new WalHarness();
        log.Disk.Damage(First, 0, HexFile.Read("wal-one-group-segment"));
        log.Disk.Damage(Slots, 0, HexFile.Read("wal-one-group-slot"));

        Assert.Equal("t1 vote=n2 log=(0@0)..2@1", log.Reopen().ToString());
    }

    [Fact]
    public void Log_of_two_groups_matches_the_fixture()
    {
        var log = new SharedLog();
        log.Begin(A, 1).Add(A, 1, 1, payloadLength: 8).Begin(B, 5, vote: 2).Add(B, 1, 5, payloadLength: 8).Write();
        log.Begin(A, 1).Add(A, 2, 1, payloadLength: 8).Write();

        var segment = log.Disk.Content(First);
        Demand(segment, "wal-segment", "a doubled frame of two groups, then one of the first alone", 2560);
        DemandSlot(log.Disk, "wal-slot", "the first frame is durable");
    }

    [Fact]
    public void Recorded_WAL_shared_by_two_Raft_groups_is_still_readable()
    {
        var log = new SharedLog();
        log.Disk.Damage(First, 0, HexFile.Read("wal-segment"));
        log.Disk.Damage(Slots, 0, HexFile.Read("wal-slot"));

        log.Reopen();

        Assert.Equal("t1 vote=- log=(0@0)..2@1", log.Wal.OpenGroup(A).Recovered.ToString());
        Assert.Equal("t5 vote=n2 log=(0@0)..1@5", log.Wal.OpenGroup(B).Recovered.ToString());
    }

    [Fact]
    public void Opening_a_format_1_directory_reports_that_it_needs_migration_and_leaves_it_unchanged()
    {
        var disk = FormatOne();

        using var directory = DataDirectory.Open(disk, "data");

        Assert.True(directory.NeedsMigration);
        Assert.Equal(HexFile.Read("format-1-identity"), disk.Content("data/identity"));
        Assert.Equal(["data/identity", First, Slots], disk.Paths);
    }

    [Fact]
    public void Log_of_format_1_is_rejected_with_a_specific_error()
    {
        var fault = Assert.Throws<IdentityException>(() => new WalHarness(disk: FormatOne()));

        Assert.StartsWith(
            $"{First} has log format 1, but this version reads format 3: the file is older than",
            fault.Message.Replace(Path.DirectorySeparatorChar, '/'));
    }

    /// <summary>Builds a data directory in format 1, which supported only one Raft group.</summary>
    private static CrashingFileSystem FormatOne()
    {
        var disk = new CrashingFileSystem();
        disk.Create("data/identity").Write(0, HexFile.Read("format-1-identity"));
        disk.Create(First).Write(0, HexFile.Read("format-1-segment"));
        disk.Create(Slots).Write(0, HexFile.Read("format-1-slots"));
        return disk;
    }

    // The fixtures are slots of an earlier release. A current slot differs only in its segment id and its checksum.
    private static void DemandSlot(CrashingFileSystem disk, string name, string about)
    {
        Assert.Equal([1, 0, 0, 0], disk.Content(Slots)[36..40]);
        Demand(EarlierSlots.Read(disk, WalHarness.Directory), name, about, SlotBytes);
    }

    private static void Demand(
        byte[] content, string name, string about, int bytes, [CallerFilePath] string file = "") =>
        HexFile.Demand(name, about, content.AsSpan(0, bytes), Path.GetDirectoryName(Path.GetDirectoryName(file))!);
}
