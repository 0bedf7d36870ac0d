namespace Quorate.Storage;

/// <summary>The operating system's file system.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class RealFileSystem : IFileSystem, ILinkingFileSystem, IVolumeFileSystem
{
    private readonly Action<string> _syncDirectory;

    /// <summary>Creates the file system.</summary>
    public RealFileSystem()
        : this(DiskSync.Directory)
    {
    }

    /// <summary>Creates the file system with a custom way to sync a directory.</summary>
    internal RealFileSystem(Action<string> syncDirectory) => _syncDirectory = syncDirectory;

    private const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute;

    /// <summary>
    /// Whether new files and directories get the owner of their parent directory when the process runs as root.
    /// </summary>
    internal bool InheritsOwner { get; init; }

    bool ILinkingFileSystem.IsSupported => LinuxFiles.IsSupported;

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        var parent = Path.GetDirectoryName(Path.GetFullPath(path));
        if (!Directory.Exists(path))
        {
            if (parent is not null)
            {
                CreateDirectory(parent);
            }

            SystemFault.Guard(path, "create the directory", () => MakeDirectory(path));
            OnCreated(path);
        }

        // Sync even if the directory existed, because its creator may not have made its name durable.
        if (parent is not null)
        {
            SyncName(path, parent);
        }
    }

    /// <inheritdoc/>
    public bool FileExists(string path) => File.Exists(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> List(string directory) => SystemFault.Guard(directory, "list", () =>
    {
        var names = Directory.GetFileSystemEntries(directory).Select(path => Path.GetFileName(path)).ToArray();
        Array.Sort(names, StringComparer.Ordinal);
        return names;
    });

    /// <inheritdoc/>
    public IFile Create(string path)
    {
        var file = SystemFault.Guard(
            path, "create", () => RealFile.Open(path, FileMode.CreateNew, FileAccess.ReadWrite));
        OnCreated(path);
        return file;
    }

    /// <inheritdoc/>
    public IFile Open(string path, bool writable) => SystemFault.Guard(
        path, "open", () => RealFile.Open(path, FileMode.Open, writable ? FileAccess.ReadWrite : FileAccess.Read));

    /// <inheritdoc/>
    public void Rename(string from, string to) =>
        SystemFault.Guard(from, "rename", () => FileRename.Replace(from, to));

    /// <inheritdoc/>
    public void Delete(string path) => SystemFault.Guard(path, "delete", () => File.Delete(path));

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => SystemFault.Guard(path, "remove", () => Directory.Delete(path));

    /// <inheritdoc/>
    public void SyncDirectory(string path) => SystemFault.Guard(path, "sync", () => _syncDirectory(path));

    /// <inheritdoc/>
    public IDisposable? TryLock(string path)
    {
        var isNew = !File.Exists(path);
        var held = SystemFault.Guard(path, "lock", () => FileLock.TryAcquire(path));
        if (isNew)
        {
            OnCreated(path);
        }

        return held;
    }

    void ILinkingFileSystem.Allocate(string path, long bytes)
    {
        SystemFault.Guard(path, "create", () => LinuxFiles.Allocate(path, bytes));
        OnCreated(path);
    }

    void ILinkingFileSystem.Link(string existing, string link) =>
        SystemFault.Guard(link, "create the hard link", () => LinuxFiles.CreateHardLink(existing, link));

    bool IVolumeFileSystem.DirectoryExists(string path) => Directory.Exists(path);

    bool IVolumeFileSystem.IsMountPoint(string path) => Directory.Exists(path) && MountPoints.IsAt(path);

    string? IVolumeFileSystem.ReadSymbolicLink(string path) =>
        SystemFault.Guard(path, "read the link", () => new DirectoryInfo(path).LinkTarget);

    void IVolumeFileSystem.CreateSymbolicLink(string path, string target)
    {
        SystemFault.Guard(path, "create the symbolic link", () => Directory.CreateSymbolicLink(path, target));
        OnCreated(path);
    }

    void IVolumeFileSystem.DeleteSymbolicLink(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            DeleteDirectory(path);
        }
        else
        {
            Delete(path);
        }
    }

    private void OnCreated(string path)
    {
        if (InheritsOwner)
        {
            FileOwner.Inherit(path);
        }
    }

    // Makes a directory's name durable by syncing its parent. If permission to read the parent is denied, syncs the
    // directory itself, which has the same effect on some file systems.
    private void SyncName(string path, string parent)
    {
        try
        {
            SyncDirectory(parent);
        }
        catch (StorageException fault) when (SystemFault.IsForbidden(fault.InnerException))
        {
            SyncDirectory(path);
        }
    }

    private static void MakeDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            Directory.CreateDirectory(path);
        }
        else
        {
            Directory.CreateDirectory(path, OwnerOnly);
        }
    }
}
