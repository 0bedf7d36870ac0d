using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node.Tests.Snapshots;

/// <summary>Tests the limits on a snapshot transfer's rate and on its unacknowledged bytes.</summary>
public sealed class SnapshotSenderTests : ISnapshotLink, IDisposable
{
    private const int SnapshotBytes = 50_000, BytesPerTick = 1000, ChunkBytes = 100, WindowBytes = 64 * ChunkBytes;
    private static readonly EntryId Last = new(new Term(2), new LogIndex(2));
    private static readonly SnapshotToSend Request = new(new NodeId(2), new Term(2), Last);

    private readonly Queue<(NodeId From, SnapshotAck Ack)> _acks = new();
    private readonly DataDirectory _directory = DataDirectory.Create(
        new MemoryFileSystem(), "data", new DirectoryIdentity(1, new NodeId(1), 7, "n1"),
        new DirectoryStart { Log = new WalOptions() });

    private int _sentBytes;

    [Theory]
    [InlineData(1, 1)]
    [InlineData(4, 4)]
    [InlineData(30, 10)]
    public void After_a_pause_the_sender_bursts_at_most_100_ms_worth_of_data(int pausedTicks, int expectedTicks)
    {
        using var sender = NewSender();
        sender.Begin(Request);
        Assert.Equal(BytesPerTick, SendAfter(sender, ticks: 0));

        Assert.Equal(expectedTicks * BytesPerTick, SendAfter(sender, pausedTicks));
        Assert.Equal(BytesPerTick, SendAfter(sender, ticks: 1));
    }

    [Fact]
    public void Idle_time_does_not_let_a_new_transfer_exceed_the_rate_limit()
    {
        using var sender = NewSender();
        SendAfter(sender, ticks: 30);

        sender.Begin(Request);

        Assert.Equal(BytesPerTick, SendAfter(sender, ticks: 0));
    }

    [Fact]
    public void Concurrent_transfers_share_one_rate_limit()
    {
        using var sender = NewSender();
        sender.Begin(Request);
        sender.Begin(Request with { To = new NodeId(3) });

        Assert.Equal(10 * BytesPerTick, SendAfter(sender, ticks: 30));
    }

    [Fact]
    public void Sender_stops_when_unacknowledged_bytes_fill_the_window()
    {
        using var sender = NewSender();
        sender.Begin(Request);

        Assert.Equal(WindowBytes, SendAfter(sender, ticks: 30, acknowledges: false));
    }

    [Theory]
    [InlineData(false, WindowBytes)]
    [InlineData(true, 0)]
    public void After_a_timeout_chunks_are_resent_only_if_they_were_lost(bool areLost, int nextOffset)
    {
        using var sender = NewSender();
        sender.Begin(Request);
        SendAfter(sender, ticks: 30, acknowledges: false);
        Assert.Equal(0, SendAfter(sender, ticks: 100, acknowledges: false));
        var (from, ack) = _acks.Peek();
        _acks.Clear();

        sender.Arrived(from, areLost ? ack with { Offset = 0 } : ack);
        sender.Step();

        Assert.Equal(nextOffset + ChunkBytes, (int)_acks.Single().Ack.Offset);
    }

    [Fact]
    public void Concurrent_transfers_take_turns()
    {
        using var sender = NewSender();
        sender.Begin(Request);
        sender.Begin(Request with { To = new NodeId(3) });

        SendAfter(sender, ticks: 0, acknowledges: false);

        Assert.Equal([5, 5], _acks.CountBy(ack => ack.From).Select(peer => peer.Value));
    }

    [Fact]
    public void Rate_below_one_chunk_per_tick_is_not_exceeded()
    {
        using var sender = NewSender(bytesPerSecond: 1000);
        sender.Begin(Request);

        Assert.Equal(1000, Enumerable.Range(0, 99).Sum(_ => SendAfter(sender, ticks: 1)));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(1000)]
    public void Unlimited_rate_does_not_overflow(int tickMs)
    {
        using var sender = NewSender(long.MaxValue, tickMs);
        sender.Begin(Request);

        Assert.Equal(SnapshotBytes, SendAfter(sender, ticks: 3));
    }

    public void Dispose() => _directory.Dispose();

    bool ISnapshotLink.TrySend(NodeId to, in SnapshotChunk chunk)
    {
        _sentBytes += chunk.Data.Length;
        _acks.Enqueue((to, new(chunk.Transfer, chunk.Offset + (ulong)chunk.Data.Length, SnapshotAckStatus.Continue)));
        return true;
    }

    void ISnapshotLink.Send(NodeId to, SnapshotAck ack) => throw new NotSupportedException();

    private SnapshotSender NewSender(long bytesPerSecond = 100 * BytesPerTick, int tickMs = 10)
    {
        var store = new CheckpointStore(_directory.OpenSnapshots(), new StateMachineOptions(), valueCacheBytes: 0);
        using var writer = store.Snapshots.Create(new(Last, new LogIndex(1), new ClusterConfig([new NodeId(1)])));
        writer.Append(new byte[SnapshotBytes]);
        writer.Complete();
        var options = new MemberOptions
        {
            Name = "n1",
            DataDirectory = "data",
            InitialCluster = [],
            SnapshotChunkBytes = ChunkBytes,
            SnapshotSendBytesPerSecond = bytesPerSecond,
            TickInterval = TimeSpan.FromMilliseconds(tickMs),
        };
        return new SnapshotSender(
            store, options, this, new Inbox(new InboxBounds(10, 1000, 1000)), () => Assert.Fail("Unexpected damage."));
    }

    // Advances time, and returns how many bytes the sender then sends before it has to wait.
    private int SendAfter(SnapshotSender sender, int ticks, bool acknowledges = true)
    {
        for (var tick = 0; tick < ticks; tick++)
        {
            sender.Tick();
        }

        _sentBytes = 0;
        while (sender.HasWork)
        {
            sender.Step();
            while (acknowledges && _acks.TryDequeue(out var next))
            {
                sender.Arrived(next.From, next.Ack);
            }
        }

        return _sentBytes;
    }
}
