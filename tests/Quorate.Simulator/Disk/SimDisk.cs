namespace Quorate.Simulator;

/// <summary>
/// A simulated disk. Directory entries and files each have a cached state, and a durable state that survives a power
/// failure. The disk outlives the processes that use it.
/// </summary>
/// <remarks>
/// <see cref="SyncDirectory"/> makes directory operations durable. A power failure keeps a prefix of the unsynced ones,
/// or none if <c>strict</c> is true.
/// </remarks>
internal sealed class SimDisk(SimRandom random, bool strict, FaultTable table)
{
    private readonly List<NameChange> _unsynced = [];
    private readonly Dictionary<string, FileLock> _locks = new(StringComparer.Ordinal);
    private SortedDictionary<string, SimInode?> _names = new(StringComparer.Ordinal) { ["/"] = null };
    private readonly SortedDictionary<string, SimInode?> _durableNames = new(StringComparer.Ordinal) { ["/"] = null };

    /// <summary>The total size of the files on this disk.</summary>
    public long UsedBytes => _names.Values.Distinct().Sum(static inode => (long)(inode?.Length ?? 0));

    public bool Exists(string path) => _names.ContainsKey(path);

    /// <summary>The file of this name, or null.</summary>
    public SimInode? Find(string path) => _names.GetValueOrDefault(path);

    public SimDisk Copy()
    {
        var copy = new SimDisk(random.Fork("copy"), strict, table);
        foreach (var (name, inode) in _names)
        {
            copy._names[name] = copy._durableNames[name] = inode?.Copy();
        }

        return copy;
    }

    /// <summary>Adds copies of the files and directories that only the other disk has.</summary>
    public void AddMissing(SimDisk other)
    {
        foreach (var (name, inode) in other._names.Where(file => !Exists(file.Key)))
        {
            _names[name] = _durableNames[name] = inode?.Copy();
        }
    }

    /// <summary>The names directly below a directory, in ordinal order, without their path.</summary>
    public List<string> List(string directory)
    {
        var prefix = directory + "/";
        var found = new List<string>();
        foreach (var name in _names.Keys)
        {
            if (name.StartsWith(prefix, StringComparison.Ordinal) && name.IndexOf('/', prefix.Length) < 0)
            {
                found.Add(name[prefix.Length..]);
            }
        }

        return found;
    }

    public void CreateDirectory(string path)
    {
        if (!_names.ContainsKey(path))
        {
            Change(new NameChange(path, null, IsDelete: false, From: null));
        }
    }

    /// <summary>Creates an empty file, replacing any at that path.</summary>
    public SimInode CreateFile(string path)
    {
        var inode = new SimInode();
        Link(inode, path);
        return inode;
    }

    public void Link(SimInode inode, string path) => Change(new NameChange(path, inode, IsDelete: false, From: null));

    /// <summary>
    /// The path of this file in the WAL, or null. A store segment may have a hard link to the same file.
    /// </summary>
    public string? FindInWal(SimInode inode) =>
        _names.FirstOrDefault(file => file.Value == inode && !IsInStore(file.Key)).Key;

    public void Rename(string source, string target) =>
        Change(new NameChange(target, _names[source], IsDelete: false, From: source));

    public void Delete(string path) => Change(new NameChange(path, null, IsDelete: true, From: null));

    /// <summary>Makes the directory's entries durable.</summary>
    public void SyncDirectory(string directory)
    {
        if (strict)
        {
            SettleOnly(directory);
            return;
        }

        var last = _unsynced.FindLastIndex(change => Parent(change.Path) == directory);
        for (var i = 0; i <= last; i++)
        {
            Apply(_durableNames, _unsynced[i]);
        }

        _unsynced.RemoveRange(0, last + 1);
    }

    /// <summary>Simulates a power failure: unsynced writes and directory entries are kept, dropped or torn.</summary>
    public void LosePower()
    {
        var kept = strict ? 0 : random.Below(_unsynced.Count + 1);
        if (kept < _unsynced.Count)
        {
            table.Count(FaultKind.NamesLostAtCrash);
        }

        for (var i = 0; i < kept; i++)
        {
            Apply(_durableNames, _unsynced[i]);
        }

        _unsynced.Clear();
        DropOrphans();
        _names = new SortedDictionary<string, SimInode?>(_durableNames, StringComparer.Ordinal);
        var seen = new HashSet<SimInode>(ReferenceEqualityComparer.Instance);
        foreach (var (name, inode) in _names)
        {
            if (inode is not null && seen.Add(inode))
            {
                if (inode.HasUnsynced)
                {
                    table.Count(IsSegment(name) ? FaultKind.SegmentWriteTorn : FaultKind.WriteKeptOrTornAtCrash);
                }

                inode.LosePower(random);
            }
        }
    }

    /// <summary>The files under the given path that have unsynced writes.</summary>
    public IEnumerable<string> UnsyncedFiles(string below)
    {
        foreach (var (name, inode) in _names)
        {
            if (inode is { HasUnsynced: true } && name.StartsWith(below, StringComparison.Ordinal))
            {
                yield return name;
            }
        }
    }

    /// <summary>Locks a file for a process; a lock ends with its process.</summary>
    public IDisposable? TryLock(string path, SimProcess process)
    {
        if (_locks.TryGetValue(path, out var holder) && holder.Owner.IsAlive && !holder.IsReleased)
        {
            return null;
        }

        return _locks[path] = new FileLock(process);
    }

    /// <summary>
    /// The paths of the files that have bit rot. For a damaged <c>.val</c> or <c>.map</c> file, the result also
    /// includes the <c>.seg</c> file of the same store segment.
    /// </summary>
    public IEnumerable<string> RottedFiles() => _names.Where(static file => file.Value is { IsRotted: true })
        .SelectMany(static file => Path.GetExtension(file.Key) is ".val" or ".map"
            ? new[] { file.Key, Path.ChangeExtension(file.Key, ".seg") }
            : [file.Key]);

    internal static bool IsSegment(string path) => path.EndsWith(".seg", StringComparison.Ordinal);

    internal static bool IsInStore(string path) => path.Contains("/snapshots", StringComparison.Ordinal);

    internal static string Parent(string path)
    {
        var slash = path.LastIndexOf('/');
        return slash <= 0 ? "/" : path[..slash];
    }

    private void Change(NameChange change)
    {
        Apply(_names, change);
        _unsynced.Add(change);
    }

    private void SettleOnly(string directory)
    {
        for (var i = 0; i < _unsynced.Count;)
        {
            if (Parent(_unsynced[i].Path) == directory)
            {
                Apply(_durableNames, _unsynced[i]);
                _unsynced.RemoveAt(i);
            }
            else
            {
                i++;
            }
        }
    }

    // Removes the files whose parent directory was lost.
    private void DropOrphans()
    {
        foreach (var path in _durableNames.Keys.ToArray())
        {
            if (path != "/" && !_durableNames.ContainsKey(Parent(path)))
            {
                _durableNames.Remove(path);
            }
        }
    }

    private static void Apply(SortedDictionary<string, SimInode?> names, NameChange change)
    {
        if (change.From is not null)
        {
            names.Remove(change.From);
        }

        if (change.IsDelete)
        {
            names.Remove(change.Path);
        }
        else
        {
            names[change.Path] = change.Inode;
        }
    }

    private sealed class FileLock(SimProcess owner) : IDisposable
    {
        public SimProcess Owner => owner;

        public bool IsReleased { get; private set; }

        public void Dispose() => IsReleased = true;
    }

    private readonly record struct NameChange(string Path, SimInode? Inode, bool IsDelete, string? From);
}
