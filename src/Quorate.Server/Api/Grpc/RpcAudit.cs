using Google.Protobuf;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Services;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>Describes gRPC calls for the audit log. <see cref="CallScope"/> decides which are recorded.</summary>
internal static class RpcAudit
{
    public static AuditEvent Describe(Credentials credentials, string method, object? request, Status status) =>
        new(credentials, User: null, method, IsDenied: false)
        {
            Target = TargetOf(request),
            Error = status.Detail.Length > 0 ? status.Detail : $"{status.StatusCode}",
        };

    /// <summary>Returns a callback that audits a rejected watcher of a stream. Any thread may call it.</summary>
    public static Action<object, Status> ForWatchers(ServiceLayer services, ServerCallContext context)
    {
        var (caller, method) = (GrpcCallers.CallerOf(context), context.Method);
        return (watch, status) => CallScope.Begin(services, OperationTable.Watch).Audit(
            services.Audit, caller, GrpcErrors.ResultOf(status), watch,
            request => Describe(caller.Credentials, method, request, status));
    }

    /// <summary>Stores in a stream's error the request that caused it, for the audit log.</summary>
    public static void SetRequest(RpcException error, object request) => error.Data[nameof(RpcAudit)] = request;

    /// <summary>The request from <see cref="SetRequest"/>, if any.</summary>
    public static object? RequestOf(RpcException? error) => error?.Data[nameof(RpcAudit)];

    // Only the fields listed here are recorded, so that no password or value can reach the audit log.
    private static string? TargetOf(object? request) => request switch
    {
        AuthenticateRequest login => $"user {login.Name}",
        AuthUserAddRequest add => $"user {add.Name}",
        AuthUserChangePasswordRequest change => $"user {change.Name}",
        AuthUserDeleteRequest delete => $"user {delete.Name}",
        AuthUserGrantRoleRequest grant => $"user {grant.User}, role {grant.Role}",
        AuthUserRevokeRoleRequest revoke => $"user {revoke.Name}, role {revoke.Role}",
        AuthUserGetRequest get => $"user {get.Name}",
        AuthRoleGetRequest get => $"role {get.Role}",
        AuthRoleAddRequest add => $"role {add.Name}",
        AuthRoleDeleteRequest delete => $"role {delete.Role}",
        AuthRoleGrantPermissionRequest { Perm: { } granted } grant =>
            $"role {grant.Name}, {granted.PermType} {Keys(granted.Key, granted.RangeEnd)}",
        AuthRoleRevokePermissionRequest revoke => $"role {revoke.Role}, {Keys(revoke.Key, revoke.RangeEnd)}",
        MemberAddRequest add => AuditTargets.OfMember("", add.PeerURLs),
        MemberUpdateRequest update => AuditTargets.OfMember($"{update.ID:x}", update.PeerURLs),
        MemberRemoveRequest remove => AuditTargets.OfMember($"{remove.ID:x}"),
        MemberPromoteRequest promote => AuditTargets.OfMember($"{promote.ID:x}"),
        MoveLeaderRequest move => AuditTargets.OfMember($"{move.TargetID:x}"),
        AlarmRequest { Alarm: AlarmType.None } => null,
        AlarmRequest alarm => $"{alarm.Action} {alarm.Alarm}, member {alarm.MemberID:x}",
        DowngradeRequest downgrade => $"{downgrade.Action} {downgrade.Version}",
        LeaseGrantRequest grant => $"lease {grant.ID:x}",
        LeaseRevokeRequest revoke => $"lease {revoke.ID:x}",
        LeaseKeepAliveRequest renew => $"lease {renew.ID:x}",
        LeaseTimeToLiveRequest look => $"lease {look.ID:x}",
        LockRequest take => $"lock {take.Name.ToStringUtf8()}",
        CampaignRequest campaign => $"election {campaign.Name.ToStringUtf8()}",
        LeaderRequest leader => $"election {leader.Name.ToStringUtf8()}",
        V1.SetPolicyRequest or V1.DeletePolicyRequest => PolicyText.TargetOf(PolicyService.CommandOf(request)),
        V1.PinRequest pin => $"transaction {pin.TransactionId:x}",
        V1.ReleaseRequest release => $"transaction {release.TransactionId:x}",
        RangeRequest range => Keys(range.Key, range.RangeEnd),
        WatchRequest { CreateRequest: { } watch } => Keys(watch.Key, watch.RangeEnd),
        WatchQuery watch => AuditKeys.Of(watch.Key, watch.RangeEnd),
        UnlockRequest unlock => Keys(unlock.Key),
        ProclaimRequest { Leader: { } leader } => Keys(leader.Key),
        ResignRequest { Leader: { } leader } => Keys(leader.Key),
        V1.ReadRequest read => TargetOf(read.Span),
        V1.CheckRequest check => AuditKeys.Join(check.Reads.Select(TargetOf)),
        V1.ReserveRequest reserve => AuditKeys.Join(reserve.Spans.Select(TargetOf)),
        V1.ChangesRequest changes => Keys(changes.Key, changes.RangeEnd),
        V1.RangeAtRequest range => Keys(range.Key, range.RangeEnd),
        V1.DiffRequest diff => Keys(diff.Key, diff.RangeEnd),
        V1.PurgeRequest purge => Keys(purge.Key, purge.RangeEnd),
        V1.RevertRequest revert when HistoryService.ToEdit(revert) is { } edit => AuditTargets.Of(edit),
        V1.CopyRequest copy => AuditTargets.Of(HistoryService.ToEdit(copy)),
        V1.KeySpan span => Keys(span.Key, span.RangeEnd),
        _ => KvRequests.CommandOf(request) is { } command ? AuditTargets.Of(command) : null,
    };

    private static string Keys(ByteString key, ByteString? rangeEnd = null) =>
        AuditKeys.Of(key.Memory, rangeEnd?.Memory ?? default);
}
