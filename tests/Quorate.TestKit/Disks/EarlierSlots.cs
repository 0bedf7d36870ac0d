using System.Buffers.Binary;
using System.Numerics;
using Quorate.Storage;

namespace Quorate.TestKit;

/// <summary>Makes a WAL's slots file look like that of release 0.2.0 or earlier, which names no segment.</summary>
public static class EarlierSlots
{
    private const int BlockBytes = 4096;
    private const int GroupCountOffset = 32, SegmentOffset = 36, GroupsOffset = 40, GroupBytes = 40;

    /// <summary>Reads the slots file of a WAL folder, and removes the segment ids from the result.</summary>
    public static byte[] Read(IFileSystem files, string wal)
    {
        var bytes = new byte[2 * BlockBytes];
        using var file = files.Open(Path.Join(wal, "slots"), writable: false);
        file.Read(0, bytes);
        RemoveSegment(bytes.AsSpan(0, BlockBytes));
        RemoveSegment(bytes.AsSpan(BlockBytes));
        return bytes;
    }

    /// <summary>
    /// Durably writes the result of <see cref="Read"/>. That also undoes the slots of segments that have begun since,
    /// which those releases do not write.
    /// </summary>
    public static void Write(IFileSystem files, string wal, byte[] slots)
    {
        using var file = files.Open(Path.Join(wal, "slots"), writable: true);
        file.Write(0, slots);
        file.Sync();
    }

    // A CRC is linear, so it can be updated without the identity that it is bound to. An invalid slot stays invalid.
    private static void RemoveSegment(Span<byte> slot)
    {
        var groupBytes = slot[GroupCountOffset] * GroupBytes;
        if (!slot.StartsWith("QWALSLOT"u8) || GroupsOffset + groupBytes >= BlockBytes)
        {
            return;
        }

        var change = BitOperations.Crc32C(0, BinaryPrimitives.ReadUInt32LittleEndian(slot[SegmentOffset..]));
        for (var i = 0; i < groupBytes; i++)
        {
            change = BitOperations.Crc32C(change, (byte)0);
        }

        slot[SegmentOffset..GroupsOffset].Clear();
        var checksum = slot[(GroupsOffset + groupBytes)..];
        BinaryPrimitives.WriteUInt32LittleEndian(checksum, BinaryPrimitives.ReadUInt32LittleEndian(checksum) ^ change);
    }
}
