namespace Quorate.Storage;

/// <summary>
/// Scans a data directory and removes the leftovers of a crash or an identity change. Unknown files are reported and
/// left alone. It runs under the directory's lock, once the current identity is durable. A generation is the log,
/// snapshots and peer file that belong to one identity of the node.
/// </summary>
internal sealed class DirectoryInventory(IFileSystem files, string path, FactList facts)
{
    /// <summary>
    /// This file exists while a directory is made for the first time: its other files may be unfinished.
    /// </summary>
    public const string Unfinished = "unfinished";

    public const string LockName = "lock";

    private const string KeptPrefix = "identity-before-recovery-";
    private const string DamagedPrefix = "identity-before-damage-";

    // The server keeps the certificates of --auto-tls in this folder, as etcd does.
    private const string Certificates = "fixtures";

    private static readonly string[] OwnFiles =
        [IdentityFile.Name, RecoveryNotes.Name, ClientPortFile.Name, AddressFile.Name, Certificates, Ballast.FileName];

    /// <summary>
    /// The name under which the old identity file is kept after a quorum recovery. While that file exists, the old log
    /// and snapshots are kept too.
    /// </summary>
    public static string KeptNameOf(DirectoryLife life) => $"{KeptPrefix}{life.Number}";

    /// <summary>
    /// The name under which the old identity file is kept after its log was lost. At most one such file exists.
    /// </summary>
    public static string DamagedNameOf(DirectoryLife life) => $"{DamagedPrefix}{life.Number}";

    /// <summary>
    /// Lists the old sets of log and snapshot files that were kept after a quorum recovery or after the log was lost.
    /// </summary>
    public IReadOnlyList<DirectoryLife> Kept() =>
        [.. files.List(path).Select(KeptLifeOf).OfType<DirectoryLife>()];

    /// <summary>
    /// Returns the first unrelated file in a directory that is about to become a data directory, or null. Hidden files,
    /// <c>lost+found</c> and the leftovers of an earlier startup do not count.
    /// </summary>
    public string? FindForeign()
    {
        var names = files.List(path).Where(static name => !WalVolumes.IsIgnored(name)).ToArray();
        return Array.Exists(names, static name => name == Unfinished || DirectoryLife.Of(name) is not null)
            ? null
            : Array.Find(names, name => !IsKnown(name) && !IsTemporary(name));
    }

    /// <summary>Reports unknown files.</summary>
    public void ReportUnknown()
    {
        foreach (var name in files.List(path).Where(name => !IsKnown(name)))
        {
            facts.Add(new StorageFact.UnknownFile(PathOf(name)));
        }
    }

    /// <summary>
    /// Removes temporary files and the files of the node's other identities, except those that <c>Kept</c> lists. A
    /// file that cannot be removed is reported as a <c>LeftoverStays</c> event, and the next call tries again.
    /// </summary>
    public void Clean(DirectoryLife current)
    {
        var names = files.List(path);
        var kept = names.Select(KeptLifeOf).OfType<DirectoryLife>().ToList();
        foreach (var name in names.Where(name => IsLeftover(name, current, kept)))
        {
            try
            {
                Remove(name);
            }
            catch (StorageException fault)
            {
                facts.Add(new StorageFact.LeftoverStays(PathOf(name), fault.Message));
            }
        }
    }

    /// <summary>
    /// Removes the log, snapshots and peer file that belong to <c>life</c>, so that they can be created empty.
    /// </summary>
    public void Remove(DirectoryLife life)
    {
        foreach (var name in files.List(path).Where(name => DirectoryLife.Of(name) == life))
        {
            Remove(name);
        }
    }

    /// <summary>
    /// Removes <c>recovered.json</c> and the saved copies of earlier identity files. Without those copies, the next
    /// <c>Clean</c> removes the logs and snapshots of the earlier identities.
    /// </summary>
    public void ForgetRecoveries()
    {
        foreach (var name in files.List(path).Where(name => name == RecoveryNotes.Name || KeptLifeOf(name) is not null))
        {
            Remove(name);
        }

        files.SyncDirectory(path);
    }

    /// <summary>
    /// Deletes the identity file that was kept when a log was lost, so that the next <see cref="Clean"/> removes the
    /// other files of that identity.
    /// </summary>
    public void ForgetDamaged()
    {
        foreach (var name in files.List(path).Where(name => name.StartsWith(DamagedPrefix, StringComparison.Ordinal)))
        {
            Remove(name);
        }
    }

    /// <summary>
    /// Removes the old files that were set aside when the node lost its log. Returns whether it removed any.
    /// </summary>
    public bool RemoveDamaged(DirectoryLife current)
    {
        try
        {
            var kept = Kept();
            ForgetDamaged();
            var damaged = kept.Except([current, .. Kept()]).ToList();
            damaged.ForEach(Remove);
            return damaged.Count > 0;
        }
        catch (StorageException fault)
        {
            facts.Add(new StorageFact.LeftoverStays(fault.Path, fault.Message));
            return false;
        }
    }

    /// <summary>Removes the peer addresses that were recorded under the previous identity.</summary>
    public void ForgetAddresses()
    {
        if (files.FileExists(PathOf(AddressFile.Name)))
        {
            Remove(AddressFile.Name);
        }
    }

    /// <summary>
    /// Marks the directory as being created. Until <see cref="MarkComplete"/>, startup ignores and removes its
    /// contents.
    /// </summary>
    public void Begin()
    {
        var mark = PathOf(Unfinished);
        if (!files.FileExists(mark))
        {
            files.Create(mark).Dispose();
        }

        files.SyncDirectory(path);
    }

    /// <summary>
    /// Marks the directory as complete. Its identity file and all files that it refers to are durable by now.
    /// </summary>
    public void MarkComplete()
    {
        var mark = PathOf(Unfinished);
        if (files.FileExists(mark))
        {
            files.Delete(mark);
            files.SyncDirectory(path);
        }
    }

    // Returns the generation of a backed-up identity file, or null for any other name. Formatting the number again
    // rejects other spellings of it, such as leading zeros.
    private static DirectoryLife? KeptLifeOf(string name)
    {
        foreach (var prefix in new[] { KeptPrefix, DamagedPrefix })
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal)
                && DirectoryLife.TryReadNumber(name.AsSpan(prefix.Length), out var number)
                && $"{prefix}{number}" == name)
            {
                return new DirectoryLife(number);
            }
        }

        return null;
    }

    private static bool IsKnown(string name) =>
        name == LockName || OwnFiles.Contains(name) || DirectoryLife.Of(name) is not null
        || KeptLifeOf(name) is not null || DamagedFiles.IsDamagedName(name);

    private static bool IsTemporary(string name)
    {
        if (!name.EndsWith(AtomicFile.TempExtension, StringComparison.Ordinal))
        {
            return false;
        }

        var target = name[..^AtomicFile.TempExtension.Length];
        return target != LockName && IsKnown(target);
    }

    private static bool IsLeftover(string name, DirectoryLife current, List<DirectoryLife> kept)
    {
        if (IsTemporary(name))
        {
            return true;
        }

        // A cluster recovery backs up the identity file and then replaces it. If the backup is of the identity that is
        // still in use, the recovery was interrupted or undone, and the backup can be removed.
        if (KeptLifeOf(name) is { } keptLife)
        {
            return keptLife == current;
        }

        // Other files are leftovers if their generation is neither in use nor kept.
        return DirectoryLife.Of(name) is { } life && life != current && !kept.Contains(life);
    }

    private void Remove(string name)
    {
        using var volumes = new WalVolumes(files, path);
        var wasOnWalVolume = volumes.TryRemove(name);
        if (wasOnWalVolume)
        {
            return;
        }

        var target = PathOf(name);
        if (files.FileExists(target))
        {
            files.Delete(target);
        }
        else
        {
            foreach (var file in files.List(target))
            {
                files.Delete(Path.Join(target, file));
            }

            files.DeleteDirectory(target);
        }

        facts.Add(new StorageFact.LeftoverRemoved(target));
    }

    private string PathOf(string name) => Path.Join(path, name);
}
