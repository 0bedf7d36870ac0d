using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Sends the leader's appends, from memory or after a background read. Owned by the node loop.</summary>
/// <remarks>
/// Invariant: a peer's appends leave in order. The peer would reject one that overtook a read, and the leader would
/// resend its whole window.
/// </remarks>
internal sealed class AppendSender(
    NodeId self, CoreView core, EntryRecords entries, GroupLink link, GroupBackground background)
{
    // Encoding an entry above this size for all peers at once would hold up the node loop, and so its heartbeats.
    private const int LargeBytes = 8 * 1024 * 1024;

    private readonly List<ReadOnlyMemory<byte>> _records = [];

    // The receivers of the reads in progress, which end in this order.
    private readonly Queue<NodeId> _reading = new();

    // Appends that wait for a read or a large entry. The core's window of appends in flight limits them.
    private readonly List<AppendToSend> _waiting = [];
    private bool _maySendLarge;

    /// <summary>Whether an append waits to be sent.</summary>
    public bool HasWaiting => _waiting.Count > 0;

    public void Send(in AppendToSend append)
    {
        if (IsWaiting(append.To, _waiting.Count) || !TryStart(append))
        {
            _waiting.Add(append);
        }
    }

    /// <summary>Sends one waiting large entry to one peer. Call it after a tick, once heartbeats have left.</summary>
    public void SendLarge()
    {
        if (_waiting.Count > 0)
        {
            _maySendLarge = true;
            SendWaiting();
            _maySendLarge = false;
            link.FlushTurn();
        }
    }

    /// <summary>Keeps a heartbeat from naming entries as sent that have not left yet, and would seem lost.</summary>
    public Message WithoutUnsent(Message message) =>
        message is Message.HeartbeatRequest beat && (_reading.Contains(beat.To) || IsWaiting(beat.To, _waiting.Count))
            ? beat with { Sent = beat.Commit }
            : message;

    /// <summary>
    /// Sends a follower the log entries that were read from disk for it. Sends nothing if this member no longer leads
    /// the term in which the read began, because the log may have changed. Returns false only if a snapshot has
    /// replaced the entries meanwhile.
    /// </summary>
    public bool TrySendRange(NodeInput.RangeRead read)
    {
        var append = read.Append;
        if (!Leads(append.Term))
        {
            return true;
        }

        Invariant.Holds(
            read.Records.Count > 0 && read.Records.Count <= append.Range.Count,
            $"reading entries {append.Range} from the WAL returned {read.Records.Count} records");
        var end = append.Range.First + (read.Records.Count - 1);
        if (end < core.First)
        {
            return false;
        }

        var last = core.HeaderAt(end).Id;
        Invariant.Holds(
            EntryRecord.TryRead(read.Records[^1].Span, out var header, out _) && header.Id == last,
            $"the WAL returned entry {header.Id} instead of entry {last}");
        var commit = LogIndex.Min(append.Commit, last.Index);
        link.SendAppend(append with { Last = last, Commit = commit }, read.Records);
        return true;
    }

    /// <summary>Called after each read, whatever its result. Sends the appends that waited for it.</summary>
    public void OnReadEnded()
    {
        if (!_reading.Contains(_reading.Dequeue()))
        {
            SendWaiting();
        }
    }

    private void SendWaiting()
    {
        var kept = 0;
        for (var i = 0; i < _waiting.Count; i++)
        {
            var append = _waiting[i];
            if (!Leads(append.Term))
            {
                continue;
            }

            // An append must not overtake an earlier one that still waits for the same peer.
            var hasStarted = !IsWaiting(append.To, amongFirst: kept) && TryStart(append);
            if (!hasStarted)
            {
                _waiting[kept++] = append;
            }
        }

        _waiting.RemoveRange(kept, _waiting.Count - kept);
    }

    // Sends an append, or starts reading its entries from disk. Returns false if it must wait for an earlier read for
    // the same peer, or for its turn to send a large entry.
    private bool TryStart(in AppendToSend append)
    {
        if (!entries.TryResolve(append.Range, _records))
        {
            // The entries are not in memory. Reads end in order, so this one need not wait for an earlier one.
            _reading.Enqueue(append.To);
            background.ReadRange(append);
            return true;
        }

        var isLarge = _records is [{ Length: > LargeBytes }];
        if (_reading.Contains(append.To) || (isLarge && !_maySendLarge))
        {
            return false;
        }

        if (isLarge)
        {
            _maySendLarge = false;
        }

        link.SendAppend(append, _records);
        return true;
    }

    private bool IsWaiting(NodeId peer, int amongFirst)
    {
        for (var i = amongFirst - 1; i >= 0; i--)
        {
            if (_waiting[i].To == peer)
            {
                return true;
            }
        }

        return false;
    }

    private bool Leads(Term term) => core.Term == term && core.Leader == self;
}
