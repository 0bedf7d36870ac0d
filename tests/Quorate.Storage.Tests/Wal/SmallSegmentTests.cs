namespace Quorate.Storage.Tests;

/// <summary>How the log changes to the small, linkable segments of a member with little memory.</summary>
public sealed class SmallSegmentTests
{
    private const int UsualBytes = 64 * 1024, SmallBytes = 16 * 1024;

    [Fact]
    public void Log_passes_the_prepared_segments_with_one_frame_each()
    {
        var log = Begin();

        log.Wal.RequestLinkable(SmallBytes);

        Assert.Equal([UsualBytes, UsualBytes, SmallBytes, SmallBytes], WriteFrames(log, 4));
        log.ReopenAndCheck();
    }

    [Fact]
    public void Repeated_requests_do_not_end_a_small_segment_early()
    {
        var log = Begin();
        log.Wal.RequestLinkable(SmallBytes);
        WriteFrames(log, 3);
        var segments = log.Segments;

        log.Wal.RequestLinkable(SmallBytes);
        WriteFrames(log, 3);

        Assert.Equal(segments, log.Segments);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Log_fills_its_segments_if_small_ones_cannot_be_made(bool isSpaceLow)
    {
        var log = Begin();
        log.FailsToAllocate = !isSpaceLow;
        log.Wal.Limit(isSpaceLow ? 10 * UsualBytes : null, shedsPrepared: false);
        log.Wal.RequestLinkable(SmallBytes);
        WriteFrames(log, 3);
        var segments = log.Segments;

        log.Wal.RequestLinkable(SmallBytes);
        WriteFrames(log, 3);

        Assert.Equal(segments, log.Segments);
    }

    [Fact]
    public void Crash_at_any_step_of_the_change_loses_nothing()
    {
        for (var (calls, hasCrashed) = (0, true); hasCrashed; calls++)
        {
            var log = Begin();
            log.Disk.CallsUntilCrash = log.Disk.Calls + calls;
            log.Wal.RequestLinkable(SmallBytes);
            var fault = Record.Exception(() => WriteFrames(log, 4));
            Assert.True(fault is null or CrashException, $"{fault}");
            hasCrashed = fault is not null;
            log.Disk.Crash(static write => write.Bytes[..(write.Bytes.Length / 2)]);

            Assert.True(log.Reopen().Mark >= log.Model.Last);
            Assert.Empty(log.Wal.Gaps.Warnings);
        }
    }

    private static WalHarness Begin()
    {
        var log = new WalHarness(UsualBytes, ahead: 2);
        log.WriteOne(1, 1);
        log.PumpAll();
        return log;
    }

    // Returns the length of the file that each frame went to.
    private static List<long> WriteFrames(WalHarness log, int count)
    {
        List<long> lengths = [];
        while (lengths.Count < count)
        {
            lengths.Add(log.WriteOne(log.Model.Last.Index.Value + 1, 1).File.Length);
            log.PumpAll();
        }

        return lengths;
    }
}
