using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Writes to the WAL that all groups share, one frame and one fsync at a time. Writes that arrive during an fsync are
/// batched into the next frame (group commit).
/// </summary>
/// <remarks>
/// Invariant: frame n+1 is submitted only after the fsync of frame n has returned. One lock serializes the calls from
/// the node loops (through <see cref="GroupWriter"/>) and from the disk's completion.
/// </remarks>
internal sealed class LogWriter : ILogDiskListener, IDisposable
{
    // The delay before retrying a write that failed on a full disk. Retries are spaced out because on btrfs each one
    // forces a file system transaction commit.
    private const int RetryTicks = 10;

    private readonly List<GroupWriter> _groups = [];
    private readonly List<WalBatch> _batches = [];
    private readonly Wal _wal;
    private readonly NodeMetrics _metrics;
    private readonly ILogDisk _disk;
    private bool _writing;

    // Writes are waiting for the next WAL file or for disk space. Only _wal.NoRoom means that the disk is full.
    private volatile bool _areWritesBlocked;
    private DiskWrite? _stalled;
    private int _stalledTicks;
    private long _syncs;
    private long _submittedAt;
    private long _submittedBytes;

    public LogWriter(Wal wal, Func<ILogDiskListener, ILogDisk> newDisk, NodeMetrics metrics)
    {
        _wal = wal;
        _metrics = metrics;
        _disk = newDisk(this);
    }

    /// <summary>
    /// Requests another preallocated WAL segment. Called under the lock when a write starts a new segment, or when the
    /// next frame fits in no available segment.
    /// </summary>
    public Action? SegmentWanted { get; set; }

    /// <summary>Writes synced since the start of the process.</summary>
    public long Syncs => Interlocked.Read(ref _syncs);

    /// <summary>Whether a write is in progress, or waits for a WAL segment.</summary>
    public bool IsPending => Volatile.Read(ref _writing) || _areWritesBlocked;

    /// <summary>The size of the write that is in progress, or 0.</summary>
    public long WritingBytes => Volatile.Read(ref _writing) ? Volatile.Read(ref _submittedBytes) : 0;

    /// <summary>Writes are waiting for free disk space: proposals are rejected until there is some.</summary>
    public bool NoSpace => _areWritesBlocked && _wal.NoRoom;

    /// <summary>Guards the log and the queues of all groups.</summary>
    internal Lock Gate { get; } = new();

    /// <summary>Opens a group's log and creates its writer. Call it before the group's first write.</summary>
    /// <param name="group">The group.</param>
    /// <param name="sender">Sends the messages that were waiting for a write to become durable.</param>
    /// <param name="inbox">The inbox to notify of durable writes.</param>
    /// <param name="sealTicks">How long all groups must be idle before an empty frame (a seal) is appended.</param>
    public GroupWriter Open(GroupId group, IHeldSender sender, Inbox inbox, int sealTicks)
    {
        lock (Gate)
        {
            var writer = new GroupWriter(this, _wal.OpenGroup(group), sender, inbox, sealTicks);
            _groups.Add(writer);
            return writer;
        }
    }

    /// <inheritdoc/>
    public void Written(DiskWrite write)
    {
        bool isWriting;
        lock (Gate)
        {
            _wal.Written(write);
            _writing = false;
            _areWritesBlocked = false;
            _stalled = null;
            Interlocked.Increment(ref _syncs);
            _metrics.Synced(write.Records, write.Bytes, _submittedAt);
            foreach (var (group, upTo) in write.HandOvers)
            {
                WriterOf(group).Persisted(upTo);
            }

            TryStart();
            isWriting = _writing;
        }

        // Notifying a group may run its node loop inline on this thread. Forbid that if another WAL write has been
        // submitted, because this thread has to perform that write next.
        foreach (var (group, upTo) in write.HandOvers)
        {
            WriterOf(group).Inbox.PostPersisted(upTo, mayRunLoop: !isWriting);
        }
    }

    /// <inheritdoc/>
    public void Failed(DiskWrite write, Exception fault)
    {
        if (fault is not DiskFullException full)
        {
            _groups.ForEach(group => group.Inbox.Post(new NodeInput.Fatal(fault)));
            return;
        }

        // On a copy-on-write file system even an overwrite needs free space. Nothing in the frame was acknowledged, so
        // it is safe to write all of it again later.
        lock (Gate)
        {
            _wal.Stalled(full);
            _stalled = write;
            _stalledTicks = 0;
        }
    }

    /// <summary>
    /// Retries the writes that did not fit in any preallocated WAL file. The background loop calls this whenever it may
    /// have preallocated another file.
    /// </summary>
    public void SegmentsChanged()
    {
        lock (Gate)
        {
            if (_areWritesBlocked)
            {
                TryStart();
            }
        }
    }

    /// <summary>Stops the log disk after the write in progress.</summary>
    public void Dispose() => (_disk as IDisposable)?.Dispose();

    /// <summary>
    /// Submits the next frame, if there is data and no write is in progress. The caller holds the lock.
    /// </summary>
    internal void TryStart()
    {
        if (_writing)
        {
            return;
        }

        _batches.Clear();
        foreach (var group in _groups)
        {
            if (group.FillBatch(_wal.PreferredRecordBytesMax) is { IsEmpty: false } batch)
            {
                _batches.Add(batch);
            }
        }

        if (_batches.Count == 0)
        {
            return;
        }

        _areWritesBlocked = !_wal.TryFrame(_batches, out var write);
        if (!_areWritesBlocked)
        {
            Submit(write!);
        }
        else if (!_wal.NoRoom)
        {
            // Request another WAL file, unless the disk is full. In that case, allocation is already retried every
            // tick.
            SegmentWanted?.Invoke();
        }
    }

    /// <summary>
    /// Retries a write that failed because the disk was full. If there is no such write and the WAL has become idle,
    /// appends an empty frame (a seal). The caller holds the lock.
    /// </summary>
    internal void Tick()
    {
        if (_stalled is { } stalled)
        {
            // Reject proposals only if a Raft group has a write waiting for disk space. A leader with a full disk
            // transfers leadership only when such a write is overdue. So if only an idle log's empty frame has failed,
            // the leader must accept a proposal, or it would never start that transfer.
            _areWritesBlocked = _groups.Exists(static group => group.HasWrites);
            _stalledTicks++;
            if (_stalledTicks == RetryTicks)
            {
                Submit(stalled);
            }

            return;
        }

        var isIdle = !_writing && _groups.TrueForAll(static group => group.IsIdle);
        if (isIdle && _wal.SealNeeded && _wal.TrySeal(out var seal))
        {
            Submit(seal!);
        }
    }

    private void Submit(DiskWrite write)
    {
        _submittedBytes = write.Bytes;
        _writing = true;
        if (write.BeginsSegment)
        {
            SegmentWanted?.Invoke();
        }

        _submittedAt = _metrics.Now;
        _disk.Submit(write);
    }

    private GroupWriter WriterOf(GroupId group) => _groups.Find(writer => writer.Group == group)!;
}
