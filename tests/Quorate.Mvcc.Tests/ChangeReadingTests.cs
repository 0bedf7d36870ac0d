namespace Quorate.Mvcc.Tests;

/// <summary>Changes can be read from any revision without scanning earlier history.</summary>
public sealed class ChangeReadingTests
{
    [Fact]
    public void Read_view_returns_all_of_its_changes_from_the_requested_revision_onward()
    {
        using var store = new StoreDriver();
        var random = new Random(1);
        for (var round = 0; round < 4; round++)
        {
            Write(store, random);
            using var view = store.State.OpenView();
            Write(store, random);

            var all = view.ReadVersions().Select(static version => version.Kv.ModRevision.Value).ToList();
            for (var from = Math.Max(1, view.CompactRevision.Value + 1); from <= view.Revision.Value + 1; from++)
            {
                var read = new Revisions();
                Assert.Equal(ReadError.None, view.ReadChanges(from, read, out _));
                Assert.Equal(all.Where(revision => revision >= from), read);
            }

            store.Apply(new CompactCommand(view.Revision.Value));
            store.CompactFully();
        }
    }

    private static void Write(StoreDriver store, Random random)
    {
        for (var i = 0; i < 150; i++)
        {
            store.Put($"k{random.Next(200)}", new string('v', random.Next(100)));
        }

        // Several changes in one revision.
        store.Apply(new DeleteRangeCommand("k1"u8.ToArray(), "k2"u8.ToArray()));
    }

    private sealed class Revisions : List<long>, IChangeSink
    {
        public bool TryTake(in StoredChange change)
        {
            Add(change.Kv.ModRevision.Value);
            return true;
        }
    }
}
