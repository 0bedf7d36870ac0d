using Quorate.Node;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>The last frame of a WAL file does not prove that the next file was unused.</summary>
public sealed class WalEndTests
{
    // Too large for the rest of a file that is in use, so it begins the next one.
    private const int LargeValueBytes = 12_000;

    public static TheoryData<string, string, bool, bool> Cases
    {
        get
        {
            var cases = new TheoryData<string, string, bool, bool>();
            foreach (var lastFrame in (string[])["seal", "vote", "write"])
            {
                foreach (var fault in (string[])["empty", "cut after its header", "zeros", "read error", "deleted"])
                {
                    cases.Add(lastFrame, fault, false, true);
                    cases.Add(lastFrame, fault, true, true);
                    cases.Add(lastFrame, fault, lastFrame == "seal", false);
                }
            }

            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Loss_of_the_next_file_is_reported_as_a_gap(
        string lastFrame, string fault, bool hasCheckpoint, bool isEarlierRelease)
    {
        var disk = Write(lastFrame, hasCheckpoint, isEarlierRelease);
        var path = FileWith(disk, "new owner");
        var bytes = disk.Read(path);
        Assert.NotEqual(FileWith(disk, "old owner"), path);
        Assert.True(disk.Salvage().Report is { Intact: true, Gaps: [], Uncertain: [] });

        disk.BadPage = fault == "read error" ? (path, 1) : default;
        disk.Replace(path, fault switch
        {
            "empty" => [],
            "cut after its header" => bytes[..SegmentHeader.Bytes],
            "zeros" => new byte[bytes.Length],
            "deleted" => null,
            _ => bytes,
        });
        var (report, history) = disk.Salvage();

        // A current slot also shows that the first entry of that file is lost.
        Assert.Equal(isEarlierRelease ? 1 : 2, report.Gaps.Count);
        Assert.EndsWith("may be lost", report.Gaps[^1].Split(':')[0], StringComparison.Ordinal);
        Assert.Equal("owner", Text(Assert.Single(report.Uncertain).Key));
        Assert.Empty(Current(history));
    }

    [Theory]
    [InlineData("seal")]
    [InlineData("vote")]
    [InlineData("write")]
    public void End_of_an_earlier_release_is_unverified_if_all_later_files_are_deleted(string lastFrame)
    {
        var disk = Write(lastFrame, hasCheckpoint: false, isEarlierRelease: true);
        Assert.False(disk.Salvage().Report.IsEndUnverified);

        DeleteLaterFiles(disk);
        var report = disk.Salvage().Report;

        Assert.True(report.IsEndUnverified);
        Assert.Contains("cannot be verified", Assert.Single(report.Notes), StringComparison.Ordinal);
    }

    [Fact]
    public void Loss_of_all_later_files_is_reported_as_a_gap()
    {
        var disk = Write("write", hasCheckpoint: false, isEarlierRelease: false);
        var used = FileWith(disk, "new owner");

        DeleteLaterFiles(disk);
        var report = disk.Salvage().Report;

        Assert.Contains(report.Damage, finding => finding.Path == used);
        Assert.Contains(report.Gaps, static gap => gap.Contains("may be lost", StringComparison.Ordinal));
    }

    [Fact]
    public void One_later_file_is_enough_to_show_a_gap_in_the_log_of_an_earlier_release()
    {
        var disk = Write("write", hasCheckpoint: false, isEarlierRelease: true);
        var lost = FileWith(disk, "new owner");
        var later = FilesAfter(disk, lost);
        Assert.NotEmpty(later);

        disk.Replace(lost, null);
        later[1..].ForEach(path => disk.Replace(path, null));
        var report = disk.Salvage().Report;

        Assert.Contains("may be lost", Assert.Single(report.Gaps), StringComparison.Ordinal);
    }

    [Fact]
    public void Gap_is_still_reported_after_a_startup_but_makes_no_key_uncertain()
    {
        var disk = Write("write", hasCheckpoint: false, isEarlierRelease: true);
        var path = FileWith(disk, "new owner");
        disk.Replace(path, null);
        var files = new OverlayFileSystem(disk);
        using (var directory = DataDirectory.Open(files, Root))
        {
            directory.OpenLog(new WalOptions()).Dispose();
        }

        var started = new DamagedDisk(files);
        var report = started.Salvage().Report;

        Assert.True(report is { Intact: false, Keys: 1, Uncertain: [] });
        Assert.Contains($"delete {path}.missing", Assert.Single(report.Gaps), StringComparison.Ordinal);
        started.Replace($"{path}.missing", null);
        Assert.True(started.Salvage().Report.Intact);
    }

    // A value that fits in no prepared file makes the WAL delete those, and create a larger one. The ids must stay
    // consecutive, because they are all that shows a loss once an earlier release has written the slots.
    [Theory]
    [InlineData(LargeValueBytes)]
    [InlineData(10 * LargeValueBytes)]
    public void Crash_at_any_step_of_a_rotation_is_not_reported_as_a_loss(int valueBytes)
    {
        var files = new MemoryFileSystem();
        var reports = new List<SalvageReport>();
        var missingIds = new List<ulong>();
        var isRotating = false;
        var node = new StoppedNode(new FaultyDisk(files, SalvageBeforeChange), Root).Write(Put("owner", "old")).Seal();

        isRotating = true;
        node.Write(Put("owner", "new".PadRight(valueBytes))).Stop();

        Assert.NotEmpty(reports);
        Assert.All(reports, static report => Assert.True(report is { Intact: true, Keys: 1, Uncertain: [] }));
        Assert.Empty(missingIds);

        void SalvageBeforeChange(DiskCall call)
        {
            if (isRotating && call.Modifies)
            {
                reports.Add(CopyOf(files).Salvage().Report);
                missingIds.AddRange(MissingIds(files));
            }
        }
    }

    private static IEnumerable<ulong> MissingIds(MemoryFileSystem files)
    {
        var ids = files.List(Path.Join(Root, "wal")).Select(WalSegment.IdOf).OfType<ulong>().Order().ToList();
        return ids.SkipLast(1).Select(static id => id + 1).Except(ids);
    }

    // The copy is not locked by the running node.
    private static DamagedDisk CopyOf(MemoryFileSystem files)
    {
        var original = new DamagedDisk(files);
        var copy = new MemoryFileSystem();
        foreach (var path in original.Paths)
        {
            copy.CreateDirectory(Path.GetDirectoryName(path)!);
            using var file = copy.Create(path);
            file.Write(0, original.Read(path));
        }

        return new DamagedDisk(copy);
    }

    private static string FileWith(DamagedDisk disk, string text) => disk.Paths.Single(
        path => Path.GetExtension(path) == ".wal" && disk.Read(path).AsSpan().IndexOf(Bytes(text)) >= 0);

    private static List<string> FilesAfter(DamagedDisk disk, string file) =>
    [
        .. disk.Paths.Where(path => Path.GetExtension(path) == ".wal" && string.CompareOrdinal(path, file) > 0)
            .Order(StringComparer.Ordinal),
    ];

    private static void DeleteLaterFiles(DamagedDisk disk) =>
        FilesAfter(disk, FileWith(disk, "old owner")).ForEach(path => disk.Replace(path, null));

    private static DamagedDisk Write(string lastFrame, bool hasCheckpoint, bool isEarlierRelease)
    {
        var files = new MemoryFileSystem();
        var node = new StoppedNode(files, Root).Write(Put("owner", "old owner"));
        if (hasCheckpoint)
        {
            node.Checkpoint(isOnlyCopy: false);
        }

        if (lastFrame == "seal")
        {
            node.Seal();
        }
        else if (lastFrame == "vote")
        {
            node.Vote();
        }

        var wal = Path.Join(Root, "wal");
        var slots = EarlierSlots.Read(files, wal);
        node.Write(Put("owner", "new owner".PadRight(LargeValueBytes))).Stop(seals: false);
        if (isEarlierRelease)
        {
            EarlierSlots.Write(files, wal, slots);
        }

        return new DamagedDisk(files);
    }
}
