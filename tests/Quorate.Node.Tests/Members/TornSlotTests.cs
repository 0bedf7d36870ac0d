using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Members;

/// <summary>
/// A member has lost its snapshots, and the slots that repeat its term and vote are torn or outdated. It may catch up
/// from its peers only if its WAL still shows its latest term.
/// </summary>
public sealed class TornSlotTests
{
    private const int SlotBytes = 4096;
    private const int Keys = 600;
    private static readonly string Folder = Path.Join(TestNode.Path, "wal");

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void Member_with_an_intact_wal_catches_up_in_a_later_term(int slot)
    {
        using var cluster = StartWithTrimmedLog(members: 3);
        var node = cluster.Follower;

        // Only the newest slot has the term of this election.
        var term = Elect(cluster, node);
        KillAndDamage(node, slot);

        node.Start();

        Assert.False(node.Member.IsRestored);
        Assert.Equal(term.Next, node.Member.Core.Term);
        cluster.UntilSettled();
        Assert.True(node.Member.IsRestored);
        Assert.True(node.Holds("k0") && node.Holds($"k{Keys - 1}"));
    }

    [Fact]
    public void Member_with_a_damaged_wal_does_not_start()
    {
        using var cluster = StartWithTrimmedLog(members: 3);
        var node = cluster.Follower;
        KillAndDamage(node, slot: 0);
        Array.ForEach(Rot.FilesOf(node, "wal", ".wal"), path => Rot.FlipText(node.Files, path, "value"u8));

        Assert.Throws<DamageException>(() => node.Start());
    }

    [Fact]
    public void Member_with_an_old_copy_of_its_slots_takes_the_later_term_from_its_wal()
    {
        using var cluster = StartWithTrimmedLog(members: 3);
        var node = cluster.Follower;
        var slots = EarlierSlots.Read(node.Files, Folder);
        var term = Elect(cluster, node);
        node.Kill();
        DamageSnapshots(node);
        EarlierSlots.Write(node.Files, Folder, slots);

        node.Start();

        Assert.False(node.Member.IsRestored);
        Assert.Equal(term.Next, node.Member.Core.Term);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Member_whose_wal_may_have_lost_its_end_does_not_start(int missingFiles)
    {
        using var cluster = StartWithTrimmedLog(members: 3);
        var node = cluster.Follower;
        KillAndDamage(node, slot: 0);

        // The last two files are preallocated. Without the slot, nothing shows that the first of them was unused.
        Array.ForEach(Rot.FilesOf(node, "wal", ".wal")[^2..][..missingFiles], node.Files.Delete);

        Assert.Throws<DamageException>(() => node.Start());
    }

    [Fact]
    public void Lone_member_does_not_start()
    {
        using var cluster = StartWithTrimmedLog(members: 1);
        var node = cluster.Leader;
        KillAndDamage(node, slot: 0);

        Assert.Throws<DamageException>(() => node.Start());
    }

    private static TestCluster StartWithTrimmedLog(int members)
    {
        var cluster = TestCluster.OfList(members, snapshotCount: 5);
        cluster.UntilLed();
        for (var key = 0; key < Keys; key++)
        {
            cluster.Write(cluster.Leader, $"k{key}");
        }

        return cluster;
    }

    private static Term Elect(TestCluster cluster, TestNode node)
    {
        cluster.Leader.Member.TransferLeadership(node.Member.Self, static _ => { });
        cluster.Until(() => node.Leads);
        return node.Member.Core.Term;
    }

    private static void KillAndDamage(TestNode node, int slot)
    {
        node.Kill();
        DamageSnapshots(node);
        using var file = node.Files.Open(Path.Join(Folder, "slots"), writable: true);
        file.Write(slot * SlotBytes, "torn"u8);
    }

    private static void DamageSnapshots(TestNode node) =>
        Array.ForEach(Rot.FilesOf(node, "snapshots", ".snap"), path => Rot.FlipMiddle(node.Files, path));
}
