using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Server.Tests.ColdReads;

/// <summary>What a member knows about its segment files.</summary>
public sealed class SegmentStoreTests
{
    [Fact]
    public void A_damaged_value_is_reported_for_as_long_as_its_file_is_in_use()
    {
        var identity = new DirectoryIdentity(1, new NodeId(1), 7, "n1");
        using var directory = DataDirectory.Create(
            new MemoryFileSystem(), "data", identity, new DirectoryStart { Log = new WalOptions() });
        var store = new SegmentStore(directory.OpenSnapshots());
        var (first, second) = (store.Create(), store.Create());
        _ = first.Damaged(SegmentDamage.Value, offset: 8, "the first value");
        _ = second.Damaged(SegmentDamage.Value, offset: 8, "the second value");

        second.Dispose();
        Assert.EndsWith("the first value", store.ValueDamage, StringComparison.Ordinal);

        first.Dispose();
        Assert.Null(store.ValueDamage);
    }
}
