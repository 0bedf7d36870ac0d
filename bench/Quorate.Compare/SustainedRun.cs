using System.Diagnostics;

namespace Quorate.Compare;

/// <summary>Compacts a cluster periodically during a long run, and samples its memory and disk use.</summary>
internal sealed class SustainedRun(Side side, int seconds)
{
    private readonly int _compactionSeconds = Math.Clamp(seconds / 20, 1, 30);
    private readonly List<(int Third, double Memory, double Disk)> _samples = [];

    /// <summary>
    /// Shows whether memory and disk use grow over time, by averaging each third of the run separately. Samples come
    /// from the node with the highest use. The first third includes the ramp-up.
    /// </summary>
    public string Trend => $"{seconds} s, compacted every {_compactionSeconds} s; means by thirds: anonymous memory "
        + $"{ByThirds(sample => sample.Memory)} MB, disk {ByThirds(sample => sample.Disk)} MB";

    /// <summary>Compacts and samples until the run ends. Returns the number of failed compactions.</summary>
    public async Task<int> CompactAndSampleAsync()
    {
        var clock = Stopwatch.StartNew();
        var compacting = CompactAsync(clock);
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync() && clock.Elapsed.TotalSeconds is var now && now < seconds)
        {
            var disk = side.Cluster.Nodes.Max(node => node.DataBytes) / 1e6;
            _samples.Add(((int)(3 * now / seconds), side.AnonymousMegabytes, disk));
        }

        return await compacting;
    }

    // As in Kubernetes, each periodic compaction goes up to the revision that was current at the previous one.
    private async Task<int> CompactAsync(Stopwatch clock)
    {
        var (failures, compacted, previous) = (0, 0L, await side.ReadRevisionAsync());
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(_compactionSeconds));
        while (clock.Elapsed.TotalSeconds + _compactionSeconds < seconds && await timer.WaitForNextTickAsync())
        {
            var current = await side.ReadRevisionAsync();
            failures += previous == compacted || await side.CompactAsync(previous, isPhysical: false) ? 0 : 1;
            (compacted, previous) = (previous, current);
        }

        return failures;
    }

    private string ByThirds(Func<(int Third, double Memory, double Disk), double> figure) =>
        string.Join(" / ", _samples.GroupBy(sample => sample.Third).Select(third => $"{third.Average(figure):N0}"));
}
