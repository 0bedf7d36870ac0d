using Microsoft.Extensions.Time.Testing;
using Quorate.Node;

namespace Quorate.Server.Tests.Backup;

public sealed class BackupPacerTests
{
    [Theory]
    [InlineData(0, 0, 0)]
    [InlineData(0.03, 0.05, 0.15)]
    [InlineData(1, 14.8, 15)]
    public void Pauses_grow_with_the_time_that_writes_take(double syncingShare, double ratioMin, double ratioMax)
    {
        var time = new FakeTimeProvider();
        var metrics = new NodeMetrics(meterFactory: null, time);
        var pacer = new BackupPacer(metrics);
        var (step, pause, paused) = (TimeSpan.FromMilliseconds(0.5), TimeSpan.Zero, TimeSpan.Zero);
        const int Steps = 1000;

        for (var count = 0; count < Steps; count++)
        {
            var began = metrics.Now;
            time.Advance((step + pause) * syncingShare);
            metrics.Synced(entries: 1, bytes: 1, began);
            paused += pause = pacer.ComputePause(step);
        }

        Assert.InRange(paused / (Steps * step), ratioMin, ratioMax);
    }
}
