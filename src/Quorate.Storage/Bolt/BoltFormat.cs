using System.Runtime.InteropServices;

namespace Quorate.Storage;

/// <summary>
/// The structures of a bbolt file, little endian like every system that Quorate runs on; see docs/format/backup.md.
/// <code>
/// file: | meta page | meta page | other pages ... |
/// node: | page head | an element for each entry | keys and values |  one page and its overflow
/// </code>
/// </summary>
internal static class BoltFormat
{
    public const uint Magic = 0xED0C_DAED;
    public const uint Version = 2;
    public const int MetaPages = 2;

    public const int HeadBytes = 16;
    public const int ElementBytes = 16;
    public const int MetaBytes = 64;

    /// <summary>
    /// The size of a bucket's header: its root page id and a counter. If the id is 0, the bucket's only leaf page
    /// follows the header inline.
    /// </summary>
    public const int BucketBytes = 16;

    /// <summary>The flag that marks a leaf element whose value is a bucket.</summary>
    public const uint BucketFlag = 1;

    public enum PageKind : ushort
    {
        Branch = 1,
        Leaf = 2,
        Meta = 4,
        FreeList = 16,
    }

    public readonly record struct PageHead(long Id, PageKind Kind, ushort Count, uint Overflow);

    /// <summary>
    /// Locates one key and value in a leaf page. The key starts <c>Offset</c> bytes after the start of this element,
    /// and the value follows the key.
    /// </summary>
    public readonly record struct LeafElement(uint Flags, uint Offset, uint KeyBytes, uint ValueBytes);

    public readonly record struct BranchElement(uint Offset, uint KeyBytes, long Child);

    public readonly record struct Meta(
        uint Magic, uint Version, int PageBytes, uint Flags, long Root, ulong Sequence, long FreeList, long Pages,
        ulong Transaction, ulong Checksum)
    {
        /// <summary>FNV-1a over all fields before the checksum.</summary>
        public ulong ComputeChecksum()
        {
            var hash = 0xCBF2_9CE4_8422_2325;
            foreach (var one in MemoryMarshal.AsBytes(new ReadOnlySpan<Meta>(in this))[..^sizeof(ulong)])
            {
                hash = (hash ^ one) * 0x100_0000_01B3;
            }

            return hash;
        }
    }
}
