using System.Collections.Frozen;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Server.Api.Grpc;

/// <summary>The access that each RPC requires, on every transport; see SECURITY.md.</summary>
internal static class RpcAccess
{
    private const string Kv = "etcdserverpb.KV", Lease = "etcdserverpb.Lease", Cluster = "etcdserverpb.Cluster";
    private const string Maintenance = "etcdserverpb.Maintenance", Auth = "etcdserverpb.Auth";
    private const string Transactions = "quorate.v1.Transactions";

    private static readonly (Access Access, string Service, string Methods)[] Rows =
    [
        (Access.Scoped, Kv, "Range RangeStream Put DeleteRange Txn"),
        (Access.Admin, Kv, "Compact"),
        (Access.ScopedPerRequest, "etcdserverpb.Watch", "Watch"),
        (Access.User, Lease, "LeaseGrant"),
        (Access.Scoped, Lease, "LeaseRevoke LeaseKeepAlive LeaseTimeToLive LeaseLeases"),
        (Access.Scoped, "v3lockpb.Lock", "Lock Unlock"),
        (Access.Scoped, "v3electionpb.Election", "Campaign Proclaim Leader Observe Resign"),
        (Access.User, Cluster, "MemberList"),
        (Access.Admin, Cluster, "MemberAdd MemberRemove MemberUpdate MemberPromote"),
        (Access.UserOrPeer, Maintenance, "Status"),
        (Access.Root, Maintenance, "Hash HashKV"),
        (Access.Admin, Maintenance, "Alarm Defragment Snapshot MoveLeader Downgrade"),
        (Access.Anyone, Auth, "Authenticate AuthStatus"),
        (Access.Admin, Auth, "AuthEnable AuthDisable"),
        (Access.Admin, Auth, "UserAdd UserDelete UserChangePassword UserGrantRole UserRevokeRole"),
        (Access.Admin, Auth, "RoleAdd RoleDelete RoleGrantPermission RoleRevokePermission"),
        (Access.Root, Auth, "UserList RoleList"),
        (Access.Scoped, Auth, "UserGet RoleGet"),
        (Access.Admin, "quorate.v1.Policies", "Set Delete"),
        (Access.Root, "quorate.v1.Policies", "List"),
        (Access.Scoped, "quorate.v1.History", "Changes RangeAt Diff Revert Copy"),
        (Access.Admin, "quorate.v1.History", "Purge"),
        (Access.User, Transactions, "Begin Confirm Pin Release Describe"),
        (Access.Scoped, Transactions, "Read Commit Check Reserve"),
        (Access.Root, Transactions, "Conflicts"),
        (Access.Anyone, "grpc.health.v1.Health", "Check Watch"),
    ];

    /// <summary>The declared access of each RPC, by its full name.</summary>
    public static FrozenDictionary<string, Access> Declared { get; } = Rows
        .SelectMany(static row => row.Methods.Split(' ').Select(name => ($"/{row.Service}/{name}", row.Access)))
        .ToFrozenDictionary(static row => row.Item1, static row => row.Access, StringComparer.Ordinal);

    /// <summary>The access that an RPC requires. An RPC that is not listed requires the root role.</summary>
    public static Access Of(IMethod method) => Declared.GetValueOrDefault(method.FullName, Access.Admin);

    /// <summary>
    /// The access that a specific request requires. Listing alarms requires less access than changing them.
    /// </summary>
    public static Access Of(object? request, Access declared) =>
        request is AlarmRequest { Action: AlarmRequest.Types.AlarmAction.Get } ? Access.User : declared;
}
