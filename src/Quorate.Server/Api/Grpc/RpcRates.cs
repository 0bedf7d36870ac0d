using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using V1 = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>Decides whether an RPC that exceeds its user's rate limit is rejected, delayed or exempt.</summary>
internal static class RpcRates
{
    public static OverRate Of(in GrpcEdge.Call call) => ((call.Request as RequestBytes)?.Message ?? call.Request) switch
    {
        null when call.Stats.Name == nameof(Lease.LeaseBase.LeaseKeepAlive) => OverRate.Ignore,
        DeleteRangeRequest or LeaseRevokeRequest or UnlockRequest or ResignRequest or V1.ReleaseRequest
            or V1.CommitRequest { Removes.Count: > 0, Puts.Count: 0, Adjusts.Count: 0 } => OverRate.Delay,
        TxnRequest txn when CountDeletes(txn) > 0 => OverRate.Delay,

        // Clients use these calls as health probes, and would mistake a rejection for an outage.
        MemberListRequest or V1.DescribeRequest => OverRate.Delay,
        _ => UserLimits.DefaultFor(call.Access),
    };

    // Counts a transaction's deletes, or returns null if it has other operations. Single-key reads are allowed, because
    // a conditional delete reads the key when its compare fails.
    private static int? CountDeletes(TxnRequest txn) => CountDeletes(txn.Success) + CountDeletes(txn.Failure);

    private static int? CountDeletes(Google.Protobuf.Collections.RepeatedField<RequestOp> operations)
    {
        int? count = 0;
        for (var at = 0; at < operations.Count && count is not null; at++)
        {
            count += operations[at] switch
            {
                { RequestDeleteRange: not null } => 1,
                { RequestRange.RangeEnd.IsEmpty: true } => 0,
                { RequestTxn: { } nested } => CountDeletes(nested),
                _ => null,
            };
        }

        return count;
    }
}
