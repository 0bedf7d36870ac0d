using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// What the node loop has last published about the members and this node's place among them. Any thread. Until the
/// group has read its log, no member is known, and the node is starting.
/// </summary>
internal sealed class MembershipState(PeerNotes notes, StateInUse store)
{
    private volatile Roster _roster = Roster.Empty;
    private volatile NodeState _state = NodeState.Starting;

    /// <summary>The members of the configuration in force.</summary>
    public Roster Roster
    {
        get => _roster;
        set => _roster = value;
    }

    /// <summary>
    /// What this node is to a cluster. It may be published a turn late. But that the node holds data is read from the
    /// state itself, so that a client that has been answered never sees a node that claims to be empty.
    /// </summary>
    public NodeState State
    {
        get => _state == NodeState.Alone && HoldsData ? NodeState.AloneWithData : _state;
        set => _state = value;
    }

    /// <summary>Whether this member was removed or rolled back, and therefore receives no more entries.</summary>
    public bool HasLeft => _state is NodeState.Removed or NodeState.WentBack;

    /// <summary>Whether a write of a user, or a compaction, has been applied.</summary>
    public bool HoldsData => store.HoldsData;

    /// <summary>The feature level in force, as applied here.</summary>
    public uint FeatureLevel => store.FeatureLevel;

    /// <summary>
    /// The data directory that a member is known with: by the configuration, else as it was first met.
    /// </summary>
    public UInt128? DirectoryOf(NodeId id) =>
        _roster.Find(id) is { } member && member.Directory != UInt128.Zero ? member.Directory : notes.Find(id);

    /// <inheritdoc/>
    public override string ToString() => $"{State}, members {_roster}";
}
