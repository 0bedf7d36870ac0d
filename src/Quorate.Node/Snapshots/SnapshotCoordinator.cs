using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Coordinates taking, sending, receiving and loading this member's snapshots. Any loop may request work, which then
/// runs in <see cref="Step"/> on the background loop.
/// </summary>
internal sealed class SnapshotCoordinator : IDisposable
{
    private const int ControlMax = 256;
    private readonly Lock _gate = new();
    private readonly CheckpointStore _store;
    private readonly MemberOptions _options;
    private readonly StorageLogger _facts;
    private readonly Action _wake;
    private readonly DiskSpace _space;
    private readonly SnapshotTaker _taker;
    private readonly SnapshotSender _sender;
    private readonly SnapshotReceiver _receiver;
    private readonly Queue<Action> _control = new();

    // Alternates between taking, sending and receiving snapshots and deleting unused files, so that writing a large
    // snapshot does not hold up a transfer that a peer is waiting for.
    private readonly RoundRobin _tasks;
    private int _ticks;
    private (StateCheckpoint State, SnapshotMetadata Metadata, bool MayOmitRoot)? _requested;
    private StateCheckpoint? _finished;
    private bool _busy;
    private volatile bool _isIdle;
    private volatile bool _mayTake = true;
    private volatile bool _mayRewrite = true;
    private volatile bool _isTaking;
    private volatile bool _hasFailed;
    private volatile bool _isHalted;

    /// <param name="context">Provides the member's options and the node loop's inbox.</param>
    /// <param name="store">Where snapshots are kept.</param>
    /// <param name="state">Holds the current state machine, of which snapshots are taken.</param>
    /// <param name="space">Tracks whether the disk is running out of space.</param>
    /// <param name="eraser">Erases purged key versions from the files on disk.</param>
    /// <param name="linker">
    /// Chooses the large values that a checkpoint reuses from WAL files instead of writing them again.
    /// </param>
    /// <param name="link">Sends snapshot chunks and acknowledgements to peers.</param>
    /// <param name="facts">Logs storage events.</param>
    /// <param name="wake">Wakes the background loop when there is snapshot work to do.</param>
    /// <param name="freeSpace">Tries to free disk space for an incoming snapshot of the given size.</param>
    public SnapshotCoordinator(
        GroupContext context, CheckpointStore store, StateInUse state, DiskSpace space, PurgeEraser eraser,
        ValueLinker linker, ISnapshotLink link, StorageLogger facts, Action wake, Action<long> freeSpace)
    {
        _store = store;
        _options = context.Options;
        _facts = facts;
        _wake = wake;
        _space = space;
        _taker = new SnapshotTaker(
            store, state, space, eraser, linker, context.Options, context.Memory, context.Inbox, context.Facts);
        _sender = new SnapshotSender(store, context.Options, link, context.Inbox, _taker.Want);
        _receiver = new SnapshotReceiver(
            store, context.Options, link, context.Inbox, context.Facts, freeSpace + space.OnSnapshotOffered);
        _tasks = new RoundRobin(
            () => StepIf(_taker.HasWork, StepTaker),
            () => StepIf(_sender.HasWork, _sender.Step),
            () => StepIf(_receiver.HasWork, _receiver.Step),
            () => store.DeleteGarbage(isPaced: space.Pressure == DiskPressure.None && !state.IsReclaimAwaited));
    }

    /// <summary>Called when a checkpoint has been written or has failed.</summary>
    public Action? CheckpointEnded { get; set; }

    /// <summary>Whether <see cref="Step"/> has work to do.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return !_isHalted && (_busy || _ticks > 0 || _control.Count > 0 || _requested is not null);
            }
        }
    }

    /// <summary>Whether no work is in progress that ticks pace, retry or time out.</summary>
    public bool IsIdle => _isIdle && !_isTaking;

    /// <summary>
    /// Whether a snapshot may start: none is being written, and the backoff after a failure has passed.
    /// </summary>
    public bool MayTake => _mayTake;

    /// <inheritdoc cref="SnapshotTaker.MayRewrite"/>
    public bool MayRewrite => _mayRewrite;

    /// <summary>Whether a checkpoint is being written. False while retrying after a failed checkpoint.</summary>
    public bool IsFlushing => _isTaking && !_hasFailed;

    /// <summary>
    /// Whether the last checkpoint failed or snapshot work is halted, so that no checkpoint can be expected soon.
    /// </summary>
    public bool IsFailing => _hasFailed || _isHalted;

    /// <summary>Whether <see cref="TakeFinished"/> would return a checkpoint.</summary>
    public bool HasFinished => Volatile.Read(ref _finished) is not null;

    /// <inheritdoc cref="CheckpointStore.MayHaveGarbage"/>
    public bool MayHaveGarbage => _store.MayHaveGarbage;

    /// <summary>The size of the newest snapshot file, excluding the segment files that it refers to.</summary>
    public long NewestBytes => _store.Snapshots.NewestBytes;

    /// <summary>Queues a checkpoint, which the background loop writes to disk in steps.</summary>
    /// <inheritdoc cref="SnapshotTaker.Begin"/>
    public void Take(StateCheckpoint checkpoint, SnapshotMetadata metadata, bool mayOmitRoot)
    {
        lock (_gate)
        {
            _requested = (checkpoint, metadata, mayOmitRoot);
            (_mayTake, _isTaking) = (false, true);
        }

        _wake();
    }

    /// <summary>
    /// Returns the checkpoint that has become durable, or null. The caller must adopt it into the state machine or
    /// dispose it before starting another checkpoint.
    /// </summary>
    public StateCheckpoint? TakeFinished()
    {
        if (!HasFinished)
        {
            return null;
        }

        lock (_gate)
        {
            var finished = _finished;
            (_finished, _mayTake) = (null, true);
            return finished;
        }
    }

    /// <summary>Requests a snapshot regardless of the schedule, to replace data that is damaged on disk.</summary>
    public void Want() => Enqueue(_taker.Want);

    /// <summary>Streams the newest snapshot to a peer that wants it.</summary>
    public void Send(SnapshotToSend request) => Enqueue(() => _sender.Begin(request));

    /// <summary>Queues a received chunk. If the queue is full it is dropped, and the sender resends it.</summary>
    public void ChunkArrived(NodeId from, in SnapshotChunk chunk)
    {
        lock (_gate)
        {
            if (_control.Count >= ControlMax)
            {
                return;
            }
        }

        var copy = new ReceivedChunk(
            from, chunk.Transfer, (long)chunk.Offset, (long)chunk.Total, chunk.Metadata, chunk.Data.ToArray());
        Enqueue(() => _receiver.Arrived(copy));
    }

    /// <summary>Queues a receiver's acknowledgement.</summary>
    public void AckArrived(NodeId from, SnapshotAck ack) => Enqueue(() => _sender.Arrived(from, ack));

    /// <summary>
    /// Stops all snapshot work, so that a corrupt state never replaces a good snapshot or reaches a peer.
    /// </summary>
    public void Halt() => _isHalted = true;

    /// <summary>Advances time by one tick.</summary>
    public void Tick()
    {
        lock (_gate)
        {
            _ticks++;
        }
    }

    /// <summary>Does one bounded step; false when there was nothing to do.</summary>
    public bool Step()
    {
        _space.MeasureIfDue(_receiver.IsUnderWay);
        if (_isHalted)
        {
            return false;
        }

        var worked = RunTicksAndQueuedActions();
        worked |= BeginRequestedCheckpoint();
        worked |= _tasks.Step();
        bool hasEnded;
        lock (_gate)
        {
            var isTaking = _requested is not null || _taker.IsUnderWay;
            hasEnded = _isTaking && !isTaking;
            _busy = _taker.HasWork || _sender.HasWork || _receiver.HasWork || _store.MayHaveGarbage;
            _isIdle = !_busy && _taker.IsIdle && _sender.IsIdle && !_receiver.IsUnderWay;
            _mayTake = _requested is null && _finished is null && _taker.MayBegin;
            _isTaking = isTaking;
            _hasFailed = _taker.HasFailed;
            _mayRewrite = _taker.MayRewrite;
        }

        if (hasEnded)
        {
            CheckpointEnded?.Invoke();
        }

        if (worked)
        {
            _facts.Log(_store.Snapshots.TakeFacts());
        }

        return worked;
    }

    /// <summary>Opens a durable snapshot, and returns an installer that the apply loop runs step by step.</summary>
    public SnapshotInstaller BeginInstall(SnapshotMetadata snapshot)
    {
        var stored = _store.Open(snapshot.Last) ?? throw new StorageException(
            _store.Snapshots.Location,
            $"Snapshot {snapshot.Last} was deleted from {_store.Snapshots.Location} before it could be loaded. Make "
            + "sure that no other program deletes files there, and restart the node.",
            inner: null);

        // Delete older snapshots. Recovery cannot use them, because the log entries that follow them are gone.
        _store.Retain(count: 1, snapshot.Last.Index);
        return new SnapshotInstaller(stored, _store.StateOptions, _options.SnapshotStepBytes);
    }

    /// <summary>
    /// Aborts all work in progress, closes files and deletes unfinished ones. Do not call <see cref="Step"/>
    /// afterwards.
    /// </summary>
    public void Dispose()
    {
        _requested?.State.Dispose();
        _finished?.Dispose();
        _taker.Dispose();
        _sender.Dispose();
        _receiver.Dispose();
    }

    private static bool StepIf(bool hasWork, Action step)
    {
        if (hasWork)
        {
            step();
        }

        return hasWork;
    }

    private void StepTaker()
    {
        if (_taker.Step() is { } finished)
        {
            lock (_gate)
            {
                (_finished, _mayRewrite) = (finished, _taker.MayRewrite);
            }

            CheckpointEnded?.Invoke();
        }
    }

    private bool BeginRequestedCheckpoint()
    {
        lock (_gate)
        {
            if (_requested is not { } asked)
            {
                return false;
            }

            _taker.Begin(asked.State, asked.Metadata, asked.MayOmitRoot);
            _requested = null;
            return true;
        }
    }

    private bool RunTicksAndQueuedActions()
    {
        var worked = false;
        while (true)
        {
            Action? change;
            int ticks;
            lock (_gate)
            {
                _control.TryDequeue(out change);
                ticks = _ticks;
                _ticks = 0;
            }

            for (var i = 0; i < ticks; i++)
            {
                _taker.Tick();
                _sender.Tick();
                _receiver.Tick();
                _store.Tick();
            }

            worked |= ticks > 0 || change is not null;
            if (change is null)
            {
                return worked;
            }

            change();
        }
    }

    private void Enqueue(Action change)
    {
        lock (_gate)
        {
            _control.Enqueue(change);
        }

        _wake();
    }
}

/// <summary>Sends snapshot chunks and acknowledgements. Thread-safe.</summary>
internal interface ISnapshotLink
{
    /// <summary>
    /// Sends a chunk. Returns false, with nothing sent, if the peer connection is down or its send buffer is full.
    /// </summary>
    bool TrySend(NodeId to, in SnapshotChunk chunk);

    /// <summary>Sends an acknowledgement; it may be lost.</summary>
    void Send(NodeId to, SnapshotAck ack);
}
