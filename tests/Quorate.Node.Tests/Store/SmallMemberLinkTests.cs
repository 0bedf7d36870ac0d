using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Storage;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>Large values on a member with default settings and little memory, with real files and hard links.</summary>
[Trait("Tier", "System")]
public sealed class SmallMemberLinkTests : IDisposable
{
    private const long MiB = 1 << 20, UsualFileBytes = 16 * MiB;

    private readonly string _root = Directory.CreateTempSubdirectory("quorate-small-").FullName;
    private readonly TestCluster _cluster = TestCluster.OfList(1);
    private readonly List<int> _sizes = [];

    private TestNode Node => _cluster[1];

    [TheoryNeeding(Needs.Linux)]
    [InlineData(184, 650_000, 1)]
    [InlineData(184, 600_000, 3)]
    [InlineData(256, 1_000_000, 1)]
    [InlineData(512, 300_000, 1)]
    public void Checkpoints_link_large_values_and_do_not_merge_their_segments(
        long limitMiB, int valueBytes, int writers)
    {
        Restart(limitMiB);
        Put(valueBytes, totalBytes: 4 * UsualFileBytes, writers);
        var copiedBefore = SizesOf("*.seg").Sum();

        Put(valueBytes, totalBytes: 3 * UsualFileBytes, writers);

        Assert.InRange(SizesOf("*.seg").Sum() - copiedBefore, 0, 3 * UsualFileBytes / 8);
    }

    [FactNeeding(Needs.Linux)]
    public void Checkpoints_return_to_the_ends_of_files_after_one_that_began_inside_a_file()
    {
        const int ValueBytes = 600_000, ValuesPerFile = 7;
        Restart(limitMiB: 184);
        Put(ValueBytes, totalBytes: 4 * UsualFileBytes);

        // An idle member takes a checkpoint. Each round has one value more than whole files, so that happens at every
        // position of a file.
        for (var round = 0; round < ValuesPerFile; round++)
        {
            for (var pause = 0; pause < 2; pause++)
            {
                Put(ValueBytes, totalBytes: 2 * ValueBytes);
                _cluster.Tick(Minute / 10);
            }

            Put(ValueBytes, totalBytes: ((5 * ValuesPerFile) - 3) * ValueBytes);

            Assert.InRange(SizesOf("*.seg")[^1], 0, ValueBytes / 2);
        }
    }

    [FactNeeding(Needs.Linux)]
    public void WAL_files_of_another_limit_are_used_after_a_restart_and_the_largest_value_fits()
    {
        Restart(limitMiB: 184);
        Put(valueBytes: 200_000, totalBytes: 4 * UsualFileBytes);
        Assert.InRange(SizesOf("*.wal")[^1], 4 * MiB, 5 * MiB);
        Put(CommandLimits.BytesMax - 100, totalBytes: 2 * MiB);

        Restart(limitMiB: 1024);
        Put(valueBytes: 200_000, totalBytes: 8 * MiB);
        Assert.Equal(UsualFileBytes, SizesOf("*.wal")[^1]);

        Restart(limitMiB: 184);
        Put(valueBytes: 200_000, totalBytes: UsualFileBytes + (8 * MiB));
        Assert.InRange(SizesOf("*.wal")[^1], 4 * MiB, 5 * MiB);
        Assert.All(_sizes.Index(), put => Assert.True(ValueOf(put.Index, put.Item) == Get(Node, put.Index)));
    }

    [TheoryNeeding(Needs.Linux)]
    [InlineData(15_000)]
    [InlineData(1_400_000)]
    public void Values_that_cannot_be_linked_keep_WAL_files_of_the_usual_size(int valueBytes)
    {
        Restart(limitMiB: 184);

        Put(valueBytes, totalBytes: UsualFileBytes + MiB);

        Assert.Equal([UsualFileBytes], SizesOf("*.wal").Distinct());
    }

    public void Dispose()
    {
        _cluster.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    private void Restart(long limitMiB)
    {
        Node.Stop();
        Node.Seen = static _ => new RealFileSystem();
        Node.MemoryLimitBytes = limitMiB * MiB;
        Node.Options = new() { Name = Node.Name, DataDirectory = _root, InitialCluster = [new(Node.Name, [Node.Url])] };
        Node.Start();
        _cluster.UntilLed();
    }

    private void Put(int valueBytes, long totalBytes, int writers = 1)
    {
        for (var bytes = 0L; bytes < totalBytes; bytes += writers * valueBytes)
        {
            // The disk runs only with the last put, so the puts after the first one queue for the same frame.
            for (var writer = 1; writer < writers; writer++)
            {
                Node.Propose(CommandCodec.ToBytes(NextPut(valueBytes)));
                Node.PumpNode(_cluster.PumpUnits);
            }

            Run(_cluster, NextPut(valueBytes));
        }
    }

    private PutCommand NextPut(int valueBytes)
    {
        _sizes.Add(valueBytes);
        return PutOf(_sizes.Count - 1, valueBytes);
    }

    // In the order of the files' ids.
    private long[] SizesOf(string pattern) =>
    [
        .. Directory.GetFiles(_root, pattern, SearchOption.AllDirectories).Order(StringComparer.Ordinal)
            .Select(static path => new FileInfo(path).Length),
    ];
}
