using Quorate.Raft;

namespace Quorate.Storage;

/// <summary>
/// The directory of one member: identity, lock, log and snapshots; see docs/format/directory.md. Mode 0700, locked
/// against a second process while it is open.
/// </summary>
/// <remarks>
/// Invariants: the <c>identity</c> file is replaced atomically and written last, so the files that it names exist and
/// are durable. That one replacement creates the directory or changes its identity. Files of any other identity are
/// ignored.
/// </remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed partial class DataDirectory : IDisposable
{
    /// <summary>An empty file that exists while another cluster dials this new node as its member.</summary>
    internal const string ConflictMarker = "identity-conflict";

    private readonly IFileSystem _files;
    private readonly IDisposable _lock;
    private readonly WalVolumes _volumes;
    private readonly FactList _facts = new();
    private readonly Lock _gate = new();
    private readonly Lock _migrationGate = new();
    private StorageException? _migrationFault;
    private IdentityFile _content;
    private List<PeerNote> _peers = [];

    private DataDirectory(IFileSystem files, string path, IdentityFile content, IDisposable directoryLock)
    {
        _files = files;
        _content = content;
        _lock = directoryLock;
        _volumes = new WalVolumes(files, path);
        Path = path;
    }

    /// <summary>The directory's path.</summary>
    public string Path { get; }

    /// <summary>The cluster and member that the directory belongs to.</summary>
    public DirectoryIdentity Identity => _content.Identity;

    /// <summary>
    /// If this member has lost its log, the last entry that the log may have held; see docs/raft/lost-log.md.
    /// </summary>
    public EntryId LastHeld => _content.LastHeld;

    /// <summary>The path of the WAL folder.</summary>
    public string WalPath => PathOf(_content.Life.Wal);

    /// <summary>The path of the snapshot folder.</summary>
    public string SnapshotPath => PathOf(_content.Life.Snapshots);

    /// <summary>
    /// Reads from disk the record of the disaster recovery that created this cluster; null if there was none.
    /// </summary>
    public RecoveryNote? Recovery => ReadRecoveries().LastOrDefault(note => note.Cluster == Identity.Cluster);

    /// <summary>The peer addresses that an operator has recorded; see <see cref="AddressFile"/>.</summary>
    public IReadOnlyList<MemberAddress> Addresses
    {
        get
        {
            try
            {
                return AddressFile.Read(_files, Path);
            }
            catch (Exception fault) when (fault is FormatException or StorageException)
            {
                _facts.Add(new StorageFact.AddressesUnreadable(PathOf(AddressFile.Name), fault.Message));
                return [];
            }
        }
    }

    /// <summary>The recorded directory ids of the peers, sorted by member id.</summary>
    public IReadOnlyList<PeerNote> Peers
    {
        get
        {
            lock (_gate)
            {
                return _peers;
            }
        }
    }

    /// <summary>Whether the log and snapshots are still in directory format 1; see <see cref="Migrate"/>.</summary>
    internal bool NeedsMigration => _content.IsFormat1;

    /// <summary>The directory format that the identity file declares.</summary>
    internal uint Format => _content.Format;

    /// <summary>Whether the WAL is known to be on another file system than the snapshots.</summary>
    internal bool HasWalDisk => _files is RealFileSystem && MountPoints.AreSeparate(WalPath, Path);

    /// <summary>
    /// The name of the file to which a cluster recovery copies the current identity before replacing it.
    /// </summary>
    internal string KeptIdentityName => DirectoryInventory.KeptNameOf(_content.Life);

    private DirectoryInventory Inventory => new(_files, Path, _facts);

    /// <summary>
    /// Atomically gives the directory a new identity, log and snapshots. The old files are deleted, except when a
    /// cluster recovery keeps them. The caller must have stopped using the old log.
    /// </summary>
    /// <exception cref="StorageException">
    /// The change failed. When reopened, the directory has either its old or its new state, intact.
    /// </exception>
    public void Begin(DirectoryIdentity identity, DirectoryStart start)
    {
        ArgumentNullException.ThrowIfNull(identity);
        ArgumentNullException.ThrowIfNull(start);
        BeginLife(new IdentityFile(identity, NextLife()), start, []);
        Inventory.ForgetAddresses();
    }

    /// <summary>Joins a cluster under a new id and name, with an empty log; see <see cref="Begin"/>.</summary>
    public void TakeOver(UInt128 cluster, NodeId member, string name, WalOptions log) =>
        Begin(Identity.TakenOver(cluster, member, name), new DirectoryStart { Log = log });

    /// <summary>
    /// Resets the directory so that it keeps its member name but belongs to no cluster; see <see cref="Begin"/>. Also
    /// removes the old logs and snapshots that earlier cluster recoveries have kept.
    /// </summary>
    public void Reset(IRandomSource random, WalOptions log)
    {
        Begin(Identity.Reset(random), new DirectoryStart { Log = log });
        var inventory = Inventory;
        inventory.ForgetRecoveries();
        inventory.Clean(_content.Life);
    }

    /// <summary>
    /// Opens the log, first migrating a directory of format 1. Every directory is created with one frame in its log, so
    /// a log without frames is treated as lost, not as empty.
    /// </summary>
    /// <exception cref="DamageException">The log is damaged or gone.</exception>
    public Wal OpenLog(WalOptions options)
    {
        Migrate(options);
        using var recovery = ReadLog();
        return OpenLog(options, recovery);
    }

    /// <summary>Opens the snapshots, first migrating a directory of format 1.</summary>
    public SnapshotDirectory OpenSnapshots()
    {
        Migrate(new WalOptions());
        return SnapshotDirectory.Open(_files, SnapshotPath, Identity.Log);
    }

    /// <summary>The total size of the WAL and snapshot files, including preallocated segments.</summary>
    public long MeasureBytes() => new[] { WalPath, SnapshotPath }.Sum(MeasureBytes);

    /// <summary>Returns the storage events since the last call.</summary>
    public IReadOnlyList<StorageFact> TakeFacts() => _facts.Take();

    /// <summary>Persists the id of a peer's data directory, replacing any earlier id for that peer.</summary>
    public void NotePeer(PeerNote note)
    {
        lock (_gate)
        {
            if (_peers.Contains(note))
            {
                return;
            }

            var peers = _peers.Where(peer => peer.Member != note.Member).Append(note).ToList();
            peers.Sort((left, right) => left.Member.CompareTo(right.Member));
            AtomicFile.Write(_files, Path, _content.Life.Peers, PeersFile.ToBytes(peers, Identity.Log));
            _peers = peers;
        }
    }

    /// <summary>Releases the locks.</summary>
    public void Dispose()
    {
        _volumes.Dispose();
        _lock.Dispose();
    }

    internal static DamageException LogIsGone(string walPath) => new(
        walPath, 0, "the WAL is missing, although this member has run before; if it has its own disk, mount that");

    /// <summary>Reads and validates the log, without changing a file.</summary>
    internal WalRecovery ReadLog() => ReadLog(_files);

    /// <summary>Opens the result of <see cref="ReadLog()"/> for writing.</summary>
    internal Wal OpenLog(WalOptions options, WalRecovery recovery)
    {
        var wal = Wal.Open(options, _files, WalPath, Identity.Log, recovery);
        wal.BeforeFirstFrame = _damaged is null ? null : SetDamagedAside;
        return wal;
    }

    /// <inheritdoc cref="SnapshotDirectory.OpenUnchanged"/>
    internal SnapshotDirectory OpenSnapshotsUnchanged() =>
        SnapshotDirectory.OpenUnchanged(_files, SnapshotPath, Identity.Log);

    internal bool HasConflictMarker() => _files.FileExists(System.IO.Path.Join(SnapshotPath, ConflictMarker));

    internal void SetConflictMarker(bool exists)
    {
        if (exists)
        {
            AtomicFile.Write(_files, SnapshotPath, ConflictMarker, []);
        }
        else if (HasConflictMarker())
        {
            _files.Delete(System.IO.Path.Join(SnapshotPath, ConflictMarker));
            _files.SyncDirectory(SnapshotPath);
        }
    }

    /// <inheritdoc cref="WalPosition.Save"/>
    internal void SaveWalPosition(ulong frame) => PositionOn(_files).Save(frame);

    /// <summary>
    /// Returns a path that the member depends on and that was deleted or replaced, or null. Other errors prove nothing.
    /// </summary>
    internal string? FindUnlinked(Wal wal)
    {
        if (_files is not RealFileSystem)
        {
            return null;
        }

        if (OpenPaths.IsMissing(Path) || _lock is FileLock { IsReplaced: true })
        {
            return Path;
        }

        var missing = Array.Find([PathOf(IdentityFile.Name), SnapshotPath, WalPath], OpenPaths.IsMissing);
        return missing ?? wal.FindUnlinked();
    }

    /// <summary>Whether the WAL is in the given folder, or in a generation nested in it.</summary>
    internal bool HasWalIn(string folder) => _volumes.IsIn(_content.Life, folder);

    /// <summary>Fails if the WAL is on a volume that is missing or empty.</summary>
    internal void RequireWalVolume() => _volumes.RequireLog(_content.Life);

    /// <summary>Durably changes the member's name. Its ids and files stay the same.</summary>
    internal void Rename(string name)
    {
        PrepareToWrite();
        CommitLife(_content with { Identity = Identity with { Name = name } }, _peers);
    }

    /// <summary>Lists the snapshots, newest first, without changing a file.</summary>
    internal IReadOnlyList<SnapshotMetadata> ListSnapshots() =>
        SnapshotDirectory.Open(new OverlayFileSystem(_files), SnapshotPath, Identity.Log).List();

    /// <summary>Reads the log and lists the snapshots of a directory of any format, without changing a file.</summary>
    /// <exception cref="DamageException">The log is damaged or gone.</exception>
    internal (WalRecovered Log, IReadOnlyList<StorageFact> Facts, SnapshotDirectory Snapshots) Inspect()
    {
        var overlay = new OverlayFileSystem(_files);
        var snapshots = SnapshotDirectory.Open(overlay, SnapshotPath, Identity.Log);
        if (NeedsMigration)
        {
            RequireSegments();
            using var old = Format1Log.Open(overlay, WalPath, Identity.Log);
            return (old.Recovered, old.Facts, snapshots);
        }

        using var recovery = ReadLog(overlay);
        using var wal = Wal.Open(new WalOptions(), overlay, WalPath, Identity.Log, recovery);
        return (wal.OpenGroup(GroupId.First).Recovered, wal.RecoveryFacts, snapshots);
    }

    /// <summary>
    /// Converts a format 1 directory to the current format, keeping its identity. Does nothing for other formats. The
    /// change is atomic, like <see cref="Begin"/>: a crash or failure leaves either the old or the new directory.
    /// </summary>
    /// <exception cref="StorageException">It is damaged, or the new files cannot be written.</exception>
    internal void Migrate(WalOptions options)
    {
        lock (_migrationGate)
        {
            // Never retry a failed migration. Until the directory is reopened, it is unknown whether the old or the new
            // identity file is on disk, so a retry could remove files that the identity refers to.
            if (_migrationFault is not null)
            {
                throw _migrationFault;
            }

            try
            {
                if (NeedsMigration)
                {
                    MigrateFormat1(options);
                }
            }
            catch (StorageException fault)
            {
                _migrationFault = fault is DiskFullException ? NoSpaceToMigrate(fault, options) : fault;
                throw _migrationFault;
            }
        }
    }

    private void MigrateFormat1(WalOptions options)
    {
        RequireSegments();
        var content = new IdentityFile(Identity, NextLife());
        using (var migration = new Format1Migration(_files, this))
        {
            try
            {
                PrepareLife(content, migration.Plan(options), _peers);
            }
            catch (StorageException)
            {
                // Delete the partly migrated files, so that the previous Quorate release has the disk space to run
                // again.
                Inventory.Clean(_content.Life);
                throw;
            }

            foreach (var fact in migration.Facts)
            {
                _facts.Add(fact);
            }
        }

        CommitLife(content, _peers);
    }

    private StorageException NoSpaceToMigrate(StorageException full, WalOptions options) => new(
        Path,
        $"Not enough free space to migrate {Path} from directory format 1. No data was lost. The migration needs about "
        + $"{1 + ((MeasureBytes() + options.SegmentBytes) >> 20)} MiB: free that much space and try again.",
        full);

    private WalRecovery ReadLog(IFileSystem files)
    {
        RequireSegments();
        var position = PositionOn(files);
        var recovery = position.BeginRecovery();
        try
        {
            recovery.Read();
            position.Require(recovery.LastFrame > 0 ? recovery : throw LogIsGone(WalPath), LastHeld);
            return recovery;
        }
        catch (StorageException)
        {
            recovery.Dispose();
            throw;
        }
    }

    private WalPosition PositionOn(IFileSystem files) => new(files, WalPath, SnapshotPath, Identity.Log);

    private void RequireSegments()
    {
        RequireWalVolume();
        if (!_files.List(Path).Contains(_content.Life.Wal)
            || !_files.List(WalPath).Any(name => WalSegment.IdOf(name) is not null))
        {
            throw LogIsGone(WalPath);
        }
    }

    private DirectoryLife NextLife()
    {
        PrepareToWrite();
        Inventory.Clean(_content.Life);
        var next = new DirectoryLife(1 + Inventory.Kept().Append(_content.Life).Max(life => life.Number));
        while (_volumes.IsVolume(next.Wal))
        {
            next = new DirectoryLife(next.Number + 1);
        }

        return next;
    }

    private void BeginLife(IdentityFile content, DirectoryStart start, List<PeerNote> peers)
    {
        PrepareLife(content, start, peers);
        CommitLife(content, peers);
    }

    private void PrepareLife(IdentityFile content, DirectoryStart start, List<PeerNote> peers)
    {
        var life = content.Life;
        Inventory.Remove(life);
        _volumes.PrepareNext(_content.Life, life);
        start.Make(_files, Path, life, content.Identity.Log);
        if (peers.Count > 0)
        {
            AtomicFile.Write(_files, Path, life.Peers, PeersFile.ToBytes(peers, content.Identity.Log));
        }

        if (start.Recovery is { } recovery)
        {
            NoteRecovery(recovery);
        }
    }

    private void CommitLife(IdentityFile content, List<PeerNote> peers)
    {
        AtomicFile.Write(_files, Path, IdentityFile.Name, content.ToBytes());
        lock (_gate)
        {
            _content = content;
            _peers = peers;
        }

        Inventory.Clean(content.Life);
    }

    private static byte[] ReadAll(IFileSystem files, string path)
    {
        using var file = files.Open(path, writable: false);
        return DamageCheck.ReadAll(file);
    }

    // Records a cluster recovery and saves a copy of the current identity. If the process crashes before the identity
    // is replaced, both the record and the copy are ignored.
    private void NoteRecovery(RecoveryNote recovery)
    {
        var notes = RecoveryNotes.ToBytes([.. ReadRecoveries(), recovery]);
        AtomicFile.Write(_files, Path, RecoveryNotes.Name, notes);
        AtomicFile.Write(_files, Path, DirectoryInventory.KeptNameOf(_content.Life), _content.ToBytes());
    }

    private IReadOnlyList<RecoveryNote> ReadRecoveries()
    {
        var path = PathOf(RecoveryNotes.Name);
        if (!_files.FileExists(path))
        {
            return [];
        }

        try
        {
            return RecoveryNotes.Read(ReadAll(_files, path));
        }
        catch (Exception fault) when (fault is FormatException or StorageException)
        {
            _facts.Add(new StorageFact.RecoveryNotesUnreadable(path, fault.Message));
            return [];
        }
    }

    private long MeasureBytes(string folder)
    {
        if (!_files.List(Path).Contains(System.IO.Path.GetFileName(folder))
            || (_files as IVolumeFileSystem)?.DirectoryExists(folder) == false)
        {
            return 0;
        }

        long bytes = 0;
        var names = _files.List(folder).Where(name => !WalVolumes.IsIgnored(name));
        foreach (var path in names.Select(name => System.IO.Path.Join(folder, name)).Where(_files.FileExists))
        {
            using var file = _files.Open(path, writable: false);
            bytes += file.Length;
        }

        return bytes;
    }

    private string PathOf(string name) => System.IO.Path.Join(Path, name);
}
