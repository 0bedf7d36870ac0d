namespace Quorate.Node.Tests.Snapshots;

public sealed class CheckpointPacerTests
{
    private const int MiB = 1 << 20;

    [Theory]
    [InlineData(0, 31, 33)]
    [InlineData(1, 8, 10)]
    [InlineData(5, 14, 17)]
    [InlineData(14, 31, 33)]
    public void Checkpoint_write_rate_follows_the_rate_of_incoming_writes(int loadMiBPerSecond, int least, int most)
    {
        var options = new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] };
        var (pacer, unflushed, written) = (new CheckpointPacer(options, 32 * MiB), 16L * MiB, 0L);
        pacer.Begin(unflushed);

        for (var tick = 0; tick < 100; tick++)
        {
            pacer.Tick();
            pacer.Observe(unflushed += loadMiBPerSecond * MiB / 100);
            while (pacer.MayStep)
            {
                written += pacer.StepBytes;
                pacer.Wrote(pacer.StepBytes);
            }
        }

        Assert.InRange(written / MiB, least, most);
    }

    [Fact]
    public void Checkpoint_throttling_stops_once_the_unsaved_values_would_fill_two_segment_files()
    {
        var options = new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] };
        var pacer = new CheckpointPacer(options, 32 * MiB);
        pacer.Begin(16 * MiB);
        Assert.False(pacer.MayStep);

        pacer.Observe(32 * MiB);
        pacer.Wrote(100 * MiB);

        Assert.True(pacer.MayStep);
    }
}
