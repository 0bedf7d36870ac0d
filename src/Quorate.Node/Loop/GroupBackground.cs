using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// One group's background work: reading old entries for slow followers, and sending and receiving snapshots. The
/// group's loops queue the work, and the process's <see cref="BackgroundLoop"/> runs it.
/// </summary>
internal sealed class GroupBackground(
    GroupContext context, BackgroundLoop loop, LogRanges log, SnapshotCoordinator snapshots, Scrubber scrubber,
    ValueRepairer repairer)
{
    private const int RangeBytesMax = 1024 * 1024;
    private readonly Lock _gate = new();
    private readonly Queue<AppendToSend> _ranges = new();
    private long _checkTick;

    /// <summary>The first tick that the background work needs on time.</summary>
    public long DueTick => snapshots.IsIdle && repairer.IsIdle ? scrubber.DueTick : 0;

    /// <summary>Whether there is work to do.</summary>
    public bool HasWork
    {
        get
        {
            lock (_gate)
            {
                return _ranges.Count > 0 || snapshots.HasWork;
            }
        }
    }

    /// <summary>Queues a log read for an append whose entries are no longer in memory.</summary>
    public void ReadRange(in AppendToSend append)
    {
        lock (_gate)
        {
            _ranges.Enqueue(append);
        }

        loop.Wake();
    }

    /// <summary>Queues a background write that saves the id of a peer's data directory.</summary>
    public void Note(PeerNote note) => loop.Note(note, context.Inbox);

    /// <summary>Advances the timeouts by one tick.</summary>
    /// <param name="wasIdle">
    /// Whether the node loop was idle. If so, the background loop is woken only for work that is due, and twice per
    /// election timeout to check the disk.
    /// </param>
    public void Tick(bool wasIdle)
    {
        if (log.HoldsUpDamaged)
        {
            snapshots.Want();
        }

        snapshots.Tick();
        loop.Tick();
        var now = context.Clock.Now;
        if (!wasIdle || now >= Math.Min(_checkTick, DueTick))
        {
            _checkTick = now + (context.Options.ElectionTicks / 2);
            loop.Prepare();
        }
    }

    /// <summary>Reads one queued range of entries from the WAL. Returns false if none is queued.</summary>
    public bool StepRange()
    {
        AppendToSend append;
        lock (_gate)
        {
            if (!_ranges.TryDequeue(out append))
            {
                return false;
            }
        }

        context.Inbox.Post(Read(append));
        return true;
    }

    /// <summary>Runs one step of snapshot work. Returns false if there was nothing to do.</summary>
    public bool StepSnapshots() => snapshots.Step();

    /// <summary>Runs one scrubber step, or returns false if none is due.</summary>
    public bool StepScrubber() => scrubber.Step();

    /// <inheritdoc cref="ValueRepairer.Step"/>
    public bool StepRepair() => repairer.Step();

    private NodeInput Read(AppendToSend append)
    {
        var records = new List<ReadOnlyMemory<byte>>();
        var rest = append.Range;
        try
        {
            // Padding in the WAL can make one read fall short. The gap would get the following appends rejected.
            while (!rest.IsEmpty && log.TryRead(rest, RangeBytesMax, records))
            {
                rest = new EntryRange(append.Range.First + records.Count, rest.Last);
            }
        }
        catch (DamageException damage)
        {
            snapshots.Want();
            return new NodeInput.RangeDamaged(append.Range, damage);
        }

        return records.Count > 0 ? new NodeInput.RangeRead(append, records) : new NodeInput.RangeGone(append.To);
    }
}
