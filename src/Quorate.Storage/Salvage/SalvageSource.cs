using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// One generation (a WAL and its snapshots) of a data directory to salvage. Any file may be damaged, even the identity
/// file.
/// </summary>
/// <param name="Files">Reads its files.</param>
/// <param name="Directory">The data directory.</param>
/// <param name="Generation">Provides the names of the WAL and snapshot directories.</param>
/// <param name="Identity">The cluster, member and directory ids, which are needed to verify checksums.</param>
/// <param name="LastHeld">If the member lost its log earlier, the last entry that the log may have held.</param>
internal sealed record SalvageSource(
    SalvageFiles Files, string Directory, DirectoryLife Generation, LogIdentity Identity, EntryId LastHeld)
{
    public string WalPath => Path.Join(Directory, Generation.Wal);

    public string SnapshotPath => Path.Join(Directory, Generation.Snapshots);

    /// <summary>The name that the node is started with; null if the identity file is lost.</summary>
    public string? NodeName { get; private init; }

    /// <summary>
    /// The numbers of the directory's other generations. Each is an old WAL and its snapshots, kept after damage or a
    /// recovery.
    /// </summary>
    public IReadOnlyList<int> Retained { get; private init; } = [];

    /// <summary>
    /// Finds the WAL and snapshots to salvage, without locking the directory. By default, these are the current ones. A
    /// directory may also keep older sets, from before damage or a recovery; <c>generation</c> selects a set by its
    /// number.
    /// </summary>
    /// <exception cref="StorageException">It is not a data directory that this version can read.</exception>
    public static SalvageSource Open(IFileSystem disk, string path, int? generation = null)
    {
        var files = new SalvageFiles(disk);
        var names = disk.List(path);
        var kept = new DirectoryInventory(disk, path, new FactList()).Kept();
        var current = ReadIdentity(files, Path.Join(path, IdentityFile.Name));
        if (current is { IsFormat1: true })
        {
            // Salvage cannot parse format 1, so it reads a converted copy.
            return Open(MigrateInMemory(disk, path), path);
        }

        var life = generation is { } number ? new DirectoryLife(number) : current?.Life ?? GuessLifeInUse(names, kept);
        var content = current?.Life == life ? current : ReadBackedUpIdentity();
        var identity = content?.Identity.Log ?? InferIdentity(files, Path.Join(path, life.Wal))
            ?? throw new IdentityException(path, generation is null
                ? $"{path} is not a data directory: it has no valid identity file and no WAL."
                : $"{path} has no generation {generation}.");

        // Salvage does not need the peers file. It is read only to report damage.
        if (names.Contains(life.Peers))
        {
            var peers = Path.Join(path, life.Peers);
            files.Check(() => PeersFile.Read(peers, files.ReadAll(peers), identity));
        }

        return new SalvageSource(files, path, life, identity, content?.LastHeld ?? EntryId.Zero)
        {
            // If a cluster has renamed the member, Alias is its original name.
            NodeName = content?.Identity is { Alias: { Length: > 0 } alias } ? alias : content?.Identity.Name,
            Retained = [.. kept.Where(other => other != life).Select(static other => other.Number)],
        };

        IdentityFile? ReadBackedUpIdentity() => names
            .Where(name => name == DirectoryInventory.KeptNameOf(life)
                || name == DirectoryInventory.DamagedNameOf(life))
            .Select(name => ReadIdentity(files, Path.Join(path, name)))
            .FirstOrDefault();

        // Without an identity file, assume the oldest generation that is not kept as a backup.
        static DirectoryLife GuessLifeInUse(IEnumerable<string> entries, IEnumerable<DirectoryLife> backups) => entries
            .Select(DirectoryLife.Of).OfType<DirectoryLife>().Except(backups)
            .DefaultIfEmpty(DirectoryLife.First).MinBy(static one => one.Number);
    }

    private static OverlayFileSystem MigrateInMemory(IFileSystem disk, string path)
    {
        // Opening the directory takes its lock, which the caller may already hold. Avoid that conflict by hiding the
        // lock file in an in-memory overlay of the file system.
        var unlocked = new OverlayFileSystem(disk);
        var lockPath = Path.Join(path, DirectoryInventory.LockName);
        if (unlocked.FileExists(lockPath))
        {
            unlocked.Delete(lockPath);
        }

        var migrated = new OverlayFileSystem(unlocked);
        using var directory = DataDirectory.Open(migrated, path);
        directory.Migrate(new WalOptions());
        return migrated;
    }

    private static IdentityFile? ReadIdentity(SalvageFiles files, string path)
    {
        IdentityFile? content = null;
        files.Check(() => content = IdentityFile.Read(path, files.ReadAll(path)));
        if (content?.Fault is { } fault)
        {
            files.Report(path, 0, $"one of the two copies is damaged: {fault}");
        }

        return content;
    }

    // Recovers the log's identity without the identity file, from the first readable WAL segment header.
    private static LogIdentity? InferIdentity(SalvageFiles files, string wal)
    {
        foreach (var name in files.List(wal).Where(static name => WalSegment.IdOf(name) is not null))
        {
            using var file = files.Open(Path.Join(wal, name));
            if (file is not null && SegmentHeader.TryRead(files.Read(file, 0, SegmentHeader.Bytes)) is { } header)
            {
                return header.Owner;
            }
        }

        return null;
    }
}
