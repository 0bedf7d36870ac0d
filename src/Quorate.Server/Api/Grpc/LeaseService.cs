using Google.Protobuf;
using Grpc.Core;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Services;

namespace Quorate.Server.Api.Grpc;

/// <summary>etcd's Lease service.</summary>
internal sealed class LeaseService(ServiceLayer services, GrpcCalls calls, LeaderRelay relay) : Lease.LeaseBase
{
    // The limit on concurrent renewals per stream. Clients renew all their leases on one stream, so serial renewals on
    // a slow disk would let leases expire.
    private const int RenewalsMax = 1024;

    // The bytes charged to the memory budget for each renewal in progress.
    private const int RenewalBytes = MemoryReservation.FreeBytes;

    // A keep-alive stream stays open only while this node is a member. If the client sent the hasleader header, the
    // node must also have a leader, so that the client learns early that it must renew at another member.
    private const StreamNeeds KeepAliveNeeds = StreamNeeds.Membership | StreamNeeds.SteadyLeader;

    /// <inheritdoc/>
    public override async Task<LeaseGrantResponse> LeaseGrant(LeaseGrantRequest request, ServerCallContext context)
    {
        var granted = calls.Settle(
            await services.Leases.GrantAsync(request.ID, request.TTL, calls.OptionsOf(context)));
        return new LeaseGrantResponse
        {
            Header = calls.HeaderAt(granted.At),
            ID = granted.Lease.Id,
            TTL = granted.Lease.TimeToLive,
        };
    }

    /// <inheritdoc/>
    public override async Task<LeaseRevokeResponse> LeaseRevoke(LeaseRevokeRequest request, ServerCallContext context)
    {
        var done = calls.Settle(await services.Leases.RevokeAsync(request.ID, calls.OptionsOf(context)));
        return new LeaseRevokeResponse { Header = calls.HeaderAt(done.Revision) };
    }

    /// <inheritdoc/>
    public override Task LeaseKeepAlive(
        IAsyncStreamReader<LeaseKeepAliveRequest> requestStream,
        IServerStreamWriter<LeaseKeepAliveResponse> responseStream,
        ServerCallContext context) => calls.StreamAsync(context, KeepAliveNeeds, async ends =>
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ends);
        using var memory = GrpcCalls.MemoryOf(context) is { } call ? new MemoryReservation(call.Account) : null;

        // One loop both reads requests and writes responses, so that no renewal waits for the thread pool. Responses
        // keep the order of the requests.
        var inProgress = new Queue<Task<LeaseKeepAliveResponse>>();
        var next = requestStream.MoveNext(over.Token);
        try
        {
            while (next is not null || inProgress.Count > 0)
            {
                if (inProgress.TryPeek(out var oldest)
                    && (oldest.IsCompleted || next is null || !HasCapacity(inProgress.Count + 1, memory)))
                {
                    await responseStream.WriteAsync(await inProgress.Dequeue().WaitAsync(ends), ends);
                    memory?.Resize(inProgress.Count * RenewalBytes);
                }
                else if (oldest is not null && !next!.IsCompleted)
                {
                    await Task.WhenAny(oldest, next);
                }
                else if (await next!)
                {
                    ends.ThrowIfCancellationRequested();
                    inProgress.Enqueue(RenewAsync(requestStream.Current.ID, context));
                    next = requestStream.MoveNext(over.Token);
                }
                else
                {
                    next = null;
                }
            }
        }
        finally
        {
            if (next is not null)
            {
                await over.CancelAsync();
                await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
    });

    /// <inheritdoc/>
    public override async Task<LeaseTimeToLiveResponse> LeaseTimeToLive(
        LeaseTimeToLiveRequest request, ServerCallContext context)
    {
        var look = calls.Settle(
            await services.Leases.ReadAsync(request.ID, request.Keys, calls.OptionsOf(context)));
        var response = new LeaseTimeToLiveResponse
        {
            Header = calls.HeaderAt(look.At),
            ID = request.ID,
            TTL = look.Found?.SecondsLeft ?? -1,
            GrantedTTL = look.Found?.Lease.TimeToLive ?? 0,
            Keys = { Capacity = look.Keys.Length },
        };

        // Only an in-process caller could reach the store's arrays through the response, so it gets copies.
        foreach (var (_, key) in look.Keys)
        {
            response.Keys.Add(context is OwnContext ? ByteString.CopyFrom(key) : UnsafeByteOperations.UnsafeWrap(key));
        }

        return response;
    }

    /// <inheritdoc/>
    public override async Task<LeaseLeasesResponse> LeaseLeases(LeaseLeasesRequest request, ServerCallContext context)
    {
        var (leases, at) = calls.Settle(await services.Leases.ListAsync(calls.OptionsOf(context)));
        return new LeaseLeasesResponse
        {
            Header = calls.HeaderAt(at),
            Leases = { leases.Select(static found => new LeaseStatus { ID = found.Lease.Id }) },
        };
    }

    private static bool HasCapacity(int renewals, MemoryReservation? memory) =>
        renewals <= RenewalsMax && memory?.TryReserve(renewals * RenewalBytes) != false;

    // A lease that does not exist gets a response with a TTL of 0, not an error.
    private async Task<LeaseKeepAliveResponse> RenewAsync(long id, ServerCallContext context)
    {
        var local = services.Leases.RenewAsync(id, calls.OptionsOf(context)).AsTask();
        await ((Task)local).WaitAsync(services.LongCalls.Monitor.DiskStalled)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!IsServed(local) && await RenewDuringStallAsync(id, local, context) is { } forwarded)
        {
            return forwarded;
        }

        var renewed = await local;
        if (renewed.Rejected is { Code: FailureCode.LeaseNotFound })
        {
            return new LeaseKeepAliveResponse { Header = calls.HeaderNow(), ID = id };
        }

        try
        {
            var found = calls.Settle(renewed);
            return new LeaseKeepAliveResponse
            {
                Header = calls.HeaderAt(found.At),
                ID = id,
                TTL = found.Lease.TimeToLive,
            };
        }
        catch (DiskFullException own)
        {
            return await RenewAtLeaderAsync(id, own, context, context.CancellationToken);
        }
        catch (RpcException failed)
        {
            RpcAudit.SetRequest(failed, new LeaseKeepAliveRequest { ID = id });
            throw;
        }
    }

    private static bool IsServed(Task<Outcome<LeaseFound>> local) =>
        local.IsCompleted && !(local.IsCompletedSuccessfully && local.Result.Rejected is { } failure
            && (failure == ServingGate.DiskStalled || failure == ServingGate.LinkStalled));

    // Forwards the renewal to the leader, which also helps a client that knows no other member. Returns null if only
    // the local attempt completes in time. If neither does, the stream ends, and its client continues elsewhere.
    private async Task<LeaseKeepAliveResponse?> RenewDuringStallAsync(
        long id, Task<Outcome<LeaseFound>> local, ServerCallContext context)
    {
        // Not "no leader", on which etcd's Go client gives up the leases of callers that require a leader.
        var cause = (local.IsCompletedSuccessfully ? local.Result.Rejected : null) ?? ServingGate.DiskStalled;
        var stalled = GrpcErrors.Of(cause with { Code = FailureCode.ShuttingDown });
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken);
        limit.CancelAfter(services.ElectionTimeout / 2);
        try
        {
            return await RenewAtLeaderAsync(id, stalled, context, limit.Token);
        }
        catch (RpcException)
        {
            await ((Task)local).WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return IsServed(local) ? null : throw stalled;
        }
    }

    private Task<LeaseKeepAliveResponse> RenewAtLeaderAsync(
        long id, RpcException own, ServerCallContext context, CancellationToken cancellationToken) =>
        relay.AskAsync(own, context, async (leader, options) =>
        {
            using var call = new Lease.LeaseClient(leader).LeaseKeepAlive(options);
            await call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = id });
            await call.RequestStream.CompleteAsync();
            return await call.ResponseStream.ReadAllAsync().SingleAsync();
        }, cancellationToken);
}
