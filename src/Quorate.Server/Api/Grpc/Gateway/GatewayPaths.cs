namespace Quorate.Server.Api.Grpc.Gateway;

/// <summary>Maps the gateway's URL paths to gRPC methods.</summary>
internal static class GatewayPaths
{
    private static readonly Dictionary<string, string> Methods = new(
    [
        .. Of(
            "etcdserverpb.KV", "kv/", ("range", "Range"), ("put", "Put"), ("deleterange", "DeleteRange"),
            ("txn", "Txn"), ("compaction", "Compact")),
        .. Of("etcdserverpb.Watch", "", ("watch", "Watch")),
        .. Of("etcdserverpb.Lease", "lease/", ("grant", "LeaseGrant"), ("keepalive", "LeaseKeepAlive")),
        .. new[] { "lease/", "kv/lease/" }.SelectMany(static folder => Of(
            "etcdserverpb.Lease", folder, ("revoke", "LeaseRevoke"), ("timetolive", "LeaseTimeToLive"),
            ("leases", "LeaseLeases"))),
        .. Of(
            "etcdserverpb.Cluster", "cluster/member/", ("add", "MemberAdd"), ("remove", "MemberRemove"),
            ("update", "MemberUpdate"), ("list", "MemberList"), ("promote", "MemberPromote")),
        .. Of(
            "etcdserverpb.Maintenance", "maintenance/", ("alarm", "Alarm"), ("status", "Status"),
            ("defragment", "Defragment"), ("hash", "Hash"), ("hashkv", "HashKV"), ("snapshot", "Snapshot"),
            ("transfer-leadership", "MoveLeader"), ("downgrade", "Downgrade")),
        .. Of(
            "etcdserverpb.Auth", "auth/", ("enable", "AuthEnable"), ("disable", "AuthDisable"),
            ("status", "AuthStatus"), ("authenticate", "Authenticate")),
        .. Of(
            "etcdserverpb.Auth", "auth/user/", ("add", "UserAdd"), ("get", "UserGet"), ("list", "UserList"),
            ("delete", "UserDelete"), ("changepw", "UserChangePassword"), ("grant", "UserGrantRole"),
            ("revoke", "UserRevokeRole")),
        .. Of(
            "etcdserverpb.Auth", "auth/role/", ("add", "RoleAdd"), ("get", "RoleGet"), ("list", "RoleList"),
            ("delete", "RoleDelete"), ("grant", "RoleGrantPermission"), ("revoke", "RoleRevokePermission")),
        .. Of("v3lockpb.Lock", "lock/", ("lock", "Lock"), ("unlock", "Unlock")),
        .. Of(
            "v3electionpb.Election", "election/", ("campaign", "Campaign"), ("proclaim", "Proclaim"),
            ("leader", "Leader"), ("observe", "Observe"), ("resign", "Resign")),
    ]);

    /// <summary>All paths, without the version prefix.</summary>
    public static IEnumerable<string> All => Methods.Keys;

    /// <summary>The full names of all methods that have a path.</summary>
    public static IEnumerable<string> AllMethods => Methods.Values;

    /// <summary>The full name of the method for a path such as <c>/v3/kv/put</c>, or null.</summary>
    public static string? Find(string path) => Methods.GetValueOrDefault(path[(path.IndexOf('/', 1) + 1)..]);

    private static IEnumerable<KeyValuePair<string, string>> Of(
        string service, string folder, params (string Path, string Method)[] rows) =>
        rows.Select(row => KeyValuePair.Create(folder + row.Path, $"/{service}/{row.Method}"));
}
