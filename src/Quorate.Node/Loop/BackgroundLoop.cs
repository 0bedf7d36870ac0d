using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Runs a process's file I/O outside the WAL's hot path: preallocating segments, persisting peers' directory ids, and
/// each group's background work.
/// </summary>
/// <remarks>
/// Tasks run in rotation, one bounded step each, so none starves another. A full disk is logged once and retried with
/// backoff; it never stops the node.
/// </remarks>
internal sealed class BackgroundLoop(
    Wal wal, LogWriter log, DataDirectory directory, DirectoryMonitor files, StorageLogger facts, int electionTicks)
{
    private readonly BackOff _noteBackOff = new(electionTicks);
    private readonly Lock _gate = new();
    private readonly Queue<(PeerNote Note, Inbox Callback)> _notes = new();
    private GroupBackground[] _groups = [];
    private RoundRobin? _tasks;
    private bool _preparing = true;

    /// <summary>Called when work has come to an idle loop.</summary>
    public Action? Signal { get; set; }

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return files.Missing is null
                    && (_preparing || HasNote || Array.Exists(_groups, static group => group.HasWork));
            }
        }
    }

    private bool HasNote => _notes.Count > 0 && _noteBackOff.IsOver;

    /// <summary>Registers a group's background work. Call it before the loop first runs.</summary>
    public void Open(GroupBackground group)
    {
        _groups = [.. _groups, group];
        _tasks = (_tasks ?? new RoundRobin(StepPeerNote, StepWalPreallocation))
            .With(group.StepRange, group.StepSnapshots, group.StepScrubber, group.StepRepair);
    }

    /// <summary>Signals that there may be work.</summary>
    public void Wake() => Signal?.Invoke();

    /// <summary>
    /// Queues a write that records the id of a peer's data directory. Notifies <c>callback</c> when it is durable.
    /// </summary>
    public void Note(PeerNote note, Inbox callback)
    {
        lock (_gate)
        {
            _notes.Enqueue((note, callback));
        }

        Wake();
    }

    /// <summary>Advances the timers by one tick.</summary>
    public void Tick()
    {
        files.Tick();
        lock (_gate)
        {
            _noteBackOff.Tick();
        }
    }

    /// <summary>Wakes the loop, and has it check whether the WAL needs a preallocated segment.</summary>
    public void Prepare()
    {
        lock (_gate)
        {
            _preparing = true;
        }

        Wake();
    }

    /// <summary>Does up to <paramref name="max"/> steps and returns how many did something.</summary>
    public int Pump(int max)
    {
        var done = 0;
        try
        {
            while (done < max && files.Missing is null && _tasks?.Step() == true)
            {
                done++;
            }
        }
        catch (StorageException)
        {
            // A member whose files are gone stays up, because it may hold the last copy of the data.
            if (!files.DetectLostFiles())
            {
                throw;
            }
        }

        return done;
    }

    private bool StepPeerNote()
    {
        (PeerNote Note, Inbox Callback) next;
        lock (_gate)
        {
            if (!HasNote)
            {
                return false;
            }

            next = _notes.Dequeue();
        }

        try
        {
            directory.NotePeer(next.Note);
            next.Callback.Post(new NodeInput.PeerNoted(next.Note.Member));
            _noteBackOff.Succeeded();
        }
        catch (DiskFullException full)
        {
            RetryLater(next, full);
        }

        return true;
    }

    private void RetryLater((PeerNote Note, Inbox Callback) note, DiskFullException full)
    {
        lock (_gate)
        {
            _notes.Enqueue(note);
            _noteBackOff.Failed();
        }

        if (_noteBackOff.Failures == 1)
        {
            facts.Log([new StorageFact.WriteWaits(full.Path)]);
        }
    }

    private bool StepWalPreallocation()
    {
        lock (_gate)
        {
            if (!_preparing)
            {
                return false;
            }

            // Clear the flag before the check, so that a request made during the check is not lost.
            _preparing = false;
        }

        files.Step();
        var more = files.Missing is null && wal.PumpBackground();
        facts.Log(wal.TakeFacts());
        log.SegmentsChanged();
        lock (_gate)
        {
            _preparing |= more;
        }

        return true;
    }
}
