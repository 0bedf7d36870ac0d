using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>A busy member is shut down, and one bit of its last WAL batch goes bad.</summary>
public sealed class LastBatchTests
{
    // After 200 writes, the segment is a recycled one. The offsets are those of the magic, number, hash and a record.
    [Theory]
    [InlineData(3, 60)]
    [InlineData(200, 0)]
    [InlineData(200, 24)]
    [InlineData(200, 32)]
    [InlineData(200, 130)]
    public void Member_catches_up_from_its_peers(int writes, int offset)
    {
        using var cluster = TestCluster.OfList(3);
        var leader = cluster.UntilLed();
        var node = cluster.Follower;
        node.Stop();
        node.Options = node.KeepingNoEntries(snapshotCount: 10);
        node.Start();
        cluster.UntilSettled();
        for (var key = 0; key < writes; key++)
        {
            cluster.Write(leader, $"key {key}");
            cluster.Tick();
        }

        cluster.Write(leader, "the last key");
        node.Stop();
        FlipBit(node, offset);
        node.Start();

        cluster.Until(() => node.Holds("the last key"));
    }

    [Fact]
    public void Lone_member_rejects_its_directory_without_changing_it()
    {
        using var cluster = TestCluster.OfList(1);
        var node = cluster.UntilLed();
        cluster.Write(node, "the last key");
        node.Stop();
        FlipBit(node, offset: 60);

        Assert.Throws<DamageException>(() => node.Start());

        FlipBit(node, offset: 60);
        node.Start();
        cluster.Until(() => node.Holds("the last key"));
    }

    private static void FlipBit(TestNode node, int offset)
    {
        const int Block = 4096;
        var folder = Path.Join(TestNode.Path, "wal");
        foreach (var name in node.Files.List(folder))
        {
            using var file = node.Files.Open(Path.Join(folder, name), writable: true);
            var bytes = new byte[file.Length];
            file.Read(0, bytes);
            if (bytes.AsSpan().IndexOf("the last key"u8) is >= 0 and var found)
            {
                var at = (found / Block * Block) + offset;
                file.Write(at, [(byte)(bytes[at] ^ 1)]);
                return;
            }
        }

        Assert.Fail("The WAL does not have the last key.");
    }
}
