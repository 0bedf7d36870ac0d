using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The snapshot files of a node; see docs/format/snapshot.md. A file is written under a temporary name, checksummed,
/// synced, renamed, and its directory synced: any file with a snapshot's name was written completely. Any thread may
/// call.
/// </summary>
/// <remarks>
/// A damaged file is not used again, and is renamed once the node is known to work without it. After a read error it
/// keeps its name, because the error may be transient and the file may be the last copy.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class SnapshotDirectory
{
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly LogIdentity _identity;
    private readonly FactList _facts = new();
    private readonly Lock _gate = new();

    // Newest first.
    private readonly List<SnapshotMetadata> _snapshots = [];
    private readonly List<(string Name, string Because, bool Stays)> _damaged = [];
    private readonly List<(LogIndex Last, ulong SegmentIdMax)> _unreadable = [];
    private readonly Queue<string> _unfinished = new();
    private long _newestBytes;
    private int _writers;

    private SnapshotDirectory(IFileSystem files, string directory, LogIdentity identity)
    {
        _files = files;
        _directory = directory;
        _identity = identity;
    }

    /// <summary>Opens the directory, makes it if there is none, and removes what a crash left unfinished.</summary>
    public static SnapshotDirectory Open(IFileSystem files, string directory, LogIdentity identity)
    {
        ArgumentNullException.ThrowIfNull(files);
        var snapshots = OpenUnchanged(files, directory, identity);
        snapshots.RemoveUnfinished();
        return snapshots;
    }

    /// <summary>Opens the snapshots, but leaves unfinished files until <see cref="RemoveUnfinished"/>.</summary>
    internal static SnapshotDirectory OpenUnchanged(IFileSystem files, string directory, LogIdentity identity)
    {
        files.CreateDirectory(directory);

        // The previous process may have been killed after renaming a snapshot but before syncing the directory. Sync it
        // now, because the log will be trimmed on the assumption that the listed snapshots are durable.
        files.SyncDirectory(directory);
        var snapshots = new SnapshotDirectory(files, directory, identity);
        foreach (var name in files.List(directory))
        {
            snapshots.RegisterFile(name);
        }

        snapshots.Sort();
        return snapshots;
    }

    /// <summary>The first I/O error from reading a snapshot file, or null if there was none.</summary>
    public DamageException? Unreadable { get; private set; }

    /// <summary>A message for each damaged snapshot file that has not been renamed to <c>*.damaged</c> yet.</summary>
    public IReadOnlyList<string> Damaged
    {
        get
        {
            lock (_gate)
            {
                return [.. _damaged.Select(file => $"skipped snapshot {PathOf(file.Name)}: {file.Because}")];
            }
        }
    }

    /// <summary>
    /// The content size of the snapshot that was last written, or loaded at startup; 0 if there is none.
    /// </summary>
    public long NewestBytes => Interlocked.Read(ref _newestBytes);

    /// <summary>The file system that holds the directory.</summary>
    internal IFileSystem Files => _files;

    /// <summary>The directory's path.</summary>
    internal string Location => _directory;

    /// <summary>
    /// The highest id of a segment file that an unreadable snapshot may list; 0 if there is none. The next startup may
    /// need such a snapshot, until another one covers its entries.
    /// </summary>
    internal ulong ReservedSegmentIdMax
    {
        get
        {
            lock (_gate)
            {
                _unreadable.RemoveAll(file => _snapshots is [var newest, ..] && newest.Last.Index >= file.Last);
                return _unreadable.Select(static file => file.SegmentIdMax).DefaultIfEmpty().Max();
            }
        }
    }

    /// <summary>The snapshots whose header and footer are good, newest first.</summary>
    public IReadOnlyList<SnapshotMetadata> List()
    {
        lock (_gate)
        {
            return [.. _snapshots];
        }
    }

    /// <summary>
    /// Starts writing the file for a local or received snapshot. If that snapshot already has a file, the new one
    /// replaces it once complete.
    /// </summary>
    /// <exception cref="DiskFullException">The disk is full; try again later.</exception>
    public SnapshotWriter Create(SnapshotMetadata metadata)
    {
        ArgumentNullException.ThrowIfNull(metadata);

        // Give each temporary file a unique number. This node may be writing a snapshot of its own while it receives
        // one with the same name from the leader.
        var number = Interlocked.Increment(ref _writers);
        var temp = PathOf($"{SnapshotFormat.NameOf(metadata.Last)}.{number}{AtomicFile.TempExtension}");
        var file = _files.Create(temp);
        try
        {
            return new SnapshotWriter(this, metadata, file, _identity);
        }
        catch (StorageException)
        {
            file.Dispose();
            Discard(temp);
            throw;
        }
    }

    /// <summary>
    /// Opens the newest intact snapshot after verifying every byte, or returns null. Damaged files stay in place until
    /// <see cref="SetDamagedAside"/>.
    /// </summary>
    /// <param name="readFirst">
    /// A callback that loads each snapshot file before its verification ends, so that startup reads the file only once.
    /// Use the loaded data only if this method then returns that snapshot.
    /// </param>
    public SnapshotReader? OpenNewest(Action<SnapshotReader>? readFirst = null)
    {
        foreach (var metadata in List())
        {
            if (TryOpenVerified(SnapshotFormat.NameOf(metadata.Last), readFirst) is { } reader)
            {
                Interlocked.Exchange(ref _newestBytes, reader.ContentLength);
                return reader;
            }

            Forget(metadata.Last);
        }

        return null;
    }

    /// <summary>Stops using a snapshot, and renames its file to <c>*.damaged</c> if its content is wrong.</summary>
    public void SetAside(EntryId last, StorageException fault)
    {
        ArgumentNullException.ThrowIfNull(fault);
        lock (_gate)
        {
            Forget(last);
            RecordFault(SnapshotFormat.NameOf(last), fault);
        }

        SetDamagedAside();
    }

    /// <summary>
    /// Renames all damaged snapshot files to <c>*.damaged</c>. Call it only once the node is known to work without
    /// them.
    /// </summary>
    public void SetDamagedAside()
    {
        lock (_gate)
        {
            var aside = new DamagedFiles(_files, _directory);
            _damaged.ForEach(file => _facts.Add(new StorageFact.DamageFound(
                file.Stays ? PathOf(file.Name) : aside.SetAside(file.Name), file.Because)));
            _damaged.Clear();
        }
    }

    /// <summary>Opens the snapshot that ends with this entry; null when there is none.</summary>
    /// <exception cref="DamageException">Its header or footer is damaged.</exception>
    public SnapshotReader? Open(EntryId last)
    {
        lock (_gate)
        {
            return _snapshots.Exists(snapshot => snapshot.Last == last) ? OpenFile(SnapshotFormat.NameOf(last)) : null;
        }
    }

    /// <summary>
    /// Of the snapshots that end at or before <paramref name="upTo"/>, deletes all but the newest
    /// <paramref name="count"/>. Snapshots beyond that index are kept: they came from the leader and are not loaded
    /// yet. If a full disk prevents a deletion, the next call retries it.
    /// </summary>
    public void Retain(int count, LogIndex upTo)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(count, 1);
        lock (_gate)
        {
            var kept = _snapshots.Count(snapshot => snapshot.Last.Index > upTo) + count;
            try
            {
                RemoveAllButNewest(kept);
            }
            catch (DiskFullException full)
            {
                _facts.Add(new StorageFact.LeftoverStays(full.Path, full.Message));
            }
        }
    }

    /// <summary>Returns the storage events since the last call.</summary>
    public IReadOnlyList<StorageFact> TakeFacts() => _facts.Take();

    /// <summary>An upper bound on the last index of a directory's snapshots. It reads only the file names.</summary>
    internal static LogIndex PeekNewest(IFileSystem files, string directory)
    {
        try
        {
            return files.List(directory).Select(static name => SnapshotFormat.LastOf(name)?.Index).Max() ?? default;
        }
        catch (StorageException)
        {
            // Opening the snapshots creates a missing directory, and reports any other error.
            return LogIndex.Zero;
        }
    }

    /// <summary>Removes the temporary files that a crash has left. Call it at startup, before any write.</summary>
    internal void RemoveUnfinished()
    {
        while (_unfinished.TryDequeue(out var path))
        {
            Discard(path);
            _facts.Add(new StorageFact.TempFileRemoved(path));
        }
    }

    /// <summary>Records a storage event, for <see cref="TakeFacts"/> to return.</summary>
    internal void Report(StorageFact fact) => _facts.Add(fact);

    /// <summary>Reads a finished temporary file back and verifies it, before it gets its final name.</summary>
    /// <exception cref="DamageException">The disk has not stored what was written.</exception>
    internal void Verify(string temp)
    {
        using var reader = OpenFile(Path.GetFileName(temp));
        reader.VerifyNext(long.MaxValue);
    }

    /// <summary>Renames a complete, synced file to its final name.</summary>
    internal void Publish(string temp, SnapshotMetadata metadata, long bytes)
    {
        lock (_gate)
        {
            _files.Rename(temp, PathOf(SnapshotFormat.NameOf(metadata.Last)));
            _files.SyncDirectory(_directory);
            _snapshots.RemoveAll(snapshot => snapshot.Last == metadata.Last);
            _snapshots.Add(metadata);
            Interlocked.Exchange(ref _newestBytes, bytes);
            Sort();
            _facts.Add(new StorageFact.SnapshotWritten(metadata.Last, bytes));
        }
    }

    /// <summary>Removes a file that will not be completed.</summary>
    internal void Discard(string temp)
    {
        try
        {
            _files.Delete(temp);
        }
        catch (StorageException)
        {
            _facts.Add(new StorageFact.TempFileLeft(temp));
        }
    }

    private void RemoveAllButNewest(int kept)
    {
        if (_snapshots.Count <= kept)
        {
            return;
        }

        while (_snapshots.Count > kept)
        {
            var oldest = _snapshots[^1].Last;
            _files.Delete(PathOf(SnapshotFormat.NameOf(oldest)));
            _snapshots.RemoveAt(_snapshots.Count - 1);
            _facts.Add(new StorageFact.SnapshotRemoved(oldest));
        }

        _files.SyncDirectory(_directory);
    }

    // Classifies a file found at startup: an unfinished write, a file that is not a snapshot, or a snapshot.
    private void RegisterFile(string name)
    {
        var path = PathOf(name);
        if (name.EndsWith(AtomicFile.TempExtension, StringComparison.Ordinal))
        {
            _unfinished.Enqueue(path);
        }
        else if (SnapshotFormat.LastOf(name) is not { } last)
        {
            var isKnown = DamagedFiles.IsDamagedName(name)
                || SnapshotFormat.SegmentIdOf(name) is not null
                || name is ScrubProgress.FileName or ErasedPurges.FileName or WalPosition.FileName
                    or DataDirectory.ConflictMarker;
            if (!isKnown)
            {
                _facts.Add(new StorageFact.UnknownFile(path));
            }
        }
        else if (TryOpen(name) is { } reader)
        {
            using (reader)
            {
                RegisterFile(name, last, reader.Metadata);
            }
        }
    }

    private void RegisterFile(string name, EntryId last, SnapshotMetadata metadata)
    {
        if (metadata.Last == last)
        {
            _snapshots.Add(metadata);
        }
        else
        {
            RecordFault(name, new DamageException(PathOf(name), 0,
            $"it ends at {metadata.Last}, which does not match its file name"));
        }
    }

    private SnapshotReader? TryOpenVerified(string name, Action<SnapshotReader>? readFirst)
    {
        if (TryOpen(name) is not { } reader)
        {
            return null;
        }

        try
        {
            readFirst?.Invoke(reader);
            reader.VerifyNext(long.MaxValue);
            return reader;
        }
        catch (DamageException fault)
        {
            reader.Dispose();
            RecordFault(name, fault);
            return null;
        }
    }

    private SnapshotReader? TryOpen(string name)
    {
        try
        {
            return OpenFile(name);
        }
        catch (DamageException fault)
        {
            RecordFault(name, fault);
            return null;
        }
        catch (IdentityException fault)
        {
            _facts.Add(new StorageFact.SnapshotSkipped(PathOf(name), fault.Message));
            return null;
        }
    }

    private SnapshotReader OpenFile(string name)
    {
        var file = _files.Open(PathOf(name), writable: false);
        try
        {
            return new SnapshotReader(file, _identity);
        }
        catch (StorageException)
        {
            file.Dispose();
            throw;
        }
    }

    // Records why the snapshot `name` is unusable. The fault may be in a segment file that the snapshot lists.
    private void RecordFault(string name, StorageException fault)
    {
        var damage = fault as DamageException;
        var file = Path.GetFileName(fault.Path);
        var what = damage?.What ?? fault.Message;
        if (SnapshotFormat.SegmentIdOf(file) is not null && !what.Contains(file, StringComparison.Ordinal))
        {
            what = $"in segment {file}, {what}";
        }

        lock (_gate)
        {
            // Only a file with proven damage is set aside. A read error may be transient.
            var isReadError = damage is { MayPass: true };
            var staysInPlace = damage is null || isReadError;
            _damaged.Add((name, what, staysInPlace));
            if (isReadError)
            {
                Unreadable ??= damage;
            }

            if (staysInPlace)
            {
                // The next startup may need this snapshot. It may list any existing segment file, so reserve them all.
                _unreadable.Add((SnapshotFormat.LastOf(name)!.Value.Index, FindSegmentIdMax()));
            }
        }
    }

    private ulong FindSegmentIdMax()
    {
        try
        {
            return _files.List(_directory).Max(SnapshotFormat.SegmentIdOf) ?? 0;
        }
        catch (StorageException)
        {
            return ulong.MaxValue;
        }
    }

    private void Forget(EntryId last)
    {
        lock (_gate)
        {
            _snapshots.RemoveAll(snapshot => snapshot.Last == last);
        }
    }

    private void Sort() => _snapshots.Sort((left, right) => right.Last.Index.CompareTo(left.Last.Index));

    private string PathOf(string name) => Path.Join(_directory, name);
}
