namespace Quorate.Storage;

/// <summary>
/// The disk as Storage sees it: synchronous, and every call may throw <see cref="StorageException"/>. What was not
/// synced, names included, may be lost or torn by a crash. <see cref="RealFileSystem"/> is the disk,
/// <see cref="MemoryFileSystem"/> keeps nothing; the simulator has its own.
/// </summary>
public interface IFileSystem
{
    /// <summary>
    /// Makes a directory that only its owner may enter (mode 0700 on Unix); its name is durable then. Fine if it
    /// exists.
    /// </summary>
    void CreateDirectory(string path);

    /// <summary>Whether there is a file of this name.</summary>
    bool FileExists(string path);

    /// <summary>Names of the files and directories in a directory, without its path, sorted ordinally.</summary>
    IReadOnlyList<string> List(string directory);

    /// <summary>Makes a new, empty, writable file; fails if there is one.</summary>
    IFile Create(string path);

    /// <summary>Opens a file that exists.</summary>
    IFile Open(string path, bool writable);

    /// <summary>Renames a file, replacing any existing target; durable after <see cref="SyncDirectory"/>.</summary>
    void Rename(string from, string to);

    /// <summary>Removes a file; durable after <see cref="SyncDirectory"/>.</summary>
    void Delete(string path);

    /// <summary>Removes a directory that is empty; durable after <see cref="SyncDirectory"/> of its parent.</summary>
    void DeleteDirectory(string path);

    /// <summary>Makes the names in a directory durable.</summary>
    void SyncDirectory(string path);

    /// <summary>Locks a file (made if need be) until disposed or the process ends; null when it is taken.</summary>
    /// <exception cref="StorageException">The file system does not provide locks.</exception>
    IDisposable? TryLock(string path);
}

/// <summary>A file system that may support hard links, which let a checkpoint keep a WAL file.</summary>
internal interface ILinkingFileSystem
{
    /// <summary>Whether the other members may be called on this operating system.</summary>
    bool IsSupported => true;

    /// <summary>Creates a file that reads as zeros, and reserves its disk space without writing it.</summary>
    void Allocate(string path, long bytes);

    /// <summary>Creates a hard link, which is durable once its directory is synced.</summary>
    void Link(string existing, string link);
}

/// <summary>An open file. Calls at different offsets may run at once.</summary>
public interface IFile : IDisposable
{
    /// <summary>The path with which the file was opened.</summary>
    string Path { get; }

    /// <summary>Its length in bytes.</summary>
    long Length { get; }

    /// <summary>Reads at an offset; fills <paramref name="target"/> unless the file ends.</summary>
    int Read(long offset, Span<byte> target);

    /// <summary>Writes all bytes at an offset.</summary>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>
    /// Writes buffers consecutively from an offset. Use it for data that is synced immediately and rarely read, because
    /// whole pages may bypass the page cache.
    /// </summary>
    void Write(long offset, IReadOnlyList<ReadOnlyMemory<byte>> buffers);

    /// <summary>
    /// Makes everything written so far durable. After a failure, a second sync proves nothing unless the bytes were
    /// written again first.
    /// </summary>
    void Sync();

    /// <summary>Cuts or lengthens the file.</summary>
    void SetLength(long length);
}

/// <summary>A file that may be read without the page cache, to find out what is really on the disk.</summary>
internal interface IUncachedFile
{
    /// <summary>Fills <paramref name="target"/> from the device. Returns false if that is not possible.</summary>
    bool TryReadUncached(long offset, Span<byte> target);
}

/// <summary>A file that can be read without waiting for the disk, as far as it is in the page cache.</summary>
internal interface IResidentFile
{
    /// <summary>Fills <paramref name="target"/> from memory. Returns false if that is not possible.</summary>
    bool TryReadResident(long offset, Span<byte> target);
}
