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
    private readonly List<ReadOnlyMemory<byte>> _records = [];

    // The receivers of the reads in progress, which end in this order.
    private readonly Queue<NodeId> _reading = new();

    // Appends that wait for their receiver's reads. The core's window of appends in flight limits them.
    private readonly List<AppendToSend> _waiting = [];

    public void Send(in AppendToSend append)
    {
        var isCached = entries.TryResolve(append.Range, _records);
        if (_reading.Contains(append.To) && (isCached || HasWaiting(append.To)))
        {
            _waiting.Add(append);
        }
        else if (isCached)
        {
            link.SendAppend(append, _records);
        }
        else
        {
            _reading.Enqueue(append.To);
            background.ReadRange(append);
        }
    }

    /// <summary>Keeps a heartbeat from naming entries as sent that are still being read, and would seem lost.</summary>
    public Message WithoutUnsent(Message message) =>
        message is Message.HeartbeatRequest beat && _reading.Contains(beat.To)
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
            read.Records.Count > 0 && read.Records.Count <= append.Range.Count, "a start of the range was read back");
        var end = append.Range.First + (read.Records.Count - 1);
        if (end < core.First)
        {
            return false;
        }

        var last = core.HeaderAt(end).Id;
        Invariant.Holds(
            EntryRecord.TryRead(read.Records[^1].Span, out var header, out _) && header.Id == last,
            "the disk holds the entries that our log names");
        var commit = LogIndex.Min(append.Commit, last.Index);
        link.SendAppend(append with { Last = last, Commit = commit }, read.Records);
        return true;
    }

    /// <summary>Called after each read, whatever its result. Sends the appends that waited for it.</summary>
    public void OnReadEnded()
    {
        var peer = _reading.Dequeue();
        if (_reading.Contains(peer))
        {
            return;
        }

        var due = _waiting.FindAll(append => append.To == peer && Leads(append.Term));
        _waiting.RemoveAll(append => append.To == peer);
        due.ForEach(append => Send(append));
    }

    private bool HasWaiting(NodeId peer) => _waiting.Exists(append => append.To == peer);

    private bool Leads(Term term) => core.Term == term && core.Leader == self;
}
