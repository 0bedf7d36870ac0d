namespace Quorate.Storage;

/// <summary>
/// Preallocates WAL segments, and removes those that were trimmed from the log. It works in bounded steps, on one
/// thread at a time. The WAL writer takes preallocated segments in id order, because recovery expects the log to
/// continue in the next existing segment. The ids have no gaps, so salvage can tell that a file is missing.
/// </summary>
internal sealed class SegmentMaker : IDisposable
{
    // Unaligned zeros would be copied to a large array, which is pinned during each write. That would keep the garbage
    // collection after startup from freeing the WAL recovery buffers, which lie before it in the heap.
    private static readonly ReadOnlyMemory<byte> Zeros = DirectWriter.AllocatePages(256 * 1024);

    private readonly WalOptions _options;
    private readonly IFileSystem _files;
    private readonly string _directory;
    private readonly LogIdentity _identity;
    private readonly LogSegments _segments;
    private readonly FactList _facts;

    private readonly Lock _gate = new();
    private readonly List<WalSegment> _prepared;
    private int _waitingBytes;
    private bool _isDeletingUnfit;
    private volatile DiskFullException? _rejected;

    private ulong _nextId;
    private WalSegment? _deleting;
    private IFile? _preparing;
    private int _preparingBytes;
    private int _zeroed;
    private bool _isAllocationFailing;

    // The size of linkable segments, or null for the usual size; and the first id after the last request for them.
    private int? _linkableBytes;
    private ulong _firstLinkable;

    public SegmentMaker(
        WalOptions options, IFileSystem files, string directory, LogIdentity identity, LogSegments segments,
        FactList facts, IReadOnlyList<WalSegment> prepared, ulong nextId)
    {
        _options = options;
        _files = files;
        _directory = directory;
        _identity = identity;
        _segments = segments;
        _facts = facts;
        _prepared = [.. prepared];
        _nextId = nextId;
    }

    /// <summary>Whether the disk was full at the last attempt to create a segment.</summary>
    public bool NoSpace => _rejected is not null;

    /// <summary>The disk-full error of the last attempt to create a segment, or null.</summary>
    public DiskFullException? Rejected => _rejected;

    /// <summary>
    /// The disk space that new segments may take; null unless space is low. While it is set, only one segment is
    /// preallocated, and no trimmed segments are kept for reuse. Background thread only.
    /// </summary>
    public long? GrowthBytesMax { get; set; }

    /// <summary>
    /// Whether to free disk space by deleting preallocated segments, and to create one only when the writer is waiting
    /// for it. Background thread only.
    /// </summary>
    public bool DeletesPrepared { get; set; }

    /// <summary>
    /// The id of the newest WAL segment at the time of the last hard-link request. A checkpoint hard-links a WAL file
    /// to avoid copying the large values in it. The next few segments after this id are created in a form that allows
    /// that. Background thread only.
    /// </summary>
    public ulong? LinkWantedAt { get; set; }

    /// <summary>The id of the next segment to prepare. Background thread only.</summary>
    public ulong NextId => _nextId;

    /// <summary>
    /// Whether the creation or deletion of a WAL segment file is incomplete. This includes a creation that failed
    /// because the disk was full. Background thread only.
    /// </summary>
    public bool HasUnfinishedFile => _deleting is not null || _preparing is not null || NoSpace;

    /// <summary>Whether a prepared segment is available.</summary>
    public bool HasPrepared
    {
        get
        {
            lock (_gate)
            {
                return !_isDeletingUnfit && _prepared.Count > 0;
            }
        }
    }

    private string TempPath => PathOf(_nextId) + AtomicFile.TempExtension;

    /// <summary>
    /// Requests that the next few segments be linkable, and have this size. The log leaves the existing ones early, and
    /// they are recycled as usual. Background thread only.
    /// </summary>
    public void RequestLinkable(int segmentBytes)
    {
        _linkableBytes = segmentBytes;
        LinkWantedAt = _nextId - 1;
        var canAllocate = GrowthBytesMax is null && !_isAllocationFailing && !NoSpace;
        Volatile.Write(ref _firstLinkable, canAllocate ? _nextId : 0);
    }

    /// <summary>Whether a segment predates <see cref="RequestLinkable"/>, so that its values would be copied.</summary>
    public bool DelaysLinking(WalSegment segment) =>
        !segment.IsLinkable && segment.Id < Volatile.Read(ref _firstLinkable);

    public WalSegment[] ListPrepared()
    {
        lock (_gate)
        {
            return [.. _prepared];
        }
    }

    /// <summary>
    /// Takes the next segment if two copies of a frame of this size fit in it. Otherwise it requests a larger one and
    /// returns null. Every frame needs space for a second copy, because recovery duplicates the last frame.
    /// </summary>
    public WalSegment? TryTake(int frameBytes)
    {
        lock (_gate)
        {
            if (!_isDeletingUnfit && _prepared is [var next, ..] && CanHold(next, frameBytes))
            {
                // Checkpoints hard-link WAL files only to reuse the values in them, and this one has none yet.
                _waitingBytes = 0;
                next.MayBeLinked = false;
                _prepared.RemoveAt(0);
                return next;
            }

            _waitingBytes = Math.Max(_waitingBytes, frameBytes);
            return null;
        }
    }

    /// <summary>
    /// Does one bounded step of creating or removing a segment. Returns true if the caller should call again at once.
    /// </summary>
    public bool Step()
    {
        try
        {
            return TryStep();
        }
        catch (DiskFullException fault)
        {
            LinkWantedAt = null;
            Abandon();
            if (!NoSpace)
            {
                _facts.Add(new StorageFact.NoRoom(fault.Path));
            }

            _rejected = fault;

            return false;
        }
    }

    public void Dispose()
    {
        _preparing?.Dispose();
        lock (_gate)
        {
            _prepared.ForEach(static segment => segment.Dispose());
            _prepared.Clear();
        }
    }

    // Does the most urgent step of creating or removing a segment. Returns false if there is none.
    private bool TryStep()
    {
        if (_deleting is not null)
        {
            FinishDeleting(_deleting);
            return true;
        }

        if (_preparing is not null)
        {
            ContinuePreparing(_preparing);
            return true;
        }

        var bytes = NeededBytes(out var unfit);
        if (unfit is not null)
        {
            Remove(unfit);
            return true;
        }

        var madeProgress = bytes > 0 && TryBegin(bytes);
        if (madeProgress)
        {
            return true;
        }

        // While growth is limited, unneeded segments are deleted instead of being kept for reuse.
        var spares = GrowthBytesMax is null ? _options.SpareSegmentsMax : 0;
        var surplus = _segments.DetachOldest(spares, length: 0);
        if (surplus is not null)
        {
            Remove(surplus);
            return true;
        }

        if (bytes > 0 && IsWriterWaiting())
        {
            // The writer needs a segment, but none may be created and there is nothing left to delete.
            throw new DiskFullException(_directory, inner: null);
        }

        return false;
    }

    // The number of segments to keep prepared. The caller holds _gate.
    private int CountWantedAhead()
    {
        if (DeletesPrepared && _waitingBytes == 0)
        {
            return 0;
        }

        return GrowthBytesMax is null ? _options.SegmentsAhead : 1;
    }

    /// <summary>
    /// Returns the length of the segment to create now, or 0 for none. If the next prepared segment is too small or no
    /// longer wanted, the last one is returned in <paramref name="unfit"/> for the caller to delete first.
    /// </summary>
    private int NeededBytes(out WalSegment? unfit)
    {
        unfit = null;
        lock (_gate)
        {
            var ahead = CountWantedAhead();
            var isNextUnfit = _prepared is [var next, ..]
                && (!CanHold(next, _waitingBytes) || (DeletesPrepared && _prepared.Count > ahead));
            if (isNextUnfit)
            {
                // Delete from the end, so that a crash leaves no gap in the ids. The writer waits meanwhile.
                _isDeletingUnfit = true;
                unfit = _prepared[^1];
                _prepared.Remove(unfit);
                return 0;
            }

            if (_prepared.Count >= ahead)
            {
                return 0;
            }

            return LengthOfNext(_options.SegmentBytes);
        }
    }

    // If no segment is prepared, the writer will take the new one next. It must then be large enough for the frame that
    // the writer is waiting to write, even if that exceeds the usual size.
    private int LengthOfNext(int usualBytes)
    {
        lock (_gate)
        {
            return _prepared.Count > 0 ? usualBytes : Math.Max(usualBytes, LengthFor(_waitingBytes, _options.Block));
        }
    }

    private static bool CanHold(WalSegment segment, int frameBytes) =>
        !segment.IsDamaged && segment.Length >= LengthFor(frameBytes, segment.Block);

    private static int LengthFor(int frameBytes, int block) =>
        checked(block + (2 * ((frameBytes + block - 1) / block * block)));

    private bool IsWriterWaiting()
    {
        lock (_gate)
        {
            return _waitingBytes > 0;
        }
    }

    // Starts the next segment, or removes an old one to free space for it. Returns false if a new file would exceed
    // GrowthBytesMax, which is set only while disk space is low.
    private bool TryBegin(int bytes)
    {
        DeleteTemp();

        // If a checkpoint recently asked to hard-link a WAL file, create this segment in a form that allows it. Such
        // segments are not zero-filled first, which makes small writes slower to sync. So each request applies only to
        // the next SegmentsAhead + 2 segments.
        var wantsLinkable = _nextId <= LinkWantedAt + (uint)_options.SegmentsAhead + 2 && GrowthBytesMax is null;
        var linkableBytes = _linkableBytes is { } usual ? LengthOfNext(usual) : bytes;
        if (wantsLinkable && TryAllocate(linkableBytes))
        {
            var id = _nextId;
            Finish(_files.Open(TempPath, writable: true), linkableBytes, recycled: false, isLinkable: true);
            _facts.Add(new StorageFact.SegmentCreated(id, linkableBytes));
            return true;
        }

        if (_segments.DetachOldest(spares: 0, bytes) is { } trimmed)
        {
            Recycle(trimmed);
            return true;
        }

        // Segments leave in order, so on a full disk one that cannot be reused must go before anything is allocated.
        if (NoSpace && _segments.DetachOldest(spares: 0, length: 0) is { } unusable)
        {
            Remove(unusable);
            return true;
        }

        if (bytes > GrowthBytesMax)
        {
            return false;
        }

        _preparing = _files.Create(TempPath);
        _preparingBytes = bytes;
        _zeroed = 0;
        return true;
    }

    // Zeroes the next part of the new segment, or finishes the segment. Each part is synced separately, so that one
    // large fsync never delays the log's own writes.
    private void ContinuePreparing(IFile file)
    {
        if (_zeroed < _preparingBytes)
        {
            var end = _zeroed + Math.Min(_options.ZeroBytesPerStep, _preparingBytes - _zeroed);
            while (_zeroed < end)
            {
                var piece = Math.Min(Zeros.Length, end - _zeroed);

                // This overload of Write bypasses the page cache, as the later WAL writes to this file do.
                file.Write(_zeroed, [Zeros[..piece]]);
                _zeroed += piece;
            }

            file.Sync();
            return;
        }

        _preparing = null;
        var id = _nextId;
        Finish(file, _preparingBytes, recycled: false);
        _facts.Add(new StorageFact.SegmentCreated(id, _preparingBytes));
    }

    // Reuses the file of a trimmed WAL segment for a new segment. The file is durably renamed to a temporary name
    // before the new segment id is written to its header. Otherwise a crash could leave a file whose name and header
    // disagree.
    private void Recycle(WalSegment trimmed)
    {
        _deleting = trimmed;
        trimmed.Dispose();
        _files.Rename(PathOf(trimmed.Id), TempPath);
        _files.SyncDirectory(_directory);
        _deleting = null;
        if (trimmed.Id < _segments.FirstClean)
        {
            // The old contents may include values that a purge must erase. Overwrite them with zeros in place, which
            // needs no free disk space.
            _preparing = _files.Open(TempPath, writable: true);
            _preparingBytes = trimmed.Length;
            _zeroed = 0;
            return;
        }

        var id = _nextId;
        Finish(_files.Open(TempPath, writable: true), trimmed.Length, recycled: true);
        _facts.Add(new StorageFact.SegmentRecycled(trimmed.Id, id));
    }

    private bool TryAllocate(int bytes)
    {
        try
        {
            ((ILinkingFileSystem)_files).Allocate(TempPath, bytes);
            _isAllocationFailing = false;
            return true;
        }
        catch (StorageException fault)
        {
            if (!_isAllocationFailing)
            {
                _isAllocationFailing = true;
                _facts.Add(new StorageFact.ValuesCopied(fault.Message, IsUntilRestart: false));
            }

            // A WAL segment that checkpoints can hard-link needs a newly allocated file, so stop creating that kind.
            // The caller reuses a trimmed segment's file instead, which works even on a full disk.
            LinkWantedAt = null;
            DeleteTemp();
            return false;
        }
    }

    private void DeleteTemp()
    {
        if (_files.FileExists(TempPath))
        {
            _files.Delete(TempPath);
        }
    }

    private void Finish(IFile file, int bytes, bool recycled, bool isLinkable = false)
    {
        var form = new SegmentForm(_options.Block, recycled) { IsLinkable = isLinkable };
        using (file)
        {
            file.Write(0, SegmentHeader.Make(_nextId, bytes, form, _identity));
            file.Sync();
        }

        var path = PathOf(_nextId);
        _files.Rename(TempPath, path);
        _files.SyncDirectory(_directory);
        var segment = new WalSegment(_nextId, _files.Open(path, writable: true), bytes, form);
        _nextId++;
        lock (_gate)
        {
            _prepared.Add(segment);
        }

        if (NoSpace)
        {
            _rejected = null;
            _facts.Add(new StorageFact.RoomAgain());
        }
    }

    private void Remove(WalSegment segment)
    {
        _deleting = segment;
        segment.Dispose();
        FinishDeleting(segment);
    }

    // Durably deletes a WAL segment's file. If this fails on a full disk, it is retried before any other segment is
    // created or deleted. That keeps the segment ids on disk consecutive.
    private void FinishDeleting(WalSegment segment)
    {
        var path = PathOf(segment.Id);
        if (segment.IsDamaged)
        {
            new DamagedFiles(_files, _directory).SetAside(WalSegment.NameOf(segment.Id));
        }

        if (_files.FileExists(path))
        {
            _files.Delete(path);
        }

        _files.SyncDirectory(_directory);
        if (_isDeletingUnfit)
        {
            // The segment never had a durable frame, so the next one can take its id. That changes TempPath.
            DeleteTemp();
            _nextId = segment.Id;
        }

        _deleting = null;
        lock (_gate)
        {
            _isDeletingUnfit = false;
        }

        _facts.Add(new StorageFact.SegmentRemoved(segment.Id));
    }

    private void Abandon()
    {
        _preparing?.Dispose();
        _preparing = null;
        try
        {
            DeleteTemp();
        }
        catch (DiskFullException fault)
        {
            // The disk is too full even to delete the temporary file. The deletion is retried before the next WAL
            // segment is created.
            _facts.Add(new StorageFact.TempFileLeft(fault.Path));
        }
    }

    private string PathOf(ulong id) => Path.Join(_directory, WalSegment.NameOf(id));
}
