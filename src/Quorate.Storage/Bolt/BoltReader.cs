using System.Runtime.InteropServices;
using System.Text;
using static Quorate.Storage.BoltFormat;

namespace Quorate.Storage;

/// <summary>
/// Reads the top-level buckets of a bbolt file, a node at a time. Nothing in the file is trusted: whatever breaks the
/// format is an <see cref="InvalidDataException"/>, also while entries are enumerated.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class BoltReader
{
    private const int PageBytesMin = 1 << 10;
    private const int PageBytesMax = 1 << 16;
    private const int NodeBytesMax = 1 << 28;

    // This holds a usual leaf of a Quorate backup, and stays below the size of a large object.
    private const int ReadAheadBytes = 80 << 10;

    private readonly IFile _file;
    private readonly string? _scannedBucket;
    private readonly CancellationToken _cancellationToken;
    private readonly Meta _meta;

    /// <summary>Finds the buckets of a file, which must stay open while they are read.</summary>
    public BoltReader(IFile file)
        : this(file, scannedBucket: null, CancellationToken.None)
    {
    }

    /// <summary>Creates a reader whose enumerations can be canceled.</summary>
    /// <param name="file">The file.</param>
    /// <param name="scannedBucket">A large bucket whose entries are valid only until the next one is read.</param>
    /// <param name="cancellationToken">Ends the enumerations.</param>
    internal BoltReader(IFile file, string? scannedBucket, CancellationToken cancellationToken)
    {
        _file = file;
        _scannedBucket = scannedBucket;
        _cancellationToken = cancellationToken;
        var metas = ReadMetas().ToArray();
        Require(metas.Length > 0, "it is not a bbolt file");
        _meta = metas.MaxBy(static meta => meta.Transaction);
        Require(_meta.Pages <= file.Length / _meta.PageBytes, $"it is truncated after {file.Length} of {Bytes} bytes");
        Buckets = [.. Walk(ReadNode(_meta.Root, Read), BucketFlag, reusesBuffer: false).Select(OpenBucket)];
    }

    /// <summary>The buckets, by ascending name.</summary>
    public IReadOnlyList<BoltBucket> Buckets { get; }

    /// <summary>The size of the database. The file may be longer.</summary>
    public long Bytes => _meta.Pages * _meta.PageBytes;

    /// <summary>CRC-32C over all names, keys and values in order, however they are laid out in pages.</summary>
    public uint ComputeChecksum() => ComputeChecksum(onScanned: null);

    /// <summary>Computes the checksum, and passes on each entry of the scanned bucket.</summary>
    internal uint ComputeChecksum(Action<BoltEntry>? onScanned)
    {
        var state = Crc32C.Start;
        foreach (var (name, entries) in Buckets)
        {
            state = Crc32C.Append(state, Encoding.Latin1.GetBytes(name));
            var visit = name == _scannedBucket ? onScanned : null;
            foreach (var entry in entries)
            {
                state = Crc32C.Append(Crc32C.Append(state, entry.Key.Span), entry.Value.Span);
                visit?.Invoke(entry);
            }
        }

        return Crc32C.Finish(state);
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new InvalidDataException(otherwise);
        }
    }

    private static ReadOnlyMemory<byte> Slice(ReadOnlyMemory<byte> node, long offset, long length)
    {
        Require(offset + length <= node.Length, "an entry extends beyond its page");
        return node.Slice((int)offset, (int)length);
    }

    private static int OffsetOf(int element) => HeadBytes + (element * ElementBytes);

    private static T ReadElement<T>(ReadOnlyMemory<byte> node, int element)
        where T : struct => MemoryMarshal.Read<T>(Slice(node, OffsetOf(element), ElementBytes).Span);

    private static PageHead HeadOf(ReadOnlyMemory<byte> node) =>
        MemoryMarshal.Read<PageHead>(Slice(node, 0, HeadBytes).Span);

    // Returns the valid meta pages. The second one starts one page into the file, but the first one, which records the
    // page size, may be torn. Every possible page size is therefore tried.
    private IEnumerable<Meta> ReadMetas()
    {
        for (var offset = 0; offset <= PageBytesMax; offset = Math.Max(PageBytesMin, 2 * offset))
        {
            var meta = MemoryMarshal.Read<Meta>(Read(offset + HeadBytes, MetaBytes).Span);
            if (meta is { Magic: Magic, Version: BoltFormat.Version, PageBytes: >= PageBytesMin and <= PageBytesMax }
                && (offset == 0 || offset == meta.PageBytes) && meta.Checksum == meta.ComputeChecksum())
            {
                yield return meta;

                // Stop at the second meta page. Later pages hold values, which could look like a meta page.
                if (offset > 0)
                {
                    yield break;
                }
            }
        }
    }

    private BoltBucket OpenBucket(BoltEntry entry)
    {
        var root = MemoryMarshal.Read<long>(Slice(entry.Value, 0, BucketBytes).Span);
        var node = root == 0 ? entry.Value[BucketBytes..] : ReadNode(root, Read);
        var name = Encoding.Latin1.GetString(entry.Key.Span);
        return new BoltBucket(name, Walk(node, flags: 0, reusesBuffer: name == _scannedBucket));
    }

    private IEnumerable<BoltEntry> Walk(ReadOnlyMemory<byte> root, uint flags, bool reusesBuffer)
    {
        var last = ReadOnlyMemory<byte>.Empty;
        foreach (var leaf in ReadLeaves(root, new ReadAhead(_file, reusesBuffer).Read))
        {
            for (int i = 0, count = HeadOf(leaf).Count; i < count; i++)
            {
                var element = ReadElement<LeafElement>(leaf, i);
                var at = OffsetOf(i) + element.Offset;
                var key = Slice(leaf, at, element.KeyBytes);
                Require(element.Flags == flags, "it has a nested bucket, or a value outside any bucket");
                Require(key.Span.SequenceCompareTo(last.Span) > 0, "its keys are out of order");
                last = key;
                yield return new BoltEntry(key, Slice(leaf, at + key.Length, element.ValueBytes));
            }

            last = last.ToArray();
        }
    }

    private IEnumerable<ReadOnlyMemory<byte>> ReadLeaves(
        ReadOnlyMemory<byte> root, Func<long, int, ReadOnlyMemory<byte>> read)
    {
        var waiting = new Stack<long>();
        var childrenSeen = 0L;
        for (var node = root; ; node = ReadNode(waiting.Pop(), read))
        {
            var head = HeadOf(node);
            if (head.Kind == PageKind.Leaf)
            {
                yield return node;
            }
            else
            {
                childrenSeen += head.Count;
                Require(head.Kind == PageKind.Branch, $"page {head.Id} is neither a branch nor a leaf");
                Require(childrenSeen <= _meta.Pages, "its page references form a cycle");
                for (var i = head.Count - 1; i >= 0; i--)
                {
                    waiting.Push(ReadElement<BranchElement>(node, i).Child);
                }
            }

            if (waiting.Count == 0)
            {
                yield break;
            }
        }
    }

    private ReadOnlyMemory<byte> ReadNode(long page, Func<long, int, ReadOnlyMemory<byte>> read)
    {
        _cancellationToken.ThrowIfCancellationRequested();
        Require(page >= MetaPages && page < _meta.Pages, $"it refers to page {page}, but has only {_meta.Pages} pages");
        var first = read(page * _meta.PageBytes, _meta.PageBytes);
        var head = HeadOf(first);
        var bytes = (1L + head.Overflow) * _meta.PageBytes;
        Require(
            head.Id == page && page + head.Overflow < _meta.Pages && bytes <= NodeBytesMax, $"page {page} is damaged");
        return head.Overflow == 0 ? first : read(page * _meta.PageBytes, (int)bytes);
    }

    // Bytes after the end of the file read as zeros.
    private ReadOnlyMemory<byte> Read(long offset, int length)
    {
        var bytes = new byte[length];
        _file.Read(offset, bytes);
        return bytes;
    }

    // Reads more than is asked for while the reads follow each other, as they do in a file that Quorate wrote.
    private sealed class ReadAhead(IFile file, bool reusesBuffer)
    {
        private byte[] _buffer = [];
        private long _start, _end;

        public ReadOnlyMemory<byte> Read(long offset, int length)
        {
            if (offset < _start || offset + length > _end)
            {
                var isSequential = offset >= _start && offset <= _end;
                Fill(offset, isSequential ? Math.Max(length, ReadAheadBytes) : length);
            }

            return _buffer.AsMemory((int)(offset - _start), length);
        }

        private void Fill(long offset, int length)
        {
            _buffer = reusesBuffer && _buffer.Length >= length ? _buffer : new byte[length];
            var target = _buffer.AsSpan(0, length);
            target[file.Read(offset, target)..].Clear();
            (_start, _end) = (offset, offset + length);
        }
    }
}
