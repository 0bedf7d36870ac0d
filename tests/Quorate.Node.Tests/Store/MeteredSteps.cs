using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Store;

/// <summary>Numbered keys and values, and the steps that tests on a <see cref="MeteredDisk"/> share.</summary>
internal static class MeteredSteps
{
    public static byte[] KeyOf(int key) => Encoding.ASCII.GetBytes($"key{key:D5}");

    public static byte[] ValueOf(int key, int bytes) => Encoding.ASCII.GetBytes($"<{key}>".PadRight(bytes, '.'));

    public static MeteredDisk UseMeteredDisk(this TestNode node, int segmentBytes)
    {
        var disk = new MeteredDisk(node.Files);
        (node.Seen, node.Build) = (_ => disk, new() { SegmentBytes = segmentBytes, ChunkBytes = 4096 });
        return disk;
    }

    public static ApplyResult Apply(this TestCluster cluster, Command command)
    {
        var proposal = cluster.Leader.Propose(CommandCodec.ToBytes(command));
        cluster.Until(() => proposal.IsTold);
        Assert.True(proposal.Outcome.IsDone, $"{proposal.Outcome}");
        return proposal.Outcome.Result;
    }

    public static ApplyError PutValue(this TestCluster cluster, int key, int bytes) =>
        cluster.Apply(new PutCommand(KeyOf(key), ValueOf(key, bytes))).Error;

    public static void PutValues(this TestCluster cluster, int keys, int bytes)
    {
        for (var key = 0; key < keys; key++)
        {
            Assert.Equal(ApplyError.None, cluster.PutValue(key, bytes));
        }
    }

    public static byte[]? ReadValue(this TestNode node, int key)
    {
        using var view = node.Member.OpenView();
        return view.TryGet(KeyOf(key), out var kv) ? kv.Value.ToArray() : null;
    }
}
