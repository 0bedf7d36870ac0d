using Quorate.Mvcc;
using Quorate.Node.Tests.Members;
using Quorate.Node.Tests.Store;

namespace Quorate.Node.Tests.Checks;

/// <summary>Deleting and compacting frees space when all disks are full.</summary>
public sealed class FullDiskTests : IDisposable
{
    private const int Bytes = 8000;

    private readonly TestCluster _cluster = new();
    private readonly List<MeteredDisk> _disks = [];

    public void Dispose() => _cluster.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Puts_stop_before_they_fill_the_disks_and_resume_after_a_compaction(int members)
    {
        Start(members);
        var keys = 0;
        while (_cluster.PutValue(keys, Bytes) == ApplyError.None)
        {
            keys++;
        }

        Assert.InRange(keys * Bytes, _disks[0].TotalBytes / 2, _disks[0].TotalBytes);
        Assert.All(_disks, static disk => Assert.Equal(0, disk.RejectedWrites));
        DeleteEveryOtherKeyAndResume(keys);
    }

    [Theory]
    [InlineData(1, false)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public void Compaction_frees_space_on_disks_that_another_program_has_filled(int members, bool restarts)
    {
        Start(members);
        _cluster.PutValues(keys: 150, Bytes);

        FillDisks();
        foreach (var node in _cluster.Running.Where(_ => restarts).ToList())
        {
            node.Stop();
            node.Start();
        }

        _cluster.UntilLed();
        _cluster.Until(() => _cluster.Leader.Host.Status.Alarms.Count > 0);
        DeleteEveryOtherKeyAndResume(keys: 150);
    }

    [Fact]
    public void Many_rejected_puts_on_a_full_disk_still_leave_enough_WAL_space_to_delete_keys()
    {
        Start(members: 1);
        _cluster.PutValues(keys: 160, Bytes);
        _cluster.Tick(300);
        FillDisks();
        _cluster.Tick(100);

        for (var put = 0; put < 200; put++)
        {
            Assert.Equal(ApplyError.NoSpace, _cluster.PutValue(key: 0, Bytes));
        }

        DeleteEveryOtherKeyAndResume(keys: 160);
    }

    [Fact]
    public void Member_recovers_from_a_full_disk_even_if_no_ballast_file_had_reserved_space()
    {
        Start(members: 1);
        _disks[0].TotalBytes = 1L << 40;
        _cluster.PutValues(keys: 100, Bytes);
        _cluster[1].Stop();
        Assert.False(_cluster[1].Files.FileExists($"{TestNode.Path}/ballast"));

        _disks[0].TotalBytes = _disks[0].UsedBytes;
        _cluster[1].Start();
        _cluster.UntilLed();

        DeleteEveryOtherKeyAndResume(keys: 100);
    }

    private void Start(int members)
    {
        StartMember[] list =
            [.. Enumerable.Range(1, members).Select(static id => new StartMember($"n{id}", [TestCluster.UrlOf(id)]))];
        for (var id = 1; id <= members; id++)
        {
            var node = _cluster.Add(id, list);
            _disks.Add(node.UseMeteredDisk(segmentBytes: 64 << 10));
            _disks[^1].TotalBytes = 2 << 20;
            node.Start();
        }

        _cluster.UntilLed();
        _cluster.Tick(100);
    }

    private void FillDisks() => _disks.ForEach(static disk => disk.UsedBytes = disk.TotalBytes);

    // Deletes every second key, compacts, and checks that puts succeed again. Each of the store's segment files still
    // holds live values, so the store can free space only by rewriting them all.
    private void DeleteEveryOtherKeyAndResume(int keys)
    {
        var deletes = Enumerable.Range(0, keys / 2)
            .Select(static half => new TxnOperation.DeleteRange(new DeleteRangeCommand(MeteredSteps.KeyOf(2 * half))));
        Assert.Equal(ApplyError.None, _cluster.Apply(new TxnCommand([], [.. deletes], [])).Error);
        Assert.Equal(ApplyError.None, _cluster.Apply(new CompactCommand()).Error);

        _cluster.Until(
            () => _cluster.Running.All(node => node.Host.Status is { Alarms: [], IsShortOfRoom: false }
                && node.Member.Figures().Store.SegmentBytes < keys * Bytes * 2 / 3),
            ticksMax: 500);
        Assert.Equal(ApplyError.None, _cluster.PutValue(key: 0, Bytes));
        foreach (var node in _cluster.Running.ToList())
        {
            node.Stop();
            node.Start();
            for (var key = 1; key < keys - 1; key++)
            {
                Assert.Equal(key % 2 == 0 ? null : MeteredSteps.ValueOf(key, Bytes), node.ReadValue(key));
            }
        }
    }
}
