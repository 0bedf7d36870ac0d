using System.Buffers.Binary;
using System.Runtime.CompilerServices;

namespace Quorate.Mvcc;

/// <summary>
/// One entry in the index of a segment file.
/// <code>| value length u32 | value checksum u32 | a row of the table kv, without its value |  little endian</code>
/// </summary>
internal readonly ref struct SegmentRow
{
    private const int OwnBytes = 2 * sizeof(uint);

    /// <summary>The key and metadata of the stored version, without its value.</summary>
    public KvRow Version { get; init; }

    /// <summary>The length of the value.</summary>
    public int ValueLength { get; init; }

    /// <summary>The CRC-32C of the value.</summary>
    public uint Checksum { get; init; }

    /// <summary>The length of this entry.</summary>
    public int Length => OwnBytes + Version.HeadLength;

    /// <summary>
    /// The size of one key version in a segment file: its index entry plus its value. This excludes the optional write
    /// time and author.
    /// </summary>
    public static int BytesOf(int keyLength, int valueLength) =>
        OwnBytes + StateFormat.KvFixedBytes + keyLength + valueLength;

    /// <summary>The bytes that a record occupies in a segment file.</summary>
    public static unsafe int BytesOf(Record* record, AuthorNames authors) =>
        BytesOf(record->KeyLength, record->ValueLength) + authors.Unpack(record).Length;

    /// <summary>Whether unverified bytes begin with an entry that can be decoded.</summary>
    public static bool CanRead(ReadOnlySpan<byte> index) => index.Length > OwnBytes && KvRow.HasHead(index[OwnBytes..]);

    /// <summary>
    /// Converts the total size of <c>rows</c> key versions in segment files to their size in a snapshot. Each version
    /// is 4 bytes smaller in a snapshot, where one length prefix replaces the value's length and checksum.
    /// </summary>
    public static long ToSnapshotBytes(long bytes, int rows) => bytes - ((long)rows * (OwnBytes - sizeof(uint)));

    /// <summary>Creates the index entry for an in-memory record.</summary>
    public static unsafe SegmentRow Of(Record* record, AuthorNames authors) => new()
    {
        Version = KvRow.Of(record, []) with { Stamp = authors.Unpack(record) },
        ValueLength = record->ValueLength,
        Checksum = record->Checksum,
    };

    /// <summary>
    /// Creates a record's index entry without its stamp (write time and author), which is not needed to identify and
    /// verify the value.
    /// </summary>
    public static unsafe SegmentRow Of(Record* record) =>
        new() { Version = KvRow.Of(record, []), ValueLength = record->ValueLength, Checksum = record->Checksum };

    /// <summary>Decodes the index entry at the start of the bytes, which the caller must have verified.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public static SegmentRow Read(ReadOnlySpan<byte> index) => new()
    {
        ValueLength = BinaryPrimitives.ReadInt32LittleEndian(index),
        Checksum = BinaryPrimitives.ReadUInt32LittleEndian(index[sizeof(int)..]),
        Version = KvRow.Read(index[OwnBytes..]) with { Value = [] },
    };

    /// <summary>Encodes the entry.</summary>
    public void Write(Span<byte> target)
    {
        BinaryPrimitives.WriteInt32LittleEndian(target, ValueLength);
        BinaryPrimitives.WriteUInt32LittleEndian(target[sizeof(int)..], Checksum);
        Version.WriteWithoutValue(target[OwnBytes..]);
    }
}
