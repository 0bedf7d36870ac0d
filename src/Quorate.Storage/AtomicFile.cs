namespace Quorate.Storage;

/// <summary>
/// Replaces a small file in one durable step: write a temporary file, sync it, rename it, and sync the directory. A
/// crash leaves the old one or the new one, and perhaps a <c>.tmp</c> that the next write replaces.
/// </summary>
internal static class AtomicFile
{
    public const string TempExtension = ".tmp";

    public static void Write(IFileSystem files, string directory, string name, ReadOnlySpan<byte> bytes)
    {
        var path = Path.Join(directory, name);
        var temp = path + TempExtension;
        if (files.FileExists(temp))
        {
            files.Delete(temp);
        }

        using (var file = files.Create(temp))
        {
            file.Write(0, bytes);
            file.Sync();
        }

        files.Rename(temp, path);
        files.SyncDirectory(directory);
    }
}

/// <summary>Reads data that must exist. A failed or short read throws a <c>DamageException</c>.</summary>
internal static class DamageCheck
{
    /// <summary>Reads a whole file, reusing <paramref name="spare"/> if it has the same length.</summary>
    public static byte[] ReadAll(IFile file, byte[]? spare = null)
    {
        var length = file.Length;
        if (length > Array.MaxLength)
        {
            throw new DamageException(file.Path, 0, $"the file has {length} bytes, more than expected");
        }

        var bytes = spare?.Length == length ? spare : GC.AllocateUninitializedArray<byte>((int)length);
        Read(file, 0, bytes);
        return bytes;
    }

    public static void Read(IFile file, long offset, Span<byte> target)
    {
        int read;
        try
        {
            read = file.Read(offset, target);
        }
        catch (StorageException fault) when (fault is not DamageException)
        {
            throw new DamageException(file.Path, offset, $"it cannot be read ({fault.Message})", fault);
        }

        if (read != target.Length)
        {
            throw new DamageException(file.Path, offset + read, "the file is truncated");
        }
    }
}
