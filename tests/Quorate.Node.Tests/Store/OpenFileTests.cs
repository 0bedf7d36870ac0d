using Quorate.Node.Tests.Members;

namespace Quorate.Node.Tests.Store;

/// <summary>The number of open files does not grow with the store.</summary>
public sealed class OpenFileTests
{
    [Fact]
    public void Segment_files_over_the_open_file_limit_are_closed_and_reopened_on_demand()
    {
        using var cluster = new TestCluster();
        var node = cluster.Add(1);
        var disk = node.UseMeteredDisk(segmentBytes: 2048);
        node.Start();
        cluster.UntilLed();

        cluster.PutValues(keys: 100, bytes: 2048);
        cluster.Until(() => node.Member.Figures().Store.Segments == 100);
        Assert.InRange(disk.OpenSegments, 1, 64);
        cluster.Until(() => node.HasCurrentRoot());
        node.Stop();
        Assert.Equal(0, disk.OpenSegments);
        node.Start();

        Assert.All(Enumerable.Range(0, 100), key => Assert.Equal(MeteredSteps.ValueOf(key, 2048), node.ReadValue(key)));
        Assert.InRange(disk.OpenSegments, 1, 64);
    }
}
