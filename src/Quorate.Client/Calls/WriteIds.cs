using System.Diagnostics;
using System.Security.Cryptography;
using Grpc.Core;
using Quorate.Protocol.V1;

namespace Quorate.Client.Calls;

/// <summary>
/// Allocates the ids with which the server deduplicates retried writes, and tracks whether the cluster supports them.
/// Each concurrent write uses one slot; see docs/format/write-ids.md.
/// </summary>
internal sealed class WriteIds
{
    // A client uses at most an eighth of the server's slot table, so that a burst from one client does not evict the
    // slots of writes that are still in progress.
    private const int SlotsMax = 4096;

    // How long the client caches the write id floor: a log index that the server reports and that is sent with each
    // write id. The server may reject an id once it has evicted the record of any write after that index, so an old
    // floor makes a rejection more likely.
    private static readonly TimeSpan SupportLifetime = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _available = new(SlotsMax);
    private readonly Stack<Slot> _idle = new();
    private volatile Support? _support;

    /// <summary>
    /// A member's cached response on whether the cluster supports write ids; null if a member must be asked again.
    /// </summary>
    public Support? Recent =>
        _support is { Floor: >= 0 } known && Stopwatch.GetElapsedTime(known.At) < SupportLifetime ? known : null;

    public void Invalidate() => _support = null;

    public async Task<Support> DiscoverAsync(Endpoint endpoint, CallOptions limits)
    {
        try
        {
            var response = await endpoint.Transactions.DescribeAsync(new DescribeRequest(), limits)
                .ResponseAsync.ConfigureAwait(false);
            return _support = new(response.Header.ClusterId, response.WriteIdFloor, Stopwatch.GetTimestamp());
        }
        catch (RpcException cause) when (cause.StatusCode == StatusCode.Unimplemented)
        {
            return _support = new(ClusterId: 0, Floor: 0, Stopwatch.GetTimestamp());
        }
    }

    /// <summary>
    /// Takes the most recently used free slot, which keeps the number of slots that the server must track small.
    /// </summary>
    public async ValueTask<Slot> TakeAsync(CallOptions limits)
    {
        if (!await _available.WaitAsync(Caller.TimeLeft(limits), limits.CancellationToken).ConfigureAwait(false))
        {
            throw CallFault.DeadlineExceeded();
        }

        lock (_idle)
        {
            return _idle.TryPop(out var slot) ? slot : new Slot();
        }
    }

    public void Return(Slot slot)
    {
        lock (_idle)
        {
            slot.Sequence++;
            _idle.Push(slot);
        }

        _available.Release();
    }

    /// <summary>
    /// The write id support that a member reported, and when it did; see <see cref="DescribeResponse.WriteIdFloor"/>.
    /// </summary>
    internal sealed record Support(ulong ClusterId, long Floor, long At);

    /// <summary>
    /// Assigns sequence numbers to consecutive writes. The slot id is random and secret, because another user could
    /// otherwise block the slot by sending a higher sequence number for it.
    /// </summary>
    internal sealed class Slot
    {
        public ulong Id { get; } = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

        public ulong Sequence { get; set; } = 1;
    }
}
