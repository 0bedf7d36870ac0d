using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Lock service.</summary>
internal sealed class LockService(ServiceLayer services, GrpcCalls calls) : Protocol.Lock.LockBase
{
    /// <inheritdoc/>
    public override async Task<LockResponse> Lock(LockRequest request, ServerCallContext context)
    {
        var held = await calls.WaitAsync(context, newCall =>
            services.Holders.EnterAsync(request.Name.Memory, request.Lease, value: null, newCall));
        return new LockResponse
        {
            Header = calls.HeaderAt(held.At),
            Key = UnsafeByteOperations.UnsafeWrap(held.Key),
        };
    }

    /// <inheritdoc/>
    public override async Task<UnlockResponse> Unlock(UnlockRequest request, ServerCallContext context)
    {
        var revision = calls.Settle(await services.Holders.UnlockAsync(request.Key.Memory, calls.OptionsOf(context)));
        return new UnlockResponse { Header = calls.HeaderAt(revision) };
    }
}
