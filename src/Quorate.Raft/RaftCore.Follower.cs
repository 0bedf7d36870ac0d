namespace Quorate.Raft;

/// <summary>How a follower handles appends, heartbeats and commit notifications.</summary>
public sealed partial class RaftCore
{
    // Appends the entries that our log lacks. The term check has already made us a follower of the sender.
    private StepOutcome OnAppendRequest(Message.AppendRequest request)
    {
        if (FindFault(request) is { } fault)
        {
            Reject(request, fault);
            return StepOutcome.None;
        }

        var follower = (RoleState.Follower)_role;
        if (!IsPreviousHeld(request.Previous))
        {
            RejectAppend(request);
            return StepOutcome.None;
        }

        var held = CountHeld(request);
        var taken = request.Entries.Count - held;
        if (taken > 0)
        {
            TakeEntries(request, held);
        }

        // Our log matches the leader's at least up to our commit index, even if this append ends earlier: committed
        // entries are in every later leader's log (thesis 3.6.3).
        var end = request.Previous.Index + request.Entries.Count;
        follower.Matched = LogIndex.Max(follower.Matched, LogIndex.Max(end, _commit));
        follower.IsResponseDue = true;

        // This append verifies our log only up to `end`. Later entries may be from another leader.
        AdvanceCommit(LogIndex.Min(request.Commit, end));

        // The core keeps only headers. The outcome tells the caller which payloads to store.
        return taken > 0
            ? new StepOutcome(held, request.Entries[held].Id.Index, taken, Term.Zero, null, NodeId.None)
            : StepOutcome.None;
    }

    // Returns why an append is malformed, or null. Its entries must be consecutive, with terms that never decrease or
    // exceed the leader's. Configs must have exactly one item for each configuration entry, in the same order.
    private static string? FindFault(Message.AppendRequest request)
    {
        // No real log is this long, and arithmetic on such an index could overflow.
        if (request.Previous.Index.Value > NumberMax)
        {
            return "invalid index";
        }

        var before = request.Previous;
        var configs = 0;
        for (var i = 0; i < request.Entries.Count; i++)
        {
            var header = request.Entries[i];
            if (header.Id.Index != before.Index.Next || header.Id.Term < before.Term || header.Id.Term > request.Term
                || header.Length < 0)
            {
                return $"entry {header.Id} cannot follow {before}";
            }

            if (header.Kind == EntryKind.ConfigChange)
            {
                if (configs >= request.Configs.Count || request.Configs[configs].Index != header.Id.Index)
                {
                    return $"the configuration of entry {header.Id} is missing";
                }

                configs++;
            }

            before = header.Id;
        }

        return configs == request.Configs.Count ? null : "a configuration without its entry";
    }

    // Entries up to our commit index match every later leader's log, even those that we have trimmed.
    private bool IsPreviousHeld(EntryId previous)
    {
        if (previous.Index > _commit)
        {
            return _log.Matches(previous);
        }

        RequireCommittedEqual(previous);
        return true;
    }

    /// <summary>
    /// Counts the leading entries of an append that are already in our log. They are not written again.
    /// </summary>
    private int CountHeld(Message.AppendRequest request)
    {
        var held = 0;
        while (held < request.Entries.Count)
        {
            var id = request.Entries[held].Id;
            // A committed entry counts as held even if it has been trimmed from our log.
            if (id.Index <= _commit)
            {
                RequireCommittedEqual(id);
            }
            else if (!_log.Matches(id))
            {
                break;
            }

            held++;
        }

        return held;
    }

    private void RequireCommittedEqual(EntryId id)
    {
        if (_log.TryTermAt(id.Index, out var term) && term != id.Term)
        {
            throw Replaced(id, term);
        }

        static InvariantViolationException Replaced(EntryId id, Term committed) => new(
            $"the leader sends entry {id}, but an entry of term {committed} is committed at that index. A majority has "
            + "lost writes that it had acknowledged, perhaps because data directories were restored or lost. Stop all "
            + "members before more is lost, and compare their data with: quorate recover");
    }

    // Truncate only on a conflict: a delayed old append is a prefix of our log, and must not shorten it.
    private void TakeEntries(Message.AppendRequest request, int from)
    {
        var first = request.Entries[from].Id.Index;
        if (first <= _log.LastIndex)
        {
            TruncateFrom(first);
        }

        for (var i = from; i < request.Entries.Count; i++)
        {
            AppendToLog(request.Entries[i]);
        }

        foreach (var config in request.Configs)
        {
            if (config.Index >= first)
            {
                PutInForce(config);
            }
        }
    }

    // Drops the entries that conflict with the leader's log, and what the next Ready would have reported about them.
    private void TruncateFrom(LogIndex first)
    {
        Invariant.Holds(
            first > _commit, $"the log is truncated from index {first}, but it is committed up to {_commit}");
        Invariant.Holds(
            _role is RoleState.Follower,
            $"only a follower may truncate its log (thesis 3.6.1), but a {_role.Role} truncates from index {first}");
        Report(new RaftFact.LogTruncated(first, _log.LastIndex));
        var configBefore = _log.Config;

        // If this member won and lost leadership since the last Ready, its no-op must not be written any more.
        if (_next.Noop?.Index >= first)
        {
            _next.Noop = null;
        }

        _log.TruncateFrom(first);
        _writes.TruncateFrom(first);

        // Cancel the pending EntriesAppended event if all of its entries are gone.
        if (_unreportedFrom >= first)
        {
            _unreportedFrom = LogIndex.Zero;
        }

        // Truncating a configuration entry puts the previous configuration back in force (thesis 4.1).
        if (!ReferenceEquals(configBefore, _log.Config))
        {
            Report(new RaftFact.ConfigInForce(_log.Configs[^1].Index, _log.Config));
        }
    }

    private void AppendToLog(EntryHeader header)
    {
        _log.Append(header);
        _unreportedFrom = _unreportedFrom == LogIndex.Zero ? header.Id.Index : _unreportedFrom;
    }

    private void PutInForce(ConfigEntry config)
    {
        _log.AddConfig(config);
        Report(new RaftFact.ConfigInForce(config.Index, config.Config));
    }

    private void RejectAppend(Message.AppendRequest request)
    {
        // Give the leader a hint (thesis 3.5): our last entry whose term is at most that of request.Previous. No later
        // entry can match, because terms never decrease along a log.
        _log.TryLastOfTermAtMost(request.Previous.Term, request.Previous.Index, out var conflict);
        Report(new RaftFact.AppendRefused(request.From, request.Previous, conflict));
        SendHeld(new Message.AppendResponse(
            _self, request.From, _hard.Term, Accepted: false, request.Previous.Index, conflict));
    }

    // The response does not wait for an fsync, even if our term is not durable yet. See docs/raft/durability.md for why
    // this is safe.
    private void OnHeartbeatRequest(Message.HeartbeatRequest request)
    {
        TakeCommitNews(request, request.Commit);
        SendNow(new Message.HeartbeatResponse(
            _self, request.From, _hard.Term, request.ReadRound, request.Sent, ((RoleState.Follower)_role).Matched,
            _commit));
    }

    private void OnCommitNews(Message.CommitNews news)
    {
        if (_role is RoleState.Follower)
        {
            TakeCommitNews(news, news.Commit);
        }
    }

    // A correct leader never sends a commit index above the follower's match index.
    private void TakeCommitNews(Message message, LogIndex commit)
    {
        if (commit > _log.LastIndex)
        {
            Reject(message, $"commit {commit} is beyond the local log, which ends at {_log.Last}");
            return;
        }

        AdvanceCommit(commit);
    }

    private void AdvanceCommit(LogIndex commit)
    {
        if (commit > _commit)
        {
            if (commit > _log.LastIndex)
            {
                throw BeyondLog(commit, _log.LastIndex);
            }

            _commit = commit;
        }

        static InvariantViolationException BeyondLog(LogIndex commit, LogIndex last) =>
            new($"commit index {commit} is beyond the last log index {last}");
    }
}
