using System.Text;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>One version of a registration, and whether this process has recently failed to reach it.</summary>
/// <param name="service">The host name that callers use, in lowercase.</param>
/// <param name="stored">The registration.</param>
/// <param name="address">The registered address.</param>
/// <param name="owner">The ID of the application that registered, or null if it stored none.</param>
internal sealed class ServiceInstance(string service, KeyValue stored, ServiceAddress address, string? owner)
{
    /// <summary>How long other instances are preferred after a failure.</summary>
    public static readonly TimeSpan AvoidanceTime = TimeSpan.FromSeconds(5);

    /// <summary>How long a request must go without any response from the instance to suggest a fault.</summary>
    public static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private long? _avoidedSince;
    private long _responses;

    // Counts only the requests that were sent after the last response, so that an older long poll has no effect.
    private int _pending;
    private long _pendingSince;
    private long _lastUsedAt;
    private bool _isFallback;
    private volatile bool _isOffered;
    private volatile bool _isUnreachable;

    public string Service => service;

    public KeyValue Stored => stored;

    public ServiceAddress Address => address;

    public string? Owner => owner;

    /// <summary>Whether service discovery has asked the catalog for it, and no other provider overrode that.</summary>
    public bool IsOffered { get => _isOffered; set => _isOffered = value; }

    /// <summary>Whether another application has registered the address since. This is never reset.</summary>
    public bool IsSuperseded { get; set; }

    /// <summary>Whether the last request failed to connect.</summary>
    public bool IsUnreachable => _isUnreachable;

    public long Responses => Volatile.Read(ref _responses);

    // Replicas that have one address append their owner to the same key.
    private string KeyWithoutSuffix => Encoding.UTF8.GetString(stored.Key.Span) is var key && owner is not null
        && key.EndsWith($"/{owner}", StringComparison.Ordinal) ? key[..^(owner.Length + 1)] : key;

    public bool IsAt(Uri url) => address.Host == url.Host && address.Port == url.Port;

    /// <summary>Whether the instance can serve a request with this scheme.</summary>
    public bool Serves(string scheme) => address.Scheme is null || address.Scheme == scheme;

    /// <summary>
    /// Whether this registration shows that the application of another one at the same address is gone. A key without
    /// a lease, such as an alias that an operator wrote, does not stand for a running application. Nor does a
    /// shared address, and replicas of one service do not replace each other.
    /// </summary>
    public bool Supersedes(ServiceInstance other) => stored.ModRevision > other.Stored.ModRevision
        && owner != other.Owner && stored.Lease != LeaseId.None && other.Stored.Lease != LeaseId.None
        && !address.IsShared && !other.Address.IsShared && KeyWithoutSuffix != other.KeyWithoutSuffix;

    /// <summary>
    /// Returns whether to send a request here. After a failure, one request per <see cref="AvoidanceTime"/> is allowed
    /// until the instance responds.
    /// </summary>
    public bool TryUse(TimeProvider time)
    {
        lock (_gate)
        {
            if (_avoidedSince is { } since && time.GetElapsedTime(since) < AvoidanceTime)
            {
                return false;
            }

            _avoidedSince = _avoidedSince is null ? null : time.GetTimestamp();
            return true;
        }
    }

    /// <summary>
    /// Like <see cref="TryUse"/>, but also limits an instance that has been silent for <see cref="SilenceMin"/> with a
    /// request pending. It still gets one request per <see cref="AvoidanceTime"/>, because it may only be slow.
    /// </summary>
    /// <param name="time">The clock.</param>
    /// <param name="mayProbe">Whether the request may test an instance that has failed or is silent.</param>
    public bool TryPrefer(TimeProvider time, bool mayProbe)
    {
        lock (_gate)
        {
            var isSilent = _pending > 0 && time.GetElapsedTime(_pendingSince) >= SilenceMin;
            if (!isSilent && _avoidedSince is null)
            {
                return true;
            }

            if (!mayProbe || (isSilent && time.GetElapsedTime(_lastUsedAt) < AvoidanceTime) || !TryUse(time))
            {
                return false;
            }

            _lastUsedAt = time.GetTimestamp();
            return true;
        }
    }

    /// <summary>Records a pending request. Returns <see cref="Responses"/>, for <see cref="OnFinished"/>.</summary>
    public long OnSending(long timestamp)
    {
        lock (_gate)
        {
            (_pendingSince, _lastUsedAt) = (_pending == 0 ? timestamp : _pendingSince, timestamp);
            _pending++;
            return _responses;
        }
    }

    /// <summary>Records that a request is no longer pending, whatever its result.</summary>
    public void OnFinished(long responsesBefore)
    {
        lock (_gate)
        {
            _pending -= responsesBefore == _responses ? 1 : 0;
        }
    }

    public void OnResponded()
    {
        lock (_gate)
        {
            (_avoidedSince, _responses, _pending, _isUnreachable) = (null, _responses + 1, 0, false);
        }
    }

    /// <summary>Records a failure. Returns true if it is the first since the last response.</summary>
    public bool OnFailed(TimeProvider time, bool isUnreachable)
    {
        lock (_gate)
        {
            var isFirst = _avoidedSince is null;
            (_avoidedSince, _isUnreachable) = (time.GetTimestamp(), isUnreachable);
            return isFirst;
        }
    }

    /// <summary>Records that the instance is used after its removal. Returns true only the first time.</summary>
    public bool TryMarkAsFallback() => !Interlocked.Exchange(ref _isFallback, true);
}
