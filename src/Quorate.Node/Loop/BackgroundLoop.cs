using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Everything of a process that reads or writes files and is not the log's hot path: preparing segments, noting peers,
/// and what each group has to do.
/// </summary>
/// <remarks>
/// Rules: each kind of work does one bounded step in its turn, so that none holds up another. Where the disk has no
/// room, that is told once, and tried again after longer and longer pauses; it never ends the node.
/// </remarks>
internal sealed class BackgroundLoop(
    Wal wal, LogWriter log, DataDirectory directory, StorageLogger facts, int electionTicks)
{
    private readonly BackOff _noteBackOff = new(electionTicks);
    private readonly Lock _gate = new();
    private readonly Queue<(PeerNote Note, Inbox Told)> _notes = new();
    private GroupBackground[] _groups = [];
    private RoundRobin? _kinds;
    private bool _preparing = true;

    /// <summary>Called when work has come to an idle loop.</summary>
    public Action? Signal { get; set; }

    /// <summary>Whether a pump would find anything to do.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _preparing || HasNote || Array.Exists(_groups, static group => group.HasWork);
            }
        }
    }

    private bool HasNote => _notes.Count > 0 && _noteBackOff.IsOver;

    /// <summary>Steps the work of a group from now on; before the loop is pumped.</summary>
    public void Open(GroupBackground group)
    {
        _groups = [.. _groups, group];
        _kinds = (_kinds ?? new RoundRobin(StepNote, StepPreparing))
            .With(group.StepRange, group.StepSnapshots, group.StepScrubber, group.StepRepair);
    }

    /// <summary>There may be something to do.</summary>
    public void Wake() => Signal?.Invoke();

    /// <summary>A peer's directory id, to be noted durably; the inbox is told when it is.</summary>
    public void Note(PeerNote note, Inbox told)
    {
        lock (_gate)
        {
            _notes.Enqueue((note, told));
        }

        Wake();
    }

    /// <summary>A tick has passed: there may be room again.</summary>
    public void Tick()
    {
        lock (_gate)
        {
            _noteBackOff.Tick();
        }

        Prepare();
    }

    /// <summary>Looks whether the log wants a segment.</summary>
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
        while (done < max && _kinds?.Step() == true)
        {
            done++;
        }

        return done;
    }

    private bool StepNote()
    {
        (PeerNote Note, Inbox Told) next;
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
            next.Told.Post(new NodeInput.PeerNoted(next.Note.Member));
            _noteBackOff.Succeeded();
        }
        catch (DiskFullException full)
        {
            PutOff(next, full);
        }

        return true;
    }

    private void PutOff((PeerNote Note, Inbox Told) note, DiskFullException full)
    {
        lock (_gate)
        {
            _notes.Enqueue(note);
            _noteBackOff.Failed();
        }

        if (_noteBackOff.Failures == 1)
        {
            facts.Tell([new StorageFact.WriteWaits(full.Path)]);
        }
    }

    private bool StepPreparing()
    {
        lock (_gate)
        {
            if (!_preparing)
            {
                return false;
            }

            // Before the look: who asks during it is not forgotten.
            _preparing = false;
        }

        var more = wal.PumpBackground();
        facts.Tell(wal.TakeFacts());
        log.SegmentsChanged();
        lock (_gate)
        {
            _preparing |= more;
        }

        return true;
    }
}
