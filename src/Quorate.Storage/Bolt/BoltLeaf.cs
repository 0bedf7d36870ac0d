using System.Buffers;
using System.Runtime.InteropServices;
using static Quorate.Storage.BoltFormat;

namespace Quorate.Storage;

/// <summary>Collects the entries of one leaf node at a time, in buffers that it reuses.</summary>
/// <param name="isOutline">Whether only the size of the node matters, so that values are not copied.</param>
internal sealed class BoltLeaf(bool isOutline)
{
    // The rest of a leaf's last page is padding, which is about 3% of a leaf of this size.
    private const int PagesMin = 16;

    // Their offsets count from the start of the data, because the number of elements is not known yet.
    private readonly List<LeafElement> _elements = [];
    private readonly ArrayBufferWriter<byte> _data = new();
    private byte[] _node = [];
    private int _bytes = HeadBytes;

    public ReadOnlyMemory<byte> FirstKey { get; private set; }

    public int Pages => BoltWriter.PagesFor(_bytes);

    /// <summary>Whether the leaf is large enough, and the entry would need another page.</summary>
    public bool EndsBefore(BoltEntry entry) => Pages >= PagesMin && BoltWriter.PagesFor(_bytes + SizeOf(entry)) > Pages;

    public void Add(BoltEntry entry, uint flags)
    {
        if (_bytes == HeadBytes)
        {
            FirstKey = entry.Key.ToArray();
        }

        _bytes += SizeOf(entry);
        if (!isOutline)
        {
            _elements.Add(new(flags, (uint)_data.WrittenCount, (uint)entry.Key.Length, (uint)entry.Value.Length));
            _data.Write(entry.Key.Span);
            _data.Write(entry.Value.Span);
        }
    }

    /// <summary>Returns the node's pages, which are valid until the next call, and starts the next leaf.</summary>
    public ReadOnlyMemory<byte> Take(long page)
    {
        var node = isOutline ? default : Encode(page);
        _elements.Clear();
        _data.ResetWrittenCount();
        _bytes = HeadBytes;
        return node;
    }

    private static int SizeOf(BoltEntry entry) => ElementBytes + entry.Key.Length + entry.Value.Length;

    private Memory<byte> Encode(long page)
    {
        var length = Pages * BoltWriter.PageBytes;
        _node = _node.Length >= length ? _node : new byte[length];
        var bytes = _node.AsSpan(0, length);
        MemoryMarshal.Write(bytes, new PageHead(page, PageKind.Leaf, (ushort)_elements.Count, (uint)Pages - 1));
        var data = HeadBytes + (_elements.Count * ElementBytes);
        var at = HeadBytes;
        foreach (var element in _elements)
        {
            MemoryMarshal.Write(bytes[at..], element with { Offset = element.Offset + (uint)(data - at) });
            at += ElementBytes;
        }

        _data.WrittenSpan.CopyTo(bytes[data..]);
        bytes[_bytes..].Clear();
        return _node.AsMemory(0, length);
    }
}
