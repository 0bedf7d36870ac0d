using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Intrinsics.X86;

namespace Quorate.Mvcc;

/// <summary>The type of a block of index memory. Any other value indicates freed memory.</summary>
internal enum BlockKind : byte
{
    /// <summary>A node whose values are record positions.</summary>
    Leaf = 1,

    /// <summary>A node whose values are child nodes.</summary>
    Inner = 2,

    /// <summary>A key that separates two children.</summary>
    Separator = 3,
}

/// <summary>What every block of index memory begins with.</summary>
[StructLayout(LayoutKind.Sequential)]
internal struct BlockHead
{
    /// <summary>The number of the write batch that created the block. Later batches never modify it.</summary>
    public long BornIn;

    /// <summary>Bytes of the whole block.</summary>
    public int Bytes;

    public BlockKind Kind;

    /// <summary>Entries in use, in a node.</summary>
    public byte Count;

    /// <summary>Bytes of the common prefix, in a node.</summary>
    public ushort PrefixLength;
}

/// <summary>
/// A node of the B+tree. All its keys start with <see cref="Prefix"/>. <see cref="Heads"/> holds the next 8 bytes of
/// each key as a big-endian number, so that a search mostly compares numbers.
/// In a leaf, each value is a record position whose lowest bit marks a tombstone, and the full keys are read from the
/// records. A leaf is allocated without the <see cref="Separators"/> field.
/// In an inner node, child i holds the keys starting at separator i, and child 0 those below separator 1.
/// </summary>
[StructLayout(LayoutKind.Sequential)]
internal unsafe struct IndexNode
{
    public const int EntriesMax = 64;
    public const int PrefixMax = 48;
    public const int LeafBytes = 16 + PrefixMax + (2 * EntriesMax * sizeof(ulong));
    public const int InnerBytes = LeafBytes + (EntriesMax * sizeof(ulong));

    public BlockHead Head;
    public fixed byte Prefix[PrefixMax];
    public fixed ulong Heads[EntriesMax];
    public fixed ulong Values[EntriesMax];
    public fixed ulong Separators[EntriesMax];

    /// <summary>The index of the first entry that has a key: 0 in a leaf, and 1 in an inner node.</summary>
    public readonly int FirstKey => Head.Kind == BlockKind.Leaf ? 0 : 1;

    public static ReadOnlySpan<byte> PrefixOf(IndexNode* node) => new(node->Prefix, node->Head.PrefixLength);

    public static IndexNode* Child(IndexNode* node, int at) => (IndexNode*)node->Values[at];

    /// <summary>Prefetches a whole leaf, so that a search does not wait for one cache line after another.</summary>
    public static void Prefetch(IndexNode* leaf)
    {
        for (var at = 0; Sse.IsSupported && at < LeafBytes; at += 64)
        {
            Sse.Prefetch0((byte*)leaf + at);
        }
    }

    /// <summary>Returns the key that separates two child nodes, given the address of the block that holds it.</summary>
    public static ReadOnlySpan<byte> SeparatorKey(ulong separator)
    {
        var head = (BlockHead*)separator;
        return new ReadOnlySpan<byte>((byte*)separator + sizeof(BlockHead), head->Bytes - sizeof(BlockHead));
    }

    /// <summary>The first 8 bytes of a key suffix, zero-padded, as a number with the same sort order.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static ulong HeadOf(ReadOnlySpan<byte> suffix)
    {
        if (suffix.Length >= sizeof(ulong))
        {
            return BinaryPrimitives.ReadUInt64BigEndian(suffix);
        }

        // For a suffix of 4 to 7 bytes, combine its first four and its last four bytes, which overlap.
        if (suffix.Length >= sizeof(uint))
        {
            return ((ulong)BinaryPrimitives.ReadUInt32BigEndian(suffix) << 32)
                | ((ulong)BinaryPrimitives.ReadUInt32BigEndian(suffix[^sizeof(uint)..]) << (64 - (8 * suffix.Length)));
        }

        ulong head = 0;
        for (var i = 0; i < suffix.Length; i++)
        {
            head |= (ulong)suffix[i] << (56 - (8 * i));
        }

        return head;
    }
}
