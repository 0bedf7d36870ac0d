using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests;

/// <summary>Watchers whose events need values from disk. The test decides when the disk responds.</summary>
public sealed class ColdWatchTests : IDisposable
{
    private const int Keys = 100, Bytes = 500;

    private readonly TestCluster _cluster = new();
    private readonly MeteredDisk _disk;
    private readonly WatchHub _hub;
    private readonly RecordingOwner _cold = new(), _other = new();

    public ColdWatchTests()
    {
        var node = _cluster.Add(1);
        _disk = node.UseMeteredDisk(segmentBytes: 4096);
        node.Start();
        _cluster.UntilLed();
        _cluster.PutValues(Keys, Bytes);
        _hub = node.Member.Watches;
        _hub.Loader.Signal = static () => { };
    }

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public void Watcher_that_reads_history_from_disk_does_not_delay_an_up_to_date_watcher()
    {
        Watch(_cold, from: 2);
        Watch(_other);

        Put(Keys);

        Assert.Equal([Keys + 2L], _other.Revisions);
        Assert.Empty(_cold.Events);
        LoadAll();
        Assert.Equal(
            Enumerable.Range(0, Keys + 1).Select(static key => MeteredSteps.ValueOf(key, Bytes)),
            _cold.Events.Select(static change => change.Kv.Value.ToArray()));
    }

    [Fact]
    public void Reading_a_previous_value_from_disk_delays_only_the_watcher_that_requested_it()
    {
        var watcher = Watch(_cold, withBefore: true);
        Watch(_other);

        Put(key: 0);
        _hub.Ask(_cold, [watcher], about: null);
        Put(Keys);

        Assert.Equal((2, 0, 0), (_other.Events.Count(), _cold.Events.Count(), _cold.Progress.Count));
        LoadAll();
        Assert.Equal(_other.Revisions, _cold.Revisions);
        Assert.Equal(MeteredSteps.ValueOf(0, Bytes), _cold.Events.First().Before?.Value.ToArray());
        Assert.Equal([Keys + 3L], _cold.Progress);
    }

    [Fact]
    public void Watcher_that_needs_one_value_from_disk_does_not_wait_for_a_watcher_that_needs_many()
    {
        Watch(_cold, from: 2);
        Watch(_other, withBefore: true);
        Put(key: 50);

        _hub.Loader.Pump(2);
        PumpWithoutReading();

        Assert.Single(_other.Events);
        Assert.Empty(_cold.Events);
    }

    [Fact]
    public void Resuming_watcher_gets_its_first_events_before_the_rest_are_read()
    {
        Watch(_cold, from: 2);

        _hub.Loader.Pump(16);
        PumpWithoutReading();

        Assert.InRange(_cold.Events.Count(), 1, Keys - 1);
    }

    [Fact]
    public void Disk_reads_are_shared_fairly_between_watchers_with_different_backlogs()
    {
        Watch(_cold, withBefore: true);
        for (var key = 0; key < 40; key += 10)
        {
            Put(key);
        }

        Watch(_other, withBefore: true);
        Put(key: 50);
        _hub.Loader.Pump(2);
        PumpWithoutReading();

        Assert.Equal([Keys + 2L], _cold.Revisions);
        Assert.Single(_other.Events);
    }

    [Fact]
    public void Events_read_from_disk_are_delivered_once_backpressure_on_the_stream_ends()
    {
        Watch(_cold, withBefore: true);
        Put(key: 0);
        Put(key: 50);
        _cold.Credit = 0;
        LoadAll();

        _cold.Credit = int.MaxValue;
        _hub.Resume(_cold);
        LoadAll();

        Assert.Equal([Keys + 2L, Keys + 3L], _cold.Revisions);
    }

    [Fact]
    public void Stopping_the_node_closes_the_segment_files_of_pending_watch_reads()
    {
        Watch(_cold, from: 2);

        _cluster[1].Stop();

        Assert.Equal(0, _disk.OpenSegments);
    }

    private Watcher Watch(RecordingOwner owner, long from = 0, bool withBefore = false)
    {
        var query = new WatchQuery("k"u8.ToArray(), "l"u8.ToArray()) { From = from, WithBefore = withBefore };
        var watcher = new Watcher(query, owner);
        _hub.Add(watcher);
        PumpWithoutReading();
        return watcher;
    }

    private void Put(int key)
    {
        _cluster[1].IsBackgroundPaused = true;
        _cluster.PutValue(key, Bytes);
        PumpWithoutReading();
    }

    private void PumpWithoutReading()
    {
        var before = _disk.SegmentReads;
        _hub.Pump(int.MaxValue);
        Assert.Equal(before, _disk.SegmentReads);
    }

    private void LoadAll()
    {
        do
        {
            PumpWithoutReading();
        }
        while (_hub.Loader.Pump(int.MaxValue) > 0);
    }
}
