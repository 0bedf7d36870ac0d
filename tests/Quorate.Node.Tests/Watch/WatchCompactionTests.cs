using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests;

/// <summary>
/// Tests watchers on a follower that catches up after a pause. The follower applies a series of writes together with
/// the compaction that discards their history.
/// </summary>
public sealed class WatchCompactionTests : IDisposable
{
    private const int Writes = 40;
    private static readonly byte[] Key = "k"u8.ToArray();

    private readonly TestCluster _cluster = new();
    private readonly RecordingOwner _owner = new();
    private readonly TestNode _leader;
    private readonly TestNode _follower;

    public WatchCompactionTests()
    {
        var list = Enumerable.Range(1, 3).Select(id => new StartMember($"n{id}", [TestCluster.UrlOf(id)])).ToArray();
        for (var id = 1; id <= 3; id++)
        {
            var node = _cluster.Add(id, list);
            node.Build = new StateMachineOptions { ChunkBytes = 4096 };
            node.Start();
        }

        _leader = _cluster.UntilLed();
        _follower = _cluster.Follower;
        _cluster.Write(_leader, "k");
        _cluster.UntilSettled();
        Hub.Add(new Watcher(new WatchQuery(Key, default) { WithBefore = true }, _owner));
        Pump();
    }

    private WatchHub Hub => _follower.Member.Watches;

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Up_to_date_watcher_receives_every_event_and_previous_value_despite_compactions(int compactions)
    {
        for (var i = 0; i < compactions; i++)
        {
            WriteAndCompactDuringPause();
        }

        Pump();

        AssertComplete(compactions * Writes);
        Assert.Equal(0, RetiredChunks());
    }

    [Fact]
    public void Briefly_stalled_watcher_receives_all_events_despite_a_compaction()
    {
        _owner.Credit = 0;
        WriteAndCompactDuringPause();
        Pump();
        _cluster.Tick(100);
        Pump();

        _owner.Credit = int.MaxValue;
        Hub.Resume(_owner);
        Pump();

        AssertComplete(Writes);
    }

    [Fact]
    public void Stalled_watcher_delays_the_freeing_of_compacted_history_by_only_a_few_seconds()
    {
        _owner.Credit = 0;
        WriteAndCompactDuringPause();
        Pump();
        _cluster.Tick(600);
        Pump();
        Assert.Equal(0, RetiredChunks());

        _owner.Credit = int.MaxValue;
        Hub.Resume(_owner);
        Pump();

        Assert.Equal([Writes + 2], _owner.CompactedAt);
        Assert.Empty(_owner.Batches);
    }

    [Theory]
    [InlineData(100, true)]
    [InlineData(600, false)]
    public void Compaction_below_that_of_another_prefix_has_the_usual_grace_period(int ticks, bool isInTime)
    {
        var (tenant, late) = ("t"u8.ToArray(), new RecordingOwner { Credit = 0 });
        Apply([
            StoreSteps.LimitToOneKey(tenant[0]),
            .. Enumerable.Repeat(new PutCommand(Key, new byte[500]), Writes),
            .. Enumerable.Repeat(new PutCommand(tenant, new byte[500]), Writes),
            StoreSteps.CompactPrefix(tenant[0], (2 * Writes) + 2),
        ]);
        Pump();
        _cluster.Tick(600);
        Pump();
        Hub.Add(new Watcher(new WatchQuery(Key, default) { From = 3 }, late));
        Pump();

        Apply([new CompactCommand(Writes)]);
        Pump();
        _cluster.Tick(ticks);
        Pump();
        late.Credit = int.MaxValue;
        Hub.Resume(late);
        Pump();

        Assert.Equal(isInTime ? Writes : 0, late.Revisions.Count());
        Assert.Equal(isInTime ? [] : [Writes], late.CompactedAt);
    }

    [Fact]
    public void New_watcher_cannot_start_at_a_compacted_revision()
    {
        WriteAndCompactDuringPause();
        var late = new RecordingOwner();

        Hub.Add(new Watcher(new WatchQuery(Key, default) { From = 5 }, late));
        Pump();

        Assert.Equal([Writes + 2], late.CompactedAt);
        Assert.Empty(late.Batches);
    }

    private void Apply(Command[] commands)
    {
        var told = commands.Select(command => _leader.Propose(CommandCodec.ToBytes(command))).ToList();
        _cluster.Until(() => told[^1].IsTold);
        _cluster.UntilSettled();
        _cluster.Until(() => !_follower.Member.Status().IsReclaiming);
    }

    private void WriteAndCompactDuringPause()
    {
        _follower.IsPaused = true;
        var writes = Enumerable.Range(0, Writes).Select(_ => new PutCommand(Key, new byte[500]));
        var told = writes.Append<Command>(new CompactCommand(null))
            .Select(command => _leader.Propose(CommandCodec.ToBytes(command))).ToList();
        _cluster.Until(() => told[^1].IsTold);
        _follower.IsPaused = false;
        _cluster.UntilSettled();
        _cluster.Until(() => _follower.Member.Status() is { IsReclaiming: false } status
            && status.CompactRevision == told[^1].Outcome.Result.Revision);
    }

    private void AssertComplete(int count)
    {
        Assert.Empty(_owner.CompactedAt);
        Assert.Equal(Enumerable.Range(3, count).Select(static at => (long)at), _owner.Revisions);
        Assert.All(_owner.Events, static change =>
            Assert.Equal(change.Kv.ModRevision.Value - 1, change.Before?.ModRevision.Value));
    }

    // Counts the follower's memory chunks that are waiting to be freed. The count changes only on writes, so this
    // method writes twice: once to free the unused chunks, and once to refresh the statistics.
    private long RetiredChunks()
    {
        for (var i = 0; i < 2; i++)
        {
            _cluster.Write(_leader, "other");
            _cluster.UntilSettled();
        }

        using var view = _follower.Member.OpenView();
        return view.Stats.RetiredChunks;
    }

    private void Pump() => _follower.Host.PumpWatches(int.MaxValue);
}
