using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A read-only view of the Raft core for the node loop's components. Use it only on that loop.</summary>
internal readonly struct CoreView(RaftCore core)
{
    /// <inheritdoc cref="RaftCore.Leader"/>
    public NodeId Leader => core.Leader;

    /// <inheritdoc cref="RaftCore.Term"/>
    public Term Term => core.Term;

    /// <inheritdoc cref="RaftCore.Commit"/>
    public LogIndex Commit => core.Commit;

    /// <inheritdoc cref="RaftCore.DurableCommit"/>
    public LogIndex DurableCommit => core.DurableCommit;

    /// <inheritdoc cref="RaftCore.AppliedIndex"/>
    public LogIndex AppliedIndex => core.AppliedIndex;

    /// <inheritdoc cref="RaftCore.First"/>
    public LogIndex First => core.First;

    /// <inheritdoc cref="RaftCore.Last"/>
    public EntryId Last => core.Last;

    /// <inheritdoc cref="RaftCore.Config"/>
    public ConfigEntry Config => core.Config;

    /// <inheritdoc cref="RaftCore.CommittedConfig"/>
    public ConfigEntry CommittedConfig => core.CommittedConfig;

    /// <inheritdoc cref="RaftCore.IsChanging"/>
    public bool IsChanging => core.IsChanging;

    /// <inheritdoc cref="RaftCore.IsIdle"/>
    public bool IsIdle => core.IsIdle;

    /// <inheritdoc cref="RaftCore.TransferTarget"/>
    public NodeId TransferTarget => core.TransferTarget;

    /// <inheritdoc cref="RaftCore.HeaderAt"/>
    public EntryHeader HeaderAt(LogIndex index) => core.HeaderAt(index);

    /// <inheritdoc cref="RaftCore.ConfigAt"/>
    public ConfigEntry ConfigAt(LogIndex index) => core.ConfigAt(index);

    /// <summary>Lowers an index to the last entry of each follower that is at most <c>bytesMax</c> behind.</summary>
    public LogIndex SpareCatchingUp(LogIndex upTo, long bytesMax) => core.SpareCatchingUp(upTo, bytesMax, bytesMax);

    /// <inheritdoc cref="RaftCore.Status"/>
    public RaftStatus Status() => core.Status();
}
