namespace Quorate.Storage;

/// <content>Creates, locks and opens the directory.</content>
public sealed partial class DataDirectory
{
    private DamageException? _peersDamage;
    private bool _isWritable;

    /// <summary>Whether there is a directory with an identity, readable or not.</summary>
    public static bool Exists(IFileSystem files, string path)
    {
        ArgumentNullException.ThrowIfNull(files);
        return files.FileExists(System.IO.Path.Join(path, IdentityFile.Name));
    }

    /// <summary>Opens and locks a directory that has an identity, and removes what a crash has left in it.</summary>
    /// <exception cref="IdentityException">
    /// The directory has no identity, has a newer format, or is in use by another process.
    /// </exception>
    /// <exception cref="DamageException">Its identity cannot be read, or is lost.</exception>
    public static DataDirectory Open(IFileSystem files, string path)
    {
        var directory = OpenUnchanged(files, path);
        try
        {
            directory.UpgradeFormat();
            return directory;
        }
        catch (StorageException)
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>Opens and locks a directory without changing it, for a command that may still be rejected.</summary>
    /// <inheritdoc cref="Open" path="/exception"/>
    internal static DataDirectory OpenUnchanged(IFileSystem files, string path)
    {
        if (!Exists(files, path))
        {
            throw NoIdentity(files, path);
        }

        return Locked(files, path, directoryLock =>
        {
            // Sync first, because the previous process may have been killed before it synced a rename.
            files.SyncDirectory(path);
            var identityPath = System.IO.Path.Join(path, IdentityFile.Name);
            var content = IdentityFile.Read(identityPath, ReadAll(files, identityPath));
            var opened = new DataDirectory(files, path, content, directoryLock);
            opened.ReadPeers();
            return opened;
        });
    }

    /// <summary>Makes and locks a directory.</summary>
    /// <exception cref="IdentityException">
    /// The directory already has an identity, contains unrelated files, or is in use by another process.
    /// </exception>
    /// <exception cref="DamageException">There is a log, but its identity is lost.</exception>
    public static DataDirectory Create(IFileSystem files, string path, DirectoryIdentity identity, DirectoryStart start)
    {
        ArgumentNullException.ThrowIfNull(files);
        ArgumentNullException.ThrowIfNull(identity);
        ArgumentNullException.ThrowIfNull(start);
        files.CreateDirectory(path);

        // Check before locking, so that no lock file is created among unrelated files.
        if (!start.AllowsOtherFiles)
        {
            RejectForeign(files, path);
        }

        return Locked(files, path, directoryLock =>
        {
            var made = new DataDirectory(files, path, new IdentityFile(identity, DirectoryLife.First), directoryLock);
            try
            {
                made.Initialize(start);
                return made;
            }
            catch (StorageException)
            {
                made._volumes.Dispose();
                throw;
            }
        });
    }

    /// <summary>Locks the WAL's volume, if it has one, and checks that it belongs to this directory.</summary>
    internal void ClaimWalVolume() => _volumes.Claim(_content.Life, Identity.Log);

    /// <summary>Repairs the small files and removes what a crash has left, once. The format stays the same.</summary>
    internal void PrepareToWrite()
    {
        if (_isWritable)
        {
            return;
        }

        ClaimWalVolume();

        // The identity file holds two copies. If one is damaged, restore it from the other.
        if (_content.Fault is { } fault)
        {
            RewriteIdentity();
            _facts.Add(new StorageFact.DamageMended(PathOf(IdentityFile.Name), $"in one of its two copies, {fault}"));
        }

        // A damaged peers file cannot be repaired here, so set it aside and report it.
        if (_peersDamage is { What: var what })
        {
            _facts.Add(new StorageFact.DamageFound(new DamagedFiles(_files, Path).SetAside(_content.Life.Peers), what));
        }

        // Mark the directory's creation as complete, then remove temporary files and unused generations.
        Inventory.MarkComplete();
        Inventory.Clean(_content.Life);
        Inventory.ReportUnknown();
        _isWritable = true;
    }

    /// <summary>
    /// Marks a directory of format 2 to 4 as current, after which the release that wrote it rejects it. Call this
    /// before writing anything that such a release cannot read.
    /// </summary>
    internal void UpgradeFormat()
    {
        PrepareToWrite();
        if (!NeedsMigration && _content.Format < IdentityFile.Version)
        {
            _content = _content with { Format = IdentityFile.Version };
            RewriteIdentity();
        }
    }

    private void Initialize(DirectoryStart start)
    {
        _volumes.CheckNew(start.WalDirectory);
        RejectLeftovers(_files, Path);
        Inventory.Begin();
        Inventory.Remove(_content.Life);
        _volumes.PrepareFirst(start.WalDirectory);
        start.Make(_files, Path, _content.Life, Identity.Log);
        AtomicFile.Write(_files, Path, IdentityFile.Name, _content.ToBytes());
        Inventory.MarkComplete();
        Inventory.ReportUnknown();
        _isWritable = true;
    }

    private static DataDirectory Locked(IFileSystem files, string path, Func<IDisposable, DataDirectory> open)
    {
        var directoryLock = files.TryLock(System.IO.Path.Join(path, DirectoryInventory.LockName))
            ?? throw new IdentityException(
                path, $"{path} is in use by another process: stop that process, or use a different data directory.")
            {
                IsInUse = true,
            };
        try
        {
            return open(directoryLock);
        }
        catch (StorageException)
        {
            directoryLock.Dispose();
            throw;
        }
    }

    private static void RejectForeign(IFileSystem files, string path)
    {
        if (!Exists(files, path) && new DirectoryInventory(files, path, new FactList()).FindForeign() is { } name)
        {
            throw new IdentityException(
                path,
                $"{path} is not empty and is not a Quorate data directory: it contains {name}. Specify a new or empty "
                + "directory.")
            {
                IsForeign = true,
            };
        }
    }

    private static void RejectLeftovers(IFileSystem files, string path)
    {
        if (Exists(files, path))
        {
            throw new IdentityException(path, $"{path} is already a data directory: open it, or use a different one.");
        }

        if (IdentityIsLost(files, path, files.List(path)) is { } lost)
        {
            throw lost;
        }
    }

    private static DamageException? IdentityIsLost(IFileSystem files, string path, IReadOnlyList<string> names)
    {
        if (names.Contains(DirectoryInventory.Unfinished))
        {
            // The creation of the directory was interrupted, so it never had an identity file.
            return null;
        }

        var folderWithData = names.FirstOrDefault(name =>
            DirectoryLife.Of(name) is { } life && name != life.Peers
            && files.List(System.IO.Path.Join(path, name)).Any(entry => !WalVolumes.IsIgnored(entry)));
        return folderWithData is null
            ? null
            : new DamageException(
                System.IO.Path.Join(path, IdentityFile.Name), 0,
                $"the file is missing, but {folderWithData} is not empty");
    }

    private static StorageException NoIdentity(IFileSystem files, string path)
    {
        var what = $"{path} is not a data directory";
        try
        {
            return IdentityIsLost(files, path, files.List(path)) is { } lost
                ? lost
                : new IdentityException(path, $"{what}: it has no file named {IdentityFile.Name}.");
        }
        catch (StorageException fault)
        {
            return new IdentityException(path, $"{what}. {fault.Message}");
        }
    }

    private void RewriteIdentity()
    {
        try
        {
            AtomicFile.Write(_files, Path, IdentityFile.Name, _content.ToBytes());
        }
        catch (DiskFullException full)
        {
            // The disk is too full to rewrite the identity file. One of its two copies is intact, which is enough to
            // continue. The next startup retries the rewrite.
            _facts.Add(new StorageFact.WriteWaits(full.Path));
        }
    }

    // Reads the file that stores the id of each peer's data directory. This member learns those ids directly from the
    // peers, before the Raft log records them. If the file is lost, it learns them again at the next contact.
    private void ReadPeers()
    {
        var name = _content.Life.Peers;
        if (!_files.FileExists(PathOf(name)))
        {
            return;
        }

        try
        {
            _peers = PeersFile.Read(PathOf(name), ReadAll(_files, PathOf(name)), Identity.Log);
        }
        catch (DamageException damage) when (!damage.MayPass)
        {
            _peersDamage = damage;
        }
    }
}
