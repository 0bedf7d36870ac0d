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

    public static TheoryData<string, string, bool> Cases
    {
        get
        {
            var cases = new TheoryData<string, string, bool>();
            foreach (var lastFrame in (string[])["seal", "vote", "write"])
            {
                foreach (var fault in (string[])["empty", "cut after its header", "zeros", "read error", "deleted"])
                {
                    cases.Add(lastFrame, fault, false);
                    cases.Add(lastFrame, fault, true);
                }
            }

            return cases;
        }
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public void Loss_of_the_next_file_is_reported_as_a_gap(string lastFrame, string fault, bool hasCheckpoint)
    {
        var disk = Write(lastFrame, hasCheckpoint);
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

        Assert.EndsWith("may be lost", Assert.Single(report.Gaps).Split(':')[0], StringComparison.Ordinal);
        Assert.Equal("owner", Text(Assert.Single(report.Uncertain).Key));
        Assert.Empty(Current(history));
    }

    [Theory]
    [InlineData("seal")]
    [InlineData("vote")]
    [InlineData("write")]
    public void End_is_unverified_if_all_later_files_are_deleted(string lastFrame)
    {
        var disk = Write(lastFrame, hasCheckpoint: false);
        var last = FileWith(disk, "old owner");
        Assert.False(disk.Salvage().Report.IsEndUnverified);

        disk.Paths.Where(path => Path.GetExtension(path) == ".wal" && string.CompareOrdinal(path, last) > 0).ToList()
            .ForEach(path => disk.Replace(path, null));
        var report = disk.Salvage().Report;

        Assert.True(report.IsEndUnverified);
        Assert.Contains("cannot be verified", Assert.Single(report.Notes), StringComparison.Ordinal);
    }

    // A value that fits in no prepared file makes the WAL delete those, and create a larger one.
    [Theory]
    [InlineData(LargeValueBytes)]
    [InlineData(10 * LargeValueBytes)]
    public void Crash_at_any_step_of_a_rotation_is_not_reported_as_a_loss(int valueBytes)
    {
        var files = new MemoryFileSystem();
        var reports = new List<SalvageReport>();
        var isRotating = false;
        var node = new StoppedNode(new FaultyDisk(files, SalvageBeforeChange), Root).Write(Put("owner", "old")).Seal();

        isRotating = true;
        node.Write(Put("owner", "new".PadRight(valueBytes))).Stop();

        Assert.NotEmpty(reports);
        Assert.All(reports, static report => Assert.True(report is { Intact: true, Keys: 1, Uncertain: [] }));

        void SalvageBeforeChange(DiskCall call)
        {
            if (isRotating && call.Modifies)
            {
                reports.Add(CopyOf(files).Salvage().Report);
            }
        }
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

    private static DamagedDisk Write(string lastFrame, bool hasCheckpoint)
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

        node.Write(Put("owner", "new owner".PadRight(LargeValueBytes))).Stop(seals: false);
        return new DamagedDisk(files);
    }
}
