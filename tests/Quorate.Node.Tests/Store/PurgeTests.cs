using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using static Quorate.Node.Tests.Store.StoreSteps;

namespace Quorate.Node.Tests.Store;

/// <summary>A purged value is erased from every file of every member.</summary>
public sealed class PurgeTests
{
    private static readonly byte[] Secret = [.. "correct horse"u8];
    private static readonly byte[] Key = [.. "password"u8];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_member_erases_a_purged_value_even_if_the_member_was_down_during_the_purge(bool isBusy)
    {
        using var cluster = StartWithSecret(members: 3);
        var stopped = cluster.Follower;
        stopped.Stop();

        Run(cluster, PurgeOf(Key));
        Fill(cluster, keys: isBusy ? 60 : 0);
        UntilErased(cluster);
        stopped.Start();

        UntilErased(cluster);
        Assert.All(cluster.Running, static node => Assert.Equal(ValueOf(7), Get(node, 7)));
    }

    [Fact]
    public void Purge_erases_an_already_compacted_value_and_does_not_run_again_after_a_restart()
    {
        using var cluster = StartWithSecret(members: 1);
        using var log = new TestLog(LogLevel.Trace);
        var node = cluster.Leader;
        Run(cluster, new CompactCommand());
        Fill(cluster, keys: 20);

        Run(cluster, PurgeOf(Key));
        UntilErased(cluster);
        node.Stop();
        node.Loggers = log;
        node.Start();
        cluster.Tick(500);

        Assert.DoesNotContain(log.Lines, static line => line.StartsWith("Saved a snapshot", StringComparison.Ordinal));
    }

    [Fact]
    public void Erasing_a_purged_value_resumes_after_a_restart_at_any_step()
    {
        using var cluster = StartWithSecret(members: 1);
        var (node, steps) = (cluster.Leader, 0);
        List<Storage.MemoryFileSystem> disks = [];
        node.IsBackgroundPaused = true;
        Run(cluster, PurgeOf(Key));
        (node.IsBackgroundPaused, cluster.PumpUnits) = (false, 1);
        var files = "";
        cluster.Pumped = () =>
        {
            var now = string.Concat(FilesOf(node));
            if (now != files && steps++ < 100)
            {
                files = now;
                disks.Add(node.CopyDisk());
            }
        };
        UntilErased(cluster);
        cluster.Pumped = static () => { };

        Assert.InRange(steps, 10, 100);
        foreach (var disk in disks)
        {
            node.Stop();
            node.PutDisk(disk);
            node.Start();
            UntilErased(cluster);
            Assert.Equal(ValueOf(7), Get(node, 7));
        }
    }

    [Fact]
    public void Purge_does_not_finish_while_a_reader_holds_a_view_from_before_it()
    {
        using var cluster = StartWithSecret(members: 1);
        using (cluster.Leader.Host.OpenView())
        {
            Run(cluster, PurgeOf(Key));
            cluster.Tick(1000);
            Assert.False(IsErased(cluster.Leader));
        }

        UntilErased(cluster);
    }

    // Starts a cluster that has stored a secret value many times among other data. Copies of the secret are in several
    // segment files, and in live, spare and recycled WAL files.
    private static TestCluster StartWithSecret(int members)
    {
        var cluster = Start(members, snapshotCount: 20);
        for (var key = 0; key < 80; key++)
        {
            Run(cluster, PutOf(key));
            Run(cluster, new PutCommand(Key, Secret));
        }

        Run(cluster, new PutCommand(Key, "rotated"u8.ToArray()));
        Assert.All(cluster.Running, static node =>
            Assert.Equal([".seg", ".wal"], FindSecret(node).Select(Path.GetExtension).Distinct()));
        return cluster;
    }

    private static bool IsErased(TestNode node) => Rot.FilesOf(node, "snapshots", "erased").Length > 0;

    private static void UntilErased(TestCluster cluster)
    {
        cluster.Until(() => cluster.Running.All(IsErased), ticksMax: 1000);
        Assert.Empty(cluster.Running.SelectMany(FindSecret));
    }

    private static string[] FilesOf(TestNode node) =>
        [.. Rot.FilesOf(node, "snapshots", ""), .. Rot.FilesOf(node, "wal", "")];

    private static IEnumerable<string> FindSecret(TestNode node) => FilesOf(node).Where(path =>
    {
        using var file = node.Files.Open(path, writable: false);
        var content = new byte[file.Length];
        file.Read(0, content);
        return content.AsSpan().IndexOf(Secret) >= 0;
    });
}
