using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// The member list and this node's membership state, as last published by the node loop. Thread-safe. Until the group
/// has read its log, the list is empty and the state is "starting".
/// </summary>
internal sealed class MembershipState(PeerNotes notes, StateInUse store)
{
    private volatile Roster _roster = Roster.Empty;
    private volatile NodeState _state = NodeState.Starting;
    private volatile bool _wasEmpty;

    /// <summary>The members of the current configuration.</summary>
    public Roster Roster
    {
        get => _roster;
        set => _roster = value;
    }

    /// <summary>
    /// This node's membership state, which may lag by one node loop iteration. The change from <c>Alone</c> to
    /// <c>AloneWithData</c> does not lag, so a client never sees the node reported as empty after a successful write.
    /// </summary>
    public NodeState State
    {
        get => _state == NodeState.Alone && HoldsData ? NodeState.AloneWithData : _state;
        set
        {
            _wasEmpty |= value == NodeState.Alone;
            _state = value;
        }
    }

    /// <summary>Whether this node has been an empty cluster of one at any time since startup.</summary>
    public bool WasEmpty => _wasEmpty;

    /// <summary>
    /// Whether this member receives no more entries, because it was removed or has lost writes that it acknowledged.
    /// </summary>
    public bool HasLeft => _state is NodeState.Removed or NodeState.WentBack;

    /// <summary>Whether a client write or a compaction has been applied, or a user or role exists.</summary>
    public bool HoldsData => store.HoldsData;

    /// <summary>The cluster's feature level, as applied on this member.</summary>
    public uint FeatureLevel => store.FeatureLevel;

    /// <summary>
    /// The id of a member's data directory. If the configuration lacks it, returns the id that was recorded at the
    /// first contact with that member.
    /// </summary>
    public UInt128? DirectoryOf(NodeId id) =>
        _roster.Find(id) is { } member && member.Directory != UInt128.Zero ? member.Directory : notes.Find(id);

    /// <inheritdoc/>
    public override string ToString() => $"{State}, members {_roster}";
}
