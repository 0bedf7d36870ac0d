using System.Text;
using Quorate.Mvcc;
using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Store;

/// <summary>
/// Helpers that start a cluster with small segment files, and write, read or damage its stored values.
/// </summary>
internal static class StoreSteps
{
    public const int SegmentBytes = 8192;
    public const int Minute = 6000;

    public static TestCluster Start(int members, int snapshotCount = 100_000)
    {
        var cluster = TestCluster.OfList(members, snapshotCount);
        foreach (var node in cluster.Running.ToArray())
        {
            node.Stop();
            node.Build = new StateMachineOptions { SegmentBytes = SegmentBytes };
            node.Start();
        }

        cluster.UntilLed();
        cluster.Tick(100);
        return cluster;
    }

    public static string ValueOf(int key, int bytes = 500) => $"<{key}>".PadRight(bytes, '.');

    public static PutCommand PutOf(int key, int bytes = 500) =>
        new(Encoding.ASCII.GetBytes($"key{key}"), Encoding.ASCII.GetBytes(ValueOf(key, bytes)));

    // These command types are internal to the store, so they are decoded from bytes; see docs/format/commands.md.
    public static Command PurgeOf(byte[] key) => Decode([2, 32, 0, (byte)key.Length, 0, 0, 0, .. key, 0, 0, 0, 0]);

    public static Command KeepAllHistory(byte seconds) => Decode([2, 31, 0, 0, seconds, .. new byte[25]]);

    public static Command LimitToOneKey(byte prefix) =>
        Decode([2, 31, 0, 0, .. new byte[16], 1, .. new byte[7], 1, 0, prefix]);

    public static Command CompactPrefix(byte prefix, long revision) =>
        Decode([2, 35, 0, 1, 0, 0, 0, prefix, .. BitConverter.GetBytes(revision)]);

    public static void Fill(TestCluster cluster, int keys)
    {
        for (var key = 0; key < keys; key++)
        {
            Run(cluster, PutOf(key));
        }
    }

    public static void Run(TestCluster cluster, Command command)
    {
        var put = cluster.Leader.Propose(CommandCodec.ToBytes(command));
        cluster.Until(() => put.IsTold);
        Assert.Equal((true, ApplyError.None), (put.Outcome.IsDone, put.Outcome.Result.Error));
        cluster.Tick();
    }

    public static string Get(TestNode node, int key)
    {
        using var view = node.Member.OpenView();
        Assert.True(view.TryGet(Encoding.ASCII.GetBytes($"key{key}"), out var kv));
        return Encoding.ASCII.GetString(kv.Value.Span);
    }

    public static string[] Segments(TestNode node) => Rot.FilesOf(node, "snapshots", ".seg");

    /// <summary>Whether a restart would have no applied entries to replay.</summary>
    public static bool HasCurrentRoot(this TestNode node) => Rot.FilesOf(node, "snapshots", ".snap")
        .Any(path => path.Contains($"{node.Host.Raft.Applied.Value:x16}-", StringComparison.Ordinal));

    public static void Damage(TestNode node, int key) =>
        Assert.Contains(Segments(node), path => Rot.FlipFirst(node.Files, path, Encoding.ASCII.GetBytes($"<{key}>")));

    private static Command Decode(byte[] bytes) =>
        CommandCodec.TryRead(bytes.AsMemory(), out var command, out var error)
            ? command
            : throw new FormatException(error);
}
