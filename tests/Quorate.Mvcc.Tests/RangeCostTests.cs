namespace Quorate.Mvcc.Tests;

/// <summary>
/// Checks that a paged read does not visit the rest of its range. The tests corrupt the index outside the requested
/// page of keys, so that any access there throws.
/// </summary>
public sealed unsafe class RangeCostTests : IDisposable
{
    private const int Keys = 20_000;
    private const int PageKeys = 100;
    private readonly StoreDriver _store = new(new StateMachineOptions());
    private readonly List<(nint Leaf, string First)> _leaves = [];

    public RangeCostTests()
    {
        for (var i = 0; i < Keys; i++)
        {
            _store.Gather(new PutCommand(StoreDriver.Bytes(Key(i)), StoreDriver.Bytes("value")), wantsResult: false);
        }

        _store.Flush();
        FindLeaves((IndexNode*)_store.State.Table.Index.Root);
    }

    [Theory]
    [InlineData(SortOrder.None, 5_000)]
    [InlineData(SortOrder.Descend, 5_000 - PageKeys + 1)]
    public void Paged_read_visits_only_the_returned_keys_and_the_next_key(SortOrder order, int first)
    {
        using var view = _store.State.OpenView();
        var cursor = order == SortOrder.Descend ? Key(5_000) + "\0" : Key(5_000);
        var query = new RangeQuery(StoreDriver.Bytes(Key(first - PageKeys)), KeyRange.FromKey)
        {
            Order = order,
            Limit = PageKeys,
            NoCount = true,
            Cursor = StoreDriver.Bytes(cursor),
        };
        SpoilBut(first - PageKeys, first + PageKeys);

        var page = view.Range(query);

        var expected = Enumerable.Range(first, PageKeys).Select(Key);
        Assert.Equal(expected, page.Kvs.Select(kv => TwinStore.Text(kv.Key)).Order(StringComparer.Ordinal));
        Assert.True(page.More);
        Assert.Throws<StoreInvariantException>(() => view.Range(query with { NoCount = false }));
    }

    [Fact]
    public void Paged_read_at_an_older_revision_does_not_scan_the_rest_of_its_range()
    {
        var before = _store.State.CurrentRevision.Value;
        _store.Put("zz", "later");
        _leaves.Clear();
        FindLeaves((IndexNode*)_store.State.Table.Index.Root);
        using var view = _store.State.OpenView();
        SpoilBut(0, PageKeys);

        var page = view.Range(new RangeQuery(KeyRange.FromKey, KeyRange.FromKey)
        {
            Revision = before,
            Limit = PageKeys,
            NoCount = true,
        });

        Assert.Equal((PageKeys, true), (page.Kvs.Count, page.More));
    }

    [Theory]
    [InlineData(512, 0, false)]
    [InlineData(513, 0, true)]
    [InlineData(300, 212, false)]
    [InlineData(300, 213, true)]
    public void Range_reads_are_classified_as_expensive_if_together_they_visit_more_than_512_keys(
        int first, int second, bool isHigh)
    {
        using var view = _store.State.OpenView();

        Assert.Equal(isHigh, RangeCost.IsHigh(view, [Between(7, 7 + first), Between(5_000, 5_000 + second)]));
    }

    [Fact]
    public void Paged_read_of_a_long_range_is_expensive_only_if_it_requests_the_total_count()
    {
        using var view = _store.State.OpenView();
        var page = Between(0, Keys) with { Limit = PageKeys };

        Assert.True(RangeCost.IsHigh(view, [page]));
        Assert.False(RangeCost.IsHigh(view, [page with { NoCount = true }]));
    }

    [Fact]
    public void Count_excludes_deleted_keys_for_any_range_end()
    {
        var before = _store.State.CurrentRevision.Value;
        _store.Delete(Key(50), Key(200));
        using var view = _store.State.OpenView();

        for (var end = 7; end < 300; end++)
        {
            var query = Between(7, end) with { CountOnly = true };
            Assert.Equal(end - 7 - Math.Clamp(end - 50, 0, 150), view.Range(query).Count);
            Assert.Equal(end - 7, view.Range(query with { Revision = before }).Count);
        }
    }

    public void Dispose()
    {
        foreach (var (leaf, _) in _leaves)
        {
            ((IndexNode*)leaf)->Head.Kind = BlockKind.Leaf;
        }

        _store.Dispose();
    }

    private static string Key(int number) => $"key{number:d6}";

    private static RangeQuery Between(int first, int end) =>
        new(StoreDriver.Bytes(Key(first)), StoreDriver.Bytes(Key(end)));

    private void FindLeaves(IndexNode* node)
    {
        if (KeyIndex.IsLeaf(node))
        {
            var first = Record.Key(_store.State.Table.Index.RecordOf(node->Values[0]));
            _leaves.Add(((nint)node, System.Text.Encoding.Latin1.GetString(first)));
            return;
        }

        for (var i = 0; i < node->Head.Count; i++)
        {
            FindLeaves(IndexNode.Child(node, i));
        }
    }

    // Corrupts every leaf of the index tree that lies entirely outside the given key range. A leaf covers the keys from
    // its own first key up to the next leaf's first key.
    private void SpoilBut(int first, int last)
    {
        var spoilt = 0;
        for (var i = 0; i < _leaves.Count; i++)
        {
            var endsBefore = i + 1 < _leaves.Count && string.CompareOrdinal(_leaves[i + 1].First, Key(first)) <= 0;
            if (endsBefore || string.CompareOrdinal(_leaves[i].First, Key(last)) > 0)
            {
                ((IndexNode*)_leaves[i].Leaf)->Head.Kind = 0;
                spoilt++;
            }
        }

        Assert.True(spoilt > _leaves.Count * 9 / 10, $"only {spoilt} of {_leaves.Count} leaves are out of reach");
    }
}
