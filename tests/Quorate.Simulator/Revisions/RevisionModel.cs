using Quorate.Mvcc;
using static Quorate.Simulator.OperationBook;

namespace Quorate.Simulator;

/// <summary>
/// A model of revision timestamps and authors, retention, purges and prefix limits. It is fed the committed log, and
/// shares only the commands' types with the store.
/// </summary>
internal sealed class RevisionModel(FaultTable table)
{
    private const long HourMs = 3_600_000;
    private readonly HashSet<(ulong, ulong)> _usedIds = [];
    private readonly List<RevisionState> _states = [new()];
    private long _compaction = -1;
    private (long MinMs, long MaxMs) _times = (long.MaxValue, 0);

    public RevisionState State
    {
        get => _states[^1];
        private set => _states[^1] = value;
    }

    public RevisionState At(ulong index) => _states[(int)index];

    /// <summary>Applies the next committed log entry to the model.</summary>
    /// <param name="command">The entry's command, if any.</param>
    /// <param name="head">The command's header, which has the request id.</param>
    /// <param name="stamp">The time and author in that header.</param>
    /// <param name="endedLease">
    /// The ID of the lease that this entry revoked or expired in <see cref="ModelStore"/>, or 0 if none.
    /// </param>
    public void Apply(Command? command, CommandHead head, RevisionStamp stamp, long endedLease)
    {
        _states.Add(State);
        var nowMs = stamp.IsKnown ? stamp.UnixMs : State.Current.Stamp.UnixMs;
        switch (command)
        {
            case PutCommand put:
                Write([], [put], stamp);
                break;
            case DeleteRangeCommand delete:
                Write(RevisionState.In(new KeySpan(delete.Key, delete.RangeEnd)), [], stamp);
                break;
            case TxnCommand txn:
                Write([], [.. txn.Success.Cast<TxnOperation.Put>().Select(static put => put.Command)], stamp);
                break;
            case CommitCommand commit when !IsOutdated(commit)
                && (head.Session == 0 || _usedIds.Add((head.Session, head.Request))):
                Write(commit.Removes.SelectMany(RevisionState.In), commit.Puts, stamp, commit.Base.Value);
                break;
            case LeaseGrantCommand grant:
                State = State with { Leases = State.Leases.Add(grant.Id) };
                break;
            case LeaseRevokeCommand when endedLease != 0:
                State = State with { Leases = State.Leases.Remove(endedLease) };
                Write(RevisionState.AllKeys.Where(key => State.Current[key]?.Lease == endedLease), [], stamp);
                break;
            case CompactCommand { Revision: { } revision } when revision > _compaction && revision <= State.Revision:
                _compaction = revision;
                State = State.WithReadFloor(RevisionState.AllKeys, revision);
                Expire(nowMs, isRequired: true);
                break;
            case FeatureLevelCommand rise:
                State = State with { FeatureLevel = Math.Max(State.FeatureLevel, rise.Level) };
                break;
            case ExpireHistoryCommand expire:
                Expire(expire.UnixMs, isRequired: true);
                break;
            case PolicyCommand policy:
                SetPolicy(policy);
                Expire(nowMs, isRequired: false);
                break;
            case PurgeCommand purge:
                Purge(new KeySpan(purge.Key, purge.RangeEnd));
                break;
            case CorrectClockCommand cap when cap.LastStampMs == State.Current.Stamp.UnixMs:
                Cap(cap.NowMs);
                break;
        }
    }

    private bool IsOutdated(CommitCommand commit) =>
        commit.Reads.Any(read => commit.Base.Value < State.ReadFloorOf(read))
        || commit.Reads.SelectMany(RevisionState.In).Any(
            key => State.LastChange(key, State.Revision) > commit.Base.Value);

    private void Write(IEnumerable<string> deletes, IReadOnlyList<PutCommand> puts, RevisionStamp stamp, long basis = 0)
    {
        var before = State.Current;
        var deleted = deletes.Where(before.Keys.ContainsKey).ToList();
        var written = puts.ToDictionary(put => Text(put.Key), put => new Content(Text(put.Value), put.Lease));
        var after = new ModelRevision(
            before.Keys.RemoveRange(deleted).SetItems(written),
            [.. deleted.Union(written.Keys).Order(StringComparer.Ordinal)],
            stamp with { UnixMs = Math.Max(stamp.UnixMs, before.Stamp.UnixMs) }, State.Leases)
        { Base = basis };
        if (State.Policies.Any(pair => Exceeds(pair.Value, before.UsageOf(pair.Key), after.UsageOf(pair.Key))))
        {
            table.Count(FaultKind.LimitExceeded);
        }
        else if (after.Changed.Length > 0 && puts.All(put => put.Lease == 0 || State.Leases.Contains(put.Lease)))
        {
            State = State with { Revisions = State.Revisions.Add(after) };
        }
    }

    private static bool Exceeds(PrefixPolicy policy, PrefixUsage before, PrefixUsage after) =>
        (policy.MaxKeys > 0 && after.Keys > Math.Max(policy.MaxKeys, before.Keys))
        || (policy.MaxBytes > 0 && after.Bytes > Math.Max(policy.MaxBytes, before.Bytes));

    private void SetPolicy(PolicyCommand command)
    {
        var prefix = Text(command.Name);
        var old = State.Policies.GetValueOrDefault(prefix) ?? new PrefixPolicy(Bytes(prefix));
        var policy = new PrefixPolicy(
            old.Prefix, command.KeepHistorySeconds ?? old.KeepHistorySeconds, command.MaxBytes ?? old.MaxBytes,
            command.MaxKeys ?? old.MaxKeys);
        State = State with
        {
            Policies = policy is (_, 0, 0, 0) ? State.Policies.Remove(prefix) : State.Policies.SetItem(prefix, policy),
        };
    }

    // Updates, for each key, the range of compact revisions that the model accepts. The store must keep the history
    // that the key's longest retention policy requires. After a clock jump, the store may keep more.
    private void Expire(long nowMs, bool isRequired)
    {
        _times = nowMs > 0 ? (Math.Min(_times.MinMs, nowMs), Math.Max(_times.MaxMs, nowMs)) : _times;
        foreach (var key in RevisionState.AllKeys)
        {
            var seconds = State.Policies.Where(pair => key.StartsWith(pair.Key, StringComparison.Ordinal))
                .Select(static pair => pair.Value.KeepHistorySeconds).Append(0).Max();
            var max = seconds == 0 ? _compaction : Math.Min(_compaction, State.LastAt(nowMs - (seconds * 1000) - 1));
            var min = seconds == 0 ? max
                : isRequired && _times.MaxMs - _times.MinMs < HourMs
                    && State.LastChange(key, max) is > 0 and var last && State[last].Stamp.IsKnown ? last
                : -1;
            Raise(key, new FloorBounds(min, max, PurgedAt: 0));
        }
    }

    // Models a purge: compacts just far enough to drop the history of these keys. Dropping an old value requires
    // compacting at the revision that replaced it. Dropping a tombstone requires the revision after the delete.
    private void Purge(KeySpan keys)
    {
        table.Count(FaultKind.HistoryPurged);
        var needed = RevisionState.In(keys).Max(key =>
        {
            var last = State.LastChange(key, State.Revision);
            var dropped = State.Current[key] is null ? last : State.LastChange(key, last - 1);
            return dropped < 0 ? -1 : State[dropped][key] is null ? Math.Min(dropped + 1, State.Revision) : last;
        });
        var floor = Math.Max(needed, RevisionState.In(keys).Max(key => State.ReadFloors[key]));
        State = State.WithReadFloor(RevisionState.In(keys), floor);
        foreach (var key in RevisionState.In(keys))
        {
            Raise(key, new FloorBounds(needed, State.CompactRevision, State.Revision));
        }
    }

    private void Raise(string key, FloorBounds to)
    {
        var (min, max, purgedAt) = State.Floors[key];
        to = new FloorBounds(Math.Max(min, to.Min), Math.Max(max, to.Max), Math.Max(purgedAt, to.PurgedAt));
        State = State with { Floors = State.Floors.SetItem(key, to) };
    }

    private void Cap(long unixMs)
    {
        table.Count(FaultKind.StampsCorrected);
        State = State with
        {
            Revisions = State.Revisions.ConvertAll(
                one => one.Stamp.UnixMs > unixMs ? one with { Stamp = one.Stamp with { UnixMs = unixMs } } : one),
        };
    }
}
