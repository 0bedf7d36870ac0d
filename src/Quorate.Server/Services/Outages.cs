using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Diagnoses why this node cannot serve requests. Error messages, status responses and health checks share this
/// diagnosis. That keeps them from reporting an election in progress when no leader can be elected.
/// </summary>
/// <param name="member">The local member.</param>
/// <param name="settings">Supplies the data directory and addresses for suggested commands.</param>
/// <param name="lastJoinResponse">The latest response to this node's join request; empty if it is not joining.</param>
internal sealed class Outages(IHostedMember member, MemberOptions settings, Func<string> lastJoinResponse)
{
    /// <summary>
    /// Adds the cause to a failure that is due to a missing leader or quorum, or to a lack of space. This does not
    /// change what the failure says about whether the request took effect. It also makes the commands that the failure
    /// suggests name this cluster.
    /// </summary>
    public Failure Explain(Failure rejection)
    {
        var status = member.Status;
        rejection = rejection with { Message = TypedCommand.ForCluster(rejection.Message, status.ClusterId) };
        if (rejection.Code == FailureCode.NoSpace)
        {
            return rejection with { Message = DescribeFullDisk(status) };
        }

        // A member that is short of memory or disk space raises the same alarm as the quota, but the remedy differs.
        if (rejection.Code == FailureCode.QuotaExceeded && status.Memory?.ShortMember is { } id)
        {
            return rejection with
            {
                Message =
                    $"{ErrorTexts.NoSpace}; \"{LeaderInfo.NameOf(status, id)}\" is nearly out of memory: "
                    + $"{TypedCommand.ForCluster(TypedCommand.StepsToFreeMemory, status.ClusterId)}, and puts resume "
                    + "automatically",
            };
        }

        if (rejection.Code == FailureCode.QuotaExceeded && FindMemberShortOfDisk(status) is { } name)
        {
            return rejection with
            {
                Message =
                    $"{ErrorTexts.NoSpace}; the disk of \"{name}\" is nearly full: free some space or lower "
                    + "--disk-reserve-bytes, and puts resume automatically",
            };
        }

        // A full disk is the likely cause. Keep the original message, because the request may have taken effect.
        if (rejection.Code == FailureCode.Timeout && status.NoSpace)
        {
            return rejection with { Message = $"{rejection.Message}: {DescribeFullDisk(status)}" };
        }

        if (!rejection.LacksLeaderOrQuorum || Of(status) is not { } outage)
        {
            return rejection;
        }

        return rejection with
        {
            // Keep the original message if it warns that the request may have taken effect.
            Message = rejection.Effect == Effect.Unknown ? $"{rejection.Message}: {outage.Message}" : outage.Message,
            Reason = outage.Reason ?? rejection.Reason,
        };
    }

    /// <summary>Diagnoses a status. Returns null if nothing is wrong or an election will fix it.</summary>
    public Outage? Of(MemberStatus status) => status.NodeState switch
    {
        _ when status.MissingPath is { } path => new Outage(
            "files_missing",
            $"\"{status.Name}\" accepts no more writes, because {path} was deleted or replaced. "
            + TypedCommand.StepsToRescue(settings)),
        NodeState.Removed => new Outage(
            "removed",
            $"\"{status.Name}\" was removed from its cluster; to add it again, "
            + TypedCommand.ForCluster(TypedCommand.StepsToComeBack(status.Name, settings), status.ClusterId)),
        NodeState.WentBack => new Outage(
            "went_back",
            $"\"{status.Name}\" has lost writes that it had acknowledged (its data directory may be an old copy); if "
            + "it already runs elsewhere, stop this process; otherwise, to bring it back, "
            + TypedCommand.StepsToBeReplaced($"{status.Raft.Self}", settings)),
        _ when status.Conflict is { } conflict => new Outage(conflict.Reason, conflict.Message),
        _ when status.Corruption is { } finding => new Outage(
            "corrupt",
            $"the state of \"{status.Name}\" is corrupt: {finding}; it is repaired automatically once a majority is "
            + "available without it; if that is not possible, restart it to reload its state from disk"),
        NodeState.Unconfigured => new Outage(Reason: null, DescribeUnconfigured(status)),
        NodeState.FirstStart => DiagnoseBootstrap(status),
        _ when status.Raft.Leader == NodeId.None && member.CatchUp == CatchUp.Restoring => new Outage(
            Reason: null,
            $"\"{status.Name}\" has damaged data and is waiting for a leader to restore it: start the other members; "
            + "if they cannot elect a leader, stop them, keep all data directories, and check each with `quorate db "
            + "verify DIR`"),
        _ when status.Stalls.BlocksQuorum => new Outage(
            "quorum_stalled",
            "new entries cannot be replicated to a quorum: "
            + string.Join("; ", status.Stalls.Members.Select(one => Describe(status, one)))),
        // A follower that has a leader skips this: the leader may reach voters that the follower cannot.
        _ when status.Raft.Leader == NodeId.None || status.Raft.Leader == status.Raft.Self => FindQuorumLoss(status),
        _ when member.DiskStall == DiskStall.Lasting => new Outage(
            ServingGate.DiskStalled.Reason,
            $"the disk of \"{status.Name}\" is stalled: check that disk, and use another member"),
        _ => FindOwnLinkStall(status),
    };

    /// <summary>Diagnoses a stalled link that makes this member's writes fail while those of others succeed.</summary>
    public static Outage? FindOwnLinkStall(MemberStatus status) => !status.Stalls.BlocksQuorum
        && status.Stalls.CauseOf(status.Raft.Self) is { } cause and (StallCause.Link or StallCause.Forwarding)
            ? new Outage(ServingGate.LinkStalled.Reason, Describe(status, new(status.Raft.Self, cause)))
            : null;

    private static string Describe(MemberStatus status, StalledMember one) =>
        $"\"{LeaderInfo.NameOf(status, one.Id)}\" {one.Description}";

    // Names a member that has raised a self-clearing NOSPACE alarm, preferably this one. Returns null if there is none,
    // even if this member's disk is low: the quota is then the cause.
    private static string? FindMemberShortOfDisk(MemberStatus status) =>
        status.ShortMembers is [] ? null
        : status.ShortMembers.Contains(status.Raft.Self) ? status.Name
        : LeaderInfo.NameOf(status, status.ShortMembers[0]);

    private static string DescribeFullDisk(MemberStatus status) =>
        $"the disk of \"{status.Name}\" is full: free some space, or use another member";

    private string DescribeUnconfigured(MemberStatus status)
    {
        var name = status.Name;
        var response = lastJoinResponse();
        if (response.Length > 0)
        {
            return $"\"{name}\" is not a member of a cluster yet and is trying to join one: {response}";
        }

        // The startup flags name a cluster, which may have grown since, so do not suggest starting a new one. Clients
        // would end up divided between two clusters.
        if (settings.InitialCluster.Count > 0 && !settings.InitialClusterIsAssumed)
        {
            return $"\"{name}\" is not a member of a cluster yet: if it is a member that has lost its data, run "
                + $"{TypedCommand.QuoteReplace(status.FormerId, settings.AdvertisePeerUrls)} against a current member; "
                + $"if it is a new one, run `{TypedCommand.Add(name, settings.AdvertisePeerUrls)}`";
        }

        var address = settings.AdvertisePeerUrls is [var url, ..] ? NodeUrl.ToAddress(url) : "HOST:PORT";
        return $"\"{name}\" is not a member of a cluster yet: {HowToJoin(name)}; to start a new, empty cluster, run "
            + $"`{TypedCommand.Begin(name, address)}` against this node";
    }

    private string HowToJoin(string name) =>
        $"to add it to a cluster, run `{TypedCommand.Add(name, settings.AdvertisePeerUrls)}` against a member, or "
            + $"`{TypedCommand.Replace("OLD", settings.AdvertisePeerUrls, name)}` to replace a lost member";

    // Explains why bootstrap has not finished. Away lists the peers that this node cannot connect to, and IsByPeer
    // means that the peer rejected the handshake.
    private Outage DiagnoseBootstrap(MemberStatus status)
    {
        if (status.Away.Any(static away => away is { Refused: RefusedBecause.Removed, IsByPeer: true }))
        {
            return new Outage("removed", DescribeUnconfigured(status));
        }

        if (status.Away.Any(static away => away is { Refused: RefusedBecause.OtherDirectory, IsByPeer: true }))
        {
            return new Outage(
                "directory_lost",
                $"\"{status.Name}\" has lost its data directory (the cluster recorded a different one): run "
                + $"{TypedCommand.QuoteReplace(status.Raft.Self, settings.AdvertisePeerUrls)} against a current member "
                + "to bring it back with all data, or restart it with its original directory");
        }

        var foreign = status.Away.Where(static away => away.Refused == RefusedBecause.ForeignCluster).ToArray();
        if (foreign.Length > 0)
        {
            return new Outage(
                "other_cluster",
                $"\"{status.Name}\" cannot bootstrap, because it is not in the same cluster as "
                + $"{Names(status, foreign)}: {foreign[0].Message ?? HowToJoin(status.Name)}");
        }

        var missing = status.Members.Where(other => status.WaitingFor.Contains(other.Name, StringComparer.Ordinal));
        return new Outage(
            "first_start",
            $"\"{status.Name}\" is bootstrapping and waiting for {string.Join(", ", missing.Select(NameAndUrls))}: "
            + (TlsErrors(status, status.Away)
                ?? "start the missing members. Use --bootstrap-quorum only if this cluster has never run, because it "
                    + "lets a majority start an empty cluster"));
    }

    // Diagnoses a lost quorum. This is checked even while there is a leader, which may not have noticed the loss yet.
    private Outage? FindQuorumLoss(MemberStatus status)
    {
        var config = status.Raft.Config;
        var away = status.Away.Where(peer => config.IsVoter(peer.Id)).ToArray();
        if (HasMajorityWithout(away, config.Voters) && HasMajorityWithout(away, config.OutgoingVoters))
        {
            return null;
        }

        var faults = away.GroupBy(static peer => peer.Refused is null).Select(peers =>
            $"{Names(status, peers)} {FaultOf(isUnreachable: peers.Key, peers.Count())}");
        return new Outage(
            "quorum_lost",
            $"quorum is lost: {(config.Voters.Length / 2) + 1} of {config.Voters.Length} voters are required, but "
            + $"{string.Join(", ", faults)}; {TlsErrors(status, away) ?? HowToRegainQuorum(away)}");
    }

    // This does not suggest a recovery, because this node cannot tell whether the other members are down or have a
    // quorum without it. If they have one, a recovery would create a second cluster from outdated data. For the same
    // reason, it suggests a restart only for members that are down.
    private static string HowToRegainQuorum(PeerAway[] away) =>
        away.Select(static peer => peer.Message).OfType<string>().FirstOrDefault()
        ?? (away.Length == 1
            ? "restart it if it is down, or else check the network"
            : "restart them if they are down, or else check this member's network and use another member");

    // Describes the TLS errors on connections to other members. A TLS error shows that the other member is running, so
    // the usual advice to start it or to continue without it would mislead.
    private static string? TlsErrors(MemberStatus status, IEnumerable<PeerAway> away) => string.Join(
        "; ",
        from peer in away
        where peer.TlsError is not null
        select $"\"{LeaderInfo.NameOf(status, peer.Id)}\": {peer.TlsError}") is { Length: > 0 } errors ? errors : null;

    private static string FaultOf(bool isUnreachable, int count) =>
        !isUnreachable ? "failed the peer handshake"
        : count == 1 ? "is unreachable"
        : "are unreachable";

    private static bool HasMajorityWithout(PeerAway[] away, ReadOnlySpan<NodeId> voters)
    {
        var gone = 0;
        foreach (var peer in away)
        {
            gone += voters.BinarySearch(peer.Id) >= 0 ? 1 : 0;
        }

        // The set of outgoing voters is empty outside a joint configuration, and then needs no majority.
        return 2 * gone < voters.Length || voters.IsEmpty;
    }

    private static string Names(MemberStatus status, IEnumerable<PeerAway> peers) => string.Join(
        ", ", peers.Select(peer => status.Find(peer.Id) is { } info ? NameAndUrls(info) : $"{peer.Id}"));

    private static string NameAndUrls(MemberInfo info) => $"\"{info.Name}\" ({string.Join(',', info.PeerUrls)})";
}
