using System.Diagnostics;
using Grpc.Core;
using Quorate.Protocol.V1;

namespace Quorate.Client.Calls;

/// <summary>
/// Allocates the ids with which the server deduplicates retried writes, and tracks whether the cluster supports them.
/// An id consists of a slot and a sequence number, and a slot serves one write at a time; see docs/format/write-ids.md.
/// </summary>
internal sealed class WriteIds
{
    // The maximum number of this client's concurrent writes that carry an id. Each takes a slot in the server's
    // deduplication table. One client may use an eighth of that table, so that it does not evict the slots of writes
    // that are still in progress.
    private const int SlotsMax = 4096;

    // How long the server's Support response is cached. The response holds a log index, which the client sends with
    // each write id. The server may reject the id if it has forgotten any write after that index. The older the cached
    // index, the more likely that is.
    private static readonly TimeSpan SupportLifetime = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _available = new(SlotsMax);
    private readonly Stack<Slot> _idle = new();
    private volatile Support? _support;

    /// <summary>
    /// The cached response on whether the server accepts write ids. Null if there is no recent one, in which case the
    /// client must ask a member again.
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
    /// A member's response on whether the cluster supports write ids, received at the <c>Stopwatch</c> timestamp
    /// <c>At</c>. <c>Floor</c> is the log index to send with each id; see <see cref="DescribeResponse.WriteIdFloor"/>.
    /// </summary>
    internal sealed record Support(ulong ClusterId, long Floor, long At);

    /// <summary>
    /// Assigns sequence numbers to consecutive writes. The slot id is random and secret, because another user could
    /// otherwise block the slot by sending a higher sequence number for it.
    /// </summary>
    internal sealed class Slot
    {
        public ulong Id { get; } = NextRandom() | 1;

        public ulong Sequence { get; set; } = 1;

        // A GUID has 122 bits from the system's secure generator, and its fixed bits do not overlap in its halves.
        // RandomNumberGenerator would load OpenSSL, which takes a sixth of a command's time.
        private static ulong NextRandom()
        {
            var bytes = Guid.NewGuid().ToByteArray();
            return BitConverter.ToUInt64(bytes) ^ BitConverter.ToUInt64(bytes, sizeof(ulong));
        }
    }
}
