using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>
/// Stores the number of purges whose key versions have been erased from the data directory; see
/// docs/format/directory.md. Losing the number is harmless: the erasure just runs again.
/// </summary>
internal static class ErasedPurges
{
    /// <summary>The name of the file that stores the purge count, in the snapshot directory.</summary>
    public const string FileName = "erased";

    private const int FileBytes = sizeof(long) + sizeof(uint);

    /// <summary>Returns 0 if the file is missing or damaged.</summary>
    public static long Load(SnapshotDirectory directory)
    {
        var path = Path.Join(directory.Location, FileName);
        Span<byte> bytes = stackalloc byte[FileBytes];
        try
        {
            using var file = directory.Files.FileExists(path) ? directory.Files.Open(path, writable: false) : null;
            var isIntact = file?.Read(0, bytes) == FileBytes
                && Crc32C.Of(bytes[..^4]) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]);
            return isIntact ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;
        }
        catch (StorageException)
        {
            return 0;
        }
    }

    /// <summary>
    /// Syncs the directory to make its file deletions durable, and then durably saves the purge count.
    /// </summary>
    public static void Save(SnapshotDirectory directory, long purges)
    {
        Span<byte> bytes = stackalloc byte[FileBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, purges);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[^4..], Crc32C.Of(bytes[..^4]));
        directory.Files.SyncDirectory(directory.Location);
        AtomicFile.Write(directory.Files, directory.Location, FileName, bytes);
    }
}
