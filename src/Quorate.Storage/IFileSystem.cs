namespace Quorate.Storage;

/// <summary>
/// The storage layer's file system abstraction. Calls are synchronous and may throw <see cref="StorageException"/>. A
/// crash may lose or tear anything that was not synced, including directory entries. <see cref="RealFileSystem"/> uses
/// the disk, <see cref="MemoryFileSystem"/> uses memory, and the simulator has its own implementation.
/// </summary>
public interface IFileSystem
{
    /// <summary>
    /// Creates a directory that only its owner may access (mode 0700 on Unix), and makes its directory entry durable.
    /// It is not an error if the directory already exists.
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

    /// <summary>
    /// Locks a file, creating it if necessary, until the result is disposed or the process exits. Returns null if the
    /// file is already locked.
    /// </summary>
    /// <exception cref="StorageException">The file system does not provide locks.</exception>
    IDisposable? TryLock(string path);
}

/// <summary>
/// A file system that may support hard links. A checkpoint hard-links a WAL file to reuse the values in it, instead of
/// writing them again.
/// </summary>
internal interface ILinkingFileSystem
{
    /// <summary>Whether this operating system supports <c>Allocate</c> and <c>Link</c>.</summary>
    bool IsSupported => true;

    /// <summary>Creates a file that reads as zeros, and reserves its disk space without writing it.</summary>
    void Allocate(string path, long bytes);

    /// <summary>Creates a hard link, which is durable once its directory is synced.</summary>
    void Link(string existing, string link);
}

/// <summary>A file system in which a folder can be on another disk; see <see cref="WalVolumes"/>.</summary>
internal interface IVolumeFileSystem
{
    /// <summary>Whether the path is a directory, or a link to one that exists.</summary>
    bool DirectoryExists(string path);

    /// <summary>Whether a file system is mounted at the path.</summary>
    bool IsMountPoint(string path);

    /// <summary>The target of a symbolic link, as it was written; null if the path is not a link.</summary>
    string? ReadSymbolicLink(string path);

    /// <summary>Creates a link to a directory, which is durable once its parent is synced.</summary>
    void CreateSymbolicLink(string path, string target);

    /// <summary>Removes a link to a directory, but not its target.</summary>
    void DeleteSymbolicLink(string path);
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

/// <summary>A file that supports reading from the page cache only, so that a read never waits for the disk.</summary>
internal interface IResidentFile
{
    /// <summary>Fills <paramref name="target"/> from memory. Returns false if that is not possible.</summary>
    bool TryReadResident(long offset, Span<byte> target);
}
