using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>What the <c>PeerHub</c> knows about one Raft group: its members and the receiver of its frames.</summary>
internal sealed class GroupPeers(GroupId group, IGroupSink sink)
{
    public GroupId Group { get; } = group;

    public IGroupSink Sink { get; } = sink;

    /// <summary>The group's members, possibly including this one.</summary>
    public IReadOnlyList<MemberInfo> Peers { get; set; } = [];

    /// <summary>The members that may be invited to join, according to the committed configuration.</summary>
    public IReadOnlyList<NodeId> Invited { get; set; } = [];

    /// <summary>The removed members, according to the committed configuration.</summary>
    public IReadOnlyList<NodeId> Removed { get; set; } = [];
}
