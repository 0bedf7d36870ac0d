using Quorate.Client;
using Quorate.Client.Admin;

namespace Quorate.Server;

/// <summary>One node's response to a status request, or the error if the request failed.</summary>
/// <param name="Endpoint">The node's client address; empty if the member has no usable client URL.</param>
/// <param name="Status">The node's response; null if there is a fault.</param>
/// <param name="Fault">Why there is no response.</param>
internal sealed record NodeReport(string Endpoint, NodeStatus? Status, QuorateException? Fault)
{
    /// <summary>Whether the user named this endpoint.</summary>
    public bool IsGiven { get; init; }

    /// <summary>The member at this endpoint, if it is known.</summary>
    public MemberDetails? Member { get; init; }

    /// <summary>The quorum status of the cluster that <c>Member</c> belongs to.</summary>
    public QuorumReport? Quorum { get; init; }

    /// <summary>Whether another member confirmed that this one is running although it did not respond to us.</summary>
    public bool IsAliveIndirectly { get; init; }

    /// <summary>Whether a follower confirmed that this member, which did not respond to us, is its leader.</summary>
    public bool IsLeaderIndirectly { get; init; }

    /// <summary>The member's name or ID; empty if the member is unknown.</summary>
    public string Name => (Member is { Name: "" } ? Member.Id : Member?.Name) ?? "";

    /// <summary>Whether the member was added but has not started, so that no response is expected.</summary>
    public bool IsUnstarted => Status is null && Member?.State == "announced";

    /// <summary>
    /// Whether the status request failed. The failure is ignored if the user did not name this endpoint, and the member
    /// either has not started yet or is running according to another member.
    /// </summary>
    public bool HasFailed => Fault is not null && (IsGiven || !(IsAliveIndirectly || IsUnstarted));
}
