using System.Runtime.InteropServices;
using System.Text;
using static Quorate.Storage.BoltFormat;

namespace Quorate.Storage;

/// <summary>
/// Streams a bbolt file front to back, without buffering it in memory or on disk. The first page must contain the page
/// number of the tree's root, which is written last. The entries are therefore read twice: once to compute the page
/// numbers, and once to fill the pages.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltWriter
{
    /// <summary>The size of the pages that are written.</summary>
    public const int PageBytes = 4096;

    private const long FreeListPage = MetaPages;

    // Each node gets at least two items, because bbolt cannot rebalance under a branch that has one child.
    private const int ItemsMin = 2;

    private readonly BoltBucket[] _buckets;
    private readonly Node _root;

    /// <summary>Lays the file out, which reads all entries.</summary>
    public BoltWriter(IEnumerable<BoltBucket> buckets)
        : this([.. buckets], outline: null)
    {
    }

    /// <summary>
    /// Computes the file's page layout, which depends only on the keys and the lengths of the values.
    /// </summary>
    /// <param name="buckets">The content of the file.</param>
    /// <param name="outline">
    /// An optional stand-in for the content, with the same keys and value lengths. If it is given, the content is not
    /// read until <see cref="Write"/>.
    /// </param>
    internal BoltWriter(BoltBucket[] buckets, BoltBucket[]? outline)
    {
        _buckets = buckets;
        _root = LayOut(outline ?? buckets).Last();
    }

    /// <summary>The length of the file.</summary>
    public long Bytes => _root.End * PageBytes;

    /// <summary>Produces the file's bytes, in chunks of whole pages.</summary>
    public IEnumerable<byte[]> Write() =>
        new[] { EncodeMeta(0), EncodeMeta(1), Encode(new Node(FreeListPage, PageKind.FreeList, [])) }
            .Concat(LayOut(_buckets).Select(Encode));

    private static int PagesFor(int bytes) => (bytes + PageBytes - 1) / PageBytes;

    // Lays out the nodes of one tree on consecutive pages, with the root last. A branch is written as soon as it is
    // full, so only the unfinished nodes of each level are in memory.
    private static IEnumerable<Node> LayOutTree(IEnumerable<Item> items, long page)
    {
        var levels = new List<Level> { new() };
        var ready = new Queue<Node>();
        foreach (var item in items)
        {
            Add(item, height: 0);
            while (ready.TryDequeue(out var node))
            {
                yield return node;
            }
        }

        // Finish the last node of each level, from the leaves up. What remains on the top level is the root.
        for (var height = 0; height < levels.Count - 1; height++)
        {
            Add(Place(levels[height].TakeRest(), height), height + 1);
        }

        Place(levels[^1].TakeRest(), levels.Count - 1);
        foreach (var node in ready)
        {
            yield return node;
        }

        void Add(Item item, int height)
        {
            if (height == levels.Count)
            {
                levels.Add(new Level());
            }

            if (levels[height].Add(item) is { } full)
            {
                Add(Place(full, height), height + 1);
            }
        }

        // Assigns pages to a node, and returns the item that points to it from its parent.
        Item Place(List<Item> group, int height)
        {
            var node = new Node(page, height == 0 ? PageKind.Leaf : PageKind.Branch, group);
            ready.Enqueue(node);
            page = node.End;
            return new Item(group.FirstOrDefault().Key, Value: default) { Child = node.Page };
        }
    }

    private static byte[] Encode(Node node)
    {
        var bytes = new byte[node.Pages * PageBytes];
        MemoryMarshal.Write(bytes, new PageHead(node.Page, node.Kind, (ushort)node.Items.Count, (uint)node.Pages - 1));
        var element = HeadBytes;
        var data = HeadBytes + (node.Items.Count * ElementBytes);
        foreach (var item in node.Items)
        {
            var offset = (uint)(data - element);
            var keyBytes = (uint)item.Key.Length;
            if (node.Kind == PageKind.Branch)
            {
                MemoryMarshal.Write(bytes.AsSpan(element), new BranchElement(offset, keyBytes, item.Child));
            }
            else
            {
                var leaf = new LeafElement(item.Flags, offset, keyBytes, (uint)item.Value.Length);
                MemoryMarshal.Write(bytes.AsSpan(element), leaf);
            }

            item.Key.CopyTo(bytes.AsMemory(data));
            item.Value.CopyTo(bytes.AsMemory(data + item.Key.Length));
            element += ElementBytes;
            data += item.Key.Length + item.Value.Length;
        }

        return bytes;
    }

    private byte[] EncodeMeta(uint page)
    {
        var meta = new Meta(
            Magic, BoltFormat.Version, PageBytes, Flags: 0, _root.Page, Sequence: 0, FreeListPage, _root.End,
            Transaction: page, Checksum: 0);
        var bytes = Encode(new Node(page, PageKind.Meta, []));
        MemoryMarshal.Write(bytes.AsSpan(HeadBytes), meta with { Checksum = meta.ComputeChecksum() });
        return bytes;
    }

    // Lays out the tree of each bucket, and then the root tree, which maps bucket names to their root pages.
    private static IEnumerable<Node> LayOut(BoltBucket[] buckets)
    {
        var roots = new List<Item>();
        var next = FreeListPage + 1;
        foreach (var (name, entries) in buckets.OrderBy(static bucket => bucket.Name, StringComparer.Ordinal))
        {
            var root = 0L;
            foreach (var node in LayOutTree(entries.Select(static entry => new Item(entry.Key, entry.Value)), next))
            {
                // The last node of a tree is its root.
                root = node.Page;
                next = node.End;
                yield return node;
            }

            var value = new byte[BucketBytes];
            MemoryMarshal.Write(value, root);
            roots.Add(new Item(Encoding.ASCII.GetBytes(name), value) { Flags = BucketFlag });
        }

        foreach (var node in LayOutTree(roots, next))
        {
            yield return node;
        }
    }

    private readonly record struct Item(ReadOnlyMemory<byte> Key, ReadOnlyMemory<byte> Value)
    {
        public uint Flags { get; init; }

        public long Child { get; init; }

        public int Bytes => ElementBytes + Key.Length + Value.Length;
    }

    /// <summary>
    /// Groups the items of one tree level into nodes. A node ends before the item that would need another page.
    /// </summary>
    private sealed class Level
    {
        private List<Item>? _full;
        private List<Item> _open = [];
        private int _bytes = HeadBytes;

        /// <summary>Adds an item to this level. Returns the items of a node that is now complete, or null.</summary>
        public List<Item>? Add(Item item)
        {
            if (_open.Count >= ItemsMin && PagesFor(_bytes + item.Bytes) > PagesFor(_bytes))
            {
                _full = _open;
                _open = [];
                _bytes = HeadBytes;
            }

            _open.Add(item);
            _bytes += item.Bytes;

            // Hold back the previous, full node until the new node has ItemsMin items. If the level ends sooner, the
            // single leftover item is added to the previous node.
            return _open.Count == ItemsMin ? Interlocked.Exchange(ref _full, null) : null;
        }

        /// <summary>
        /// Returns the remaining items, which form this level's last node. An empty tree still has one node, with no
        /// items.
        /// </summary>
        public List<Item> TakeRest() => [.. _full ?? [], .. _open];
    }

    private sealed record Node(long Page, PageKind Kind, List<Item> Items)
    {
        public int Pages { get; } = PagesFor(HeadBytes + Items.Sum(static item => item.Bytes));

        public long End => Page + Pages;
    }
}
