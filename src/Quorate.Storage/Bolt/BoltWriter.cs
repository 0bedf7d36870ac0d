using System.Runtime.InteropServices;
using System.Text;
using static Quorate.Storage.BoltFormat;

namespace Quorate.Storage;

/// <summary>
/// Writes a bbolt file front to back, without holding it in memory or on disk. Its first page names the root, which
/// comes last, so the entries are read twice: once to lay the pages out, once to fill them.
/// </summary>
public sealed class BoltWriter
{
    /// <summary>The size of the pages that are written.</summary>
    public const int PageBytes = 4096;

    private const long FreeListPage = MetaPages;

    // bbolt cannot rebalance under a branch that has one child.
    private const int ItemsMin = 2;

    private readonly BoltBucket[] _buckets;
    private readonly Node _root;

    /// <summary>Lays the file out, which reads all entries.</summary>
    public BoltWriter(IEnumerable<BoltBucket> buckets)
    {
        _buckets = [.. buckets.OrderBy(static bucket => bucket.Name, StringComparer.Ordinal)];
        _root = LayOut().Last();
    }

    /// <summary>The length of the file.</summary>
    public long Bytes => _root.End * PageBytes;

    /// <summary>The file, in runs of whole pages.</summary>
    public IEnumerable<byte[]> Write() =>
        new[] { EncodeMeta(0), EncodeMeta(1), Encode(new Node(FreeListPage, PageKind.FreeList, [])) }
            .Concat(LayOut().Select(Encode));

    private static int PagesFor(int bytes) => (bytes + PageBytes - 1) / PageBytes;

    // The nodes of one tree on consecutive pages, level by level from the leaves up: the root is the last.
    private static IEnumerable<Node> LayOutTree(IEnumerable<Item> items, long page)
    {
        for (var kind = PageKind.Leaf; ; kind = PageKind.Branch)
        {
            var parents = new List<Item>();
            foreach (var group in Pack(items))
            {
                var node = new Node(page, kind, group);
                parents.Add(new Item(group.FirstOrDefault().Key, Value: default) { Child = page });
                page = node.End;
                yield return node;
            }

            if (parents.Count == 1)
            {
                yield break;
            }

            items = parents;
        }
    }

    // A node ends before the item that would begin another page. No items make one empty node.
    private static IEnumerable<List<Item>> Pack(IEnumerable<Item> items)
    {
        var (full, open, bytes) = (new List<Item>(), new List<Item>(), HeadBytes);
        foreach (var item in items)
        {
            if (open.Count >= ItemsMin && PagesFor(bytes + item.Bytes) > PagesFor(bytes))
            {
                (full, open, bytes) = (open, [], HeadBytes);
            }

            open.Add(item);
            bytes += item.Bytes;

            // Held back until here, so that a single last item can join it.
            if (open.Count == ItemsMin && full.Count > 0)
            {
                yield return full;
                full = [];
            }
        }

        yield return [.. full, .. open];
    }

    private static byte[] Encode(Node node)
    {
        var bytes = new byte[node.Pages * PageBytes];
        MemoryMarshal.Write(bytes, new PageHead(node.Page, node.Kind, (ushort)node.Items.Count, (uint)node.Pages - 1));
        var (element, data) = (HeadBytes, HeadBytes + (node.Items.Count * ElementBytes));
        foreach (var item in node.Items)
        {
            var (offset, keyBytes) = ((uint)(data - element), (uint)item.Key.Length);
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

    private IEnumerable<Node> LayOut()
    {
        var (roots, next) = (new List<Item>(), FreeListPage + 1);
        foreach (var (name, entries) in _buckets)
        {
            var root = 0L;
            foreach (var node in LayOutTree(entries.Select(static entry => new Item(entry.Key, entry.Value)), next))
            {
                (root, next) = (node.Page, node.End);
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

    private sealed record Node(long Page, PageKind Kind, List<Item> Items)
    {
        public int Pages { get; } = PagesFor(HeadBytes + Items.Sum(static item => item.Bytes));

        public long End => Page + Pages;
    }
}
