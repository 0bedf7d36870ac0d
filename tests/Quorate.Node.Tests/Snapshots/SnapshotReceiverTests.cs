using Microsoft.Extensions.Logging.Abstractions;
using Quorate.Mvcc;
using Quorate.Node.Tests.Peer;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Snapshots;

/// <summary>Tests that a follower validates an incoming snapshot before passing it to the Raft core.</summary>
public sealed class SnapshotReceiverTests
{
    private static readonly EntryId Last = new(new Term(2), new LogIndex(2));
    private readonly Inbox _inbox = new(new InboxBounds(10, 1000, 1000));
    private readonly Acks _acks = new();

    [Fact]
    public void Snapshot_of_a_later_feature_level_is_rejected_before_it_reaches_the_Raft_core()
    {
        var files = new MemoryFileSystem();
        using var directory = NewDirectory(files);
        var receiver = NewReceiver(directory);

        Feed(receiver, HexFile.Read("next-level-state"), pieceBytes: 20);

        Assert.Contains(_acks.Sent, ack => ack.Status == SnapshotAckStatus.Rejected);
        Assert.DoesNotContain(_acks.Sent, ack => ack.Status == SnapshotAckStatus.Complete);
        Assert.False(_inbox.HasWork);
        Assert.Empty(files.List(directory.SnapshotPath));
    }

    [Fact]
    public void Snapshot_of_a_supported_feature_level_is_accepted()
    {
        using var directory = NewDirectory(new MemoryFileSystem());
        var receiver = NewReceiver(directory);

        Feed(receiver, HexFile.Read("state"), pieceBytes: 20, offered: Last with { Index = new LogIndex(4) });

        Assert.Equal(SnapshotAckStatus.Complete, _acks.Sent[^1].Status);
        Assert.True(_inbox.HasWork);
    }

    [Fact]
    public void Snapshot_that_contains_another_entry_than_was_offered_is_rejected()
    {
        using var directory = NewDirectory(new MemoryFileSystem());
        var receiver = NewReceiver(directory);

        Feed(receiver, HexFile.Read("state"), pieceBytes: 20, offered: Last with { Index = new LogIndex(5) });

        Assert.Equal(SnapshotAckStatus.Rejected, _acks.Sent[^1].Status);
        Assert.False(_inbox.HasWork);
    }

    private static DataDirectory NewDirectory(MemoryFileSystem files) => DataDirectory.Create(
        files, "data", new DirectoryIdentity(1, new NodeId(1), 7, "n1"), new DirectoryStart { Log = new WalOptions() });

    private SnapshotReceiver NewReceiver(DataDirectory directory) => new(
        new CheckpointStore(directory.OpenSnapshots(), new StateMachineOptions(), valueCacheBytes: 0),
        new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] },
        _acks,
        _inbox,
        new GroupLogger(NullLogger.Instance, new NodeMetrics(null), []));

    private static void Feed(SnapshotReceiver receiver, byte[] state, int pieceBytes, EntryId? offered = null)
    {
        var last = offered ?? Last;
        var metadata = new SnapshotMetadata(last, new LogIndex(1), new ClusterConfig([new NodeId(1)]));
        var transfer = new TransferId(new Term(2), last);
        for (var at = 0; at < state.Length; at += pieceBytes)
        {
            var piece = state.AsSpan(at, Math.Min(pieceBytes, state.Length - at)).ToArray();
            receiver.Arrived(new ReceivedChunk(
                new NodeId(2), transfer, at, state.Length, at == 0 ? metadata : null, piece));
            receiver.Step();
        }

        while (receiver.HasWork)
        {
            receiver.Step();
        }
    }

    private sealed class Acks : ISnapshotLink
    {
        public List<SnapshotAck> Sent { get; } = [];

        public bool TrySend(NodeId to, in SnapshotChunk chunk) => true;

        public void Send(NodeId to, SnapshotAck ack) => Sent.Add(ack);
    }
}
