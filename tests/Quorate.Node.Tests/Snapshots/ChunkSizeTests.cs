namespace Quorate.Node.Tests.Snapshots;

public sealed class ChunkSizeTests
{
    // Chunk arrays on the large object heap would accumulate until a full garbage collection.
    [Fact]
    public void Default_snapshot_chunk_stays_off_the_large_object_heap()
    {
        var options = new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] };

        Assert.Equal(0, GC.GetGeneration(new byte[options.SnapshotChunkBytes]));
    }
}
