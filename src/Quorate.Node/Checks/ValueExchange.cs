using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Exchanges copies of values with the peers, with one request in flight in each direction. Transport threads deliver
/// messages; everything else runs on the background loop.
/// </summary>
/// <remarks>Terms and roles do not matter, because an applied version is the same on every member.</remarks>
internal sealed class ValueExchange(StateInUse state, LogRanges log, GroupLink link, Action wake)
{
    private const int TailBytesMax = 8 << 20;

    private readonly Lock _gate = new();
    private readonly List<(NodeId From, ValueId[] Ids)> _requests = [];
    private (NodeId To, ValueId[] Ids) _sent = (NodeId.None, []);
    private volatile ValueCopy[]? _response;

    /// <summary>
    /// The copies of values that a peer sent for the last request, not yet verified; null until they arrive.
    /// </summary>
    public ValueCopy[]? Response => _response;

    /// <summary>A request or a response has arrived.</summary>
    public void OnMessage(NodeId from, ValueMessage message)
    {
        lock (_gate)
        {
            var isRequest = message.Copies is null;
            if (isRequest)
            {
                _requests.RemoveAll(request => request.From == from);
                _requests.Add((from, message.Ids));
            }
            else if (from == _sent.To && message.Ids.AsSpan().SequenceEqual(_sent.Ids))
            {
                _response = message.Copies;
            }
        }

        wake();
    }

    /// <summary>
    /// Asks a peer for copies of values. Returns false if the peer is unreachable or its feature level is too low.
    /// </summary>
    public bool Request(NodeId to, ValueId[] ids)
    {
        lock (_gate)
        {
            (_sent, _response) = ((to, ids), null);
        }

        return link.FeatureLevelOf(to) >= ValueMessage.Level && link.SendValues(to, new ValueMessage(ids));
    }

    /// <summary>Responds to one request. Returns false if there is none.</summary>
    public bool Step()
    {
        (NodeId From, ValueId[] Ids) request;
        lock (_gate)
        {
            if (_requests.Count == 0)
            {
                return false;
            }

            request = _requests[0];
            _requests.RemoveAt(0);
        }

        var copies = Array.ConvertAll(request.Ids, ReadLocal);
        if (Array.Exists(copies, static copy => copy.Status == CopyStatus.Unknown))
        {
            AddUnapplied(request.Ids, copies);
        }

        link.SendValues(request.From, new ValueMessage(request.Ids, copies));
        return true;
    }

    /// <summary>Reads a value from this member's state.</summary>
    public ValueCopy ReadLocal(ValueId id)
    {
        using var view = state.OpenView();

        // This member cannot tell while a snapshot installation has unloaded its keys, or before it has the revision.
        if (view.Root.IsUnloaded || id.Revision > view.Revision.Value)
        {
            return new ValueCopy(CopyStatus.Unknown, []);
        }

        using var versions = VersionCursor.AtRevision(view, id.Revision);
        try
        {
            if (versions.MoveTo(id))
            {
                return new ValueCopy(CopyStatus.Intact, versions.Read().ToArray());
            }

            var isCompacted = id.Revision <= view.CompactRevision.Value;
            return new ValueCopy(isCompacted ? CopyStatus.Compacted : CopyStatus.Unknown, []);
        }
        catch (StorageException)
        {
            return new ValueCopy(CopyStatus.Damaged, []);
        }
    }

    // Looks for the requested values in log entries that are not applied yet. This avoids a deadlock: the leader may
    // need to repair a value before it can send this member a snapshot. The only intact copy may be in this member's
    // last entries, which it does not apply while it waits for the snapshot.
    private void AddUnapplied(ValueId[] ids, ValueCopy[] copies)
    {
        using var view = state.OpenView();
        try
        {
            // Entries cannot be replayed on a state whose keys were unloaded to install a snapshot.
            if (view.Root.IsUnloaded)
            {
                return;
            }

            var entries = log.ReadAfter(view.Root.Applied, TailBytesMax);
            using var tail = entries.Length > 0 ? TailView.TryOpen(view, entries) : null;
            for (var i = 0; i < ids.Length; i++)
            {
                if (tail?.Find(ids[i]) is { } bytes)
                {
                    copies[i] = new ValueCopy(CopyStatus.Intact, bytes);
                }
            }
        }
        catch (StorageException)
        {
            // Safe to ignore: the failed read has already recorded the log damage, and the peer will retry its request.
        }
    }
}
