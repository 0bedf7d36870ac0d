using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>The migration of directory format 1 under crashes, a full disk and damage.</summary>
public sealed class MigrationTests
{
    private const string Faults = "4a9c240-faults";
    private const string Lone = "4a9c240-lone";

    [Theory]
    [InlineData(Lone, "n1")]
    [InlineData(Faults, "trimmed")]
    [InlineData(Faults, "installed")]
    [InlineData(Faults, "uncommitted")]
    [InlineData(Faults, "unconfigured")]
    [Trait("Tier", "Simulator")]
    public void Crash_at_any_file_operation_loses_nothing(string fixtureName, string name)
    {
        var fixture = StoredFixture.Read(fixtureName);
        var old = Load(fixtureName, name);
        Action<CrashingFileSystem>[] crashes =
        [
            disk => disk.Kill(), disk => disk.Crash(), disk => disk.Crash(write => write.Bytes[..^1]),
        ];
        var formats = new HashSet<bool>();
        for (var (calls, crashed) = (0, true); crashed; calls++)
        {
            foreach (var crash in crashes)
            {
                var disk = old.Copy();
                disk.CallsUntilCrash = calls;
                var fault = Record.Exception(() => Migrate(disk, name));
                crashed = fault is not null;
                Assert.True(fault is null or CrashException, $"{fault}");
                crash(disk);

                formats.Add(IsUntouched(old, disk));
                Assert.True(IsUntouched(old, disk) || disk.Content($"/data/{name}/identity")[8] != 1);
                StoredContent.Check(disk, fixture, name);

                Assert.Equal(Describe(old, name, peersOnly: true), Describe(disk, name, peersOnly: true));
                Assert.Single(disk.Paths, path => Path.GetFileName(path) == "slots");
            }
        }

        Assert.Equal(2, formats.Count);
    }

    [Fact]
    public void Full_disk_at_any_file_operation_loses_nothing()
    {
        var fixture = StoredFixture.Read(Faults);
        var old = Load(Faults, "trimmed");
        for (var (calls, wasFull) = (0, true); wasFull; calls++)
        {
            var disk = old.Copy();
            disk.CallsUntilFull = calls;
            var fault = Record.Exception(() => Migrate(disk, "trimmed"));
            Assert.True(fault is null or StorageException, $"{fault}");
            wasFull = disk.Calls > calls;

            disk.CallsUntilFull = int.MaxValue;
            StoredContent.Check(disk, fixture, "trimmed");
        }
    }

    [Fact]
    public void Migration_without_enough_free_space_fails_and_leaves_the_directory_unchanged()
    {
        var old = Load(Faults, "trimmed");
        var disk = old.Copy();
        disk.Room = old.Paths.Sum(path => old.Content(path).Length) + 30_000;

        var fault = Assert.Throws<StorageException>(() => Migrate(disk, "trimmed"));

        Assert.StartsWith("Not enough free space to migrate /data/trimmed from directory format 1.", fault.Message);
        Assert.Equal(old.Paths, disk.Paths);
        Assert.True(IsUntouched(old, disk));
    }

    [Fact]
    public void Migration_loses_no_data_if_retried_after_failing_to_update_the_identity_file()
    {
        var old = Load(Lone, "n1");
        for (var calls = 1; ; calls++)
        {
            var disk = old.Copy();
            disk.CallsUntilFull = calls;
            using (var directory = DataDirectory.Open(disk, "/data/n1"))
            {
                Assert.ThrowsAny<StorageException>(() => directory.OpenLog(StoredContent.Log));
                if (IsUntouched(old, disk))
                {
                    continue;
                }

                disk.CallsUntilFull = int.MaxValue;
                Assert.ThrowsAny<StorageException>(directory.OpenSnapshots);
            }

            StoredContent.Check(disk, StoredFixture.Read(Lone), "n1");
            return;
        }
    }

    [Theory]
    [InlineData("trimmed")]
    [InlineData("installed")]
    [InlineData("uncommitted")]
    [InlineData("truncated")]
    public void Inspecting_a_directory_gives_the_same_result_before_and_after_migration(string name)
    {
        var old = Load(Faults, name);
        var disk = old.Copy();

        var before = Describe(disk, name);

        Assert.True(IsUntouched(old, disk));
        Migrate(disk, name);
        Assert.Equal(before, Describe(disk, name));
    }

    [Fact]
    public void Torn_last_write_is_truncated_and_its_file_and_offset_are_reported()
    {
        var disk = Load(Lone, "n1");
        var (segment, offset) = Frames(disk)[^1];
        disk.Flip(segment, offset + 130);

        using var directory = DataDirectory.Open(disk, "/data/n1");
        using var wal = directory.OpenLog(StoredContent.Log);

        var last = wal.OpenGroup(GroupId.First).Recovered.Mark;
        Assert.Equal(StoredFixture.Read(Lone).Directories["n1"].Last - 1, last.Index.Value);
        var cut = Assert.Single(directory.TakeFacts().OfType<StorageFact.WalTailCut>());
        Assert.Equal((segment, offset), (cut.Path, cut.Offset));
    }

    [Fact]
    public void Damaged_wal_frame_fails_the_migration_unless_the_wal_has_an_intact_copy()
    {
        var old = Load(Lone, "n1");
        var (stopped, survived) = (0, 0);
        foreach (var (segment, offset) in Frames(old)[..^1])
        {
            foreach (var at in new[] { 30, 120 })
            {
                var damaged = old.Copy();
                damaged.Flip(segment, offset + at);
                var disk = damaged.Copy();
                if (old.Content(segment)[offset + 4] != 0)
                {
                    StoredContent.Check(disk, StoredFixture.Read(Lone), "n1");
                    survived++;
                    continue;
                }

                Assert.Throws<DamageException>(() => Migrate(disk, "n1"));
                Assert.Equal(damaged.Paths, disk.Paths);
                Assert.True(IsUntouched(damaged, disk));
                stopped++;
            }
        }

        Assert.True(stopped > 20 && survived >= 4, $"{stopped} stopped, {survived} survived");
    }

    [Fact]
    public void Migration_reports_damage_if_the_last_wal_frame_was_erased()
    {
        var disk = Load(Faults, "trimmed");
        var (segment, offset) = Frames(disk)[^1];
        disk.Damage(segment, offset, new byte[512]);

        Assert.Contains("the slots record", Assert.Throws<DamageException>(() => Migrate(disk, "trimmed")).Message);
    }

    [Fact]
    public void Damaged_snapshot_is_dropped_only_if_the_remaining_files_hold_its_data()
    {
        var old = Load(Faults, "trimmed");
        var snapshots = old.Paths.Where(path => path.EndsWith(".snap", StringComparison.Ordinal)).ToList();
        var oneBad = old.Copy();
        oneBad.Flip(snapshots[0], old.Content(snapshots[0]).Length - 100);
        var allBad = old.Copy();
        snapshots.ForEach(path => allBad.Flip(path, old.Content(path).Length - 100));
        var disk = allBad.Copy();

        StoredContent.Check(oneBad, StoredFixture.Read(Faults), "trimmed");
        Assert.Contains(Assert.Throws<DamageException>(() => Migrate(disk, "trimmed")).Path, snapshots);
        Assert.True(IsUntouched(allBad, disk));
    }

    [Fact]
    public void Migration_keeps_a_received_snapshot_whose_installation_was_interrupted_by_a_crash()
    {
        // Simulate a crash after a received snapshot was saved, but before the WAL recorded its installation. To do so,
        // erase the WAL frame that records the installation, and all later frames.
        var disk = Load(Faults, "installed");
        var frames = Frames(disk);
        var marker = frames.FindIndex(frame => disk.Content(frame.Segment)[frame.Offset + 120] == 128);
        Assert.InRange(marker, 1, frames.Count);
        using var source = DataDirectory.Open(disk.Copy(), "/data/installed");
        var newest = source.OpenSnapshots().List()[0];
        foreach (var (segment, offset) in frames[marker..])
        {
            disk.Damage(segment, offset, new byte[512]);
        }

        disk.Damage("/data/installed/wal/slots", 0, EmptySlots(source.Identity));

        var before = Describe(disk, "installed");
        Migrate(disk, "installed");

        Assert.Contains($"last={newest.Last} ", before);
        Assert.Equal(before, Describe(disk, "installed"));
    }

    [Fact]
    public void Migrated_snapshot_omits_members_that_were_already_removed()
    {
        var files = StoredContent.Load(new MemoryFileSystem(), "4a9c240-cluster", "n1");
        using var directory = DataDirectory.Open(files, "/data/n1");
        using var wal = directory.OpenLog(StoredContent.Log);

        var log = wal.OpenGroup(GroupId.First);
        using var machine = NodeStarter.LoadState(
            directory, log, directory.OpenSnapshots(), new StateMachineOptions(), stepBytes: 4096).Machine;

        Assert.Equal(["n1", "n2", "n4"], machine.Members.Members.Select(member => member.Name).Order());
    }

    [Fact]
    public void Quorum_recovery_from_before_the_migration_can_still_be_undone()
    {
        var disk = Load(Faults, "recovered");
        Migrate(disk, "recovered");

        disk.Rename("/data/recovered/identity-before-recovery-1", "/data/recovered/identity");
        Migrate(disk, "recovered");

        using var directory = DataDirectory.Open(disk, "/data/recovered");
        var member = StoredFixture.Read(Faults).Directories["truncated"];
        Assert.Equal(member.ClusterId, $"{directory.Identity.Cluster:x32}");
        Assert.Equal(member.Last, DirectorySurvey.Read(directory).Last.Index.Value);
    }

    private static CrashingFileSystem Load(string fixture, string name) =>
        StoredContent.Load(new CrashingFileSystem(), fixture, name);

    private static void Migrate(IFileSystem files, string name)
    {
        using var directory = DataDirectory.Open(files, $"/data/{name}");
        directory.OpenLog(StoredContent.Log).Dispose();
    }

    private static bool IsUntouched(CrashingFileSystem old, CrashingFileSystem disk) =>
        old.Paths.All(path => disk.FileExists(path) && old.Content(path).AsSpan().SequenceEqual(disk.Content(path)));

    private static string Describe(CrashingFileSystem disk, string name, bool peersOnly = false)
    {
        using var directory = DataDirectory.Open(disk, $"/data/{name}");
        var peers = string.Join(' ', directory.Peers);
        if (peersOnly)
        {
            return peers;
        }

        var survey = DirectorySurvey.Read(directory);
        return $"{survey.HardState} last={survey.Last} committed={survey.Committed} {survey.Config} {peers}";
    }

    /// <summary>
    /// Returns the position of each copy of each WAL frame, oldest first. Skips stale frames in recycled segments.
    /// </summary>
    private static List<(string Segment, int Offset)> Frames(CrashingFileSystem disk) =>
    [
        .. from path in disk.Paths
           where path.EndsWith(".wal", StringComparison.Ordinal)
           let bytes = disk.Content(path)
           from block in Enumerable.Range(1, (bytes.Length / 512) - 1)
           where bytes.AsSpan(block * 512).StartsWith("QRF1"u8)
               && BitConverter.ToUInt64(bytes, (block * 512) + 8) == BitConverter.ToUInt64(bytes, 16)
           select (path, block * 512),
    ];

    /// <summary>
    /// Builds the <c>slots</c> file for an empty WAL. In directory format 1, that file records where the WAL ends.
    /// </summary>
    private static byte[] EmptySlots(DirectoryIdentity identity)
    {
        var slots = new byte[1024];
        "QWALSLOT"u8.CopyTo(slots);
        byte[] bound =
        [
            .. BitConverter.GetBytes(identity.Cluster), .. BitConverter.GetBytes(identity.Member.Value),
            .. BitConverter.GetBytes(identity.Directory), .. slots.AsSpan(0, 68),
        ];
        BitConverter.TryWriteBytes(slots.AsSpan(68), Crc32C.Of(bound));
        return slots;
    }
}
