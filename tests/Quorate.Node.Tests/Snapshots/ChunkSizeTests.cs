namespace Quorate.Node.Tests.Snapshots;

public sealed class ChunkSizeTests
{
    // Chunk arrays on the large object heap would accumulate until a full garbage collection.
    [Fact]
    public void No_array_for_a_chunk_is_a_large_object()
    {
        var options = new MemberOptions { Name = "n1", DataDirectory = "data", InitialCluster = [] };

        Assert.Equal(0, GC.GetGeneration(new byte[options.SnapshotChunkBytes]));
    }
}
