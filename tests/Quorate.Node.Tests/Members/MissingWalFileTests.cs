using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>A busy member is killed just after it began a WAL file, and that file is missing at startup.</summary>
public sealed class MissingWalFileTests
{
    private static readonly string Folder = Path.Join(TestNode.Path, "wal");

    [Fact]
    public void Lone_member_rejects_its_directory_until_the_file_is_back()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        var (path, key) = WriteIntoNextFile(cluster, node);
        node.Kill();
        node.Files.Rename(path, "moved");

        var message = Assert.Throws<DamageException>(() => node.Start()).Message;
        Assert.StartsWith($"WAL file {path} is missing.", message);
        Assert.Contains("put it back", message);

        node.Files.Rename("moved", path);
        node.Start();
        cluster.Until(() => node.Holds(key));
    }

    [Fact]
    public void Member_with_peers_treats_its_log_as_lost_and_catches_up()
    {
        using var cluster = TestCluster.OfList(3);
        cluster.UntilSettled();
        var node = cluster.Follower;
        var (path, key) = WriteIntoNextFile(cluster, node);
        node.Kill();
        node.Files.Delete(path);

        node.Start();

        cluster.Until(() => node.Holds(key));
        Assert.NotNull(node.Member.Status().Damage);
        Assert.Null(node.Member.Status().WalGap);
    }

    // A full disk leaves the gap on every member at once, so they must not wait for each other's intact logs.
    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Members_with_the_gap_of_an_earlier_release_serve_and_warn_until_the_marker_is_deleted(int members)
    {
        using var cluster = TestCluster.OfList(members);
        cluster.Write(cluster.UntilSettled(), "before");
        var nodes = cluster.Running.ToList();
        var unused = Path.Join(Folder, $"{2:x16}.wal");
        nodes.ForEach(static node => node.Kill());
        foreach (var node in nodes)
        {
            EarlierSlots.Write(node.Files, Folder, EarlierSlots.Read(node.Files, Folder));
            node.Files.Delete(unused);
            node.Start();
        }

        cluster.Write(cluster.UntilSettled(), "after");
        nodes.ForEach(static node => node.Stop());
        nodes.ForEach(static node => node.Start());
        cluster.Until(() => nodes.TrueForAll(static node => node.Holds("before") && node.Holds("after")));
        Assert.All(nodes, node => Assert.Contains($"delete {unused}.missing", node.Member.Status().WalGap));

        nodes[0].Files.Delete($"{unused}.missing");
        cluster.Until(() => nodes[0].Member.Status().WalGap is null);
        nodes[0].Stop();
        nodes[0].Start();
        Assert.Null(nodes[0].Member.Status().WalGap);
    }

    // Returns the second WAL file of the node, and the first key in it.
    private static (string Path, string Key) WriteIntoNextFile(TestCluster cluster, TestNode node)
    {
        var path = Path.Join(Folder, $"{2:x16}.wal");
        cluster.Until(() => node.Files.FileExists(path));
        using var file = node.Files.Open(path, writable: false);
        var firstFrame = new byte[4];
        for (var number = 0; ; number++)
        {
            var key = $"key {number}";
            cluster.Write(cluster.Leader, key);
            file.Read(4096, firstFrame);
            if (firstFrame.AsSpan().SequenceEqual("QRF2"u8))
            {
                return (path, key);
            }
        }
    }
}
