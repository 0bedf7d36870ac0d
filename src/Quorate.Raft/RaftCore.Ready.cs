namespace Quorate.Raft;

/// <summary>Builds the core's output.</summary>
public sealed partial class RaftCore
{
    /// <summary>Whether <see cref="TakeReady"/> would return anything.</summary>
    public bool HasReady =>
        !_next.IsEmpty || _commitReported != _commit || _unreportedFrom != LogIndex.Zero
        || _install is not null || _hard != _writes.HandedHardState
        || !EntriesToWrite().IsEmpty || !EntriesToApply().IsEmpty
        || (_held.Count > 0 && EntriesToWrite().Last >= _log.LastIndex)
        || (_held.Count > 0 && _writes.Handed >= _log.LastIndex)
        || HasRoleWork;

    /// <summary>Returns all pending output. The object is reused, so it is valid only until the next call.</summary>
    public Ready TakeReady()
    {
        switch (_role)
        {
            case RoleState.Leader leader:
                SendAsLeader(leader);
                break;
            case RoleState.Follower follower:
                AskLeader(follower);
                break;
        }

        HandOutWrite();
        AcknowledgeAppends();
        ReleaseHeld();
        HandOutCommitted();
        ReportProgress();
        (_taken, _next) = (_next, _taken);
        _next.Clear();
        return _taken;
    }

    private bool HasRoleWork => _role switch
    {
        RoleState.Leader leader => HasLeaderWork(leader),
        RoleState.Follower follower =>
            follower.Following != NodeId.None
            && (CanAskLeader(follower) || follower.IsResponseDue
                || AcknowledgeableIndex(follower) > follower.Acknowledged),
        _ => false,
    };

    private LogIndex FirstToWrite => LogIndex.Max(_writes.Handed.Next, _log.First);

    private EntryRange EntriesToWrite()
    {
        var first = FirstToWrite;

        // A held message waits for the whole log to be written, so a leader postpones entries only if none is held.
        var last = _role is RoleState.Leader leader && _held.Count == 0 ? LastToWrite(leader) : _log.LastIndex;
        var space = _options.UnpersistedBytesMax - _writes.Bytes;
        return first > last || space <= 0
            ? EntryRange.Empty
            : new EntryRange(first, _log.LastWithin(first, space, last));
    }

    // Returns the last index that the leader should write to its disk now. Entries not yet sent to a voter can wait,
    // because they cannot commit until a follower has them. Each entry is written when it is first sent to a voter, so
    // the leader's fsync overlaps with replication. One that a probe has carried is written when it is acknowledged.
    private LogIndex LastToWrite(RoleState.Leader leader)
    {
        var sent = LogIndex.Zero;
        var isAnyInFlight = false;
        foreach (var peer in leader.Peers.Peers)
        {
            if (!peer.IsLearner)
            {
                sent = LogIndex.Max(sent, peer.Next.Previous);
                isAnyInFlight |= peer.Inflights.Count > 0;
            }
        }

        // With no append in flight to a voter, there is no acknowledgement to wait for, so write everything.
        return isAnyInFlight ? sent : _log.LastIndex;
    }

    // Puts one disk write in the next Ready, if there are new entries, a new term or vote, or a snapshot to install.
    private void HandOutWrite()
    {
        var entries = EntriesToWrite();
        var isHardStateNew = _hard != _writes.HandedHardState;
        if (entries.IsEmpty && !isHardStateNew && _install is null)
        {
            return;
        }

        var install = _install?.Snapshot;

        // Keep the entries on disk after the snapshot only if its last entry was submitted (handed) to the disk.
        // Otherwise they may be another leader's entries, which were replaced only in memory.
        var keepsSuffix = install is not null && _writes.Handed >= install.Last.Index;

        // `last` is where the log on disk ends after this write, even if the write has no entries.
        var before = install is null ? FirstToWrite.Previous : LogIndex.Max(_writes.Handed, install.Last.Index);
        var last = entries.IsEmpty ? LogIndex.Min(before, _log.LastIndex) : entries.Last;
        var bytes = entries.IsEmpty ? 0 : _log.BytesBetween(entries.First.Previous, entries.Last);
        var id = _writes.HandOut(_hard, last, bytes, _tick, installs: install is not null);
        _next.Write = new LogWrite(id, _hard, isHardStateNew, entries, install, keepsSuffix);

        // The state machine has already loaded a snapshot that was found at startup.
        _next.Install = _install is { IsAlreadyLoaded: false } ? install : null;
        _install = null;
    }

    /// <summary>
    /// The highest index that is known to match the leader's log and has been submitted to the disk. The follower may
    /// acknowledge it once it is durable.
    /// </summary>
    private LogIndex AcknowledgeableIndex(RoleState.Follower follower) =>
        LogIndex.Min(follower.Matched, _writes.Handed);

    // Sends one response for all appends accepted since the last Ready. It covers only the entries already submitted to
    // the disk. A later call acknowledges the others once they are submitted too.
    private void AcknowledgeAppends()
    {
        if (_role is not RoleState.Follower follower || follower.Following == NodeId.None)
        {
            return;
        }

        var index = AcknowledgeableIndex(follower);
        var isNew = index > follower.Acknowledged;
        if (!isNew && !follower.IsResponseDue)
        {
            return;
        }

        // The leader may repeat an append while our response is still waiting for an fsync. Do not queue that response
        // twice.
        follower.IsResponseDue = false;
        var isLastResponseSent = follower.AcknowledgedAfter <= _writes.Acknowledged;
        if (isNew || isLastResponseSent)
        {
            follower.Acknowledged = index;
            follower.AcknowledgedAfter = _writes.IsIdle ? WriteId.None : _writes.Newest;
            SendAfterPendingWrites(new Message.AppendResponse(
                _self, follower.Following, _hard.Term, Accepted: true, index, EntryId.Zero));
        }
    }

    // Moves the messages that must wait for an fsync, such as votes and rejections, into the next Ready. Their content
    // depends on the whole log, so they move only once every entry has been submitted to the disk.
    private void ReleaseHeld()
    {
        if (_writes.Handed < _log.LastIndex)
        {
            return;
        }

        foreach (var message in _held)
        {
            SendAfterPendingWrites(message);
        }

        _held.Clear();
    }

    private void SendAfterPendingWrites(Message message)
    {
        if (_writes.IsIdle)
        {
            _next.MessageList.Add(message);
        }
        else
        {
            _next.HeldUntil = _writes.Newest;
            _next.HeldList.Add(message);
        }
    }

    // Only committed and locally durable entries are applied. Nothing is applied while a snapshot is being installed,
    // until the log record that marks the installation is durable.
    private EntryRange EntriesToApply()
    {
        var first = _handedToApply.Next;
        var last = DurableCommit;
        return last < first || _install is not null || _writes.IsInstalling
            ? EntryRange.Empty
            : new EntryRange(first, _log.LastWithin(first, _options.CommittedBytesMax, last));
    }

    private void HandOutCommitted()
    {
        var entries = EntriesToApply();
        if (!entries.IsEmpty)
        {
            _next.Committed = entries;
            _handedToApply = entries.Last;
        }
    }

    private void ReportProgress()
    {
        if (_unreportedFrom != LogIndex.Zero)
        {
            Report(new RaftFact.EntriesAppended(new EntryRange(_unreportedFrom, _log.LastIndex), _log.Last.Term));
            _unreportedFrom = LogIndex.Zero;
        }

        if (_commitReported != _commit)
        {
            Report(new RaftFact.CommitAdvanced(_commitReported, _commit));
            _commitReported = _commit;
        }
    }
}
