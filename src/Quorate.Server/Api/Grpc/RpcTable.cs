using Google.Protobuf;
using Grpc.Health.V1;
using Quorate.Protocol;
using Quorate.Server.Services;
using Op = Quorate.Server.Services.OperationTable;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// Every RPC, with its operation, its path in the JSON gateway and its target in the audit log. No node starts if one
/// is missing. A target must never include a password or a value.
/// </summary>
internal static class RpcTable
{
    private static readonly Row[] Rows =
    [
        .. Service("etcdserverpb.KV", "kv/",
            Rpc<RangeRequest>("Range", Op.Range, "range", static r => Keys(r.Key, r.RangeEnd)),
            Rpc<RangeRequest>("RangeStream", Op.Range, null, static r => Keys(r.Key, r.RangeEnd)),
            Rpc<PutRequest>("Put", Op.Put, "put", Command),
            Rpc<DeleteRangeRequest>("DeleteRange", Op.DeleteRange, "deleterange", Command),
            Rpc<TxnRequest>("Txn", Op.Txn, "txn", Command),
            Rpc<CompactionRequest>("Compact", Op.Compact, "compaction", Command)),
        .. Service("etcdserverpb.Watch", "",
            Rpc<WatchRequest>("Watch", Op.MultiplexedWatch, "watch",
                static r => r.CreateRequest is { } watch ? Keys(watch.Key, watch.RangeEnd) : null)),
        .. Service("etcdserverpb.Lease", "lease/",
            Rpc<LeaseGrantRequest>("LeaseGrant", Op.LeaseGrant, "grant", static r => $"lease {r.ID:x}"),
            Rpc<LeaseKeepAliveRequest>("LeaseKeepAlive", Op.LeaseKeepAlive, "keepalive",
                static r => $"lease {r.ID:x}")),
        .. new[] { "lease/", "kv/lease/" }.SelectMany(static folder => Service("etcdserverpb.Lease", folder,
            Rpc<LeaseRevokeRequest>("LeaseRevoke", Op.LeaseRevoke, "revoke", static r => $"lease {r.ID:x}"),
            Rpc<LeaseTimeToLiveRequest>("LeaseTimeToLive", Op.LeaseRead, "timetolive", static r => $"lease {r.ID:x}"),
            Rpc<LeaseLeasesRequest>("LeaseLeases", Op.LeaseRead, "leases", None))),
        .. Service("etcdserverpb.Cluster", "cluster/member/",
            Rpc<MemberAddRequest>("MemberAdd", Op.MemberChange, "add",
                static r => AuditTargets.OfMember("", r.PeerURLs)),
            Rpc<MemberRemoveRequest>("MemberRemove", Op.MemberChange, "remove",
                static r => AuditTargets.OfMember($"{r.ID:x}")),
            Rpc<MemberUpdateRequest>("MemberUpdate", Op.MemberChange, "update",
                static r => AuditTargets.OfMember($"{r.ID:x}", r.PeerURLs)),
            Rpc<MemberListRequest>("MemberList", Op.MemberList, "list", None),
            Rpc<MemberPromoteRequest>("MemberPromote", Op.MemberChange, "promote",
                static r => AuditTargets.OfMember($"{r.ID:x}"))),
        .. Service("etcdserverpb.Maintenance", "maintenance/",
            Rpc<AlarmRequest>("Alarm", Op.AlarmChange, "alarm",
                static r => r.Alarm == AlarmType.None ? null : $"{r.Action} {r.Alarm}, member {r.MemberID:x}"),
            Rpc<StatusRequest>("Status", Op.Status, "status", None),
            Rpc<DefragmentRequest>("Defragment", Op.Defragment, "defragment", None),
            Rpc<HashRequest>("Hash", Op.Hash, "hash", None),
            Rpc<HashKVRequest>("HashKV", Op.Hash, "hashkv", None),
            Rpc<SnapshotRequest>("Snapshot", Op.Snapshot, "snapshot", None),
            Rpc<MoveLeaderRequest>("MoveLeader", Op.MoveLeader, "transfer-leadership",
                static r => AuditTargets.OfMember($"{r.TargetID:x}")),
            Rpc<DowngradeRequest>("Downgrade", Op.Downgrade, "downgrade", static r => $"{r.Action} {r.Version}")),
        .. Service("etcdserverpb.Auth", "auth/",
            Rpc<AuthEnableRequest>("AuthEnable", Op.AuthChange, "enable", None),
            Rpc<AuthDisableRequest>("AuthDisable", Op.AuthChange, "disable", None),
            Rpc<AuthStatusRequest>("AuthStatus", Op.AuthStatus, "status", None),
            Rpc<AuthenticateRequest>("Authenticate", Op.Authenticate, "authenticate", static r => $"user {r.Name}")),
        .. Service("etcdserverpb.Auth", "auth/user/",
            Rpc<AuthUserAddRequest>("UserAdd", Op.AuthChange, "add", static r => $"user {r.Name}"),
            Rpc<AuthUserGetRequest>("UserGet", Op.AuthRead, "get", static r => $"user {r.Name}"),
            Rpc<AuthUserListRequest>("UserList", Op.AuthList, "list", None),
            Rpc<AuthUserDeleteRequest>("UserDelete", Op.AuthChange, "delete", static r => $"user {r.Name}"),
            Rpc<AuthUserChangePasswordRequest>("UserChangePassword", Op.AuthChange, "changepw",
                static r => $"user {r.Name}"),
            Rpc<AuthUserGrantRoleRequest>("UserGrantRole", Op.AuthChange, "grant",
                static r => $"user {r.User}, role {r.Role}"),
            Rpc<AuthUserRevokeRoleRequest>("UserRevokeRole", Op.AuthChange, "revoke",
                static r => $"user {r.Name}, role {r.Role}")),
        .. Service("etcdserverpb.Auth", "auth/role/",
            Rpc<AuthRoleAddRequest>("RoleAdd", Op.AuthChange, "add", static r => $"role {r.Name}"),
            Rpc<AuthRoleGetRequest>("RoleGet", Op.AuthRead, "get", static r => $"role {r.Role}"),
            Rpc<AuthRoleListRequest>("RoleList", Op.AuthList, "list", None),
            Rpc<AuthRoleDeleteRequest>("RoleDelete", Op.AuthChange, "delete", static r => $"role {r.Role}"),
            Rpc<AuthRoleGrantPermissionRequest>("RoleGrantPermission", Op.AuthChange, "grant",
                static r => r.Perm is { } to ? $"role {r.Name}, {to.PermType} {Keys(to.Key, to.RangeEnd)}" : null),
            Rpc<AuthRoleRevokePermissionRequest>("RoleRevokePermission", Op.AuthChange, "revoke",
                static r => $"role {r.Role}, {Keys(r.Key, r.RangeEnd)}")),
        .. Service("v3lockpb.Lock", "lock/",
            Rpc<LockRequest>("Lock", Op.Acquire, "lock", static r => $"lock {r.Name.ToStringUtf8()}"),
            Rpc<UnlockRequest>("Unlock", Op.Release, "unlock", static r => Keys(r.Key))),
        .. Service("v3electionpb.Election", "election/",
            Rpc<CampaignRequest>("Campaign", Op.Acquire, "campaign", static r => $"election {r.Name.ToStringUtf8()}"),
            Rpc<ProclaimRequest>("Proclaim", Op.Proclaim, "proclaim",
                static r => r.Leader is null ? null : Keys(r.Leader.Key)),
            Rpc<LeaderRequest>("Leader", Op.ElectionRead, "leader", static r => $"election {r.Name.ToStringUtf8()}"),
            Rpc<LeaderRequest>("Observe", Op.Observe, "observe", static r => $"election {r.Name.ToStringUtf8()}"),
            Rpc<ResignRequest>("Resign", Op.Release, "resign",
                static r => r.Leader is null ? null : Keys(r.Leader.Key))),
        .. Service("grpc.health.v1.Health", "",
            Rpc<HealthCheckRequest>("Check", Op.Monitor, null, None),
            Rpc<HealthCheckRequest>("Watch", Op.MonitorStream, null, None)),
        .. Service("quorate.v1.Policies", "",
            Rpc<V1.SetPolicyRequest>("Set", Op.PolicyChange, null, Policy),
            Rpc<V1.DeletePolicyRequest>("Delete", Op.PolicyChange, null, Policy),
            Rpc<V1.ListPoliciesRequest>("List", Op.PolicyList, null, None)),
        .. Service("quorate.v1.History", "",
            Rpc<V1.ChangesRequest>("Changes", Op.History, null, static r => Keys(r.Key, r.RangeEnd)),
            Rpc<V1.RangeAtRequest>("RangeAt", Op.RangeAt, null, static r => Keys(r.Key, r.RangeEnd)),
            Rpc<V1.DiffRequest>("Diff", Op.History, null, static r => Keys(r.Key, r.RangeEnd)),
            Rpc<V1.RevertRequest>("Revert", Op.Revert, null,
                static r => HistoryService.ToEdit(r) is { } edit ? AuditTargets.Of(edit) : null),
            Rpc<V1.CopyRequest>("Copy", Op.Copy, null, static r => AuditTargets.Of(HistoryService.ToEdit(r))),
            Rpc<V1.ClassifyRequest>("Classify", Op.Classify, null,
                static r => r.Keys is [var first, ..] ? Keys(first.Key) : null),
            Rpc<V1.PurgeRequest>("Purge", Op.Purge, null, static r => Keys(r.Key, r.RangeEnd))),
        .. Service("quorate.v1.Transactions", "",
            Rpc<V1.BeginRequest>("Begin", Op.Basis, null, None),
            Rpc<V1.ConfirmRequest>("Confirm", Op.Basis, null, None),
            Rpc<V1.ReadRequest>("Read", Op.BasisRead, null, static r => Span(r.Span)),
            Rpc<V1.CheckRequest>("Check", Op.BasisRead, null, static r => AuditKeys.Join(r.Reads.Select(Span))),
            Rpc<V1.CommitRequest>("Commit", Op.Commit, null, Command),
            Rpc<V1.ReserveRequest>("Reserve", Op.Reserve, null, static r => AuditKeys.Join(r.Spans.Select(Span))),
            Rpc<V1.PinRequest>("Pin", Op.Pin, null, static r => $"transaction {r.TransactionId:x}"),
            Rpc<V1.ReleaseRequest>("Release", Op.ClaimRelease, null, static r => $"transaction {r.TransactionId:x}"),
            Rpc<V1.DescribeRequest>("Describe", Op.Describe, null, None),
            Rpc<V1.ConflictsRequest>("Conflicts", Op.Conflicts, null, None)),
    ];

    /// <summary>The operation of each method, by its full name.</summary>
    public static IReadOnlyDictionary<string, Operation> Operations { get; } =
        Rows.DistinctBy(row => row.Method).ToDictionary(row => row.Method, row => row.Operation);

    /// <summary>Computes the audit target of a request, by the request's type.</summary>
    public static IReadOnlyDictionary<Type, Func<object, string?>> Targets { get; } =
        Rows.DistinctBy(row => row.Request).ToDictionary(row => row.Request, row => row.Target);

    /// <summary>The method of each gateway path. The paths have no version prefix.</summary>
    public static IReadOnlyDictionary<string, string> Paths { get; } =
        Rows.Where(row => row.Path is not null).ToDictionary(row => row.Path!, row => row.Method);

    /// <summary>The full name of the method for a path such as <c>/v3/kv/put</c>, or null.</summary>
    public static string? FindMethod(string path) => Paths.GetValueOrDefault(path[(path.IndexOf('/', 1) + 1)..]);

    /// <summary>The operation of a specific request, which may do less than its method can.</summary>
    public static Operation Refine(Operation declared, object? request) => request switch
    {
        RangeRequest { Serializable: true } => Op.SerializableRange,
        AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get } => Op.AlarmList,
        V1.RevertRequest { Options.DryRun: true } or V1.CopyRequest { Options.DryRun: true } => declared.AsDryRun(),
        _ => declared,
    };

    private static IEnumerable<Row> Service(string name, string folder, params Row[] rows) => rows.Select(
        row => row with { Method = $"/{name}/{row.Method}", Path = row.Path is null ? null : folder + row.Path });

    private static Row Rpc<T>(string method, Operation operation, string? path, Func<T, string?> target)
        where T : class => new(method, operation, path, typeof(T), request => target((T)request));

    private static string? None(object _) => null;

    private static string? Command(object request) =>
        KvRequests.CommandOf(request) is { } command ? AuditTargets.Of(command) : null;

    private static string? Policy(object request) => PolicyText.TargetOf(PolicyService.CommandOf(request));

    private static string? Span(V1.KeySpan? span) => span is null ? null : Keys(span.Key, span.RangeEnd);

    private static string Keys(ByteString key, ByteString? rangeEnd = null) =>
        AuditKeys.Of(key.Memory, rangeEnd?.Memory ?? default);

    private sealed record Row(
        string Method, Operation Operation, string? Path, Type Request, Func<object, string?> Target);
}
