using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol.V1;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>The service <c>quorate.v1.Policies</c>.</summary>
internal sealed class PolicyService(PolicyCalls policies, GrpcCalls calls) : Policies.PoliciesBase
{
    /// <summary>
    /// Converts a request to the command that changes the policy of a key prefix or a user. Returns null if the request
    /// names neither.
    /// </summary>
    public static PolicyCommand? CommandOf(object request) => request switch
    {
        SetPolicyRequest { Prefix: { } rule } => PolicyCommand.ForPrefix(
            rule.Prefix.Memory,
            rule.HasKeepHistorySeconds ? rule.KeepHistorySeconds : null,
            rule.HasMaxBytes ? rule.MaxBytes : null,
            rule.HasMaxKeys ? rule.MaxKeys : null),
        SetPolicyRequest { User: { } rule } => PolicyCommand.ForUser(
            rule.User,
            rule.HasMaxRequestsPerSecond ? rule.MaxRequestsPerSecond : null,
            rule.HasMaxWatchers ? rule.MaxWatchers : null,
            rule.HasMaxLeases ? rule.MaxLeases : null),
        DeletePolicyRequest { HasPrefix: true } delete => PolicyCommand.ForPrefix(delete.Prefix.Memory),
        DeletePolicyRequest { HasUser: true } delete => PolicyCommand.ForUser(delete.User),
        _ => null,
    };

    /// <inheritdoc/>
    public override async Task<SetPolicyResponse> Set(SetPolicyRequest request, ServerCallContext context)
    {
        var result = calls.Settle(await policies.SetAsync(CommandOf(request), calls.OptionsOf(context)));
        return new SetPolicyResponse { Header = calls.HeaderAt(result.Revision) };
    }

    /// <inheritdoc/>
    public override async Task<DeletePolicyResponse> Delete(DeletePolicyRequest request, ServerCallContext context)
    {
        var result = calls.Settle(await policies.DeleteAsync(CommandOf(request), calls.OptionsOf(context)));
        return new DeletePolicyResponse { Header = calls.HeaderAt(result.Revision), Existed = result.Deleted > 0 };
    }

    /// <inheritdoc/>
    public override async Task<ListPoliciesResponse> List(ListPoliciesRequest request, ServerCallContext context)
    {
        var list = calls.Settle(await policies.ListAsync(calls.OptionsOf(context)));
        return new ListPoliciesResponse
        {
            Header = calls.HeaderAt(list.Revision),
            Prefixes = { list.Prefixes.Select(RuleOf) },
            Users = { list.Users.Select(RuleOf) },
        };
    }

    private static PrefixRule RuleOf(PrefixReport prefix) => new()
    {
        Prefix = ByteString.CopyFrom(prefix.Policy.Prefix),
        KeepHistorySeconds = prefix.Policy.KeepHistorySeconds,
        MaxBytes = prefix.Policy.MaxBytes,
        MaxKeys = prefix.Policy.MaxKeys,
        UsedBytes = prefix.Used.Bytes,
        UsedKeys = prefix.Used.Keys,
        StoredBytes = prefix.Space.Stored,
        MaxStoredBytes = prefix.MaxStoredBytes,
    };

    private static UserRule RuleOf(UserPolicyUsage user) => new()
    {
        User = user.Policy.User,
        MaxRequestsPerSecond = user.Policy.MaxRequestsPerSecond,
        MaxWatchers = user.Policy.MaxWatchers,
        MaxLeases = user.Policy.MaxLeases,
        UsedWatchers = user.Used.Watchers,
        UsedLeases = user.Used.Leases,
    };
}
