using Quorate.Cli.Errors;
using Quorate.Client;
using Quorate.Client.Admin;
using Quorate.Server;

namespace Quorate.Cli.Ctl.Cluster;

/// <summary>Collects what <c>status</c> shows: the given endpoints, the other members, and the quorum.</summary>
internal sealed class ClusterSurvey(IAdminClient admin, TimeProvider time)
{
    private const int PauseHeartbeats = 3;
    private const int PauseMsMax = 3000;

    private readonly List<NodeReport> _nodes = [];
    private readonly List<QuorumReport> _quorums = [];
    private readonly List<QuorateException> _listFaults = [];

    /// <summary>Whether the client uses TLS for an endpoint without a scheme.</summary>
    public bool DefaultsToTls { get; init; }

    /// <summary>The given endpoints in their order, then the other members by name.</summary>
    public IReadOnlyList<NodeReport> Nodes => _nodes;

    /// <summary>One entry for each cluster that a given endpoint belongs to.</summary>
    public IReadOnlyList<QuorumReport> Quorums => _quorums;

    /// <summary>Failures to get a member list.</summary>
    public IReadOnlyList<QuorateException> ListFaults => _listFaults;

    /// <summary>What <c>--wait</c> waits for: a quorum, and no member that is starting up or stalled.</summary>
    public bool IsAvailable => _nodes.Any(node => node.Status is not null)
        && _quorums.All(quorum => quorum is { HasQuorum: true, Stalled: [] })
        && !_nodes.Any(node => node is { Member: not null, Status.Leader.Name: null or "" }
            or { HasFailed: true, Member.ClientUrls: [] });

    public int ExitCode =>
        _nodes.Where(node => node.IsGiven).Select(node => node.Fault).Concat(_listFaults)
            .FirstOrDefault(fault => fault is not null)?.ExitCode
        ?? (_quorums.Any(quorum => !quorum.HasQuorum) ? ExitCodes.NoQuorum
            : _quorums.Any(quorum => quorum.IsDegraded) ? ExitCodes.Error
            : ExitCodes.Ok);

    public async Task RunAsync(IReadOnlyList<string> endpoints, bool findsMembers, CancellationToken cancellationToken)
    {
        var given = await Task.WhenAll(endpoints.Select(
            async endpoint => await AskAsync(endpoint, cancellationToken) with { IsGiven = true }));
        _nodes.AddRange(given);
        var clusters = given.Select(node => node.Status).OfType<NodeStatus>()
            .Where(status => findsMembers && status is { IsUnconfigured: false, IsRemoved: false, ClusterId: not null })
            .Where(static status => !status.IdentityConflict)
            .GroupBy(status => status.ClusterId);
        foreach (var cluster in clusters)
        {
            var newest = cluster.MaxBy(status => (status.Term, status.Commit))!;
            try
            {
                var (_, members, _) = await admin.GetMembersAsync(newest.Endpoint, cancellationToken);
                var found = await Task.WhenAll(members.OrderBy(member => member.NameOrId, StringComparer.Ordinal)
                    .Select(member => FindAsync(member, cluster.Key, given, cancellationToken)));
                Add(await ConfirmAsync(found, cancellationToken));
            }
            catch (QuorateException fault)
            {
                _listFaults.Add(fault.WithMessage($"cannot list the members: {fault.Message}"));
            }
        }
    }

    private void Add(NodeReport[] members)
    {
        if (members.Length == 0)
        {
            return;
        }

        var quorum = new QuorumReport(members);
        _quorums.Add(quorum);
        foreach (var member in members.Select(member => member with { Quorum = quorum }))
        {
            var at = member.IsGiven
                ? _nodes.FindIndex(node => node.Member is null && node.Endpoint == member.Endpoint)
                : -1;
            if (at < 0)
            {
                _nodes.Add(member);
            }
            else
            {
                _nodes[at] = member;
            }
        }
    }

    private async Task<NodeReport> AskAsync(string endpoint, CancellationToken cancellationToken)
    {
        try
        {
            return new NodeReport(endpoint, await admin.GetStatusAsync(endpoint, cancellationToken), Fault: null);
        }
        catch (QuorateException fault)
        {
            return new NodeReport(endpoint, Status: null, fault);
        }
    }

    private async Task<NodeReport> FindAsync(
        MemberDetails member, string? clusterId, NodeReport[] given, CancellationToken cancellationToken)
    {
        if (Array.Find(given, IsThisMember) is { } known)
        {
            return known with { Member = member };
        }

        NodeReport? failed = null;
        foreach (var url in member.ClientUrls)
        {
            var report = !EndpointList.TryParse(url, DefaultsToTls, out var parsed, out var error)
                ? Unreachable("", error)
                : Array.Find(given, node => node.Endpoint == parsed[0]) ?? await AskAsync(parsed[0], cancellationToken);
            if (IsThisMember(report))
            {
                return report with { Member = member };
            }

            // This URL did not reach the member: either nothing responded, or a different node did. A URL such as
            // http://localhost:2379 leads to a different node on each host.
            failed ??= report.Status is null
                ? report
                : Unreachable(report.Endpoint, $"a different node responds at its client URL {url}");
        }

        failed ??= Unreachable("", member.State == "announced" ? "not started yet" : "no client URL is published");
        return failed with { Member = member };

        bool IsThisMember(NodeReport node) => node.Status?.MemberId == member.Id && node.Status.ClusterId == clusterId;

        static NodeReport Unreachable(string endpoint, string why) =>
            new(endpoint, Status: null, new QuorateException(QuorateErrorReason.Unreachable, why));
    }

    // A member that did not respond to us may be running, but unreachable from this machine. Asks a reachable member
    // whether it has heard from such members since our request failed. Earlier heartbeats do not count, because the
    // sender may have died since.
    private async Task<NodeReport[]> ConfirmAsync(NodeReport[] members, CancellationToken cancellationToken)
    {
        var witness = members.Select(member => member.Status)
            .Where(status => status is { Leader.Name: [_, ..] } or { Connected: [_, ..] })
            .MaxBy(status => (status!.Leader?.Name is [_, ..], status.Term, status.Role == "leader"));
        if (witness is null || members.All(member => member.Status is not null || member.IsUnstarted))
        {
            return members;
        }

        var pauseMs = Math.Clamp(PauseHeartbeats * witness.HeartbeatMs, 1, PauseMsMax);
        await Task.Delay(TimeSpan.FromMilliseconds(pauseMs), time, cancellationToken);
        var (heard, leader) = await RecentContactsAsync(witness, pauseMs, cancellationToken);
        return Array.ConvertAll(members, member => member with
        {
            IsAliveIndirectly = member.Status is null && heard.Contains(member.Name),
            IsLeaderIndirectly = member.Status is null && member.Name == leader,
        });
    }

    // Asks a reachable node, the witness, which members it is in contact with. A leader reports the members that
    // recently sent it a message. A follower can do that only for the leader. For any other member, an open peer
    // connection counts as contact, because it closes when that member exits or stops sending keep-alives.
    private async Task<(string[] Heard, string? Leader)> RecentContactsAsync(
        NodeStatus witness, long withinMs, CancellationToken cancellationToken)
    {
        try
        {
            if (witness.Role == "leader")
            {
                var (_, members, _) = await admin.GetMembersAsync(witness.Endpoint, cancellationToken);
                var recent = members.Where(member => member.LastContactMs < withinMs);
                return ([.. recent.Select(member => member.NameOrId)], null);
            }

            var status = await admin.GetStatusAsync(witness.Endpoint, cancellationToken);
            string[] others = [.. status.Connected.Where(name => name != status.Leader?.Name)];
            return status.LeaderContactMs < withinMs && status.Leader?.Name is { } leader
                ? ([leader, .. others], leader)
                : (others, null);
        }
        catch (QuorateException)
        {
            // No member could be confirmed as running, so those that did not respond to us are reported as down.
            return ([], null);
        }
    }
}
