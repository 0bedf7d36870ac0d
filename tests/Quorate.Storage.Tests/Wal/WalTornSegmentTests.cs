using Quorate.Raft;

namespace Quorate.Storage.Tests;

/// <summary>
/// Recovery when the first frame of a WAL segment is torn, so that the last intact frame is in an earlier segment.
/// </summary>
public sealed class WalTornSegmentTests
{
    [Fact]
    public void Recovery_syncs_a_torn_frame_so_that_a_later_power_failure_cannot_change_it()
    {
        var log = new WalHarness();
        var whole = log.WriteOne(1, 1, payloadLength: 2000);
        var torn = log.Begin().Add(2, 1, payloadLength: 2000).Frame();
        Assert.NotEqual(whole.File.Path, torn.File.Path);
        byte[] frame = [.. torn.Buffers.SelectMany(buffer => buffer.ToArray())];
        torn.File.Write(torn.Offset, frame.AsSpan(0, CrashingFileSystem.Sector));
        log.Disk.Kill();

        log.ReopenAndCheck();
        var recovered = log.Disk.Content(torn.File.Path);
        log.Disk.Crash();

        Assert.Contains(log.Wal.RecoveryFacts, fact => fact is StorageFact.WalTailCut { Batch: 2 });
        Assert.Equal(recovered, log.Disk.Content(torn.File.Path));
    }

    [Fact]
    public void Recovery_syncs_a_recycled_segment_even_if_it_detects_no_torn_frame()
    {
        var log = new WalHarness(spares: 1);
        for (ulong index = 1; index < 20; index++)
        {
            log.WriteOne(index, 1, payloadLength: 2000);
            log.Group.TrimPrefix(new LogIndex(index - 1));
            log.PumpAll();
        }

        var torn = log.Begin().Add(20, 1, payloadLength: 2000).Frame();
        torn.File.Write(torn.Offset, torn.Buffers[0].Span[..24]);
        log.Disk.Kill();

        log.ReopenAndCheck();
        var recovered = log.Disk.Content(torn.File.Path);
        log.Disk.Crash();

        Assert.DoesNotContain(log.Wal.RecoveryFacts, fact => fact is StorageFact.WalTailCut);
        Assert.Equal(recovered, log.Disk.Content(torn.File.Path));
    }
}
