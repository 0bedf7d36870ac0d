using System.Buffers.Binary;

namespace Quorate.Storage;

/// <summary>A file with one number and its checksum; see docs/format/directory.md.</summary>
internal static class NumberFile
{
    private const int FileBytes = sizeof(long) + sizeof(uint);

    /// <summary>Returns 0 if the file is missing, is damaged, or was saved with another salt.</summary>
    public static long Load(IFileSystem files, string directory, string name, uint salt = 0)
    {
        var path = Path.Join(directory, name);
        Span<byte> bytes = stackalloc byte[FileBytes];
        try
        {
            using var file = files.FileExists(path) ? files.Open(path, writable: false) : null;
            var isIntact = file?.Read(0, bytes) == FileBytes
                && (Crc32C.Of(bytes[..^4]) ^ salt) == BinaryPrimitives.ReadUInt32LittleEndian(bytes[^4..]);
            return isIntact ? BinaryPrimitives.ReadInt64LittleEndian(bytes) : 0;
        }
        catch (StorageException)
        {
            return 0;
        }
    }

    /// <summary>Replaces the file durably.</summary>
    public static void Save(IFileSystem files, string directory, string name, long number, uint salt = 0)
    {
        Span<byte> bytes = stackalloc byte[FileBytes];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, number);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes[^4..], Crc32C.Of(bytes[..^4]) ^ salt);
        AtomicFile.Write(files, directory, name, bytes);
    }
}
