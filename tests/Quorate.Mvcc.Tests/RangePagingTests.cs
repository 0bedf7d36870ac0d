using FsCheck;
using FsCheck.Fluent;

namespace Quorate.Mvcc.Tests;

/// <summary>
/// Tests that all pages of a range read show the keys at the first page's revision, although each page is read from a
/// newly opened view of the store.
/// </summary>
public sealed class RangePagingTests
{
    [Fact]
    public void Pages_add_up_to_the_whole_range_despite_writes_between_them() =>
        Prop.ForAll<byte[]>(PagesAreTheWhole).Check(Config.QuickThrowOnFailure.WithMaxTest(300).WithEndSize(400));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Pages_add_up_to_the_whole_range_in_a_long_random_run(int seed)
    {
        var program = new byte[12_000];
        new Random(seed).NextBytes(program);

        PagesAreTheWhole(program);
    }

    [Theory]
    [InlineData(SortOrder.None, SortTarget.Key)]
    [InlineData(SortOrder.Descend, SortTarget.Key)]
    [InlineData(SortOrder.Descend, SortTarget.Value)]
    public void Arbitrary_cursor_cannot_read_outside_the_range(SortOrder order, SortTarget target)
    {
        using var store = new StoreDriver();
        foreach (var key in (string[])["a", "b1", "b2", "c"])
        {
            store.Put(key, key);
        }

        using var view = store.State.OpenView();
        var range = new RangeQuery(StoreDriver.Bytes("b"), StoreDriver.Bytes("c")) { Order = order, OrderBy = target };
        foreach (var cursor in (string[])["\0", "a", "b", "b2", "c", "zz"])
        {
            var result = view.Range(range with { Cursor = StoreDriver.Bytes(cursor) });

            Assert.All(result.Kvs, kv => Assert.StartsWith("b", TwinStore.Text(kv.Key), StringComparison.Ordinal));
        }
    }

    [Fact]
    public void Sorted_range_rejects_a_cursor_whose_key_does_not_exist()
    {
        using var store = new StoreDriver();
        store.Put("a", "1");
        using var view = store.State.OpenView();

        var sorted = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { OrderBy = SortTarget.Value };
        var result = view.Range(sorted with { Cursor = StoreDriver.Bytes("b") });

        Assert.Equal(ReadError.UnknownCursor, result.Error);
    }

    [Fact]
    public void Cursor_holds_only_as_much_of_a_key_as_is_needed_to_find_the_next_page()
    {
        using var store = new StoreDriver();
        store.Put("a", "1");
        store.Put("b" + new string('x', 400), "2");
        using var view = store.State.OpenView();
        var page = new RangeQuery(KeyRange.FromKey, KeyRange.FromKey) { Limit = 1 };

        Assert.Equal("b", TwinStore.Text(view.Range(page).Cursor));
        Assert.Equal("b", TwinStore.Text(view.Range(page with { Order = SortOrder.Descend }).Cursor));
    }

    private static void PagesAreTheWhole(byte[] program)
    {
        var maker = new CommandMaker(program);
        var twin = new TwinStore();
        using var store = new StoreDriver();
        for (var step = 0; !maker.IsDone; step++)
        {
            Apply(maker.Command(twin.Revision), twin, store);
            if (step % 5 == 0)
            {
                var query = maker.Query(twin.Revision) with { CountOnly = false, NoCount = true };
                ReadInPages(query.Order == SortOrder.None ? query with { OrderBy = SortTarget.Key } : query);
            }
        }

        void ReadInPages(RangeQuery query)
        {
            var revision = query.Revision == 0 ? twin.Revision : query.Revision;
            var limit = query.Limit == 0 ? long.MaxValue : query.Limit;
            var kvs = new List<string>();
            RangeResult result;
            do
            {
                using var view = store.State.OpenView();
                var page = new Page(1 + (maker.Next() % 3));
                result = view.Range(query with { Revision = revision, Limit = limit - kvs.Count }, page);
                if (result.Error != ReadError.None)
                {
                    Assert.Equal(revision > twin.Revision, result.Error == ReadError.FutureRevision);
                    Assert.Equal(revision < twin.Compact, result.Error == ReadError.Compacted);
                    return;
                }

                Assert.Equal((page.Kvs.Count, 0L), (result.Taken, result.Count));
                Assert.Equal(result.More, !result.Cursor.IsEmpty);
                kvs.AddRange(page.Kvs);
                query = query with { Cursor = result.Cursor };
                Apply(maker.Command(twin.Revision), twin, store);
            }
            while (result.More && kvs.Count < limit);

            var (whole, more) = TwinQuery.Answer(query, twin.Range(query.Key, query.RangeEnd, revision));
            Assert.Equal(whole, kvs);
            Assert.Equal(more, result.More);
        }
    }

    private static void Apply(Command command, TwinStore twin, StoreDriver store) =>
        Assert.Equal(twin.Apply(command).Error, store.Apply(command).Error);

    private sealed class Page(int room) : IRangeSink
    {
        public List<string> Kvs { get; } = [];

        public bool TryTake(in StoredKeyValue kv)
        {
            if (Kvs.Count == room)
            {
                return false;
            }

            Kvs.Add(TwinQuery.Print(kv.ToKeyValue()));
            return true;
        }
    }
}
