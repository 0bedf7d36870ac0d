using Google.Protobuf;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>Records admin calls, edits and denied calls of the gRPC API in the audit log.</summary>
internal static class RpcAudit
{
    /// <summary>Records a call that has ended, if the log is on and the call belongs in it.</summary>
    public static void Record(AuditLog? log, ServerCallContext context, Access access, object? request, Status status)
    {
        if (log is null || (status.StatusCode == StatusCode.OK && !IsAlwaysRecorded(access, request)))
        {
            return;
        }

        // A password check that the client abandoned, or that was dropped from the queue, counts as a failed login.
        var (caller, credentials) = (GrpcCallers.FindCaller(context), GrpcCallers.CredentialsOf(context));
        var isUnchecked = status.StatusCode is StatusCode.Cancelled or StatusCode.ResourceExhausted
            && (request is AuthenticateRequest || (credentials.Basic is not null && caller is not { Error: null }));
        var isDenied = isUnchecked || GrpcErrors.IsDenial(status);
        if (isDenied || IsAlwaysRecorded(access, request))
        {
            log.Record(new AuditEvent(credentials, caller?.User, context.Method, isDenied)
            {
                Target = TargetOf(request),
                IsUnknown = caller is not null && GrpcErrors.IsUnknownOutcome(status),
                Error = status.StatusCode == StatusCode.OK ? null
                    : status.Detail.Length > 0 ? status.Detail
                    : status.StatusCode == StatusCode.Cancelled ? AuditEvent.Abandoned
                    : $"{status.StatusCode}",
            });
        }
    }

    /// <summary>Returns a callback that records a watcher's loss of permission. Any thread may call it.</summary>
    public static Action<WatchQuery, Status>? ForWatchers(AuditLog? log, ServerCallContext context)
    {
        if (log is null)
        {
            return null;
        }

        var caller = GrpcCallers.CallerOf(context);
        var denial = new AuditEvent(caller.Credentials, caller.User, context.Method, IsDenied: true);
        return (watch, status) =>
            log.Record(denial with { Target = AuditKeys.Of(watch.Key, watch.RangeEnd), Error = status.Detail });
    }

    /// <summary>Stores in a stream's error the request that caused it, for the audit log.</summary>
    public static void SetRequest(RpcException error, object request) => error.Data[nameof(RpcAudit)] = request;

    /// <summary>The request from <see cref="SetRequest"/>, if any.</summary>
    public static object? RequestOf(RpcException? error) => error?.Data[nameof(RpcAudit)];

    private static bool IsAlwaysRecorded(Access access, object? request) =>
        access == Access.Admin || HistoryService.IsEdit(request);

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
        MemberAddRequest add => string.Join(',', add.PeerURLs),
        MemberUpdateRequest update => $"member {update.ID:x}, {string.Join(',', update.PeerURLs)}",
        MemberRemoveRequest remove => $"member {remove.ID:x}",
        MemberPromoteRequest promote => $"member {promote.ID:x}",
        MoveLeaderRequest move => $"member {move.TargetID:x}",
        CompactionRequest compact => $"revision {compact.Revision}",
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
        _ => KeysOf(request),
    };

    private static string? KeysOf(object? message) => message switch
    {
        RequestBytes request => KeysOf(request.Message),
        RangeRequest range => Keys(range.Key, range.RangeEnd),
        PutRequest put => Keys(put.Key),
        DeleteRangeRequest delete => Keys(delete.Key, delete.RangeEnd),
        WatchRequest { CreateRequest: { } watch } => Keys(watch.Key, watch.RangeEnd),
        TxnRequest txn => All([.. txn.Compare, .. txn.Success, .. txn.Failure]),
        Compare compare => Keys(compare.Key, compare.RangeEnd),
        RequestOp op => All([op.RequestRange, op.RequestPut, op.RequestDeleteRange, op.RequestTxn]),
        UnlockRequest unlock => Keys(unlock.Key),
        ProclaimRequest { Leader: { } leader } => Keys(leader.Key),
        ResignRequest { Leader: { } leader } => Keys(leader.Key),
        V1.ReadRequest read => KeysOf(read.Span),
        V1.CheckRequest check => All(check.Reads),
        V1.ReserveRequest reserve => All(reserve.Spans),
        V1.CommitRequest commit =>
            All([.. commit.Puts, .. commit.Adjusts, .. commit.Removes, .. commit.Conditions, .. commit.Reads]),
        V1.ChangesRequest changes => Keys(changes.Key, changes.RangeEnd),
        V1.RangeAtRequest range => Keys(range.Key, range.RangeEnd),
        V1.DiffRequest diff => Keys(diff.Key, diff.RangeEnd),
        V1.PurgeRequest purge => Keys(purge.Key, purge.RangeEnd),
        V1.RevertRequest revert when HistoryService.ToEdit(revert) is { } edit => AuditKeys.Of(edit),
        V1.CopyRequest copy => AuditKeys.Of(HistoryService.ToEdit(copy)),
        V1.KeySpan span => Keys(span.Key, span.RangeEnd),
        V1.Write write => Keys(write.Key),
        V1.Adjust adjust => Keys(adjust.Key),
        _ => null,
    };

    private static string? All(IEnumerable<object?> messages) => AuditKeys.Join(messages.Select(KeysOf));

    private static string Keys(ByteString key, ByteString? rangeEnd = null) =>
        AuditKeys.Of(key.Memory, rangeEnd?.Memory ?? default);
}
