using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>
/// Tests a torn WAL frame that stays on disk after the restart. Only one of it and the next frame fits in the current
/// segment, so the two have the same number but different files.
/// </summary>
public sealed class ReplacedFrameTests
{
    private const int TooLargeForFirstSegment = 5000;

    public enum Tear
    {
        LastByte,
        LastTwoBytes,
        Padding,
    }

    public static TheoryData<Tear, bool, bool> Crashes()
    {
        var crashes = new TheoryData<Tear, bool, bool>();
        foreach (var tear in Enum.GetValues<Tear>())
        {
            crashes.Add(tear, false, false);
            crashes.Add(tear, false, true);
            crashes.Add(tear, true, false);
            crashes.Add(tear, true, true);
        }

        return crashes;
    }

    [Theory]
    [MemberData(nameof(Crashes))]
    public void Salvage_keeps_the_write_that_replaced_a_torn_one(Tear tear, bool isTornLarger, bool seals)
    {
        var (report, history) = CrashAndRestart(tear, isTornLarger, seals).Salvage();

        Assert.Equal(["a=acknowledged"], Current(history));
        Assert.Empty(report.Damage);
        Assert.Empty(report.Gaps);
    }

    [Theory]
    [InlineData(Tear.LastByte, true, true)]
    [InlineData(Tear.LastByte, false, false)]
    [InlineData(Tear.LastTwoBytes, true, false)]
    [InlineData(Tear.Padding, true, true)]
    [InlineData(Tear.Padding, false, false)]
    public void Salvage_corrects_the_write_that_replaced_a_torn_one(Tear tear, bool isTornLarger, bool seals)
    {
        var disk = CrashAndRestart(tear, isTornLarger, seals);
        var path = FlipAcknowledgedBit(disk);

        var (report, history) = disk.Salvage();

        Assert.Equal(["a=acknowledged"], Current(history));
        var correction = Assert.Single(
            report.Damage, static finding => finding.What.StartsWith("one byte is wrong", StringComparison.Ordinal));
        Assert.Equal(path, correction.Path);
        Assert.Empty(report.Gaps);
    }

    [Theory]
    [InlineData(Tear.LastByte)]
    [InlineData(Tear.Padding)]
    public void Salvage_reports_a_gap_if_a_corrected_last_write_cannot_be_told_from_a_torn_one(Tear tear)
    {
        var disk = CrashAndRestart(tear, isTornLarger: true, seals: false);
        FlipAcknowledgedBit(disk);

        AssertNeitherWriteIsKept(disk);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Salvage_reports_a_gap_if_only_the_lost_slots_file_could_identify_the_torn_write(bool isTornLarger)
    {
        var disk = CrashAndRestart(Tear.Padding, isTornLarger, seals: false);
        disk.Replace(SlotsFileOf(disk), content: null);

        AssertNeitherWriteIsKept(disk);
    }

    [Theory]
    [InlineData(Tear.LastByte)]
    [InlineData(Tear.Padding)]
    public void Torn_write_does_not_stand_in_for_a_lost_one(Tear tear)
    {
        var disk = CrashAndRestart(tear, isTornLarger: false, seals: false);
        var path = SegmentWith(disk, "acknowledged");
        var bytes = disk.Read(path);
        bytes.AsSpan(FrameHeader.BlockMax).Clear();
        disk.Replace(path, bytes);

        AssertNeitherWriteIsKept(disk);
    }

    [Fact]
    public void Salvage_keeps_the_same_write_as_startup_if_the_slots_file_records_neither()
    {
        var disk = CrashAndRestart(Tear.Padding, isTornLarger: false, seals: false);
        var slots = SlotsFileOf(disk);
        disk.Replace(slots, Write("torn", isLarge: false, seals: false).Read(slots));

        Assert.Equal(["a=acknowledged"], Current(disk.Salvage().History));
    }

    private static void AssertNeitherWriteIsKept(DamagedDisk disk)
    {
        var (report, history) = disk.Salvage(keepsUncertain: true);
        Assert.Empty(history);
        Assert.NotEmpty(report.Damage);
        Assert.Single(report.Gaps);
    }

    private static string FlipAcknowledgedBit(DamagedDisk disk)
    {
        var path = SegmentWith(disk, "acknowledged");
        var bytes = disk.Read(path);
        bytes[bytes.AsSpan().IndexOf("acknowledged"u8)] ^= 1;
        disk.Replace(path, bytes);
        return path;
    }

    // Writes two directories that differ in their last write, and tears one into the other.
    private static DamagedDisk CrashAndRestart(Tear tear, bool isTornLarger, bool seals)
    {
        var crashed = Write("torn", isLarge: isTornLarger, seals: false);
        var path = SegmentWith(crashed, "torn");
        var torn = crashed.Read(path);
        var end = torn.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        if (tear == Tear.Padding)
        {
            // The disk still has a byte of a recycled segment there.
            torn[end + FrameHeader.BlockMin] = 1;
        }
        else
        {
            var missingBytes = tear == Tear.LastByte ? 1 : 2;
            torn.AsSpan(end - missingBytes).Clear();
        }

        var restarted = Write("acknowledged", isLarge: !isTornLarger, seals);
        Assert.NotEqual(path, SegmentWith(restarted, "acknowledged"));
        restarted.Replace(path, torn);
        return restarted;
    }

    // The frame ends in a small record, because only a correction of such a record counts as reliable.
    private static DamagedDisk Write(string value, bool isLarge, bool seals)
    {
        var files = new MemoryFileSystem();
        var filler = new string('x', isLarge ? TooLargeForFirstSegment : 1);
        new StoppedNode(files, Root).Write(Put("a", filler), Put("a", value)).Stop(seals);
        return new DamagedDisk(files);
    }

    private static string SlotsFileOf(DamagedDisk disk) =>
        disk.Paths.Single(static path => Path.GetFileName(path) == StateSlots.Name);

    private static string SegmentWith(DamagedDisk disk, string text) =>
        disk.Paths.Single(path => disk.Read(path).AsSpan().IndexOf(Bytes(text)) >= 0);
}
