using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Tracks which of the store's segment files are open, and which are damaged. Thread-safe. The lock is never held
/// during disk I/O, because network I/O threads must not block on it. They take it when they close the last read view
/// that uses a file.
/// </summary>
internal sealed class SegmentStore : IRecordStore
{
    // File systems differ in the errors with which they reject links, so only repeated failures count as permanent.
    private const int LinkFailuresMax = 3;

    private readonly SnapshotDirectory _directory;
    private readonly FilePool _pool;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<ulong, SegmentFile> _open = [];
    private volatile SegmentFaults[] _damaged = [];
    private long _damageChanges;
    private volatile string? _memoryDamage;
    private volatile bool _canLink;
    private int _linkFailures;
    private ulong _lastId;
    private long _closed;

    public SegmentStore(SnapshotDirectory directory)
    {
        _directory = directory;
        _pool = FilePool.For(directory.Files);
        _canLink = Files is ILinkingFileSystem { IsSupported: true };
        _lastId = ListFiles().LastOrDefault();
    }

    public IFileSystem Files => _directory.Files;

    /// <summary>Whether to try hard links to WAL files. They fail if the WAL is on another device.</summary>
    public bool CanLink => _canLink;

    /// <summary>The id of the next file to create.</summary>
    public ulong NextId => Interlocked.Read(ref _lastId) + 1;

    /// <summary>
    /// How many files have been closed so far. When it increases, another file may be ready for deletion.
    /// </summary>
    public long Closed => Interlocked.Read(ref _closed);

    /// <summary>The damaged files that are still in use, in the order in which they were found.</summary>
    public IReadOnlyList<SegmentFaults> Damaged => _damaged;

    /// <summary>Increases when damage is found, or a damaged file is closed.</summary>
    public long DamageChanges => Interlocked.Read(ref _damageChanges);

    /// <summary>
    /// Whether damaged values are treated as lost at once. Set by offline tools, which cannot fetch copies from peers.
    /// </summary>
    public bool HasNoPeers { get; set; }

    /// <summary>
    /// Whether to open a segment even if it has lost its hard-linked WAL file, or the map that locates its values in
    /// that file. Set only when salvaging a damaged data directory.
    /// </summary>
    public bool IgnoresLostLinks { get; set; }

    /// <summary>
    /// Describes a value that was corrupted in memory before it was written to disk; null if none was.
    /// </summary>
    public string? MemoryDamage => _memoryDamage;

    /// <inheritdoc/>
    public Exception ChangedInMemory(long revision) => new DamageException(
        _directory.Location, 0, _memoryDamage = $"a value of revision {revision} has changed in memory");

    /// <inheritdoc/>
    public ISegmentFile Create()
    {
        var id = Interlocked.Increment(ref _lastId);
        return Register(id, _pool.Create(PathOf(id)));
    }

    /// <inheritdoc/>
    public ISegmentFile Open(SegmentInfo segment)
    {
        var id = segment.Id;
        if (TryShare(id) is { } shared)
        {
            return shared;
        }

        var file = OpenPart(PathOf(id));
        try
        {
            // A file with the length that the checkpoint records has all its values, whatever files are next to it.
            var hasLinkFiles = HasLinkFiles(id);
            var link = hasLinkFiles && file.Length != segment.FileBytes ? OpenLink(id) : null;
            return Register(id, file, link, hasLinkFiles);
        }
        catch (StorageException)
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Hard-links a WAL file, so that a new store segment can use the values in it without copying them. Returns null
    /// if the link cannot be created.
    /// </summary>
    public SegmentLink? TryLink(ulong id, ValueLink source)
    {
        var path = SegmentLink.ValuesPathOf(PathOf(id));
        try
        {
            ((ILinkingFileSystem)Files).Link(source.Path, path);
            var link = new SegmentLink(OpenPart(path), new LinkMap(source.FileBytes));
            _linkFailures = 0;
            return link;
        }
        catch (StorageException fault)
        {
            // If the WAL file is gone, a snapshot from the leader has just replaced the log.
            if (_canLink && Files.FileExists(source.Path))
            {
                _linkFailures++;
                _canLink = _linkFailures < LinkFailuresMax;
                _directory.Report(new StorageFact.ValuesCopied(fault.Message, IsUntilRestart: !_canLink));
            }

            RemoveFailedLink(path);
            return null;
        }
    }

    /// <summary>Returns another reference to a file if it is open; otherwise returns null.</summary>
    public SegmentFile? TryShare(ulong id)
    {
        lock (_gate)
        {
            if (_open.TryGetValue(id, out var file))
            {
                file.Users++;
            }

            return file;
        }
    }

    /// <summary>
    /// Lists the ids of the segments on disk. A segment may have several files; any one is enough to list it.
    /// </summary>
    public List<ulong> ListFiles() =>
        [.. Files.List(_directory.Location).Select(SnapshotFormat.SegmentIdOf).OfType<ulong>().Distinct()];

    /// <summary>The ids of the files that nothing has open.</summary>
    public List<ulong> ListClosed()
    {
        var ids = ListFiles();
        lock (_gate)
        {
            return ids.FindAll(id => !_open.ContainsKey(id));
        }
    }

    /// <summary>Deletes a segment's files. The segment must not be open or listed in any checkpoint.</summary>
    public void Delete(ulong id)
    {
        string[] paths = [PathOf(id), SegmentLink.MapPathOf(PathOf(id)), SegmentLink.ValuesPathOf(PathOf(id))];
        Array.ForEach(Array.FindAll(paths, Files.FileExists), Files.Delete);
    }

    /// <summary>
    /// Truncates a segment file that is being deleted by the given number of bytes. Returns false, and changes nothing,
    /// if no bytes would remain. If the segment has a hard link to a WAL file, that file is left alone, because the WAL
    /// may still use it.
    /// </summary>
    public bool TryShorten(ulong id, int bytes)
    {
        if (!Files.FileExists(PathOf(id)))
        {
            return false;
        }

        using var file = Files.Open(PathOf(id), writable: true);
        var length = file.Length - bytes;
        if (length > 0)
        {
            file.SetLength(length);
        }

        return length > 0;
    }

    /// <summary>Releases one reference to a file, and returns whether it was the last.</summary>
    public bool Release(SegmentFile file)
    {
        lock (_gate)
        {
            Invariant.Holds(file.Users > 0, $"segment file {file.Id} is closed more often than it was opened");
            if (--file.Users > 0)
            {
                return false;
            }

            if (file.Faults is { } faults)
            {
                _damaged = [.. _damaged.Except([faults])];
                Interlocked.Increment(ref _damageChanges);
            }

            _open.Remove(file.Id);
            Interlocked.Increment(ref _closed);
            return true;
        }
    }

    /// <summary>Records new damage in a file, and logs the given event unless it is null.</summary>
    public void Report(SegmentFaults file, StorageFact.SegmentDamaged? fact)
    {
        if (fact is not null)
        {
            _directory.Report(fact);
        }

        lock (_gate)
        {
            if (!_damaged.Contains(file))
            {
                _damaged = [.. _damaged, file];
            }

            Interlocked.Increment(ref _damageChanges);
        }
    }

    /// <summary>Whether a linked WAL file or a value map exists under a segment's id.</summary>
    public bool HasLinkFiles(ulong id) => SegmentLink.Exists(Files, PathOf(id));

    // On NFS, link(2) can fail although it has created the link.
    private void RemoveFailedLink(string path)
    {
        try
        {
            if (Files.FileExists(path))
            {
                Files.Delete(path);
            }
        }
        catch (StorageException fault) when (fault is not DiskFullException)
        {
            // This aborts the checkpoint. The next one uses another segment id.
            throw new DamageException(path, 0, $"it cannot be deleted ({fault.Message})", fault);
        }
    }

    private SegmentLink? OpenLink(ulong id)
    {
        LinkMap? map = null;
        var values = SegmentLink.ValuesPathOf(PathOf(id));
        try
        {
            using var file = OpenPart(SegmentLink.MapPathOf(PathOf(id)));
            map = SegmentLink.ReadMap(file, id);
            return new SegmentLink(OpenPart(values), map);
        }
        catch (DamageException) when (IgnoresLostLinks)
        {
            // The WAL file that this segment links to is lost, so substitute an empty file. Keep the map of value
            // locations if it was readable, because it is also needed to find the values in the segment's own file.
            return map is null ? null : new SegmentLink(new MemoryFile(values), map);
        }
    }

    private IFile OpenPart(string path)
    {
        try
        {
            return _pool.Open(path, writable: false);
        }
        catch (StorageException fault)
        {
            throw Files.List(_directory.Location).Contains(Path.GetFileName(path))
                ? new DamageException(path, 0, $"it cannot be opened ({fault.Message})", fault)
                : new DamageException(path, 0, $"segment {Path.GetFileName(path)} is missing");
        }
    }

    private SegmentFile Register(ulong id, IFile opened, SegmentLink? link = null, bool hasLinkFiles = false)
    {
        var file = new SegmentFile(this, id, opened) { Link = link, HadLinkFiles = hasLinkFiles };
        lock (_gate)
        {
            // No other thread can have added this id: only one thread at a time opens files (see CheckpointStore).
            _open.Add(id, file);
        }

        return file;
    }

    private string PathOf(ulong id) => Path.Join(_directory.Location, SnapshotFormat.SegmentNameOf(id));
}
