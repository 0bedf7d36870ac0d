using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Computes the configuration that results from a requested change. It has no side effects.</summary>
/// <param name="cluster">This cluster's id.</param>
/// <param name="config">The current configuration.</param>
internal sealed class MemberChanger(UInt128 cluster, ClusterConfig config)
{
    /// <summary>
    /// The maximum cluster size, including learners and members that were added but have not started.
    /// </summary>
    public const int MembersMax = 31;

    private const string HowToEmpty = "clear its data with `quorate reset --data-dir DIR`, then add it";
    private const string HowToKeep = $"{TypedCommand.SetDataAside}; then add it";
    private readonly Roster _roster = Roster.Of(config);

    /// <summary>The cluster's feature level, which a new member must support.</summary>
    public uint LevelInForce { get; init; } = 1;

    /// <summary>The leader's client URL, to which suggested commands are sent; null if it advertises none.</summary>
    public string? ClientUrl { get; init; }

    /// <summary>The URLs to probe before the change is planned; empty if it needs no probe.</summary>
    public static IReadOnlyList<string> UrlsToReach(MemberChange change, Roster roster) => change switch
    {
        MemberChange.Add add => add.PeerUrls,
        MemberChange.Replace replace => replace.PeerUrls,

        // An announced member was added before it started, so there may be no node to respond yet.
        MemberChange.Update update when roster.Find(update.Member) is { IsAnnounced: false } => update.PeerUrls,
        _ => [],
    };

    /// <summary>The member that a change targets; null if the change adds a member.</summary>
    public static NodeId? Subject(MemberChange change) => change switch
    {
        MemberChange.Update update => update.Member,
        MemberChange.Promote promote => promote.Member,
        MemberChange.Remove remove => remove.Member,
        _ => null,
    };

    /// <summary>
    /// Validates and plans a membership change. <paramref name="found"/> is the handshake of the node that responded at
    /// the requested peer URLs, if they were probed.
    /// </summary>
    public ChangePlan Plan(MemberChange change, PeerHello? found, NodeId newId) => change switch
    {
        MemberChange.Add add when add.Directory != UInt128.Zero && add.Directory != found!.DirectoryId => Reject(
            ChangeRefusal.OtherDirectory,
            $"the node at {string.Join(',', add.PeerUrls)} is {found}, which is not the expected node"),
        MemberChange.Add add => PlanAdd(add.Name, add.PeerUrls, add.StaysLearner, NodeId.None, found!, newId),
        MemberChange.Announce announce => PlanAnnounce(announce, newId),
        MemberChange.Update update => WithMember(update.Member, member => PlanUpdate(member, update.PeerUrls, found)),
        MemberChange.Promote promote => WithMember(promote.Member, PlanPromote),
        MemberChange.Remove remove => WithMember(remove.Member, PlanRemove),
        MemberChange.Replace replace => WithMember(
            replace.Member,
            member => PlanAdd(replace.Name, replace.PeerUrls, staysLearner: false, member.Id, found!, newId)),
        _ => throw new InvariantViolationException($"cannot plan a membership change of type {change.GetType().Name}"),
    };

    /// <summary>
    /// Plans the change for an announced member (one that was added before it started) when its node first responds.
    /// </summary>
    /// <param name="announced">The announced member, with any newly requested settings.</param>
    /// <param name="found">The node that responded.</param>
    /// <param name="name">The name to give it; empty to keep its current name.</param>
    public ChangePlan PlanContact(MemberInfo announced, PeerHello found, string name = "")
    {
        if (ValidateNewcomer(found) is { } rejection)
        {
            return rejection;
        }

        var wanted = name.Length > 0 ? name : found.Name;
        if (FindByName(wanted, announced.Replaces) is { } other)
        {
            return Reject(
                ChangeRefusal.NameTaken, $"{found} has the same name as {other}; start it with a different --name");
        }

        var known = announced with { Name = wanted, Directory = found.DirectoryId, IsAnnounced = false };
        return Accept(_roster.With(known), known.Id, config.Voters, [.. config.Learners, known.Id]);
    }

    /// <summary>
    /// Returns a configuration that fills in the members' missing data directory ids. Returns null if no id is missing,
    /// or if one is not known yet.
    /// </summary>
    public ClusterConfig? PlanDirectories(Func<NodeId, UInt128?> known)
    {
        var roster = _roster;
        foreach (var member in _roster.Members)
        {
            if (member is { IsAnnounced: false } && member.Directory == UInt128.Zero)
            {
                // Return no plan until every member's data directory id is known, so that a single log entry records
                // them all.
                if (known(member.Id) is not { } directory)
                {
                    return null;
                }

                roster = roster.With(member with { Directory = directory });
            }
        }

        return ReferenceEquals(roster, _roster) ? null : Target(roster, config.Voters, config.Learners);
    }

    private ChangePlan WithMember(NodeId id, Func<MemberInfo, ChangePlan> plan)
    {
        if (_roster.Find(id) is { } member)
        {
            return plan(member);
        }

        if (_roster.Removed.Contains(id))
        {
            return Reject(ChangeRefusal.NoSuchMember, $"member {id} has already been removed");
        }

        return Reject(ChangeRefusal.NoSuchMember, $"member {id} not found; the members are {_roster}");
    }

    // Plans to add the node that responded to the probe (`found`) as a learner. `replaces` is the member that it will
    // replace, if any, whose name and URLs it may reuse.
    private ChangePlan PlanAdd(
        string name, IReadOnlyList<string> urls, bool staysLearner, NodeId replaces, PeerHello found, NodeId newId)
    {
        // A node that is already a member cannot be added as a new one. Exception: a node that is bootstrapping again
        // with its old member id may replace its own old entry in the member list.
        if (FindKnown(found) is { } known && !(known.Id == replaces && found.State == NodeState.FirstStart))
        {
            // A request that asks for no new replacement is treated as a retry of the one that added the node.
            return replaces == NodeId.None || known.Replaces == replaces
                ? PlanRepeatedAdd(known, name, urls)
                : Reject(
                    ChangeRefusal.UrlTaken,
                    $"the node at that address is already member {known} and cannot replace another member; use an "
                    + "empty node");
        }

        if (replaces != NodeId.None
            && _roster.Members.FirstOrDefault(member => member.Replaces == replaces) is { } replacement)
        {
            return Reject(
                ChangeRefusal.ChangeUnderWay,
                $"{replacement} is already replacing that member; wait for it to finish, or remove it first");
        }

        if (ValidateNewcomer(found) is { } rejection)
        {
            return rejection;
        }

        if (_roster.Members.FirstOrDefault(member => member.IsAnnounced && SharesUrl(member, urls)) is { } announced)
        {
            // This address belongs to a member that was added but has not started yet. The responding node becomes that
            // member. If the request also names it as the member to replace, ignore that: a member cannot replace
            // itself.
            var replacedId = announced.Id == replaces ? NodeId.None : replaces;
            var asked = announced with { StaysLearner = staysLearner, Replaces = replacedId };
            return PlanContact(asked, found, name);
        }

        var wanted = name.Length > 0 ? name : found.Name;
        if (FindByName(wanted, replaces) is { } namesake)
        {
            return Reject(
                ChangeRefusal.NameTaken,
                $"the name is already used by {namesake}, whose data directory differs from that of the node at "
                + $"{string.Join(',', urls)}; if that member lost its data, replace it with "
                + $"`{ReplaceCommand(namesake, urls)}`; otherwise give the new node a different name");
        }

        if (FindByUrl(urls, replaces) is { } owner)
        {
            return Reject(
                ChangeRefusal.UrlTaken,
                $"the peer URL is already used by {owner}, whose data directory differs from that of the node running "
                + $"there; if that member is permanently lost, replace it with "
                + $"`{ReplaceCommand(owner, urls, wanted)}`");
        }

        var added = new MemberInfo(newId, wanted, urls)
        {
            Directory = found.DirectoryId,
            StaysLearner = staysLearner,
            Replaces = replaces,
        };
        return Accept(_roster.With(added), newId, config.Voters, [.. config.Learners, newId]);
    }

    // Finds another member with this name. The member being replaced is ignored, so that a node that lost its disk can
    // rejoin under its old name and address.
    private MemberInfo? FindByName(string name, NodeId replaced) => name.Length == 0
        ? null
        : _roster.Members.FirstOrDefault(member => member.Name == name && member.Id != replaced);

    // Finds the member entry of the node that sent this handshake. Returns null if the node is neither a member nor
    // already joining.
    private MemberInfo? FindKnown(PeerHello found) =>
        _roster.Members.FirstOrDefault(member => IsThatMember(found, member));

    private ChangePlan PlanRepeatedAdd(MemberInfo known, string name, IReadOnlyList<string> urls)
    {
        if (name.Length > 0 && name != known.Name)
        {
            var why = $"that node is already member {known}; remove it before adding it under a new name";
            return Reject(ChangeRefusal.NameTaken, why);
        }

        return PlanMove(known, urls, hasResponded: true);
    }

    // Plans a change of a member's address. Two members can swap addresses: if A responds at B's recorded address, B
    // must have moved. A then gets that address, and B gets A's old one until B reports its new address.
    private ChangePlan PlanMove(MemberInfo member, IReadOnlyList<string> urls, bool hasResponded)
    {
        if (IsSame(member.PeerUrls, urls))
        {
            return ChangePlan.NothingToDo(member.Id);
        }

        var moved = _roster.With(member with { PeerUrls = urls });
        if (FindByUrl(urls, member.Id) is not { } other)
        {
            return Accept(moved, member.Id);
        }

        // A member may take over another member's address only if the request has a single URL. With several URLs, the
        // probe has verified only one of them.
        var mayTakeOver = hasResponded && urls.Count == 1 && !other.IsAnnounced;
        var keptUrls = other.PeerUrls.Except(urls, StringComparer.Ordinal).ToArray();
        var otherUrls = keptUrls.Length > 0 ? keptUrls : [.. member.PeerUrls.Except(urls, StringComparer.Ordinal)];
        if (!mayTakeOver || otherUrls.Length == 0)
        {
            return UrlTaken(other);
        }

        return Accept(moved.With(other with { PeerUrls = otherUrls }), member.Id);
    }

    // Returns the rejection for a node that cannot be added, or null if it can.
    private ChangePlan? ValidateNewcomer(PeerHello found) => found switch
    {
        _ when found.FeatureLevel < LevelInForce => Reject(
            ChangeRefusal.OlderFeatures,
            $"{found} supports feature level {found.FeatureLevel}, but this cluster uses level {LevelInForce}: upgrade "
            + "that node first"),

        // These nodes are empty. One that is still bootstrapping has not taken part in Raft, whatever its cluster id.
        { State: NodeState.Unconfigured or NodeState.Alone } when found.ClusterId != cluster => null,
        { State: NodeState.FirstStart } => null,
        { State: NodeState.Starting } when found.ClusterId != cluster => Reject(
            ChangeRefusal.Busy,
            $"{found} is still starting or joining a cluster, so it is not yet known whether it is empty; try again"),
        { State: NodeState.AloneWithData } when found.ClusterId != cluster => Reject(
            ChangeRefusal.HasData, $"{found} already has data, or has a change in progress; {HowToKeep}"),
        { State: NodeState.Removed } => Reject(
            ChangeRefusal.HasData, $"{found} was removed from its cluster and still has data; {HowToEmpty}"),
        _ when found.ClusterId == cluster && _roster.Find(found.Member) is { } lost => Reject(
            ChangeRefusal.OtherDirectory,
            $"{found} used to be {lost} but has lost data: clear it with `quorate reset --data-dir DIR`, start it "
            + $"again, then run `{ReplaceCommand(lost, lost.PeerUrls)}`"),
        _ when found.ClusterId == cluster => Reject(
            ChangeRefusal.HasData, $"{found} is a former member of this cluster and still has data; {HowToEmpty}"),
        _ => Reject(ChangeRefusal.OtherCluster, $"{found} belongs to a different cluster; {HowToKeep}"),
    };

    private ChangePlan PlanAnnounce(MemberChange.Announce announce, NodeId newId)
    {
        if (ValidateUrls(announce.PeerUrls, NodeId.None) is { } taken)
        {
            return taken;
        }

        var announced = new MemberInfo(newId, "", announce.PeerUrls)
        {
            IsAnnounced = true,
            StaysLearner = announce.StaysLearner,
        };
        return Accept(_roster.With(announced), newId);
    }

    // Plans a change of peer URLs. `found` is the node that responded there, or null if they were not probed. If it is
    // another node, the change is always rejected, and the remaining checks only choose the error.
    private ChangePlan PlanUpdate(MemberInfo member, IReadOnlyList<string> urls, PeerHello? found)
    {
        if (found is null || IsThatMember(found, member))
        {
            return PlanMove(member, urls, hasResponded: found is not null);
        }

        if (ValidateUrls(urls, member.Id) is { } rejection)
        {
            return rejection;
        }

        // If the node claims the member's id, its data directory differs. An empty node could replace the member.
        var reason = found.Member == member.Id ? ChangeRefusal.OtherDirectory : ChangeRefusal.OtherCluster;
        var message = $"the node at {string.Join(',', urls)} is {found}, not {member}";
        if (ValidateNewcomer(found) is null)
        {
            var command = ReplaceCommand(member, urls);
            message += $"; if that member lost its data, replace it with `{command}`";
        }

        return Reject(reason, message);
    }

    private string ReplaceCommand(MemberInfo old, IReadOnlyList<string> urls, string name = "")
    {
        var command = TypedCommand.Replace($"{old.Id}", urls, name == old.Name ? "" : name);
        return ClientUrl is null ? command : $"{command} --endpoints {TypedCommand.Word(ClientUrl)}";
    }

    // The directory id identifies a member. Until it is recorded, the cluster id and member id do.
    private bool IsThatMember(PeerHello found, MemberInfo member) => member.Directory == UInt128.Zero
        ? found.ClusterId == cluster && found.Member == member.Id
        : found.DirectoryId == member.Directory;

    private ChangePlan PlanPromote(MemberInfo member)
    {
        if (member.IsAnnounced)
        {
            return Reject(ChangeRefusal.NotCaughtUp, $"{member} has not responded yet; start it first");
        }

        if (!config.IsLearner(member.Id))
        {
            return Reject(ChangeRefusal.NotALearner, $"{member} is already a voter");
        }

        var roster = _roster.With(member with { StaysLearner = false, Replaces = NodeId.None });

        // If the learner replaces a member, the same change removes that member.
        var leaving = _roster.Find(member.Replaces);
        NodeId[] voters = [.. config.Voters, member.Id];
        return leaving is null
            ? Accept(roster, member.Id, voters, Except(config.Learners, member.Id))
            : Accept(
                roster.Without(leaving.Id), member.Id, Except(voters, leaving.Id),
                Except(config.Learners, member.Id, leaving.Id));
    }

    private ChangePlan PlanRemove(MemberInfo member) => config.Voters is [var only] && only == member.Id
        ? Reject(ChangeRefusal.LastVoter, $"cannot remove {member}, the last voter; shut the cluster down instead")
        : Accept(
            _roster.Without(member.Id),
            member.Id,
            Except(config.Voters, member.Id),
            Except(config.Learners, member.Id));

    private ChangePlan? ValidateUrls(IReadOnlyList<string> urls, NodeId except) =>
        FindByUrl(urls, except) is { } other ? UrlTaken(other) : null;

    private MemberInfo? FindByUrl(IReadOnlyList<string> urls, NodeId except) =>
        _roster.Members.FirstOrDefault(member => member.Id != except && SharesUrl(member, urls));

    private static ChangePlan UrlTaken(MemberInfo other) =>
        Reject(ChangeRefusal.UrlTaken, $"the peer URL is already used by {other}");

    private static bool SharesUrl(MemberInfo member, IReadOnlyList<string> urls) =>
        member.PeerUrls.Intersect(urls, StringComparer.Ordinal).Any();

    private static bool IsSame(IReadOnlyList<string> left, IReadOnlyList<string> right) =>
        left.Order(StringComparer.Ordinal).SequenceEqual(right.Order(StringComparer.Ordinal));

    private static NodeId[] Except(ReadOnlySpan<NodeId> ids, params ReadOnlySpan<NodeId> left)
    {
        var kept = new List<NodeId>();
        foreach (var id in ids)
        {
            if (!left.Contains(id))
            {
                kept.Add(id);
            }
        }

        return [.. kept];
    }

    private ChangePlan Accept(Roster roster, NodeId member) => Accept(roster, member, config.Voters, config.Learners);

    private ChangePlan Accept(
        Roster roster, NodeId member, ReadOnlySpan<NodeId> voters, ReadOnlySpan<NodeId> learners) =>
        roster.Members.Count > Math.Max(MembersMax, _roster.Members.Count)
            ? Reject(ChangeRefusal.TooMany, $"a cluster can have at most {MembersMax} members")
            : new ChangePlan(Target(roster, voters, learners), member, null, "");

    private static ClusterConfig Target(Roster roster, ReadOnlySpan<NodeId> voters, ReadOnlySpan<NodeId> learners) =>
        new(voters.ToArray(), learners: learners.ToArray(), attachment: roster.ToBytes());

    private static ChangePlan Reject(ChangeRefusal why, string words) => new(null, NodeId.None, why, words);
}

/// <summary>The result of planning a membership change.</summary>
/// <param name="Target">The configuration to propose; null for a no-op or a rejection.</param>
/// <param name="Member">The affected member.</param>
/// <param name="Rejected">The reason for a rejection, or null.</param>
/// <param name="Words">The error message, including what to do next.</param>
internal readonly record struct ChangePlan(ClusterConfig? Target, NodeId Member, ChangeRefusal? Rejected, string Words)
{
    /// <summary>The membership is already as requested.</summary>
    public static ChangePlan NothingToDo(NodeId member) => new(null, member, null, "");
}
