using Quorate.Protocol;
using Quorate.Server.Services;
using Op = Quorate.Server.Services.OperationTable;
using Row = (string Method, Quorate.Server.Services.Operation Operation, string? Path);
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>Every RPC, with its operation and its path in the JSON gateway. No node starts if one is missing.</summary>
internal static class RpcTable
{
    private static readonly Row[] Rows =
    [
        .. Service(
            "etcdserverpb.KV", "kv/", ("Range", Op.Range, "range"), ("RangeStream", Op.Range, null),
            ("Put", Op.Put, "put"), ("DeleteRange", Op.DeleteRange, "deleterange"), ("Txn", Op.Txn, "txn"),
            ("Compact", Op.Compact, "compaction")),
        .. Service("etcdserverpb.Watch", "", ("Watch", Op.MultiplexedWatch, "watch")),
        .. Service(
            "etcdserverpb.Lease", "lease/", ("LeaseGrant", Op.LeaseGrant, "grant"),
            ("LeaseKeepAlive", Op.LeaseKeepAlive, "keepalive")),
        .. new[] { "lease/", "kv/lease/" }.SelectMany(static folder => Service(
            "etcdserverpb.Lease", folder, ("LeaseRevoke", Op.LeaseRevoke, "revoke"),
            ("LeaseTimeToLive", Op.LeaseRead, "timetolive"), ("LeaseLeases", Op.LeaseRead, "leases"))),
        .. Service(
            "etcdserverpb.Cluster", "cluster/member/", ("MemberAdd", Op.MemberChange, "add"),
            ("MemberRemove", Op.MemberChange, "remove"), ("MemberUpdate", Op.MemberChange, "update"),
            ("MemberList", Op.MemberList, "list"), ("MemberPromote", Op.MemberChange, "promote")),
        .. Service(
            "etcdserverpb.Maintenance", "maintenance/", ("Alarm", Op.AlarmChange, "alarm"),
            ("Status", Op.Status, "status"), ("Defragment", Op.Defragment, "defragment"), ("Hash", Op.Hash, "hash"),
            ("HashKV", Op.Hash, "hashkv"), ("Snapshot", Op.Snapshot, "snapshot"),
            ("MoveLeader", Op.MoveLeader, "transfer-leadership"), ("Downgrade", Op.Downgrade, "downgrade")),
        .. Service(
            "etcdserverpb.Auth", "auth/", ("AuthEnable", Op.AuthChange, "enable"),
            ("AuthDisable", Op.AuthChange, "disable"), ("AuthStatus", Op.AuthStatus, "status"),
            ("Authenticate", Op.Authenticate, "authenticate")),
        .. Service(
            "etcdserverpb.Auth", "auth/user/", ("UserAdd", Op.AuthChange, "add"), ("UserGet", Op.AuthRead, "get"),
            ("UserList", Op.AuthList, "list"), ("UserDelete", Op.AuthChange, "delete"),
            ("UserChangePassword", Op.AuthChange, "changepw"), ("UserGrantRole", Op.AuthChange, "grant"),
            ("UserRevokeRole", Op.AuthChange, "revoke")),
        .. Service(
            "etcdserverpb.Auth", "auth/role/", ("RoleAdd", Op.AuthChange, "add"), ("RoleGet", Op.AuthRead, "get"),
            ("RoleList", Op.AuthList, "list"), ("RoleDelete", Op.AuthChange, "delete"),
            ("RoleGrantPermission", Op.AuthChange, "grant"), ("RoleRevokePermission", Op.AuthChange, "revoke")),
        .. Service("v3lockpb.Lock", "lock/", ("Lock", Op.Acquire, "lock"), ("Unlock", Op.Release, "unlock")),
        .. Service(
            "v3electionpb.Election", "election/", ("Campaign", Op.Acquire, "campaign"),
            ("Proclaim", Op.Proclaim, "proclaim"), ("Leader", Op.ElectionRead, "leader"),
            ("Observe", Op.Observe, "observe"), ("Resign", Op.Release, "resign")),
        .. Service("grpc.health.v1.Health", ("Check", Op.Monitor), ("Watch", Op.MonitorStream)),
        .. Service(
            "quorate.v1.Policies", ("Set", Op.PolicyChange), ("Delete", Op.PolicyChange), ("List", Op.PolicyList)),
        .. Service(
            "quorate.v1.History", ("Changes", Op.History), ("RangeAt", Op.RangeAt), ("Diff", Op.History),
            ("Revert", Op.Revert), ("Copy", Op.Copy), ("Purge", Op.Purge)),
        .. Service(
            "quorate.v1.Transactions", ("Begin", Op.Basis), ("Confirm", Op.Basis), ("Read", Op.BasisRead),
            ("Check", Op.BasisRead), ("Commit", Op.Commit), ("Reserve", Op.Reserve), ("Pin", Op.Pin),
            ("Release", Op.ClaimRelease), ("Describe", Op.Describe), ("Conflicts", Op.Conflicts)),
    ];

    /// <summary>The operation of each method, by its full name.</summary>
    public static IReadOnlyDictionary<string, Operation> Operations { get; } =
        Rows.DistinctBy(row => row.Method).ToDictionary(row => row.Method, row => row.Operation);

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

    private static IEnumerable<Row> Service(string name, string folder, params Row[] rows) =>
        rows.Select(row => ($"/{name}/{row.Method}", row.Operation, row.Path is null ? null : folder + row.Path));

    private static IEnumerable<Row> Service(string name, params (string Method, Operation Operation)[] rows) =>
        rows.Select(row => ($"/{name}/{row.Method}", row.Operation, (string?)null));
}
