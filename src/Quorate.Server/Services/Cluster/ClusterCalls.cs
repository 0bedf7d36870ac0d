using System.Globalization;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Membership, leadership, and how a node starts and stops. Each method that changes the cluster authorizes its caller.
/// </summary>
internal sealed class ClusterCalls(
    IHostedMember member, Authorizer auth, Attempts attempts, Outages outages, Action<string> beginStop)
{
    /// <summary>The latest status of this member and its cluster. It is available without a leader.</summary>
    public MemberStatus Status => member.Status;

    /// <summary>The Raft part of the status, which is cheap to read.</summary>
    public RaftStatus Raft => member.Raft;

    /// <summary>Whether this member sends its clients elsewhere because its disk hangs.</summary>
    public bool IsDiskStalled => member.DiskStall == DiskStall.Lasting;

    /// <inheritdoc cref="IHostedMember.FindFigures"/>
    public MemberFigures? FindFigures() => member.FindFigures();

    /// <summary>Whether this member is the leader.</summary>
    public bool IsLeader => member.Raft.Role == RaftRole.Leader;

    /// <summary>Whether another member is known to be the leader.</summary>
    public bool FollowsAnother => !IsLeader && member.Raft.Leader != NodeId.None;

    /// <summary>
    /// Why this node cannot serve requests; null if it can, or if it is only waiting for a leader to be elected.
    /// </summary>
    public Outage? OutageOf(MemberStatus status) => outages.Of(status);

    /// <summary>
    /// Adds the cause to a failure that is due to a missing leader, a lost quorum or a lack of space. All APIs call
    /// this method.
    /// </summary>
    public Failure Explain(Failure rejection) => outages.Explain(rejection);

    /// <inheritdoc cref="MemberWaits.NeedsNoElection"/>
    public bool NeedsNoElection => member.NeedsNoElection();

    /// <summary>
    /// Authorizes a membership change. A follower first catches up with the leader, in case auth has just been enabled
    /// or a role revoked. That is necessary because permissions are not checked again when the change is applied.
    /// </summary>
    /// <remarks>
    /// An address change is authorized even without a leader: if all members have moved, they cannot elect one until
    /// their addresses are updated.
    /// </remarks>
    public async ValueTask<Failure?> AuthorizeChangeAsync(
        Access access, CallOptions options, bool isAddressChange = false)
    {
        var denial = await auth.AuthorizeAsync(options.Caller, access, options.CallerGone);
        if (denial is not null)
        {
            return denial;
        }

        // An address change skips the catch-up unless another member is known to be the leader.
        if (isAddressChange && !FollowsAnother)
        {
            return null;
        }

        var canProceed = HasLeaderOrIsOutside(member.Status)
            || await member.TryWaitForAsync(HasLeaderOrIsOutside, options);
        if (!canProceed)
        {
            return Failures.Of(
                ChangeOutcome.NotDone(ChangeRefusal.NoLeader, "no leader; an election may be in progress"));
        }

        // A follower catches up, so that the second authorization sees the latest users and roles.
        if (!IsLeader && !IsOutsideCluster(member.Status))
        {
            var readIndex = await member.ReadIndexAsync(options.Deadline.Left);
            if (Failures.Of(readIndex) is { } notCaughtUp)
            {
                return notCaughtUp;
            }
        }

        return await auth.AuthorizeAsync(options.Caller, access, options.CallerGone);

        static bool HasLeaderOrIsOutside(MemberStatus status) =>
            status.Raft.Leader != NodeId.None || IsOutsideCluster(status);

        // An unconfigured or removed node need not wait for a leader, because it rejects every change itself.
        static bool IsOutsideCluster(MemberStatus status) =>
            status.ClusterId == 0 || status.NodeState == NodeState.Removed;
    }

    /// <summary>Waits until a leader is known, up to the caller's wait time.</summary>
    public ValueTask WaitForLeaderAsync(CallOptions options) => attempts.WaitForLeaderAsync(options);

    /// <summary>Finds the leader's client URL.</summary>
    /// <param name="scheme">The preferred scheme, such as <c>http</c>.</param>
    /// <param name="pathBase">The prefix under which a host maps the API.</param>
    public Outcome<string> FindLeaderUrl(string scheme, string pathBase = "")
    {
        if (LeaderInfo.Of(member.Status) is not { } leader)
        {
            return Failures.Of(RefusalReason.NoLeader);
        }

        return leader.ClientUrl(scheme, pathBase) is { } url
            ? url.TrimEnd('/')
            : new Failure(
                FailureCode.NotLeader, $"the leader is {leader.Name}, but its client URL is not known to this member");
    }

    /// <summary>Finds a member's client URL, as <see cref="FindLeaderUrl"/> does.</summary>
    public Outcome<string> FindUrl(MemberInfo info, string scheme, string pathBase) =>
        LeaderInfo.ChooseUrl(member.Status.ClientUrlsOf(info.Id), scheme, pathBase) is { } url
            ? url.TrimEnd('/')
            : new Failure(FailureCode.NotFound, $"the client URL of {info} is not known to this member");

    /// <summary>
    /// Finds a member by name or hexadecimal id. Names take precedence, since they may look like ids.
    /// </summary>
    public Outcome<MemberInfo> Find(string named)
    {
        var status = member.Status;
        var found = status.FindName(named) ?? (NodeId.TryParse(named, out var id) ? status.Find(id) : null);
        if (found is not null)
        {
            return found;
        }

        // Only a node outside any cluster knows no members.
        if (status.Members.Count == 0)
        {
            return Failures.Of(RefusalReason.Unconfigured);
        }

        // An announced member is registered but has not started yet, so it may have no name.
        var names = status.Members.Select(info =>
            info.Name.Length > 0 ? $"\"{info.Name}\"" : $"{info.Id.Value:x16} (announced)");
        return new Failure(
            FailureCode.NotFound, $"member \"{named}\" not found; the members are {string.Join(", ", names)}")
        {
            Reason = "no_such_member",
        };
    }

    /// <summary>
    /// Adds a running node, or registers one that has not started yet. An unconfigured node that adds itself bootstraps
    /// a new cluster.
    /// </summary>
    /// <returns>The added member; null if the local status does not show it yet.</returns>
    public async ValueTask<Outcome<MemberInfo?>> AddAsync(MemberChange change, bool force, CallOptions options)
    {
        var status = member.Status;
        if (change is not MemberChange.Add add
            || status.NodeState != NodeState.Unconfigured || add.Name != status.Name)
        {
            return await ChangeAsync(change, force, options);
        }

        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } rejected)
        {
            return rejected;
        }

        // An unconfigured node is adding itself.
        var bootstrap = await member.BecomeClusterOfOneAsync(add.Name, add.PeerUrls);
        // The new cluster can accept requests only once this node has elected itself.
        if (bootstrap.Kind == OutcomeKind.Done)
        {
            await member.TryWaitForLeaderAsync(options.Deadline.Left, options.CallerGone);
        }

        return await WaitForChangedMemberAsync(bootstrap, add.PeerUrls, options);
    }

    /// <summary>Changes the membership. Followers forward the change to the leader.</summary>
    /// <returns>The changed member; null if the local status does not show it yet.</returns>
    public async ValueTask<Outcome<MemberInfo?>> ChangeAsync(MemberChange change, bool force, CallOptions options)
    {
        var isAddressChange = change is MemberChange.Update;
        if (await AuthorizeChangeAsync(Access.Admin, options, isAddressChange) is { } rejected)
        {
            return rejected;
        }

        return await WaitForChangedMemberAsync(
            await member.ChangeAsync(change, force, options.Deadline.Left), UrlsOf(change), options);
    }

    /// <summary>Removes a member permanently.</summary>
    /// <returns>The removed member.</returns>
    public async ValueTask<Outcome<MemberInfo>> RemoveAsync(MemberInfo info, bool force, CallOptions options)
    {
        if (await AuthorizeChangeAsync(Access.Admin, options) is { } rejected)
        {
            return rejected;
        }

        var removal = new MemberChange.Remove(info.Id);
        var outcome = await member.ChangeAsync(removal, force, options.Deadline.Left);
        return Failures.Of(outcome) is { } why ? why : info;
    }

    /// <summary>
    /// Adds a node, or updates the address of a member that has moved. A moved member is not removed and added again,
    /// so the number of voters never drops.
    /// </summary>
    public async ValueTask<Outcome<MemberStatus>> JoinAsync(string name, string peerUrl, CallOptions options)
    {
        var known = member.Status.FindName(name);
        if (await AuthorizeChangeAsync(Access.Join, options, isAddressChange: known is not null) is { } rejected)
        {
            return rejected;
        }

        // A join needs less access than a member update, so it must not move a member from TLS to plaintext.
        if (known is not null && MemberRules.DropsTls(known.PeerUrls, [peerUrl]))
        {
            return new Failure(
                FailureCode.Conflict,
                $"member {known} uses TLS, so it cannot join with {peerUrl}: advertise a TLS URL, or return it to "
                + "plaintext with `quorate member update`");
        }

        // Only a known member with a new URL has moved. With the same URL, it is repeating its request.
        MemberChange change = known is null || known.PeerUrls.Contains(peerUrl)
            ? new MemberChange.Add(name, [peerUrl], StaysLearner: false)
            : new MemberChange.Update(known.Id, [peerUrl]);
        var outcome = await member.ChangeAsync(change, force: false, options.Deadline.Left);
        return Failures.Of(outcome) is { } why ? why : member.Status;
    }

    /// <summary>Transfers leadership to the target, or to the most up-to-date member if none is given.</summary>
    public async ValueTask<Outcome<MemberStatus>> TransferAsync(NodeId target, CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } rejected)
        {
            return rejected;
        }

        var status = member.Status;
        // Checked here so that the error says how the target can become a voter.
        if (status.Find(target) is { } info && !status.Raft.Config.IsVoter(target))
        {
            return Failures.OfNonVoter(info);
        }

        var why = await member.TransferLeadershipAsync(target, options.Deadline.Left);
        // If the target is already the leader, the caller has what it asked for.
        if (why is { } reason and not TransferRefusal.LeadsAlready)
        {
            return Failures.Of(reason);
        }

        await member.TryWaitForLeaderAsync(options.Deadline.Left, options.CallerGone);
        return member.Status;
    }

    /// <summary>Begins an election at this member.</summary>
    public async ValueTask<Outcome<MemberStatus>> ElectAsync(CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } rejected)
        {
            return rejected;
        }

        if (await member.ForceElectionAsync(options.Deadline.Left) is { } reason)
        {
            if (reason != TransferRefusal.NotAVoter)
            {
                return Failures.Of(reason);
            }

            var status = member.Status;

            // A learner gets an error that says how to become a voter.
            return status.Find(status.Raft.Self) is { } self && status.Raft.Config.IsLearner(self.Id)
                ? Failures.OfNonVoter(self)
                : Failures.Of(reason);
        }

        await member.TryWaitForLeaderAsync(options.Deadline.Left, options.CallerGone);
        return member.Status;
    }

    /// <summary>Resets this node to the unconfigured state, in which it waits to be added to a cluster.</summary>
    public async ValueTask<Failure?> BecomeUnconfiguredAsync(CallOptions options)
    {
        if (await auth.AuthorizeAsync(options.Caller, Access.Admin, options.CallerGone) is { } rejected)
        {
            return rejected;
        }

        return Failures.Of(await member.BecomeUnconfiguredAsync());
    }

    /// <summary>Returns an error if a stop request names a different member or cluster, and otherwise null.</summary>
    public Failure? Validate(StopOrder order)
    {
        var status = member.Status;
        var cluster = status.ClusterId.ToString("x32", CultureInfo.InvariantCulture);
        var id = status.Raft.Self.Value.ToString("x16", CultureInfo.InvariantCulture);
        var isThisCluster = order.ClusterId is null || order.ClusterId == cluster;
        var isThisMember = order.MemberId is null || order.MemberId == id;
        return isThisCluster && isThisMember
            ? null
            : new Failure(
                FailureCode.OtherCluster,
                $"the stop request is for a different member; this is \"{status.Name}\", member {id} of cluster "
                + $"{cluster}");
    }

    /// <summary>Starts a graceful shutdown without waiting for it.</summary>
    public async ValueTask<Failure?> BeginStopAsync(StopOrder order, CallOptions options)
    {
        // The caller may disconnect once it has its response, which must not cancel the shutdown.
        var rejected = await auth.AuthorizeAsync(options.Caller, Access.Admin, CancellationToken.None)
            ?? Validate(order);
        if (rejected is null)
        {
            beginStop(order.Describe(options.Caller));
        }

        return rejected;
    }

    // Waits until the status shows the changed member. The change is already applied locally, so this takes at most one
    // iteration of the node loop.
    private async ValueTask<Outcome<MemberInfo?>> WaitForChangedMemberAsync(
        ChangeOutcome outcome, IReadOnlyList<string> urls, CallOptions options)
    {
        if (Failures.Of(outcome) is { } rejected)
        {
            return rejected;
        }

        await member.TryWaitForAsync(status => FindChanged(status, outcome.Member, urls) is not null, options);
        return FindChanged(member.Status, outcome.Member, urls);
    }

    private static MemberInfo? FindChanged(MemberStatus status, NodeId id, IReadOnlyList<string> urls) =>
        id != NodeId.None
            ? status.Find(id)
            : status.Members.FirstOrDefault(info => info.PeerUrls.Intersect(urls, StringComparer.Ordinal).Any());

    private static IReadOnlyList<string> UrlsOf(MemberChange change) => change switch
    {
        MemberChange.Add add => add.PeerUrls,
        MemberChange.Announce announce => announce.PeerUrls,
        MemberChange.Replace replace => replace.PeerUrls,
        MemberChange.Update update => update.PeerUrls,
        _ => [],
    };
}
