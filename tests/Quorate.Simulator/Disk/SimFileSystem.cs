using Quorate.Storage;

namespace Quorate.Simulator;

/// <summary>
/// The file system of one simulated process, which may crash at any call. Unlike a real file system, it fails the run
/// if a segment file is deleted while it is still open.
/// </summary>
internal sealed class SimFileSystem(SimDisk disk, SimProcess process, DiskFaults faults)
    : IFileSystem, ILinkingFileSystem
{
    private readonly Dictionary<SimInode, int> _openCounts = [];

    public void CreateDirectory(string path)
    {
        process.Touch();
        RefuseWhenFull(path);
        disk.CreateDirectory(Normal(path));

        // Sync the parent so that the new directory is durable, as the production implementation does.
        SyncDirectory(SimDisk.Parent(Normal(path)));
    }

    public bool FileExists(string path)
    {
        process.Touch();
        return disk.Find(Normal(path)) is not null;
    }

    public IReadOnlyList<string> List(string directory)
    {
        process.Touch();
        return disk.Exists(Normal(directory)) ? disk.List(Normal(directory)) : throw Missing(directory);
    }

    public IFile Create(string path)
    {
        Touch(path, StoreCall.Write);
        RefuseWhenFull(path);
        path = Normal(path);
        if (disk.Exists(path))
        {
            throw new StorageException(path, $"{path} exists already.", inner: null);
        }

        return disk.Exists(SimDisk.Parent(path))
            ? Open(path, disk.CreateFile(path), writable: true)
            : throw Missing(path);
    }

    public IFile Open(string path, bool writable)
    {
        Touch(path, StoreCall.Read);
        path = Normal(path);
        return Open(path, disk.Find(path) ?? throw Missing(path), writable);
    }

    public void Allocate(string path, long bytes)
    {
        using var file = Create(path);
        file.SetLength(bytes);
    }

    public void Link(string existing, string link)
    {
        Touch(link, StoreCall.Write);
        RefuseWhenFull(link);
        var (inode, fails) = (disk.Find(Normal(existing)) ?? throw Missing(existing), faults.Random.Chance(0.05));

        // On NFS, link(2) can fail although it has created the link.
        if (!fails || faults.Random.Chance(0.5))
        {
            disk.Link(inode, Normal(link));
        }

        if (fails)
        {
            throw new StorageException(link, $"Creating the link {link} failed (simulated).", inner: null);
        }
    }

    public void Rename(string from, string to)
    {
        Touch(from, StoreCall.Publish);
        if (!disk.Exists(Normal(from)))
        {
            throw Missing(from);
        }

        disk.Rename(Normal(from), Normal(to));
    }

    public void Delete(string path)
    {
        Touch(path, StoreCall.Delete);
        var inode = disk.Find(Normal(path)) ?? throw Missing(path);
        if (SimDisk.IsSegment(path) && _openCounts.ContainsKey(inode))
        {
            throw new CheckerException("Segments", $"{path} is deleted while it is open");
        }

        // A copy-on-write file system needs free space even to delete a file.
        if (faults.IsCopyOnWrite && SimDisk.IsInStore(Normal(path)))
        {
            RefuseWhenFull(path);
        }

        disk.Delete(Normal(path));
    }

    public void DeleteDirectory(string path)
    {
        process.Touch();
        if (List(path).Count > 0)
        {
            throw new StorageException(path, $"{path} is not empty.", inner: null);
        }

        disk.Delete(Normal(path));
    }

    public void SyncDirectory(string path)
    {
        Touch(path, StoreCall.Publish);
        if (faults.Strikes(faults.SyncErrorChance, FaultKind.SyncError))
        {
            throw faults.Thrown(
                new StorageException(path, $"Syncing the directory {path} failed (simulated).", inner: null));
        }

        disk.SyncDirectory(Normal(path));
    }

    public IDisposable? TryLock(string path)
    {
        process.Touch();
        path = Normal(path);
        if (!disk.Exists(path))
        {
            disk.CreateFile(path);
        }

        return disk.TryLock(path, process);
    }

    private SimFile Open(string path, SimInode inode, bool writable)
    {
        _openCounts[inode] = _openCounts.GetValueOrDefault(inode) + 1;
        return new SimFile(path, inode, process, faults, writable, onClose: () =>
        {
            if (--_openCounts[inode] == 0)
            {
                _openCounts.Remove(inode);
            }
        });
    }

    private void Touch(string path, StoreCall call)
    {
        process.Touch();
        if (!process.IsInspected && SimDisk.IsInStore(Normal(path)))
        {
            faults.BeforeStoreCall?.Invoke(call);
        }
    }

    private void RefuseWhenFull(string path)
    {
        if (faults.IsFull)
        {
            faults.Count(FaultKind.NoSpace);
            throw faults.Thrown(new DiskFullException(path, inner: null));
        }
    }

    private static StorageException Missing(string path) => new(path, $"{path} does not exist.", inner: null);

    /// <summary>The path as the simulated disk stores it, with forward slashes on every system.</summary>
    public static string Normal(string path)
    {
        var normal = path.Replace('\\', '/').TrimEnd('/');
        return normal.Length == 0 ? "/" : normal;
    }
}
