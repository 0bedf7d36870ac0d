using System.Text;
using Quorate.Mvcc;
using Quorate.Mvcc.Tests;
using Quorate.Server.Services;
using static Quorate.Mvcc.Tests.StoreDriver;

namespace Quorate.Server.Tests.Dashboard;

/// <summary>
/// Tests the dashboard's paged queries against simple models: folder listings, searches, key histories and recent
/// changes.
/// </summary>
public sealed class KeyPagingTests
{
    private static readonly SpanSet Everything = UserPermissions.Root.Readable;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Paged_folder_listings_and_searches_return_exactly_the_keys_that_the_user_may_read(int seed)
    {
        var random = new Random(seed);
        using var store = new StoreDriver();
        var keys = new SortedSet<string>(StringComparer.Ordinal);
        var written = new SortedSet<string>(StringComparer.Ordinal);
        for (var step = 0; step < 4000; step++)
        {
            var key = Draw(random, 1, 6);
            var isPut = random.Next(3) > 0;
            store.Gather(isPut ? new PutCommand(Bytes(key), Bytes("v")) : new DeleteRangeCommand(Bytes(key)));
            _ = isPut ? keys.Add(key) : keys.Remove(key);
            written.UnionWith(isPut ? [key] : []);
        }

        store.Flush();
        using var view = store.State.OpenView();
        for (var round = 0; round < 60; round++)
        {
            KeySpan[] spans = [.. Enumerable.Range(0, random.Next(5)).Select(_ =>
                new KeySpan(Bytes(Draw(random, 1, 3)), Bytes(Draw(random, 0, 3))))];
            var scope = round % 3 == 0 ? Everything : new SpanSet(spans);
            var (prefix, limit) = (Draw(random, 0, 2), random.Next(1, 9));
            var known = written.Where(key => key.StartsWith(prefix, StringComparison.Ordinal)
                && (round % 3 == 0 || spans.Any(span => span.Contains(Bytes(key).Span)))).ToList();
            var visible = known.FindAll(keys.Contains);
            var search = new KeySearch("A/", WithDeleted: round % 2 == 0) { VisitsMax = 10 * limit };

            var pages = PagesOf(prefix, limit, query => FolderListing.Read(view, scope, query));
            var found = PagesOf(prefix, limit, query => search.Read(view, scope, query));

            var byFolder = visible.ToLookup(key => key[..(key.IndexOf('/', prefix.Length) + 1)]);
            Assert.Equal(byFolder[""], pages.SelectMany(page => page.Keys).Select(key => Text(key.Key)));
            Assert.Equal(
                byFolder.Where(group => group.Key != "").Select(group => (group.Key, (long)group.Count())),
                pages.SelectMany(page => page.Folders).Select(folder => (Text(folder.Prefix), folder.Count.Keys)));
            Assert.All(pages, page => Assert.Equal(new KeyCount(visible.Count, IsExact: true), page.Count));
            Assert.All(pages[..^1], page => Assert.Equal(limit, page.Keys.Count + page.Folders.Count));
            Assert.Equal(
                (search.WithDeleted ? known : visible).Where(key => key.Contains("a/", StringComparison.Ordinal))
                    .Select(key => (key, !keys.Contains(key))),
                found.SelectMany(page => page.Keys).Select(key => (Text(key.Key), key.IsDelete)));
            Assert.InRange(known.Count, 0, found.Count * search.VisitsMax);
        }
    }

    [Fact]
    public void Deleted_keys_count_toward_the_work_limit_of_scans_and_counts()
    {
        using var store = new StoreDriver();
        Fill(store, "k", 5000);
        store.Delete("k0000", "k3000");
        using var view = store.State.OpenView();
        var (all, sink) = (new KeySpan(Bytes("k"), Bytes("l")), new FullSink());

        Assert.Equal("k2", Encoding.Latin1.GetString(new KeyScanner(view, Everything, 2000).Scan(all, sink)!));
        Assert.Equal("k3", Encoding.Latin1.GetString(new KeyScanner(view, Everything, 4000).Scan(all, sink)!));
        Assert.Equal(new KeyCount(2000, IsExact: true), new KeyScanner(view, Everything, 5000).Count(all));
        Assert.True(new KeyScanner(view, Everything, 4000).Count(all) is { IsExact: false, Keys: >= 1000 and < 2000 });
    }

    [Fact]
    public void Search_of_large_values_takes_several_pages()
    {
        using var store = new StoreDriver(new StateMachineOptions());
        for (var i = 0; i < 20; i++)
        {
            store.Put($"k{i:d2}", new string('x', 1 << 20) + (i == 19 ? "Needle" : ""));
        }

        using var view = store.State.OpenView();
        var pages = PagesOf("", 100, query => new KeySearch("needle", InValues: true).Read(view, Everything, query));

        Assert.Equal([0, 1], pages.Select(page => page.Keys.Count));
        Assert.Equal(20, pages.Sum(page => page.Count.Keys));
        Assert.Equal((128, (1 << 20) + 6), (pages[1].Keys[0].Value.Bytes.Length, pages[1].Keys[0].Value.Length));
    }

    [Theory]
    [InlineData(0, "6 5 -4 3 2")]
    [InlineData(3, "6 5 -4 3")]
    [InlineData(4, "6 5 -4")]
    [InlineData(5, "6 5")]
    [InlineData(7, "6")]
    public void Key_history_continues_past_deletes_back_to_the_compact_revision(long compact, string expected)
    {
        using var store = new StoreDriver();
        store.Put("k", "a");
        store.Put("k", "b");
        store.Delete("k");
        store.Put("k", "c");
        store.Put("k", "d");
        store.Put("other", "x");
        if (compact > 0)
        {
            store.Apply(new CompactCommand(compact));
        }

        Assert.Equal(expected, HistoryOf(store, "k"));
        store.CompactFully();
        Assert.Equal(expected, HistoryOf(store, "k"));
        Assert.Equal("", HistoryOf(store, "missing"));
    }

    [Fact]
    public void Recent_changes_list_has_the_newest_changes_and_reports_whether_it_is_complete()
    {
        using var store = new StoreDriver();
        store.Put("quiet/a", "1");
        store.Delete("quiet/a");
        Fill(store, "busy/", 5000);
        store.Put("busy/rare", "1");
        Fill(store, "busy/", 2000);
        var rare = new SpanSet([new KeySpan(Bytes("busy/rare")), new KeySpan(Bytes("busy/")), new KeySpan(Bytes("z"))]);

        Assert.Equal(("quiet/a -quiet/a", true), ChangesOf(store, Everything, "quiet/", after: 1));
        Assert.Equal(("-quiet/a", true), ChangesOf(store, Everything, "quiet/", after: 2));
        Assert.Equal(("busy/rare", true), ChangesOf(store, rare, "", after: 1));
        Assert.Equal(("", true), ChangesOf(store, UserPermissions.None.Readable, "", after: 1));
        Assert.Equal(("busy/1998 busy/1999", true), ChangesOf(store, Everything, "", after: 7002));
        Assert.Equal(("", true), ChangesOf(store, Everything, "", after: 9000));
        Assert.Equal(
            (string.Join(' ', Enumerable.Range(1950, 50).Select(i => $"busy/{i}")), false),
            ChangesOf(store, Everything, "busy/", after: 1));

        store.Apply(new CompactCommand(7003));
        store.CompactFully();

        Assert.Equal(("", false), ChangesOf(store, Everything, "quiet/", after: 1));
        Assert.Equal(("busy/1998 busy/1999", true), ChangesOf(store, Everything, "", after: 7002));
    }

    private static string Draw(Random random, int min, int max) =>
        new(random.GetItems<char>("ab/0\0\u00ff", random.Next(min, max + 1)));

    private static string Text(Excerpt excerpt) => Encoding.Latin1.GetString(excerpt.Bytes);

    private static void Fill(StoreDriver store, string prefix, int count)
    {
        for (var i = 0; i < count; i++)
        {
            store.Gather(new PutCommand(Bytes($"{prefix}{i:d4}"), default));
        }

        store.Flush();
    }

    private static List<KeyPage> PagesOf(string prefix, int limit, Func<PageQuery, KeyPage> read)
    {
        List<KeyPage> pages = [];
        for (byte[]? cursor = []; cursor is not null; cursor = pages[^1].Cursor)
        {
            pages.Add(read(new PageQuery(Bytes(prefix).ToArray(), cursor, limit)));
            Assert.True(pages.Count < 5000, "the cursor does not advance");
        }

        return pages;
    }

    private static string HistoryOf(StoreDriver store, string key)
    {
        using var view = store.State.OpenView();
        List<long> revisions = [];
        for (var next = view.History.Latest(Bytes(key).Span); next is { } version; next = version.Older)
        {
            revisions.Add(version.Revision * (version.IsDelete ? -1 : 1));
        }

        return string.Join(' ', revisions);
    }

    private static (string Keys, bool IsComplete) ChangesOf(StoreDriver store, SpanSet scope, string prefix, long after)
    {
        using var view = store.State.OpenView();
        var page = RecentChanges.Read(view, scope, Bytes(prefix).ToArray(), after);
        var keys = page.Changes.Select(key => (key.IsDelete ? "-" : "") + Text(key.Key));
        return (string.Join(' ', keys), page.IsComplete);
    }

    private sealed class FullSink : IRangeSink
    {
        public bool TryTake(in StoredKeyValue kv) => false;
    }
}
