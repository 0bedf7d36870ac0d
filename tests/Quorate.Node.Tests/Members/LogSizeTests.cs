using Quorate.Mvcc;

namespace Quorate.Node.Tests.Members;

/// <summary>Large values must not fill the disk before the entry count triggers a snapshot.</summary>
public sealed class LogSizeTests
{
    [Fact]
    public void Log_with_large_values_is_trimmed_by_size_before_the_entry_count_is_reached()
    {
        using var cluster = TestCluster.OfList(3);
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.Options = new MemberOptions
            {
                Name = node.Name,
                DataDirectory = TestNode.Path,
                InitialCluster = [],
                SegmentBytes = 64 * 1024,
                SnapshotLogBytes = 200_000,
            };
            node.Start();
        }

        var value = new byte[20_000];
        for (var i = 0; i < 100; i++)
        {
            Done(cluster, new PutCommand("key"u8.ToArray(), value));
            if (i % 10 == 9)
            {
                Done(cluster, new CompactCommand(i));
            }
        }

        cluster.Tick(200);

        // Two megabytes were written, so a WAL of at most one megabyte must have been trimmed.
        Assert.All(cluster.Running, node =>
        {
            var log = Rot.FilesOf(node, "wal", ".wal").Sum(path => node.Files.Open(path, writable: false).Length);
            Assert.InRange(log, 1, 1_000_000);
        });
    }

    private static void Done(TestCluster cluster, Command command)
    {
        var told = cluster.UntilLed().Propose(CommandCodec.ToBytes(command));
        cluster.Until(() => told.IsTold);
        Assert.True(told.Outcome.IsDone, $"{told.Outcome}");
    }
}
