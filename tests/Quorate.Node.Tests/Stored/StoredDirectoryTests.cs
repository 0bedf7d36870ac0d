using System.Buffers.Binary;
using Quorate.Storage;

namespace Quorate.Node.Tests.Stored;

/// <summary>The data directories of every release open with all their content.</summary>
public sealed class StoredDirectoryTests
{
    public static TheoryData<string> Fixtures => [.. StoredFixture.Names];

    [Theory]
    [MemberData(nameof(Fixtures))]
    public void Data_directory_from_an_earlier_release_opens_with_the_same_content_and_hash(string name)
    {
        var fixture = StoredFixture.Read(name);
        var files = StoredContent.Load(new MemoryFileSystem(), name);

        var states = fixture.Directories
            .Select(pair => (Node: pair.Value, State: StoredContent.Check(files, fixture, pair.Key))).ToList();

        // Members at the same log index must have identical state, whether they loaded a snapshot or replayed the log.
        Assert.NotEmpty(states);
        Assert.All(
            states.GroupBy(one => (one.Node.ClusterId, one.Node.HashIndex)),
            group => Assert.Single(group.DistinctBy(one => Convert.ToHexString(one.State))));
    }

    [Fact]
    public void Every_directory_format_has_a_fixture()
    {
        var files = new MemoryFileSystem();
        new Recovery.LeftDirectory(1).On(files);
        using var identity = files.Open("/data/n1/identity", writable: false);
        var head = new byte[12];
        identity.Read(0, head);

        var stored = StoredFixture.Names.Select(name => FormatOf(
            StoredFixture.Files(name).First(file => Path.GetFileName(file.Path) == "identity").Bytes.Span));

        Assert.Equal(Enumerable.Range(1, FormatOf(head)), stored.Distinct().Order());
    }

    private static int FormatOf(ReadOnlySpan<byte> identity) => BinaryPrimitives.ReadInt32LittleEndian(identity[8..]);
}
