using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>Tests damage to the last WAL frame, of which startup writes a second copy.</summary>
public sealed class FrameCopyTests
{
    private readonly DamagedDisk _disk;
    private readonly string _path;
    private readonly byte[] _oneCopy;
    private readonly byte[] _twoCopies;

    public FrameCopyTests()
    {
        var files = new MemoryFileSystem();
        new StoppedNode(files, Root).Write(Put("a", "precious")).Stop(seals: false);
        var stopped = new DamagedDisk(files);
        _path = stopped.Paths.Single(path => stopped.Read(path).AsSpan().IndexOf("precious"u8) >= 0);
        _oneCopy = stopped.Read(_path);
        using (var directory = DataDirectory.Open(files, Root))
        {
            directory.OpenLog(new() { SegmentBytes = _oneCopy.Length, SpareSegmentsMax = 0 }).Dispose();
        }

        _disk = new DamagedDisk(files);
        _twoCopies = _disk.Read(_path);
        Assert.Equal(2, _twoCopies.AsSpan().Count("precious"u8));
    }

    private static ReadOnlySpan<byte> FrameMagic => "QRF2"u8;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Second_copy_that_startup_did_not_finish_is_not_damage(int missingBytes)
    {
        var secondCopy = _oneCopy.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        var end = _twoCopies.AsSpan().LastIndexOfAnyExcept((byte)0) + 1;
        _twoCopies.AsSpan(secondCopy..(end - missingBytes)).CopyTo(_oneCopy.AsSpan(secondCopy));

        Assert.Empty(FindDamage(_oneCopy));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Flipped_bit_in_one_of_two_copies_is_reported_once(bool isFirst)
    {
        var bytes = _twoCopies.AsSpan();
        bytes[isFirst ? bytes.IndexOf("precious"u8) : bytes.LastIndexOf("precious"u8)] ^= 1;

        Assert.StartsWith("one of the two copies", Assert.Single(FindDamage(_twoCopies)), StringComparison.Ordinal);
    }

    [Fact]
    public void Flipped_bits_in_both_copies_are_reported_and_corrected()
    {
        var bytes = _twoCopies.AsSpan();
        bytes[bytes.IndexOf("precious"u8)] ^= 1;
        bytes[bytes.IndexOf("precious"u8)] ^= 2;

        Assert.Equal(2, FindDamage(_twoCopies).Count(IsCorrection));
    }

    [Fact]
    public void Flipped_bit_in_the_only_copy_is_reported_and_corrected()
    {
        _oneCopy[_oneCopy.AsSpan().IndexOf("precious"u8)] ^= 1;

        Assert.Single(FindDamage(_oneCopy), IsCorrection);
    }

    [Fact]
    public void Damaged_copy_is_reported_even_if_startup_fails_for_another_reason()
    {
        _disk.Replace(Path.Join(Path.GetDirectoryName(_path), StateSlots.Name), content: null);
        _twoCopies[_twoCopies.AsSpan().LastIndexOf("precious"u8)] ^= 1;

        Assert.Contains("one of the two copies of batch 3 is damaged", FindDamage(_twoCopies));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void File_that_is_truncated_after_the_second_copy_may_have_lost_entries(int damagedHeaderBytes)
    {
        var secondCopy = _twoCopies.AsSpan().LastIndexOf(FrameMagic);
        _twoCopies.AsSpan(secondCopy, damagedHeaderBytes).Clear();
        _disk.Replace(_path, _twoCopies[..(secondCopy + FrameHeader.BlockMax)]);

        Assert.Contains("may be lost", Assert.Single(_disk.Salvage().Report.Gaps), StringComparison.Ordinal);
    }

    private static bool IsCorrection(string finding) =>
        finding.StartsWith("one byte is wrong", StringComparison.Ordinal);

    // Salvages the directory with this WAL segment, and requires that the value survives.
    private List<string> FindDamage(byte[] segment)
    {
        _disk.Replace(_path, segment);
        var (report, history) = _disk.Salvage();
        Assert.Equal(["a=precious"], Current(history));
        return [.. report.Damage.Select(static finding => finding.What)];
    }
}
