using System.Text;

namespace Quorate.Storage.Tests;

/// <summary>Reading and writing bbolt files. Quorate.Compat.Tests checks their compatibility with real etcd.</summary>
public sealed class BoltTests
{
    // An entry with such a value fills a leaf.
    private const int LeafValueBytes = 65_000;

    [Theory]
    [InlineData(0, 0)]
    [InlineData(1, 0)]
    [InlineData(3, 2000)]
    [InlineData(5, 100_000)]
    [InlineData(2000, 1000)]
    public void Written_file_round_trips(int count, int valueBytes)
    {
        var entries = Entries(count, valueBytes);
        var writer = new BoltWriter([new("z", entries), new("empty", [])]);

        using var file = FileOf(writer);
        var reader = new BoltReader(file);

        Assert.Equal((writer.Bytes, writer.Bytes), (file.Length, reader.Bytes));
        Assert.Equal(["empty", "z"], reader.Buckets.Select(static bucket => bucket.Name));
        Assert.Empty(reader.Buckets[0].Entries);
        Assert.Equal(entries.Select(Text), reader.Buckets[1].Entries.Select(Text));
    }

    [Theory]
    [InlineData(256)]
    [InlineData(2100)]
    [InlineData(4096)]
    public void Padding_takes_little_of_a_file(int valueBytes)
    {
        var entries = Entries(2000, valueBytes);
        var content = entries.Sum(static entry => BoltFormat.ElementBytes + entry.Key.Length + entry.Value.Length);

        Assert.InRange(new BoltWriter([new("b", entries)]).Bytes, content, content * 1.07);
    }

    [Fact]
    public void Scanned_bucket_has_the_same_entries()
    {
        var entries = Entries(2000, 1000);
        using var file = FileOf(new BoltWriter([new("b", entries)]));

        var scanned = new BoltReader(file, scannedBucket: "b", default).Buckets[0].Entries;

        Assert.Equal(entries.Select(Text), scanned.Select(Text));
        Assert.Equal(entries.Select(Text), new BoltReader(file).Buckets[0].Entries.ToList().Select(Text));
    }

    [Fact]
    public void Writer_reads_its_input_lazily()
    {
        var (entries, read) = (Entries(400, LeafValueBytes), 0);
        var counted = entries.Select(entry => (Entry: entry, Count: read++).Entry);

        var writer = new BoltWriter([new("b", counted)], outline: [new("b", entries)]);

        Assert.Equal(0, read);
        Assert.Contains(writer.Write(), static node => node[8] == (byte)BoltFormat.PageKind.Branch);
        Assert.InRange(read, 1, 200);
    }

    // bbolt panics when it deletes a key under a branch page that has a single child. With these keys, a branch page
    // holds 170 children, so the test tries sizes near a multiple of 170.
    [Fact]
    public void Writer_never_creates_a_branch_page_with_a_single_child()
    {
        var children = Enumerable.Range(338, 8)
            .SelectMany(static count => new BoltWriter([new("b", Entries(count, LeafValueBytes))]).Write())
            .Where(static node => node[8] == (byte)BoltFormat.PageKind.Branch)
            .Select(static node => (int)BitConverter.ToUInt16(node, 10)).ToList();

        Assert.Equal((2, 171), (children.Min(), children.Max()));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void File_with_one_torn_meta_page_is_still_readable(int page)
    {
        using var file = FileOf(new BoltWriter([new("b", Entries(3, 1))]));

        file.Write((page * BoltWriter.PageBytes) + 32, [0xFF]);

        Assert.Equal(3, new BoltReader(file).Buckets[0].Entries.Count());
    }

    [Fact]
    public void File_that_is_truncated_is_rejected()
    {
        using var file = FileOf(new BoltWriter([new("b", Entries(9, 1000))]));

        for (var length = file.Length - 1; length >= 0; length -= 511)
        {
            file.SetLength(length);
            Assert.Throws<InvalidDataException>(() => new BoltReader(file));
        }
    }

    [Fact]
    public void Damaged_structure_neither_crashes_nor_hangs_the_reader()
    {
        // The file has three leaves of 16 pages each, their parent branch, and the root page.
        const int BranchPage = 51;
        using var file = FileOf(new BoltWriter([new("b", Entries(6, LeafValueBytes / 2))]));
        int[] nodePages = [0, 1, 2, 3, 19, 35, BranchPage, BranchPage + 1];
        var (was, complaints) = (new byte[1], new HashSet<string>());

        foreach (var at in nodePages.SelectMany(static page => Enumerable.Range(page * BoltWriter.PageBytes, 64)))
        {
            file.Read(at, was);
            foreach (var wrong in new byte[] { 0, BranchPage, 0xFF })
            {
                file.Write(at, [wrong]);
                if (Record.Exception(() => new BoltReader(file).ComputeChecksum()) is { } fault)
                {
                    complaints.Add(Assert.IsType<InvalidDataException>(fault).Message);
                }
            }

            file.Write(at, was);
        }

        Assert.Contains("its page references form a cycle", complaints);
        Assert.Contains("its keys are out of order", complaints);
        Assert.Contains("an entry extends beyond its page", complaints);
    }

    private static BoltEntry[] Entries(int count, int valueBytes) =>
    [
        .. Enumerable.Range(0, count).Select(i =>
            new BoltEntry(Encoding.ASCII.GetBytes($"{i:D8}"), Enumerable.Repeat((byte)i, valueBytes).ToArray())),
    ];

    private static string Text(BoltEntry entry) =>
        $"{Convert.ToHexString(entry.Key.Span)}={Convert.ToHexString(entry.Value.Span)}";

    private static IFile FileOf(BoltWriter writer)
    {
        var files = new MemoryFileSystem();
        files.CreateDirectory("/backups");
        var file = files.Create("/backups/db");
        foreach (var pages in writer.Write())
        {
            file.Write(file.Length, pages);
        }

        return file;
    }
}
