using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>Tests how a member tracks its damaged segment files.</summary>
public sealed class SegmentStoreTests
{
    [Fact]
    public void Segment_stays_in_the_list_of_damaged_segments_until_it_is_disposed()
    {
        var identity = new DirectoryIdentity(1, new NodeId(1), 7, "n1");
        using var directory = DataDirectory.Create(
            new MemoryFileSystem(), "data", identity, new DirectoryStart { Log = new WalOptions() });
        var store = new SegmentStore(directory.OpenSnapshots());
        var (first, second) = (store.Create(), store.Create());
        _ = first.IndexDamaged(offset: 8, "the first index");
        _ = second.IndexDamaged(offset: 8, "the second index");

        second.Dispose();
        Assert.Equal(first.Id, Assert.Single(store.Damaged).Id);

        first.Dispose();
        Assert.Empty(store.Damaged);
    }
}
