using System.Collections.Concurrent;
using System.Diagnostics;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>
/// One keep-alive stream. It has at most one pending renewal for each lease, so a response extends the lease from the
/// time of its own request, however late it arrives.
/// </summary>
internal sealed class RenewalStream : IDisposable
{
    private readonly AsyncDuplexStreamingCall<LeaseKeepAliveRequest, LeaseKeepAliveResponse> _call;
    private readonly ConcurrentDictionary<long, (KeptLease Lease, long SentAt)> _pending = new();
    private readonly StallDetector? _detector;
    private readonly int? _failoversAtStart;

    public RenewalStream(Endpoint endpoint, CancellationToken closed)
    {
        _detector = endpoint.RenewalDetector;
        _failoversAtStart = _detector?.Failovers;
        _call = endpoint.Renewals.LeaseKeepAlive(Caller.LeaderNeeded, cancellationToken: closed);
        Reading = ReadAsync(closed);
        _ = Outage.IgnoreErrorsAsync(Reading);
    }

    /// <summary>Completes when the stream ends, with its error if it has one.</summary>
    public Task Reading { get; }

    /// <summary>The leases whose renewals have no response yet.</summary>
    public IEnumerable<KeptLease> Pending => _pending.Select(static entry => entry.Value.Lease);

    /// <summary>Whether the stall detector has left this stream's connection for one that works.</summary>
    public bool HasStalled => _detector?.Failovers != _failoversAtStart;

    /// <summary>Whether a renewal has had no response for a whole renewal interval.</summary>
    public bool IsOverdue =>
        _pending.Any(static entry => Stopwatch.GetElapsedTime(entry.Value.SentAt) > entry.Value.Lease.Interval);

    /// <summary>How long the oldest pending renewal has waited.</summary>
    public TimeSpan LongestWait =>
        _pending.Select(static entry => Stopwatch.GetElapsedTime(entry.Value.SentAt)).DefaultIfEmpty().Max();

    /// <summary>Sends a renewal, unless one is pending for this lease.</summary>
    public Task RenewAsync(KeptLease lease) => _pending.TryAdd(lease.Id.Value, (lease, Stopwatch.GetTimestamp()))
        ? _call.RequestStream.WriteAsync(new LeaseKeepAliveRequest { ID = lease.Id.Value })
        : Task.CompletedTask;

    public void Dispose() => _call.Dispose();

    private async Task ReadAsync(CancellationToken closed)
    {
        while (await _call.ResponseStream.MoveNext(closed).ConfigureAwait(false))
        {
            var response = _call.ResponseStream.Current;
            if (_pending.TryRemove(response.ID, out var renewal))
            {
                renewal.Lease.Extend(renewal.SentAt, TimeSpan.FromSeconds(response.TTL));
            }
        }
    }
}
