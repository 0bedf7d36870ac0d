using Quorate.Storage;
using static Quorate.Server.Tests.Salvage.DamagedDisk;
using static Quorate.Server.Tests.Salvage.StoppedNode;

namespace Quorate.Server.Tests.Salvage;

/// <summary>Tests one wrong byte in the last WAL frame, of which startup writes a second copy.</summary>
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
