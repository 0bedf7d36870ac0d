namespace Quorate.Storage;

/// <summary>
/// Keeps the WAL on its own disk. A volume is a WAL folder that is a symbolic link or a mount point. Later generations
/// are nested in it, each behind a relative link such as <c>wal-2 -> wal/wal-2</c>; see docs/format/directory.md.
/// </summary>
/// <remarks>
/// Invariants: a volume is never removed, and only WAL files are deleted from it. A nested folder is created after its
/// link and removed before it, so one without a link belongs to another data directory.
/// </remarks>
internal sealed class WalVolumes(IFileSystem files, string path) : IDisposable
{
    public const string AdviceIfLost =
        "If that WAL is lost, replace this member, or save its last checkpoint with `quorate db salvage DIR FILE "
        + "--keep-uncertain`.";

    private const string LockName = ".lock";

    private readonly IVolumeFileSystem? _disk = files as IVolumeFileSystem;
    private readonly List<(string Volume, IDisposable Lock)> _locks = [];

    /// <summary>Whether an entry does not count as content: a hidden file, or <c>lost+found</c>.</summary>
    public static bool IsIgnored(string name) => name is ['.', ..] or "lost+found";

    /// <summary>Whether an entry of the data directory is a volume. A copy of one is a plain folder.</summary>
    public bool IsVolume(string name) =>
        _disk is not null && IsWal(name) && FindHostVolume(name) is null && (IsRedirected(name) || HoldsLaterWal(name));

    /// <summary>The volume that holds a generation's WAL, or null.</summary>
    public string? Of(DirectoryLife life) => IsVolume(life.Wal) ? life.Wal : FindHostVolume(life.Wal);

    /// <summary>Whether a generation's WAL is in the given folder.</summary>
    public bool IsIn(DirectoryLife life, string folder)
    {
        var name = Of(life) ?? life.Wal;
        return Normalize(folder) == Normalize(PathOf(name)) || Normalize(folder) == TargetOf(name);
    }

    /// <summary>Checks that a new data directory can use its links, and the requested WAL folder.</summary>
    public void CheckNew(string? folder)
    {
        var first = DirectoryLife.First;
        if (IsRedirected(first.Snapshots))
        {
            throw new IdentityException(
                path,
                $"{PathOf(first.Snapshots)} is a link or a mount point, which is supported only for the WAL. Put the "
                + "whole data directory on that disk.");
        }

        if (IsVolume(first.Wal))
        {
            // The WAL folder is already a link or a mount point.
            RequireMounted(first.Wal);
            Lock(first.Wal, PathOf(first.Wal));
        }
        else if (NeedsLink(folder))
        {
            RequireEmpty(folder!);
        }
    }

    /// <summary>Prepares an empty WAL folder for a new data directory, in the requested folder if any.</summary>
    public void PrepareFirst(string? folder)
    {
        var name = DirectoryLife.First.Wal;
        if (!IsVolume(name) && NeedsLink(folder))
        {
            // Lock before linking, so that of two new members with the same folder, only one keeps a link to it.
            files.CreateDirectory(folder!);
            Lock(name, folder!);
            RequireEmpty(folder!);
            Link(name, Normalize(folder!));
        }
        else if (IsVolume(name))
        {
            // An interrupted creation leaves at most one segment. Anything more was written by another member since.
            var names = List(PathOf(name));
            if (names.Any(IsWal) || names.Count(static entry => WalSegment.IdOf(entry) is not null) > 1)
            {
                RequireEmpty(PathOf(name));
            }

            DeleteLog(PathOf(name));
        }
    }

    /// <summary>Places the next generation's WAL on the current one's volume, or on an empty one.</summary>
    public void PrepareNext(DirectoryLife current, DirectoryLife next)
    {
        var first = DirectoryLife.First.Wal;
        if ((Of(current) ?? (IsVolume(first) && List(PathOf(first)).All(IsIgnored) ? first : null)) is not { } volume)
        {
            return;
        }

        var target = Path.Join(volume, next.Wal);
        RequireMounted(volume);
        Lock(volume, PathOf(volume));
        RequireEmpty(PathOf(target));
        Link(next.Wal, target);
        files.CreateDirectory(PathOf(target));
    }

    /// <summary>Rejects a volume that lacks the generation's WAL, which usually means that it is not mounted.</summary>
    public void RequireLog(DirectoryLife life)
    {
        if (Of(life) is { } volume && !List(PathOf(life.Wal)).Any(IsLogFile))
        {
            throw Missing(volume);
        }
    }

    /// <summary>
    /// Locks the volumes in use, and checks that they hold no other member's log. A copy of the data directory has its
    /// own lock file, but links to the same volumes.
    /// </summary>
    public void Claim(DirectoryLife life, LogIdentity identity)
    {
        if (_disk is null)
        {
            // This file system has no links or mount points.
            return;
        }

        if (Of(life) is { } current)
        {
            RequireMounted(current);
            Lock(current, PathOf(current));
            if (!HoldsLogOf(PathOf(life.Wal), identity))
            {
                throw new IdentityException(
                    path,
                    $"{Describe(current)} holds the WAL of another data directory. Mount or link the volume that "
                    + $"belongs to {path}.");
            }
        }

        // Also lock every volume with a nested generation, because TryRemove may delete old WAL files there.
        var hostVolumes = files.List(path).Where(name => HoldsLaterWal(name) && _disk.DirectoryExists(PathOf(name)));
        foreach (var volume in hostVolumes)
        {
            Lock(volume, PathOf(volume));
        }

        bool HoldsLogOf(string folder, LogIdentity owner)
        {
            var owners = ReadOwners(folder).ToList();
            if (owners.Count > 0)
            {
                return owners.Contains(owner);
            }

            // No segment header names an owner. Opening the log reports an unreadable or missing one later, so reject
            // only a volume that has other content in its place.
            return List(folder).Any(IsLogFile)
                || List(PathOf(current)).All(name => IsIgnored(name) || name == life.Wal);
        }
    }

    /// <summary>
    /// Deletes the WAL of an old generation from a volume in use. Returns true if the entry is a volume or a link into
    /// one, even if nothing was deleted: the caller must not remove it as a plain folder.
    /// </summary>
    public bool TryRemove(string name)
    {
        if (FindHostVolume(name) is { } volume)
        {
            var folder = PathOf(Path.Join(volume, name));
            if (_disk!.DirectoryExists(folder))
            {
                DeleteLog(folder);
                files.DeleteDirectory(folder);
                files.SyncDirectory(PathOf(volume));
            }

            _disk.DeleteSymbolicLink(PathOf(name));
            return true;
        }

        // A volume with no later generation in it is no longer in use here, and may have been given to another member.
        if (HoldsLaterWal(name))
        {
            DeleteLog(PathOf(name));
        }

        return IsVolume(name);
    }

    /// <summary>Releases the locks.</summary>
    public void Dispose() => _locks.ForEach(held => held.Lock.Dispose());

    private static bool IsWal(string name) => DirectoryLife.Of(name)?.Wal == name;

    private static bool IsLogFile(string name) => WalSegment.IdOf(name) is not null || name == StateSlots.Name
        || DamagedFiles.IsDamagedName(name) || name.EndsWith(AtomicFile.TempExtension, StringComparison.Ordinal);

    private static string Normalize(string folder) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(folder));

    // A folder inside the data directory is on the same disk anyway, and a link to it would break when that is moved.
    private bool NeedsLink(string? folder) => _disk is not null && folder is not null
        && !(Normalize(folder) + Path.DirectorySeparatorChar)
            .StartsWith(Normalize(path) + Path.DirectorySeparatorChar, StringComparison.Ordinal);

    private bool IsRedirected(string name) => TargetOf(name) is not null || _disk?.IsMountPoint(PathOf(name)) == true;

    private bool HoldsLaterWal(string name) =>
        _disk is not null && IsWal(name) && files.List(path).Any(other => FindHostVolume(other) == name);

    // If a WAL folder is a link into another generation's volume, as in wal-2 -> wal/wal-2, returns that volume.
    private string? FindHostVolume(string name)
    {
        if (!IsWal(name))
        {
            return null;
        }

        var target = _disk?.ReadSymbolicLink(PathOf(name));
        if (target is null || Path.GetFileName(target) != name)
        {
            return null;
        }

        return Path.GetDirectoryName(target) is { } parent && IsWal(parent) ? parent : null;
    }

    private string? TargetOf(string name) =>
        _disk?.ReadSymbolicLink(PathOf(name)) is { } target ? Normalize(Path.Combine(path, target)) : null;

    private IReadOnlyList<string> List(string folder) => _disk!.DirectoryExists(folder) ? files.List(folder) : [];

    private IEnumerable<LogIdentity> ReadOwners(string folder)
    {
        var reader = new SalvageFiles(files);
        foreach (var name in List(folder).Where(static name => WalSegment.IdOf(name) is not null))
        {
            using var file = reader.Open(Path.Join(folder, name));
            if (file is not null && SegmentHeader.TryRead(reader.Read(file, 0, SegmentHeader.Bytes)) is { } header)
            {
                yield return header.Owner;
            }
        }
    }

    private void DeleteLog(string folder)
    {
        foreach (var name in List(folder).Where(IsLogFile))
        {
            files.Delete(Path.Join(folder, name));
        }
    }

    private void Link(string name, string target)
    {
        _disk!.CreateSymbolicLink(PathOf(name), target);
        files.SyncDirectory(path);
    }

    private void Lock(string volume, string folder)
    {
        if (!_locks.Exists(held => held.Volume == volume))
        {
            _locks.Add((volume, files.TryLock(Path.Join(folder, LockName)) ?? throw new IdentityException(
                folder, $"The WAL directory {folder} is in use by another process. Each member needs its own.")));
        }
    }

    private void RequireMounted(string volume)
    {
        if (!_disk!.DirectoryExists(PathOf(volume)))
        {
            throw Missing(volume);
        }
    }

    private void RequireEmpty(string folder)
    {
        if (List(folder).FirstOrDefault(name => !IsIgnored(name)) is { } found)
        {
            throw new IdentityException(
                folder,
                $"Cannot create a WAL in {folder}: it contains {found}, which may belong to another data directory. "
                + $"Check that {path} is the right data directory and is mounted, or use an empty WAL directory.");
        }
    }

    private StorageException Missing(string volume) => new(
        PathOf(volume),
        $"The WAL is missing from {Describe(volume)}. Mount its volume or correct the link, and try again. "
        + AdviceIfLost,
        inner: null);

    private string Describe(string volume) =>
        TargetOf(volume) is { } target ? $"{PathOf(volume)} (a link to {target})" : PathOf(volume);

    private string PathOf(string name) => Path.Join(path, name);
}
