using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Raft;
using Quorate.Server.Services;
using MemberStatus = Quorate.Node.MemberStatus;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Cluster service.</summary>
internal sealed class ClusterService(ServiceLayer services, GrpcCalls calls) : Cluster.ClusterBase
{
    // etcd's membership responses carry no revision.
    private ResponseHeader Header => calls.HeaderAt(Revision.None);

    /// <inheritdoc/>
    public override async Task<MemberListResponse> MemberList(MemberListRequest request, ServerCallContext context)
    {
        var level = request.Linearizable ? ReadLevel.Default : ReadLevel.Stale;
        var status = calls.Settle(await services.Reconfig.ListAsync(calls.OptionsOf(context, level)));
        return new MemberListResponse { Header = Header, Members = { MembersOf(status) } };
    }

    /// <inheritdoc/>
    public override async Task<MemberAddResponse> MemberAdd(MemberAddRequest request, ServerCallContext context)
    {
        var added = calls.Settle(
            await services.Reconfig.AddAsync(request.PeerURLs, request.IsLearner, calls.OptionsOf(context)));
        return new MemberAddResponse
        {
            Header = Header,
            Member = new Member { ID = added.Id.Value, PeerURLs = { added.PeerUrls }, IsLearner = request.IsLearner },
            Members = { MembersOf(services.Cluster.Status) },
        };
    }

    /// <inheritdoc/>
    public override async Task<MemberRemoveResponse> MemberRemove(
        MemberRemoveRequest request, ServerCallContext context)
    {
        var status = calls.Settle(
            await services.Reconfig.RemoveAsync(new NodeId(request.ID), calls.OptionsOf(context)));
        return new MemberRemoveResponse { Header = Header, Members = { MembersOf(status) } };
    }

    /// <inheritdoc/>
    public override async Task<MemberUpdateResponse> MemberUpdate(
        MemberUpdateRequest request, ServerCallContext context)
    {
        var status = calls.Settle(
            await services.Reconfig.UpdateAsync(
                new NodeId(request.ID), [.. request.PeerURLs], calls.OptionsOf(context)));
        return new MemberUpdateResponse { Header = Header, Members = { MembersOf(status) } };
    }

    /// <inheritdoc/>
    public override async Task<MemberPromoteResponse> MemberPromote(
        MemberPromoteRequest request, ServerCallContext context)
    {
        var status = calls.Settle(
            await services.Reconfig.PromoteAsync(new NodeId(request.ID), calls.OptionsOf(context)));
        return new MemberPromoteResponse { Header = Header, Members = { MembersOf(status) } };
    }

    private static IEnumerable<Member> MembersOf(MemberStatus status) => status.Members.Select(member => new Member
    {
        ID = member.Id.Value,
        Name = member.Name,
        PeerURLs = { member.PeerUrls },
        ClientURLs = { status.ClientUrlsOf(member.Id) },
        IsLearner = ReconfigRules.IsLearner(status, member.Id),
    });
}
