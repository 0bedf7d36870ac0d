namespace Quorate.Storage;

/// <summary>
/// A placeholder file that reserves disk space, so that deleting it frees space when the disk is full.
/// </summary>
/// <param name="files">The file system.</param>
/// <param name="directory">The data directory.</param>
internal sealed class Ballast(IFileSystem files, string directory)
{
    /// <summary>The name of the file.</summary>
    public const string FileName = "ballast";

    private readonly string _path = Path.Join(directory, FileName);

    /// <summary>Returns the file's size; 0 if it is missing or cannot be opened.</summary>
    public long Measure()
    {
        try
        {
            using var file = files.FileExists(_path) ? files.Open(_path, writable: false) : null;
            return file?.Length ?? 0;
        }
        catch (StorageException)
        {
            return 0;
        }
    }

    /// <summary>
    /// Recreates the file with the given size, or deletes it if the size is 0. Returns false on failure, in which case
    /// the old file may already be deleted.
    /// </summary>
    public bool Resize(long bytes)
    {
        try
        {
            if (files.FileExists(_path))
            {
                files.Delete(_path);
            }

            if (bytes > 0)
            {
                Create(bytes);
            }

            return true;
        }
        catch (Exception fault) when (fault is StorageException or IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private void Create(long bytes)
    {
        if (files is RealFileSystem)
        {
            RealFile.Preallocate(_path, bytes);
            return;
        }

        using var file = files.Create(_path);
        file.SetLength(bytes);
    }
}
