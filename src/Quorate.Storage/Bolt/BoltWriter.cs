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
    /// <param name="buckets">The content of the file. An entry need only be valid until the next one is read.</param>
    /// <param name="outline">
    /// An optional stand-in for the content, with the same keys and value lengths. If it is given, the content is not
    /// read until <see cref="Write"/>.
    /// </param>
    internal BoltWriter(BoltBucket[] buckets, BoltBucket[]? outline)
    {
        _buckets = buckets;
        _root = LayOut(outline ?? buckets, new BoltLeaf(isOutline: true)).Last();
    }

    /// <summary>The length of the file.</summary>
    public long Bytes => _root.End * PageBytes;

    /// <summary>Produces the file's bytes, in chunks of whole pages.</summary>
    public IEnumerable<byte[]> Write() => WriteNodes().Select(static node => node.ToArray());

    internal static int PagesFor(int bytes) => (bytes + PageBytes - 1) / PageBytes;

    /// <summary>Like <see cref="Write"/>, but each chunk is valid only until the next one is read.</summary>
    internal IEnumerable<ReadOnlyMemory<byte>> WriteNodes() =>
        new ReadOnlyMemory<byte>[] { EncodeMeta(0), EncodeMeta(1), EncodeEmpty(FreeListPage, PageKind.FreeList) }
            .Concat(LayOut(_buckets, new BoltLeaf(isOutline: false)).Select(static node => node.Bytes));

    // Lays out the tree of each bucket, and then the root tree, which maps bucket names to their root pages.
    private static IEnumerable<Node> LayOut(BoltBucket[] buckets, BoltLeaf leaf)
    {
        var roots = new List<BoltEntry>();
        var next = FreeListPage + 1;
        foreach (var (name, entries) in buckets.OrderBy(static bucket => bucket.Name, StringComparer.Ordinal))
        {
            var root = 0L;
            foreach (var node in LayOutTree(entries, flags: 0, next, leaf))
            {
                // The last node of a tree is its root.
                root = node.Page;
                next = node.End;
                yield return node;
            }

            var value = new byte[BucketBytes];
            MemoryMarshal.Write(value, root);
            roots.Add(new BoltEntry(Encoding.ASCII.GetBytes(name), value));
        }

        foreach (var node in LayOutTree(roots, BucketFlag, next, leaf))
        {
            yield return node;
        }
    }

    // Lays out the nodes of one tree on consecutive pages, with the root last. A branch is written as soon as it is
    // full, so only the unfinished nodes of each level are in memory.
    private static IEnumerable<Node> LayOutTree(IEnumerable<BoltEntry> entries, uint flags, long page, BoltLeaf leaf)
    {
        var levels = new List<BranchLevel>();
        var ready = new Queue<Node>();
        foreach (var entry in entries)
        {
            if (leaf.EndsBefore(entry))
            {
                AddChild(PlaceLeaf(), height: 0);
                while (ready.TryDequeue(out var node))
                {
                    yield return node;
                }
            }

            leaf.Add(entry, flags);
        }

        // Finish the last node of each level, from the leaves up. That of the top level is the root.
        var last = PlaceLeaf();
        for (var height = 0; height < levels.Count; height++)
        {
            AddChild(last, height);
            last = PlaceBranch(levels[height].TakeRest());
        }

        foreach (var node in ready)
        {
            yield return node;
        }

        void AddChild(Child child, int height)
        {
            if (height == levels.Count)
            {
                levels.Add(new BranchLevel());
            }

            if (levels[height].Add(child) is { } full)
            {
                AddChild(PlaceBranch(full), height + 1);
            }
        }

        Child PlaceLeaf() => Place(leaf.FirstKey, leaf.Pages, leaf.Take(page));

        Child PlaceBranch(List<Child> children)
        {
            var bytes = EncodeBranch(page, children);
            return Place(children[0].Key, bytes.Length / PageBytes, bytes);
        }

        // Assigns pages to a node, and returns the item that points to it from its parent.
        Child Place(ReadOnlyMemory<byte> firstKey, int pages, ReadOnlyMemory<byte> bytes)
        {
            var node = new Node(page, pages, bytes);
            ready.Enqueue(node);
            page = node.End;
            return new Child(firstKey, node.Page);
        }
    }

    private static byte[] EncodeBranch(long page, List<Child> children)
    {
        var pages = PagesFor(HeadBytes + children.Sum(static child => child.Bytes));
        var bytes = new byte[pages * PageBytes];
        MemoryMarshal.Write(bytes, new PageHead(page, PageKind.Branch, (ushort)children.Count, (uint)pages - 1));
        var element = HeadBytes;
        var data = HeadBytes + (children.Count * ElementBytes);
        foreach (var (key, child) in children)
        {
            var offset = (uint)(data - element);
            MemoryMarshal.Write(bytes.AsSpan(element), new BranchElement(offset, (uint)key.Length, child));
            key.CopyTo(bytes.AsMemory(data));
            element += ElementBytes;
            data += key.Length;
        }

        return bytes;
    }

    private static byte[] EncodeEmpty(long page, PageKind kind)
    {
        var bytes = new byte[PageBytes];
        MemoryMarshal.Write(bytes, new PageHead(page, kind, Count: 0, Overflow: 0));
        return bytes;
    }

    private byte[] EncodeMeta(uint page)
    {
        var meta = new Meta(
            Magic, BoltFormat.Version, PageBytes, Flags: 0, _root.Page, Sequence: 0, FreeListPage, _root.End,
            Transaction: page, Checksum: 0);
        var bytes = EncodeEmpty(page, PageKind.Meta);
        MemoryMarshal.Write(bytes.AsSpan(HeadBytes), meta with { Checksum = meta.ComputeChecksum() });
        return bytes;
    }

    // In an outline, a leaf has no bytes.
    private readonly record struct Node(long Page, int Pages, ReadOnlyMemory<byte> Bytes)
    {
        public long End => Page + Pages;
    }

    private readonly record struct Child(ReadOnlyMemory<byte> Key, long Page)
    {
        public int Bytes => ElementBytes + Key.Length;
    }

    /// <summary>
    /// Groups the children of one tree level into branches. Each ends before the child that would need another page.
    /// </summary>
    private sealed class BranchLevel
    {
        // bbolt cannot rebalance under a branch that has one child.
        private const int ChildrenMin = 2;

        private List<Child>? _full;
        private List<Child> _open = [];
        private int _bytes = HeadBytes;

        /// <summary>Adds a child. Returns the children of a branch that is now complete, or null.</summary>
        public List<Child>? Add(Child child)
        {
            if (_open.Count >= ChildrenMin && PagesFor(_bytes + child.Bytes) > PagesFor(_bytes))
            {
                _full = _open;
                _open = [];
                _bytes = HeadBytes;
            }

            _open.Add(child);
            _bytes += child.Bytes;

            // Hold back the previous, full branch until the new one has enough children. If the level ends sooner, the
            // single leftover child is added to the previous branch.
            return _open.Count == ChildrenMin ? Interlocked.Exchange(ref _full, null) : null;
        }

        /// <summary>Returns the remaining children, which form this level's last branch.</summary>
        public List<Child> TakeRest() => [.. _full ?? [], .. _open];
    }
}
