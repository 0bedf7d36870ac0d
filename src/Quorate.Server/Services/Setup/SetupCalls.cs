using System.Globalization;
using Quorate.Node;
using Quorate.Raft;

namespace Quorate.Server.Services;

/// <summary>
/// Forms a cluster from empty nodes and assigns their names. All nodes are checked before anything changes. The call is
/// idempotent, and resumes an interrupted setup.
/// </summary>
internal sealed class SetupCalls(
    IHostedMember member, Authorizer auth, MemberOptions settings, OutgoingConnections outgoing, TimeProvider time)
{
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>The name that this node was started under.</summary>
    public string StartName => settings.Name;

    /// <summary>Forms the cluster, with this node as its leader.</summary>
    public async ValueTask<SetupOutcome> FormAsync(SetupPlan plan, CallOptions options)
    {
        var rejected = await auth.AuthorizeAsync(options.Caller, Access.Setup, options.CallerGone)
            ?? await CheckSelfAsync(plan, options);
        if (rejected is not null)
        {
            return new SetupOutcome(rejected, [], IsBegun: false);
        }

        var checks = new List<SetupResult>();
        var (directories, fault) = await CheckOthersAsync(plan, checks, options);
        if (fault is not null)
        {
            return new SetupOutcome(fault, checks, IsBegun: false);
        }

        return await BootstrapAndAddAsync(plan, directories, options);
    }

    // Checks that this node is ready for the setup, before the other nodes are checked. The setup begins only if all
    // nodes are ready.
    private async ValueTask<Failure?> CheckSelfAsync(SetupPlan plan, CallOptions options)
    {
        // A node that is starting does not yet know whether it has data.
        await member.TryWaitForAsync(static status => status.NodeState != NodeState.Starting, options);
        var status = member.Status;
        var own = status.Find(status.Raft.Self)?.PeerUrls ?? settings.AdvertisePeerUrls;
        var wanted = plan.Leader.PeerUrl;
        if (!await OwnAddress.IsAmongAsync(own, wanted, settings, options.CallerGone))
        {
            return Failure.Invalid(
                $"leaderRaftAddr is {wanted}, but this node's Raft address is {string.Join(", ", own)}: send the setup "
                + $"request to the intended leader");
        }

        if (CanBootstrapOrJoin(status.NodeState))
        {
            return null;
        }

        // A node that is already in a cluster can resume a setup, but only if the plan lists all current members.
        var unlisted = status.Members.FirstOrDefault(info => !plan.All.Any(node => node.Name == info.Name));
        return unlisted is null
            ? null
            : new Failure(
                status.NodeState == NodeState.AloneWithData ? FailureCode.HasData : FailureCode.OtherCluster,
                $"this node is already in a cluster with {unlisted}, which the setup request does not list");
    }

    // Checks that the other nodes are ready, and returns their data directory ids. The ids prevent a different node at
    // the same peer address from being added in place of the one that was checked.
    private async ValueTask<(UInt128[] Directories, Failure? Fault)> CheckOthersAsync(
        SetupPlan plan, List<SetupResult> checks, CallOptions options)
    {
        var nodes = new OtherNodes(outgoing);
        var cluster = member.Status.ClusterId.ToString("x32", CultureInfo.InvariantCulture);
        var responses = await Task.WhenAll(plan.Others.Select(node => IdentifyAsync(nodes, node.ClientUrl, options)));
        Failure? first = null;
        for (var i = 0; i < responses.Length; i++)
        {
            var node = plan.Others[i];
            var wrong = Validate(node, responses[i], cluster);
            checks.Add(new SetupResult(node, wrong?.Message));
            first ??= wrong;
        }

        return ([.. responses.Select(static response => response.Directory)], first);
    }

    // Queries a node's state. Retries while the node is starting, because it does not yet know whether it has data.
    private async Task<NodeResponse> IdentifyAsync(OtherNodes nodes, string url, CallOptions options)
    {
        while (true)
        {
            var response = await nodes.IdentifyAsync(url);
            if (response.Fault is not null || response.State != NodeState.Starting || options.Deadline.IsOver)
            {
                return response;
            }

            await Task.Delay(PollInterval, time, options.CallerGone);
        }
    }

    private static Failure? Validate(SetupNode node, NodeResponse response, string cluster)
    {
        if (response.Fault is { } fault)
        {
            return new Failure(FailureCode.Conflict, fault) { IsSafeToRetry = true };
        }

        // The node is ready if it has already joined this cluster, or is free to join one.
        if (response.ClusterId == cluster || CanBootstrapOrJoin(response.State))
        {
            return null;
        }

        return response.State switch
        {
            NodeState.Starting => new(FailureCode.Conflict, $"the node at {node.ClientUrl} is starting")
            {
                IsSafeToRetry = true,
            },
            NodeState.AloneWithData => new(FailureCode.HasData, $"the node at {node.ClientUrl} already has data"),
            _ => new(FailureCode.OtherCluster, $"the node at {node.ClientUrl} belongs to a different cluster"),
        };
    }

    // Bootstraps this node unless the setup is being resumed, and adds the others. `directories` holds the directory
    // ids found when they were checked, so that a node that has been replaced or wiped since is rejected.
    private async ValueTask<SetupOutcome> BootstrapAndAddAsync(
        SetupPlan plan, UInt128[] directories, CallOptions options)
    {
        var results = new List<SetupResult>();
        var mayHaveChanged = false;
        if (CanBootstrapOrJoin(member.Status.NodeState))
        {
            var bootstrap = await member.BecomeClusterOfOneAsync(plan.Leader.Name, [plan.Leader.PeerUrl]);
            if (Failures.Of(bootstrap) is { } rejected)
            {
                return new SetupOutcome(rejected, [], IsBegun: true);
            }

            mayHaveChanged = true;
        }

        Failure? firstFailure = null;
        foreach (var (node, directory) in plan.Others.Zip(directories))
        {
            var change = new MemberChange.Add(node.Name, [node.PeerUrl], StaysLearner: false) { Directory = directory };
            var rejected = Failures.Of(await member.ChangeAsync(change, force: false, options.Deadline.Left));
            results.Add(new SetupResult(node, rejected?.Message));
            firstFailure ??= rejected;
            mayHaveChanged |= rejected is null or { Effect: Effect.Unknown };
        }

        firstFailure ??= await EnsureLeadershipAsync(plan, options);

        // Earlier steps are not rolled back, so the error must not claim that the call had no effect.
        if (firstFailure is not null && mayHaveChanged)
        {
            firstFailure = firstFailure with { IsPartlyDone = true };
        }

        return new SetupOutcome(firstFailure, results, IsBegun: true);
    }

    // Waits until all nodes are voters and this one is the leader.
    private async ValueTask<Failure?> EnsureLeadershipAsync(SetupPlan plan, CallOptions options)
    {
        if (!await member.TryWaitForAsync(status => AreAllVoters(status, plan), options))
        {
            return new Failure(
                FailureCode.Timeout,
                "all nodes were added, but some did not catch up in time; check their progress with GET /members");
        }

        // Wait for the cluster to elect a leader. If another node wins, force an election to make the local node the
        // leader.
        await member.TryWaitForLeaderAsync(options.Deadline.Left, options.CallerGone);
        if (member.Raft.Role == RaftRole.Leader)
        {
            return null;
        }

        if (await member.ForceElectionAsync(options.Deadline.Left) is { } rejected)
        {
            return Failures.Of(rejected);
        }

        var isLeader = await member.TryWaitForAsync(static status => status.Raft.Role == RaftRole.Leader, options);
        return isLeader ? null : Failures.Of(TransferRefusal.UnderWay);
    }

    private static bool AreAllVoters(MemberStatus status, SetupPlan plan) =>
        !status.Raft.Config.IsJoint && plan.All.All(node => status.Members.Any(info =>
            info.Name == node.Name && !info.IsAnnounced && status.Raft.Config.Voters.Contains(info.Id)));

    // These nodes have no data to lose: Alone is an empty cluster of one, and FirstStart is still bootstrapping.
    private static bool CanBootstrapOrJoin(NodeState state) =>
        state is NodeState.Unconfigured or NodeState.Alone or NodeState.FirstStart;
}
