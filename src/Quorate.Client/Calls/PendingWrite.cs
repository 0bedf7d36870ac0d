using Grpc.Core;

namespace Quorate.Client.Calls;

/// <summary>
/// A put, delete or transaction in progress. Once an attempt may have been applied, all retries use the same write id.
/// </summary>
/// <param name="ids">Allocates the client's write ids.</param>
/// <param name="startedAt">The timestamp from which the call timeout counts.</param>
internal abstract class PendingWrite(WriteIds ids, long startedAt) : IDisposable
{
    private const string Header = "quorate-write-id";

    private WriteIds.Slot? _slot;
    private WriteIds.Support? _support;

    public long StartedAt => startedAt;

    /// <summary>Whether the last attempt carried an id, which makes it safe to resend.</summary>
    public bool HasId => _support is { Floor: > 0 };

    /// <summary>
    /// Adds the write id to an attempt's headers, if the cluster supports write ids for detecting retries.
    /// </summary>
    /// <exception cref="RpcException">The attempt must not be sent.</exception>
    public async ValueTask<CallOptions> PrepareAsync(Endpoint endpoint, CallOptions limits, bool isInDoubt)
    {
        // "In doubt" means that an earlier attempt may have been applied, so this one must carry the same id.
        if (isInDoubt)
        {
            // Check before resending: another cluster, or a server that ignores write ids, would apply the write again.
            var current = await ids.DiscoverAsync(endpoint, limits).ConfigureAwait(false);
            var ignoresWriteIds = current.Floor == 0;
            if (ignoresWriteIds || current.ClusterId != _support!.ClusterId)
            {
                throw new RpcException(new Status(StatusCode.Unavailable, "the endpoint belongs to another cluster"));
            }
        }
        else
        {
            _support = ids.Recent ?? await TryDiscoverAsync(endpoint, limits).ConfigureAwait(false);
        }

        if (!HasId)
        {
            return limits;
        }

        // A slot is an entry in the server's deduplication table, and serves one write at a time. The floor is a log
        // index from before the first attempt, by which the server detects that it may have forgotten the write.
        _slot ??= await ids.TakeAsync(limits).ConfigureAwait(false);
        return limits.WithHeaders(
            [.. limits.Headers!, new(Header, $"{_slot.Id:x16}{_slot.Sequence:x16}{_support!.Floor:x16}")]);
    }

    /// <summary>Discards an id that the server has rejected as too old. The next attempt gets a new one.</summary>
    public void DiscardId()
    {
        ids.Invalidate();
        Dispose();
    }

    public void Dispose()
    {
        if (_slot is not null)
        {
            ids.Return(_slot);
            _slot = null;
        }
    }

    private static bool IsFinalRejection(CallFault fault, Endpoint endpoint) => fault switch
    {
        // A retry of the request for write id support may succeed, so do not fall back to a write without an id.
        { IsTransient: true } or { Reason: QuorateErrorReason.Timeout } => false,

        // A client that has credentials may succeed after it logs in again.
        { Reason: QuorateErrorReason.Unauthenticated } => endpoint.Session is null,
        _ => true,
    };

    private async Task<WriteIds.Support?> TryDiscoverAsync(Endpoint endpoint, CallOptions limits)
    {
        try
        {
            return await ids.DiscoverAsync(endpoint, limits).ConfigureAwait(false);
        }
        catch (RpcException cause) when (IsFinalRejection(CallFault.Of(cause), endpoint))
        {
            // The request that asks whether the server supports write ids was rejected, perhaps by a proxy that allows
            // only etcd's methods. Send the write without an id. This hides no client-side error, because such an error
            // makes the write fail too.
            return null;
        }
    }
}

/// <summary>A write with its request message.</summary>
internal sealed class PendingWrite<TRequest>(TRequest request, WriteIds ids, long startedAt)
    : PendingWrite(ids, startedAt)
{
    public TRequest Request => request;
}
