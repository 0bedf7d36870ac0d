using System.Text.Json;
using Quorate.Client.Prefix;

namespace Quorate.Client.Admin;

/// <summary>Maps the admin calls to the routes of the HTTP API.</summary>
internal sealed class AdminClient(HttpCalls http, QuorateClientOptions options) : IAdminClient
{
    // The HTTP API rejects a longer timeout.
    private const double TimeoutMsMax = 600_000;

    private const double TopWaitMsMax = 2000;

    private readonly string _timeout =
        $"timeout={(long)Math.Clamp(options.CallTimeout.TotalMilliseconds, 1, TimeoutMsMax)}ms";

    public Task<NodeStatus> GetStatusAsync(string? endpoint = null, CancellationToken cancellationToken = default) =>
        http.SendAsync(endpoint, new(HttpMethod.Get, "status"), ReadStatus, cancellationToken);

    public Task<TopReport> GetTopAsync(
        TopOrder order = TopOrder.Requests, int limit = 10, CancellationToken cancellationToken = default)
    {
        // Send a timeout shorter than ours, so that the node gives up on a hung member before we give up on the node.
        var share = options.CallTimeout.TotalMilliseconds / Math.Max(1, options.Endpoints.Count);
        var (by, waitMs) = (order.ToString().ToLowerInvariant(), (long)Math.Clamp(share / 2, 1, TopWaitMsMax));
        return SendAsync(
            new(HttpMethod.Get, $"top?by={by}&limit={limit}&timeout={waitMs}ms"),
            response => response.Read(AdminJson.Default.TopReport) is { WindowSeconds: > 0 } report
                ? HideOtherKeys(report)
                : throw response.NotQuorate(),
            cancellationToken);
    }

    public Task<MemberList> GetMembersAsync(string? endpoint = null, CancellationToken cancellationToken = default) =>
        http.SendAsync(
            endpoint,
            new(HttpMethod.Get, "members"),
            response => ReadMembers(response, allowEmpty: endpoint is not null),
            cancellationToken);

    public Task<MemberChange> AddMemberAsync(
        NewMember member, bool force = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(member);
        return ChangeAsync(HttpMethod.Post, "members", member, force, cancellationToken);
    }

    public Task<MemberChange> ReplaceMemberAsync(
        string nameOrId, NewMember replacement, bool force = false, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(replacement);
        return ChangeAsync(HttpMethod.Post, $"{PathOf(nameOrId)}/replace", replacement, force, cancellationToken);
    }

    public Task<MemberChange> UpdateMemberAsync(
        string nameOrId, IReadOnlyList<string> peerUrls, bool force = false,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(peerUrls);
        return ChangeAsync(HttpMethod.Put, PathOf(nameOrId), new() { PeerUrls = peerUrls }, force, cancellationToken);
    }

    public Task<MemberChange> RemoveMemberAsync(
        string nameOrId, bool force = false, CancellationToken cancellationToken = default) =>
        ChangeAsync(HttpMethod.Delete, PathOf(nameOrId), member: null, force, cancellationToken);

    public Task DrainMemberAsync(string nameOrId, TimeSpan duration, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        var path = $"{PathOf(nameOrId)}/drain?{_timeout}";
        AdminRequest request = duration == TimeSpan.Zero
            ? new(HttpMethod.Delete, path)
            : new(HttpMethod.Post, $"{path}&duration={(long)Math.Ceiling(duration.TotalMilliseconds)}ms");
        return SendAsync(request with { ServedBy = "that member" }, static done => done.Header, cancellationToken);
    }

    public Task<MemberChange> PromoteMemberAsync(string nameOrId, CancellationToken cancellationToken = default) =>
        ChangeAsync(HttpMethod.Post, $"{PathOf(nameOrId)}/promote", member: null, force: false, cancellationToken);

    public Task<LeaderInfo> GetLeaderAsync(CancellationToken cancellationToken = default) => SendAsync(
        new(HttpMethod.Get, "leader"),
        static response => ReadLeader(response) is { Leader: not null } info
            ? info
            : throw HttpFault.NoLeader($"{response.Header.Endpoint} has no leader", "no_leader"),
        cancellationToken);

    public Task<LeaderInfo> TransferLeadershipAsync(string nameOrId, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(nameOrId);
        var json = JsonSerializer.Serialize(new TransferBody(nameOrId), AdminJson.Default.TransferBody);
        return SendAsync(new(HttpMethod.Post, $"leader?{_timeout}", json), ReadLeader, cancellationToken);
    }

    public Task<LeaderInfo> StepDownAsync(bool followRedirect = true, CancellationToken cancellationToken = default) =>
        SendAsync(
            new(HttpMethod.Post, $"leader/step-down?{_timeout}") { FollowsRedirect = followRedirect },
            ReadLeader,
            cancellationToken);

    public Task<LeaderInfo> StartElectionAsync(CancellationToken cancellationToken = default) =>
        SendAsync(new(HttpMethod.Post, $"election?{_timeout}"), ReadLeader, cancellationToken);

    public Task<AlarmList> GetAlarmsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(new(HttpMethod.Get, $"alarms?{_timeout}"), ReadAlarms, cancellationToken);

    public Task<AlarmList> DisarmAlarmsAsync(CancellationToken cancellationToken = default) =>
        SendAsync(new(HttpMethod.Delete, $"alarms?{_timeout}"), ReadAlarms, cancellationToken);

    public Task<string> GetApiVersionAsync(CancellationToken cancellationToken = default) => SendAsync(
        new(HttpMethod.Get, "version"),
        static response => response.Read(AdminJson.Default.VersionBody).Etcdserver ?? throw response.NotQuorate(),
        cancellationToken);

    public Task<string> GetMetricsAsync(string endpoint, CancellationToken cancellationToken = default)
    {
        ArgumentException.ThrowIfNullOrEmpty(endpoint);
        return http.SendAsync(
            endpoint, new(HttpMethod.Get, "metrics"), static response => response.Text, cancellationToken);
    }

    private Task<T> SendAsync<T>(
        AdminRequest request, Func<AdminResponse, T> read, CancellationToken cancellationToken) =>
        http.SendAsync(endpoint: null, request, read, cancellationToken);

    private Task<MemberChange> ChangeAsync(
        HttpMethod method, string path, NewMember? member, bool force, CancellationToken cancellationToken)
    {
        var json = member is null ? null : JsonSerializer.Serialize(member, AdminJson.Default.NewMember);
        return SendAsync(
            new(method, $"{path}?{_timeout}{(force ? "&force" : "")}", json),
            static response => new MemberChange(
                response.Header, response.Body.Length == 0 ? null : response.Read(AdminJson.Default.MemberBody).Member),
            cancellationToken);
    }

    // The busiest prefixes are parts of stored keys.
    private TopReport HideOtherKeys(TopReport report) => KeyPrefix.Of(options) is not { } prefix ? report : new()
    {
        WindowSeconds = report.WindowSeconds,
        Members = report.Members,
        Users = report.Users,
        Addresses = report.Addresses,
        Prefixes = [.. report.Prefixes.Where(row => prefix.Starts(row.Name))],
        Space = report.Space?.Where(row => prefix.Starts(row.Name)).ToList(),
    };

    // Escapes dots too, which EscapeDataString does not. Otherwise a member named "." or ".." would be treated as a
    // relative path.
    private static string PathOf(string nameOrId)
    {
        ArgumentException.ThrowIfNullOrEmpty(nameOrId);
        return $"members/{Uri.EscapeDataString(nameOrId).Replace(".", "%2E", StringComparison.Ordinal)}";
    }

    private static NodeStatus ReadStatus(AdminResponse response) =>
        response.Read(AdminJson.Default.NodeStatus) is { Role.Length: > 0 } status
            ? status with { Endpoint = response.Header.Endpoint, Json = response.Text }
            : throw response.NotQuorate();

    // A node outside any cluster lists no members; failing the attempt moves the call to the next endpoint.
    private static MemberList ReadMembers(AdminResponse response, bool allowEmpty)
    {
        var body = response.Read(AdminJson.Default.MembersBody);
        var members = body.Members ?? throw response.NotQuorate();
        return members.Count > 0 || allowEmpty
            ? new MemberList(response.Header, members, body.Changing)
            : throw HttpFault.NoLeader($"{response.Header.Endpoint} has not joined a cluster yet", "unconfigured");
    }

    private static LeaderInfo ReadLeader(AdminResponse response) =>
        new(response.Header, response.Read(AdminJson.Default.LeaderBody).Leader);

    private static AlarmList ReadAlarms(AdminResponse response) =>
        new(response.Header, response.Read(AdminJson.Default.AlarmsBody).Alarms ?? []);
}
