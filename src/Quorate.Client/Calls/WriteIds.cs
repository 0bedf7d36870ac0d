using System.Diagnostics;
using System.Security.Cryptography;
using Grpc.Core;
using Quorate.Protocol.V1;

namespace Quorate.Client.Calls;

/// <summary>A client's write slots, and whether its cluster supports them; see docs/format/write-ids.md.</summary>
internal sealed class WriteIds
{
    // A client uses at most an eighth of the server's slot table, so that its burst does not evict writes in progress.
    private const int SlotsMax = 4096;

    // How long a member's write id floor is reused. The older it is, the likelier the server is to have evicted slots
    // since, and to reject the id.
    private static readonly TimeSpan SupportLifetime = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _available = new(SlotsMax);
    private readonly Stack<Slot> _idle = new();
    private volatile Support? _support;

    /// <summary>The cached report of write id support; null if a member must be asked again.</summary>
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

    /// <summary>Takes the most recently used slot, so that the server has few to remember.</summary>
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

    /// <summary>A member's report at a timestamp; see <see cref="DescribeResponse.WriteIdFloor"/>.</summary>
    internal sealed record Support(ulong ClusterId, long Floor, long At);

    /// <summary>
    /// Assigns sequence numbers to consecutive writes. Its id is secret, so that other users cannot block it.
    /// </summary>
    internal sealed class Slot
    {
        public ulong Id { get; } = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong))) | 1;

        public ulong Sequence { get; set; } = 1;
    }
}
