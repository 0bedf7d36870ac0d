using Quorate.Node;
using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>Recovery and salvage agree that only the part of the WAL after the checkpoint matters.</summary>
public sealed class CoveredWalTests
{
    private const int Page = 4096;
    private const int CoveredKeys = 12;
    private const int Keys = 15;

    private static readonly string WalFolder = Path.Join(Root, "wal");

    private readonly MemoryFileSystem _files = new();
    private readonly DamagedDisk _disk;
    private readonly Dictionary<string, byte[]> _earlier = [];

    public CoveredWalTests()
    {
        _disk = new DamagedDisk(_files);
        var node = new StoppedNode(_files, Root);
        for (var key = 1; key < Keys; key++)
        {
            node.Write(Put($"key{key}", $"<value {key}>"));
            if (key == 1)
            {
                _earlier = WalFiles.ToDictionary(static path => path, _disk.Read);
            }
            else if (key == CoveredKeys)
            {
                node.Checkpoint(isOnlyCopy: false);
            }
        }

        // The last frame begins a file. The node dies before a slot names it, so it may be a torn write.
        var slots = EarlierSlots.Read(_files, WalFolder);
        node.Write(Put($"key{Keys}", $"<value {Keys}>")).Stop(seals: false);
        EarlierSlots.Write(_files, WalFolder, slots);
    }

    private string[] WalFiles => [.. _disk.Paths.Where(static path => Path.GetExtension(path) == ".wal")];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_frame_is_skipped_exactly_if_the_checkpoint_covers_it(bool isReadError)
    {
        for (var key = 1; key < Keys; key++)
        {
            var disk = Damage(key, isReadError);

            if (key <= CoveredKeys)
            {
                Assert.Equal((Keys, Keys), (Recover(disk), disk.Salvage().Report.Keys));
            }
            else
            {
                using var directory = DataDirectory.Open(new OverlayFileSystem(disk), Root);
                Assert.Equal(isReadError, Assert.Throws<DamageException>(() => directory.OpenLog(new())).MayPass);
            }

            Assert.False(disk.Salvage().Report.Intact);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Damaged_checkpoint_covers_nothing(bool isReadError)
    {
        var disk = Damage(key: 3, isReadError).Erase(".snap", "QRMCHKP1");

        Assert.Equal(isReadError, Assert.Throws<DamageException>(() => Recover(disk)).MayPass);
    }

    [Fact]
    public void Unreadable_last_frame_is_not_mistaken_for_the_end_of_the_log() =>
        Assert.True(Assert.Throws<DamageException>(() => Recover(Damage(Keys, isReadError: true))).MayPass);

    [Fact]
    public void Write_that_tore_after_its_last_record_is_dropped_by_both()
    {
        var (path, page) = Locate(Keys);
        var bytes = _disk.Read(path);
        bytes.AsSpan(page * Page, Page)[^512..].Fill(0xAB);
        _disk.Replace(path, bytes);

        var report = _disk.Salvage().Report;

        Assert.Equal((Keys - 1, Keys - 1, true), (Recover(_disk), report.Keys, report.Intact));
    }

    [Fact]
    public void Truncated_file_is_skipped_only_before_the_checkpoint()
    {
        _disk.Replace(WalFiles[0], new byte[10]);
        Assert.Equal(Keys, Recover(_disk));

        _disk.Replace(Locate(Keys).Path, new byte[10]);
        Assert.Throws<DamageException>(() => Recover(_disk));
    }

    [Fact]
    public void Files_of_an_earlier_copy_are_not_damage_and_are_deleted()
    {
        var stale = WalFiles[..2];
        Array.ForEach(stale, path => _disk.Replace(path, _earlier[path]));

        var report = _disk.Salvage().Report;

        Assert.Equal((Keys, Keys, true), (Recover(_disk), report.Keys, report.Intact));
        Assert.Contains("stale", Assert.Single(report.Notes), StringComparison.Ordinal);
        var files = new OverlayFileSystem(_disk);
        using var directory = DataDirectory.Open(files, Root);
        using var wal = directory.OpenLog(new() { SegmentBytes = 32 << 10 });
        while (wal.PumpBackground())
        {
        }

        Assert.DoesNotContain(stale, files.FileExists);
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Prepared_file_that_was_deleted_on_a_full_disk_is_not_a_loss(bool isStillFull, bool isEarlierRelease)
    {
        var prepared = WalFiles[^2];
        using (var directory = DataDirectory.Open(_files, Root))
        using (var wal = directory.OpenLog(new() { SegmentBytes = 32 << 10 }))
        {
            PumpWithLimit(wal, growthBytesMax: 0);
            Assert.False(_files.FileExists(prepared));
            PumpWithLimit(wal, isStillFull ? 0 : null);
        }

        if (isEarlierRelease)
        {
            EarlierSlots.Write(_files, WalFolder, EarlierSlots.Read(_files, WalFolder));
        }

        var report = _disk.Salvage().Report;

        Assert.Equal((Keys, Keys, true), (Recover(_disk), report.Keys, report.Intact));
        Assert.Equal(isStillFull && isEarlierRelease, report.IsEndUnverified);
    }

    [Fact]
    public void Startup_accepts_the_gap_that_earlier_releases_left_on_a_full_disk()
    {
        _disk.Replace(WalFiles[^2], content: null);

        Assert.Equal((Keys, Keys), (Recover(_disk), _disk.Salvage(keepsUncertain: true).Report.Keys));
    }

    private static void PumpWithLimit(Wal wal, long? growthBytesMax)
    {
        wal.Limit(growthBytesMax, shedsPrepared: true);
        while (wal.PumpBackground())
        {
        }
    }

    private static long Recover(DamagedDisk disk)
    {
        using var directory = DataDirectory.Open(new OverlayFileSystem(disk), Root);
        using var machine = LogReplay.Load(directory, DirectorySurvey.Read(directory).Last.Index);
        return machine.Stats.Keys;
    }

    private DamagedDisk Damage(int key, bool isReadError) => isReadError
        ? new DamagedDisk(_files) { BadPage = Locate(key) }
        : new DamagedDisk(_files).Erase(".wal", $"<value {key}>");

    private (string Path, int Page) Locate(int key) => WalFiles
        .Select(path => (path, Page: _disk.Read(path).AsSpan().IndexOf(Bytes($"<value {key}>")) / Page))
        .Single(static found => found.Page > 0);
}
