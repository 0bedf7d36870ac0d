using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <content>Passes each infrequent input to the Raft core or to the component that handles it.</content>
internal sealed partial class NodeLoop
{
    // The log that is kept for an offline member may grow to 1/8 of the snapshot's size, because sending that member a
    // large snapshot instead is expensive.
    private const int AbsentShare = 8;
    private const long AbsentBytesMax = 256 * 1024 * 1024;

    private void TakeInputs()
    {
        while (_turn.Inputs.TryDequeue(out var input))
        {
            HandleInput(input);
        }
    }

    // Each case is described in NodeInput. The Range cases end a WAL read for a follower, which later appends to that
    // follower wait for.
    private void HandleInput(NodeInput input)
    {
        switch (input)
        {
            case NodeInput.SnapshotTaken taken:
                OnSnapshotTaken(taken);
                break;
            case NodeInput.SnapshotReceived received:
                _core.SnapshotReceived(received.Metadata);
                _entries.Align();
                break;
            case NodeInput.SnapshotSent sent:
                _core.SnapshotSent(sent.To, sent.Last, sent.Succeeded);
                break;
            case NodeInput.RangeGone gone:
                _core.RangeGone(gone.To);
                _ready.Appends.OnReadEnded();
                break;
            case NodeInput.RangeDamaged damaged:
                OnRangeDamaged(damaged);
                _ready.Appends.OnReadEnded();
                break;
            case NodeInput.SnapshotWanted:
                _ready.TakeSnapshot();
                break;
            case NodeInput.RangeRead read:
                OnRangeRead(read);
                _ready.Appends.OnReadEnded();
                break;
            case NodeInput.LinkUp up:
                _context.Facts.RememberName(up.Peer, up.Name);
                _core.PeerReturned(up.Peer);
                _health.OnLinkUp();
                break;
            case NodeInput.LinkDown down:
                OnLinkDown(down);
                break;
            case NodeInput.PeerNoted noted:
                _membership.Met(noted.Peer);
                break;
            case NodeInput.ChangeAsked asked:
                _membership.Asked(asked);
                break;
            case NodeInput.ChangeRequested requested:
                OnChangeRequested(requested);
                break;
            case NodeInput.ChangeResponseReceived responded:
                _membership.OnChangeResponse(responded.Response);
                break;
            case NodeInput.LeadConfirmed confirmed:
                _membership.LeadConfirmed(confirmed.Change);
                break;
            case NodeInput.InquiryEnded ended:
                _membership.InquiryEnded(ended);
                break;
            case NodeInput.Invited invited:
                _membership.Invited(invited.Invitation);
                break;
            case NodeInput.LeaveAsked asked:
                _membership.LeaveAsked(asked.Callback);
                break;
            case NodeInput.ReportedRemoved:
                _core.ToldRemoved();
                _membership.ReportedRemoved();
                break;
            case NodeInput.PeerWentBack back:
                _core.PeerWentBack(back.Peer);
                break;
            case NodeInput.ReportedWentBack:
                _membership.ReportedWentBack();
                break;
            case NodeInput.TransferAsked or NodeInput.ElectionAsked when !_membership.ParticipatesInRaft:
                _membership.Reject(input);
                break;
            case NodeInput.TransferAsked asked:
                var target = _health.Preference.Choose(asked.Target);
                _membership.TransferAsked(asked.Callback, _core.TransferLeadership(target));
                break;
            case NodeInput.FilesMissing:
                _health.TakeOutOfService(isCorrupt: false);
                break;
            case NodeInput.Stopping:
                OnStopping();
                break;
            case NodeInput.TransferWanted wanted:
                _ = _core.TransferLeadership(wanted.Target);
                break;
            case NodeInput.ElectionAsked asked:
                _context.Completions.Add(asked.Callback, _core.ForceElection());
                break;
            case NodeInput.TailAsked asked:
                _context.Completions.Add(asked.Callback, _entries.CopyTail(asked.After, asked.UpTo));
                break;
            case NodeInput.Fatal fatal:
                throw new NodeFailedException(fatal.Cause);
            default:
                throw new InvariantViolationException($"the node loop cannot handle {input.GetType().Name}");
        }
    }

    // Trims the log after a snapshot. A sole voter keeps the log back to the previous snapshot, in case the new one
    // gets damaged. A member with peers does not need to, because it can get a snapshot from the leader.
    private void OnSnapshotTaken(NodeInput.SnapshotTaken taken)
    {
        var options = _context.Options;
        var last = taken.Metadata.Last.Index;

        // Under disk pressure, the newest snapshot on disk is reported too, even if this member did not take it.
        if (taken.Pressure != DiskPressure.None && last > _core.Status().Applied)
        {
            // This snapshot came from a leader and has only just been installed, so there is no earlier log to trim.
            return;
        }

        var keepsPrevious = _core.Config.Config.Voters.Length == 1 && options.SnapshotsRetained > 1;
        var covered = keepsPrevious ? taken.Before : last;
        var byRetention = TrimIndexKeeping(covered, options.KeepEntries, options.SnapshotLogBytes);

        // Keep the entries that followers still need, unless a snapshot would be cheaper to send.
        var catchUpBytesMax = Math.Max(options.SnapshotLogBytes, taken.Bytes);
        var isLarge = taken.Bytes > options.SnapshotLogBytes;
        var absentBytesMax = isLarge ? Math.Min(taken.Bytes / AbsentShare, AbsentBytesMax) : 0;
        var usual = _core.SpareCatchingUp(byRetention, catchUpBytesMax, absentBytesMax);

        // Trim further to drop damaged entries, to erase purged history, or to free disk space.
        var damaged = LogIndex.Min(_log.Log.Store.DamagedUpTo, last);
        var purged = _core.SpareCatchingUp(LogIndex.Min(_log.Log.Store.ErasingUpTo, last), catchUpBytesMax);
        var upTo = LogIndex.Max(usual, LogIndex.Max(damaged, purged));
        if (taken.Pressure != DiskPressure.None)
        {
            upTo = LogIndex.Max(upTo, TrimIndexUnderPressure(last, taken.Pressure));
        }

        _core.TrimPrefix(upTo, taken.Metadata);
        _log.TrimPrefix(upTo);
    }

    // Returns the index to trim the log up to when disk space is low. Unless the disk is full, a few entries are kept,
    // so that a slow follower, which may also be low on space, does not need a snapshot. The kept entries are limited
    // by count as well as size, because even a tiny entry may take a whole WAL block.
    private LogIndex TrimIndexUnderPressure(LogIndex last, DiskPressure pressure)
    {
        var upTo = last;
        if (pressure != DiskPressure.Full)
        {
            var bytesMax = _context.Options.SegmentBytes / 4;
            var entriesMax = bytesMax / FrameHeader.BlockMax;
            upTo = TrimIndexKeeping(last, entriesMax, bytesMax);
            upTo = _core.SpareCatchingUp(upTo, _context.Options.SnapshotLogBytes, bytesMax);
        }

        return LogIndex.Min(upTo, _log.Log.Store.LastBeforeNewestSegment);
    }

    // Returns the index to trim up to, keeping a limited number and size of entries for slow followers.
    private LogIndex TrimIndexKeeping(LogIndex last, long entriesMax, long bytesMax)
    {
        var upTo = last;
        var bytes = 0L;
        while (upTo >= _core.First && last - upTo < entriesMax)
        {
            bytes += _core.HeaderAt(upTo).Length;
            if (bytes > bytesMax)
            {
                break;
            }

            upTo = upTo.Previous;
        }

        return upTo;
    }

    // Handles damaged log entries that were found while reading them for a follower. If they are already applied, a
    // snapshot will replace them, and until then each heartbeat retries the append. If they are not applied, this node
    // cannot take a snapshot that covers them, so it fails and must restart without them.
    private void OnRangeDamaged(NodeInput.RangeDamaged damaged)
    {
        if (damaged.Range.First > _applied)
        {
            throw new NodeFailedException(damaged.Damage);
        }
    }

    private void OnRangeRead(NodeInput.RangeRead read)
    {
        if (!_ready.Appends.TrySendRange(read))
        {
            _core.RangeGone(read.Append.To);
        }
    }

    private void OnStopping()
    {
        if (_membership.ParticipatesInRaft)
        {
            _health.OnStopping(_turn.Proposals);
        }
    }

    private void OnLinkDown(NodeInput.LinkDown down)
    {
        _context.Facts.ForgetName(down.Peer);
        _health.Preference.OnLinkDown(down.Peer);
        _core.PeerUnreachable(down.Peer);

        // A refused connection means that the leader's process has exited, so the election need not wait for a timeout.
        if (down.Rejected && _core.Leader == down.Peer)
        {
            _core.LeaderGone(_core.Term);
        }
    }

    // Handles a membership change that another member has forwarded. Duplicates are silently dropped.
    private void OnChangeRequested(NodeInput.ChangeRequested requested)
    {
        if (_core.TryJudgeForward(requested.Request.Proposal))
        {
            _membership.Requested(requested);
        }
    }
}
