namespace Quorate.Raft;

/// <summary>Read-only queries that the node may make at any time.</summary>
public sealed partial class RaftCore
{
    /// <summary>The term this member is in.</summary>
    public Term Term => _hard.Term;

    /// <summary>The leader of the current term, which may be this member; none if it is unknown.</summary>
    public NodeId Leader => LeaderId;

    /// <summary>The highest index known to be committed.</summary>
    public LogIndex Commit => _commit;

    /// <summary>The highest index that is both committed and durable on this member's own disk.</summary>
    internal LogIndex DurableCommit => LogIndex.Min(_commit, _writes.Persisted);

    /// <summary>The highest index that the node has reported as applied.</summary>
    public LogIndex AppliedIndex => _applied;

    /// <summary>First index of the log.</summary>
    public LogIndex First => _log.First;

    /// <summary>Last entry of the log.</summary>
    public EntryId Last => _log.Last;

    /// <summary>The header of an entry of the log, from <see cref="First"/> to <see cref="Last"/>.</summary>
    public EntryHeader HeaderAt(LogIndex index) => _log.HeaderAt(index);

    /// <summary>The current configuration and its log index.</summary>
    public ConfigEntry Config => _log.Configs[^1];

    /// <summary>The newest configuration that is known to be committed.</summary>
    public ConfigEntry CommittedConfig => _log.ConfigAt(_commit);

    /// <summary>Whether a change of the configuration is not finished.</summary>
    public bool IsChanging => _log.Config.IsJoint || _log.Configs[^1].Index > _commit;

    /// <summary>The target of the leadership transfer in progress, or none.</summary>
    public NodeId TransferTarget => (_role as RoleState.Leader)?.Transfer?.Target ?? NodeId.None;

    /// <summary>The index of the last log entry.</summary>
    public LogIndex LastIndex => _log.LastIndex;

    /// <summary>
    /// Whether everything in the log is durable, committed and applied, and no write or held message is pending.
    /// </summary>
    public bool IsIdle => _writes.IsIdle && _applied == _log.LastIndex && _held.Count == 0;

    /// <summary>
    /// The ticks until a leader's next heartbeat, or until a follower's is overdue or its election timer fires. It is
    /// at most 1 during an election or a leadership transfer.
    /// </summary>
    internal int TicksUntilDue => _role switch
    {
        RoleState.Leader { Transfer: null } leader => _options.HeartbeatTicks - leader.TicksSinceHeartbeat,

        // A heartbeat is overdue after two more ticks, because the members' ticks are not aligned.
        RoleState.Follower when LeaderId != NodeId.None =>
            (int)Math.Min(_timer.TicksLeft, _options.HeartbeatTicks + 2 - (long)(_tick - _contactAt)),
        _ => 0,
    };
}
