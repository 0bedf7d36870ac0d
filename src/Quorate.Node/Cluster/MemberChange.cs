using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A requested membership change. The nested records are the only cases.</summary>
public abstract record MemberChange
{
    private MemberChange()
    {
    }

    /// <summary>Checks the name and URLs, independently of any cluster. Returns the error, or null.</summary>
    public string? FindFault()
    {
        var (name, urls) = this switch
        {
            Add add => (add.Name, add.PeerUrls),
            Announce announce => ("", announce.PeerUrls),
            Update update => ("", update.PeerUrls),
            Replace replace => (replace.Name, replace.PeerUrls),
            _ => ("", null),
        };
        return MemberRules.FindNameFault(name) ?? (urls is null ? null : MemberRules.FindUrlsFault(urls));
    }

    /// <summary>
    /// Adds a running node. The leader first contacts it, trying its URLs in order, and rejects it if it is unreachable
    /// or has data. It joins as a learner and is promoted automatically once it has caught up.
    /// </summary>
    /// <param name="Name">Its name in the cluster; empty to keep its current name.</param>
    /// <param name="PeerUrls">The URLs of its peer listener.</param>
    /// <param name="StaysLearner">Disables automatic promotion.</param>
    public sealed record Add(string Name, IReadOnlyList<string> PeerUrls, bool StaysLearner) : MemberChange
    {
        /// <summary>The directory id that the node must have; 0 accepts any.</summary>
        public UInt128 Directory { get; init; }
    }

    /// <summary>
    /// Registers a member before its process exists, as etcd does. It does not count toward the quorum. When it first
    /// responds at one of its URLs it becomes a learner, as with <see cref="Add"/>.
    /// </summary>
    /// <param name="PeerUrls">The URLs that its peer listener will have.</param>
    /// <param name="StaysLearner">Disables automatic promotion.</param>
    public sealed record Announce(IReadOnlyList<string> PeerUrls, bool StaysLearner) : MemberChange;

    /// <summary>
    /// Changes a member's peer URLs. Unless the change is forced, the node at the new address must respond with the
    /// member's directory id.
    /// </summary>
    public sealed record Update(NodeId Member, IReadOnlyList<string> PeerUrls) : MemberChange;

    /// <summary>Promotes a learner that has caught up to a voter.</summary>
    public sealed record Promote(NodeId Member) : MemberChange;

    /// <summary>Removes a member, for ever: its id is never used again.</summary>
    public sealed record Remove(NodeId Member) : MemberChange;

    /// <summary>
    /// Replaces a member with a running node. The node joins as a learner. Once it has caught up, one step promotes it
    /// and removes the old member, so the quorum never shrinks.
    /// </summary>
    /// <param name="Member">The member to remove.</param>
    /// <param name="Name">The new member's name; empty to keep its current name.</param>
    /// <param name="PeerUrls">The URLs of the new member's peer listener.</param>
    public sealed record Replace(NodeId Member, string Name, IReadOnlyList<string> PeerUrls) : MemberChange;
}
