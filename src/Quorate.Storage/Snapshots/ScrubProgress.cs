using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// The progress of the scrubber, which verifies stored data in the background; see docs/format/directory.md. The file
/// is not synced, because losing it only repeats work.
/// </summary>
/// <param name="Next">The revision at which the current pass continues; 0 between passes.</param>
/// <param name="Last">The last revision of that pass.</param>
/// <param name="CompletedAt">When the last full pass ended, in Unix seconds; 0 if none has.</param>
internal sealed record ScrubProgress(long Next, long Last, long CompletedAt)
{
    /// <summary>The name of its file, in the snapshot directory.</summary>
    public const string FileName = "scrub";

    private const int ChecksumOffset = 3 * sizeof(long);

    /// <summary>Returns null if the file is missing or damaged.</summary>
    public static ScrubProgress? TryLoad(SnapshotDirectory directory)
    {
        var path = Path.Join(directory.Location, FileName);
        Span<byte> bytes = stackalloc byte[ChecksumOffset + sizeof(uint)];
        try
        {
            using var file = directory.Files.FileExists(path) ? directory.Files.Open(path, writable: false) : null;
            var isIntact = file?.Read(0, bytes) == bytes.Length
                && Crc32C.Of(bytes[..ChecksumOffset]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]);
            return !isIntact ? null : new(
                BinaryPrimitives.ReadInt64LittleEndian(bytes),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[8..]),
                BinaryPrimitives.ReadInt64LittleEndian(bytes[16..]));
        }
        catch (StorageException)
        {
            return null;
        }
    }

    /// <summary>Overwrites the file, and returns whether that succeeded.</summary>
    public bool TrySave(SnapshotDirectory directory)
    {
        var files = directory.Files;
        var path = Path.Join(directory.Location, FileName);
        Span<byte> bytes = stackalloc byte[ChecksumOffset + sizeof(uint)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Next);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], Last);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[16..], CompletedAt);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[^4..], Crc32C.Of(bytes[..ChecksumOffset]));
        try
        {
            using var file = files.FileExists(path) ? files.Open(path, writable: true) : files.Create(path);
            file.Write(0, bytes);
            return true;
        }
        catch (StorageException)
        {
            return false;
        }
    }
}
