using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Validates the peer's Hello against our own. It has no side effects, and both ends use the same checks.
/// </summary>
internal static class HandshakeValidator
{
    /// <summary>Returns the reason to reject the peer, or null to accept it.</summary>
    /// <param name="own">Our Hello on this connection. Its <c>Expected</c> is the member that we dialed.</param>
    /// <param name="other">The peer's Hello.</param>
    /// <param name="knownDirectory">The directory id known for their member id, if any.</param>
    /// <param name="isRemoved">Whether a committed configuration says that their member id was removed.</param>
    public static HandshakeRejection? Check(
        PeerHello own, PeerHello other, UInt128? knownDirectory, bool isRemoved = false)
    {
        if (other.ProtocolMin == 0 || other.ProtocolMin > other.ProtocolMax)
        {
            return Reject(
                RefusedBecause.BadProtocolRange, $"{other} sent the invalid protocol range {Range(other)} to {own}");
        }

        return CheckProtocol(own, other)
            ?? CheckCluster(own, other)
            ?? CheckIdentity(own, other, knownDirectory, isRemoved)
            ?? CheckLevel(other, own)
            ?? CheckLevel(own, other);
    }

    /// <summary>Returns null if both sides support a common protocol version.</summary>
    public static HandshakeRejection? CheckProtocol(PeerHello own, PeerHello other)
    {
        if (other.ProtocolMin > own.ProtocolMax)
        {
            return Reject(
                RefusedBecause.NewerProtocol,
                $"{other} uses peer protocol {Range(other)}, which is newer than protocol {Range(own)} of {own}");
        }

        return other.ProtocolMax < own.ProtocolMin
            ? Reject(
                RefusedBecause.OlderProtocol,
                $"{other} uses peer protocol {Range(other)}, which is older than protocol {Range(own)} of {own}")
            : null;
    }

    /// <summary>
    /// Checks a connection from a member's process while another process with that member id still seems connected.
    /// Either the member has restarted, or two processes are running on copies of its data directory.
    /// </summary>
    /// <param name="own">Our Hello on this connection.</param>
    /// <param name="other">The Hello of the process that is connecting.</param>
    /// <param name="remote">The address of that process, as seen on this connection.</param>
    /// <param name="succession">The decision about that process.</param>
    public static HandshakeRejection? CheckSuccession(
        PeerHello own, PeerHello other, string remote, Succession succession) =>
        succession switch
        {
            Succession.Undecided => Reject(
                RefusedBecause.EarlierProcess, $"{own} is still connected to an earlier process of {other}"),
            Succession.NotAtAddress => Reject(
                RefusedBecause.EarlierProcess,
                $"\"{own.Name}\" does not accept this new process as \"{other.Name}\", because the previous one seems "
                + "to be paused at the member's peer URL. To keep the paused process, resume it and stop the new one. "
                + "To move the member, make the URL lead to the new process and stop the paused one"),
            Succession.Twin => Reject(
                RefusedBecause.Twin,
                $"two processes have run as \"{other.Name}\" on copies of the same data directory. \"{own.Name}\" "
                + $"rejects the one with boot id {other.BootNonce:x16}, seen at {remote}, whose status then reports "
                + "\"twin\". Stop that one if the other is ready. If neither is, restart the one that served clients "
                + "last, and keep both directories. If that one is lost, replace the member. To clone a cluster, "
                + "restore a backup"),
            _ => null,
        };

    /// <summary>Creates the rejection with which a twin keeps out its peers.</summary>
    public static HandshakeRejection RejectAsTwin(PeerHello own, NodeId rejectedBy) => Reject(
        RefusedBecause.EarlierProcess,
        $"the process that responds as \"{own.Name}\" was rejected as a twin by member {rejectedBy}");

    /// <summary>Creates the rejection for a member that has lost acknowledged state.</summary>
    public static HandshakeRejection RejectWentBack(PeerHello other) => Reject(
        RefusedBecause.WentBack,
        $"\"{other.Name}\" has lost writes that it had acknowledged; its data directory may be an old copy. If it "
        + "already runs elsewhere, stop the rejected process. Otherwise it can only rejoin as a new member: run "
        + "`quorate reset` on its directory, start it again, and run "
        + $"{TypedCommand.QuoteReplace(other.Member, other.PeerUrls)} against a current member");

    // Returns null if both sides are in the same cluster. Even a valid invitation is rejected, with Joining: the hub
    // then makes this node take its new identity, so that a later handshake succeeds.
    private static HandshakeRejection? CheckCluster(PeerHello own, PeerHello other)
    {
        var isInvited = other.IsInvitation && other.ClusterId != UInt128.Zero
            && other.ExpectedDirectory == own.DirectoryId;
        var isSameCluster = other.ClusterId == own.ClusterId && own.ClusterId != UInt128.Zero;
        var rejoinsUnderNewId = isSameCluster && isInvited && IsExpectedUnderNewId(own, other);
        if (isSameCluster && !rejoinsUnderNewId)
        {
            return null;
        }

        if (isInvited && CheckLevel(own, other) is { } older)
        {
            // Reject the invitation to join, because this node does not support the cluster's feature level. It would
            // otherwise give up its identity for a cluster whose log it cannot read.
            return older;
        }

        return own.State switch
        {
            NodeState.Unconfigured or NodeState.Alone or NodeState.FirstStart when isInvited =>
                Reject(RefusedBecause.Joining, $"{own} is joining the cluster of {other}"),
            NodeState.Starting when isInvited =>
                Reject(RefusedBecause.Joining, $"{own} is still starting, so it is not yet known whether it is empty"),
            NodeState.AloneWithData when isInvited =>
                Reject(
                    RefusedBecause.HasData,
                    $"{own} already has data, or has a change in progress; {TypedCommand.SetDataAside}"),
            NodeState.Unconfigured when other.IsInvitation && other.ExpectedName == own.Name =>
                RejectOwnDirectory(own, other),
            NodeState.Unconfigured when other.IsInvitation => Reject(
                RefusedBecause.OtherDirectory,
                $"{other} expects data directory {other.ExpectedDirectory:x32}, but reached {own}; add that node as a "
                + "new member"),
            NodeState.Unconfigured => Reject(RefusedBecause.Unconfigured, $"{own} is not a member of a cluster"),

            // This node is being added, but must not join yet. Members dial it as soon as the membership change is in
            // their log, but mark their Hello as an invitation to join only after the change commits.
            NodeState.Alone or NodeState.Starting or NodeState.FirstStart
                when !other.IsInvitation && other.ExpectedDirectory == own.DirectoryId =>
                Reject(RefusedBecause.Unconfigured, $"the change that adds {own} is not committed yet"),
            _ => Reject(
                RefusedBecause.ForeignCluster,
                $"{other} and {own} belong to different clusters; to move a node, {TypedCommand.SetDataAside}; "
                + "then add it to the other cluster"),
        };
    }

    // Whether the peer wants this node to join under a new member id. A node that lost its data directory and restarts
    // with its old flags still claims its old id. Until it has participated in Raft, the cluster may add it under a new
    // id to replace the old member.
    private static bool IsExpectedUnderNewId(PeerHello own, PeerHello other) =>
        own.State == NodeState.FirstStart && other.Expected != own.Member;

    // Checks that each side is the member that the other expects, with the data directory recorded for it. A member
    // with another or a rolled-back directory may have forgotten its votes and acknowledged entries.
    private static HandshakeRejection? CheckIdentity(
        PeerHello own, PeerHello other, UInt128? knownDirectory, bool isRemoved)
    {
        if (other.Member == own.Member)
        {
            return other.DirectoryId == own.DirectoryId
                ? Reject(RefusedBecause.SelfSent, $"{own} connected to itself")
                : Reject(RefusedBecause.OtherDirectory, $"{other} has the same member id as {own}");
        }

        if (!Expects(own, other) || !Expects(other, own))
        {
            return Reject(
                RefusedBecause.Misdirected,
                $"{own} and {other} connected, but member {(Expects(own, other) ? other.Expected : own.Expected)} was "
                + "expected at that address");
        }

        if (isRemoved)
        {
            return Reject(
                RefusedBecause.Removed,
                $"{other} was removed from the cluster of {own}; to add \"{other.Name}\" again, run `quorate reset` on "
                + "its directory first. But if `quorate member list` still has that name, the node has lost its data "
                + "directory, and needs `quorate member replace`");
        }

        if (other.State == NodeState.WentBack)
        {
            return RejectWentBack(other);
        }

        if (other.ExpectedDirectory != UInt128.Zero && other.ExpectedDirectory != own.DirectoryId)
        {
            return RejectOwnDirectory(own, other);
        }

        return knownDirectory is { } known && known != other.DirectoryId
            ? Reject(
                RefusedBecause.OtherDirectory,
                $"{RejoinInstructions(other, other.Member)}; {own} expects directory {known:x32}, but found {other}")
            : null;
    }

    private static HandshakeRejection RejectOwnDirectory(PeerHello own, PeerHello other) => Reject(
        RefusedBecause.OtherDirectory,
        $"{RejoinInstructions(own, other.Expected)}; {other} expects directory {other.ExpectedDirectory:x32}, but "
        + $"found {own}");

    // Put these rejoin instructions first in a message, because a long message is truncated at its end.
    private static string RejoinInstructions(PeerHello lost, NodeId id) =>
        $"\"{lost.Name}\" has lost its data directory and can only rejoin as a new member: "
            + (lost.State == NodeState.Member ? $"{TypedCommand.SetDataAside}; then " : "")
            + $"run {TypedCommand.QuoteReplace(id, lost.PeerUrls)} against a current member";

    // A member that does not support the cluster's feature level cannot read the log.
    private static HandshakeRejection? CheckLevel(PeerHello who, PeerHello member) =>
        who.FeatureLevel < member.LevelInForce
            ? Reject(
                RefusedBecause.OlderFeatures,
                $"{who} supports feature level {who.FeatureLevel}, but the cluster of {member} uses level "
                + $"{member.LevelInForce}: upgrade \"{who.Name}\"")
            : null;

    private static bool Expects(PeerHello caller, PeerHello called) =>
        caller.Expected == NodeId.None || caller.Expected == called.Member;

    private static string Range(PeerHello hello) => $"{hello.ProtocolMin}-{hello.ProtocolMax}";

    private static HandshakeRejection Reject(RefusedBecause because, string words) => new(because, words);
}
