using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Election service.</summary>
internal sealed class ElectionService(ServiceLayer services, GrpcCalls calls) : Election.ElectionBase
{
    /// <inheritdoc/>
    public override async Task<CampaignResponse> Campaign(CampaignRequest request, ServerCallContext context)
    {
        var held = await calls.WaitAsync(context, newCall =>
            services.Holders.EnterAsync(request.Name.Memory, request.Lease, request.Value.Memory, newCall));
        return new CampaignResponse
        {
            Header = calls.HeaderAt(held.At),
            Leader = new LeaderKey
            {
                Name = request.Name,
                Key = UnsafeByteOperations.UnsafeWrap(held.Key),
                Rev = held.Created,
                Lease = held.Lease,
            },
        };
    }

    /// <inheritdoc/>
    public override async Task<ProclaimResponse> Proclaim(ProclaimRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await services.Holders.ProclaimAsync(
            HoldingOf(request.Leader), request.Value.Memory, calls.OptionsOf(context)));
        return new ProclaimResponse { Header = calls.HeaderAt(done.Revision) };
    }

    /// <inheritdoc/>
    public override async Task<ResignResponse> Resign(ResignRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await services.Holders.LeaveAsync(HoldingOf(request.Leader), calls.OptionsOf(context)));
        return new ResignResponse { Header = calls.HeaderAt(done.Revision) };
    }

    /// <inheritdoc/>
    public override async Task<LeaderResponse> Leader(LeaderRequest request, ServerCallContext context) =>
        ToResponse(calls.Settle(await services.Holders.FindHolderAsync(request.Name.Memory, calls.OptionsOf(context))));

    /// <inheritdoc/>
    public override Task Observe(
        LeaderRequest request, IServerStreamWriter<LeaderResponse> responseStream, ServerCallContext context) =>
        calls.StreamAsync(context, StreamNeeds.Changes | StreamNeeds.Leader, async ends =>
        {
            using var slot = calls.Settle(services.Limits.AddWatcher(GrpcCallers.CallerOf(context)));
            var holders = services.Holders.ObserveAsync(
                request.Name.Memory, () => calls.OptionsOf(context) with { CallerGone = ends });
            await foreach (var holder in holders)
            {
                await responseStream.WriteAsync(ToResponse(calls.Settle(holder)), ends);
            }

            // The member cannot serve the stream any more; StreamAsync reports why.
            throw new OperationCanceledException();
        });

    private LeaderResponse ToResponse((Mvcc.KeyValue Kv, Revision At) holder) =>
        new() { Header = calls.HeaderAt(holder.At), Kv = KvResponses.Of(holder.Kv) };

    private static Holding HoldingOf(LeaderKey? leader) => leader is null
        ? throw new RpcException(new Status(StatusCode.Unknown, "\"leader\" field must be provided"))
        : new Holding(leader.Key.Memory, leader.Rev, leader.Lease, Revision.None);
}
