using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Service;

/// <summary>
/// Finds out why this node serves nobody. The one place that says so: refusals, status and health have their words from
/// here, and so none of them speaks of an election where nobody can be elected.
/// </summary>
/// <param name="member">Who is asked.</param>
/// <param name="settings">The member's settings: its directory and addresses stand in the commands to type.</param>
/// <param name="joining">What a node that asks to be taken in was answered last; empty when it asks nobody.</param>
internal sealed class Plights(IHostedMember member, MemberOptions settings, Func<string> joining)
{
    /// <summary>
    /// A refusal for want of a leader or a majority, with the words that tell why there is none. What it says of the
    /// outcome stays.
    /// </summary>
    public Refusal Explain(Refusal refusal)
    {
        var status = member.Status;
        if (refusal.Code == RefusalCode.NoSpace)
        {
            return refusal with { Message = NoRoom(status) };
        }

        if (refusal.Code == RefusalCode.QuotaExceeded && status.IsShortOfRoom)
        {
            return refusal with
            {
                Message = $"{ErrorTexts.NoSpace}; the disk of \"{status.Name}\" is nearly full: free some space there, "
                    + "or lower --disk-reserve-bytes, and puts go on by themselves",
            };
        }

        if (refusal.Code == RefusalCode.Timeout && status.NoSpace)
        {
            return refusal with { Message = $"{refusal.Message}: {NoRoom(status)}" };
        }

        if (!refusal.IsForWantOfQuorum || Of(status) is not { } plight)
        {
            return refusal;
        }

        return refusal with
        {
            Message = refusal.Effect == Effect.Unknown ? $"{refusal.Message}: {plight.Words}" : plight.Words,
            Reason = plight.Word ?? refusal.Reason,
        };
    }

    /// <summary>What is wrong in a picture of the member; null when nothing is, or an election settles it.</summary>
    public Plight? Of(MemberStatus status) => status.NodeState switch
    {
        NodeState.Removed => new Plight(
            "removed",
            $"\"{status.Name}\" was removed from its cluster: to add it anew "
            + TypedCommand.StepsToComeBack(status.Name, settings)),
        NodeState.WentBack => new Plight(
            "went_back",
            $"\"{status.Name}\" has come back with less than it had acknowledged, as by an older copy of its data "
            + $"directory: to bring it back {TypedCommand.StepsToBeReplaced(status.Name, settings)}"),
        _ when status.Corruption is { } finding => new Plight(
            "corrupt",
            $"the state of \"{status.Name}\" is corrupt: {finding}; it is repaired as soon as a majority goes on "
            + "without it; where there can be none, start it again, and it reads its state from the disk"),
        NodeState.Unconfigured => new Plight(null, OfNoCluster(status.Name)),
        NodeState.FirstStart => AtFirstStart(status),
        _ when status.Raft.Leader == NodeId.None || status.Raft.Leader == status.Raft.Self => WithoutQuorum(status),
        _ => null,
    };

    private static string NoRoom(MemberStatus status) =>
        $"the disk of \"{status.Name}\" has no room for more log: free some space there, or ask another member";

    private string OfNoCluster(string name)
    {
        var answer = joining();
        if (answer.Length > 0)
        {
            return $"\"{name}\" belongs to no cluster yet, and asks to be taken into one: {answer}";
        }

        var address = settings.AdvertisePeerUrls is [var url, ..] ? new Uri(url).Authority : "HOST:PORT";
        return $"\"{name}\" belongs to no cluster yet: {WaysIn(name)}; "
            + $"`{TypedCommand.Begin(name, address)}`, typed here, begins a new one";
    }

    private string WaysIn(string name) =>
        $"at a member of one `{TypedCommand.Add(name, settings.AdvertisePeerUrls)}` takes it in, and "
        + $"`{TypedCommand.Replace("OLD", settings.AdvertisePeerUrls, name)}` puts it in the place of a lost member";

    private Plight AtFirstStart(MemberStatus status)
    {
        if (status.Away.Any(static away => away is { Refused: RefusedBecause.OtherDirectory, IsByPeer: true }))
        {
            return new Plight(
                "directory_lost",
                $"\"{status.Name}\" has lost its data directory, its cluster knows another one: "
                + $"`{TypedCommand.Replace(status.Name, settings.AdvertisePeerUrls)}`, typed at a member, brings it "
                + "back with all data; or start it with the directory that it had");
        }

        var foreign = status.Away.Where(static away => away.Refused == RefusedBecause.ForeignCluster).ToArray();
        if (foreign.Length > 0)
        {
            return new Plight(
                "other_cluster",
                $"\"{status.Name}\" waits, at its first start, for {Names(status, foreign)}, of another cluster than "
                + $"that of its --initial-cluster: {WaysIn(status.Name)}");
        }

        var missing = status.Members.Where(other => status.WaitingFor.Contains(other.Name, StringComparer.Ordinal));
        return new Plight(
            "first_start",
            $"\"{status.Name}\" waits, at its first start, until it has reached "
            + $"{string.Join(", ", missing.Select(Place))}: start what does not run; --bootstrap-quorum goes on with a "
            + "majority");
    }

    // Whoever leads may not have noticed yet.
    private Plight? WithoutQuorum(MemberStatus status)
    {
        var config = status.Raft.Config;
        var away = status.Away.Where(peer => config.IsVoter(peer.Id)).ToArray();
        if (HasMajority(away, config.Voters) && HasMajority(away, config.OutgoingVoters))
        {
            return null;
        }

        var faults = away.GroupBy(static peer => peer.Refused is null).Select(peers =>
            $"{Names(status, peers)} {FaultOf(peers.Key, peers.Count())}");
        var (them, disks) = away.Length == 1 ? ("it", "its disk is") : ("them", "their disks are");
        var recover = settings.InMemory
            ? ""
            : $", or, when {disks} lost for good, stop this node and go on without {them} by "
                + $"`{TypedCommand.Recover(settings.DataDirectory)}`";
        return new Plight(
            "quorum_lost",
            $"the quorum is lost: {(config.Voters.Length / 2) + 1} of {config.Voters.Length} voters must be there, and "
            + $"{string.Join(", ", faults)}; start {them} again{recover}");
    }

    private static string FaultOf(bool isSilent, int count) =>
        !isSilent ? "and this node refuse each other"
        : count == 1 ? "does not answer"
        : "do not answer";

    private static bool HasMajority(PeerAway[] away, ReadOnlySpan<NodeId> voters)
    {
        var gone = 0;
        foreach (var peer in away)
        {
            gone += voters.BinarySearch(peer.Id) >= 0 ? 1 : 0;
        }

        return 2 * gone < voters.Length || voters.IsEmpty;
    }

    private static string Names(MemberStatus status, IEnumerable<PeerAway> peers) => string.Join(
        ", ", peers.Select(peer => status.Find(peer.Id) is { } info ? Place(info) : $"{peer.Id}"));

    private static string Place(MemberInfo info) => $"\"{info.Name}\" ({string.Join(',', info.PeerUrls)})";
}
