using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Client;
using static System.Net.Http.HttpRequestError;

namespace Quorate.ServiceDiscovery;

/// <summary>One version of a registration, and how it has responded to this process.</summary>
/// <param name="service">The host name that callers use, in lowercase.</param>
/// <param name="stored">The registration.</param>
/// <param name="address">The registered address.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class ServiceInstance(
    string service, KeyValue stored, ServiceAddress address, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan ProbeInterval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan SilenceMin = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private Condition? _failure;

    // When the first request since the last response was sent, so that an older long poll has no effect.
    private long? _waitingSince;
    private long _lastUsedAt;
    private bool _isFallback;
    private volatile bool _isOffered;
    private volatile bool _hasServerError;

    /// <summary>What has happened since the last response, from best to worst.</summary>
    public enum Condition
    {
        Responsive,
        Silent,
        Failed,
        Unreachable,
    }

    public string Service => service;

    public KeyValue Stored => stored;

    public ServiceAddress Address => address;

    /// <summary>Whether service discovery has asked the catalog for it, and no other provider overrode that.</summary>
    public bool IsOffered { get => _isOffered; set => _isOffered = value; }

    /// <summary>Whether its last response had a 5xx status.</summary>
    public bool HasServerError => _hasServerError;

    /// <summary>Whether another application has registered the address since. This is never reset.</summary>
    public bool IsSuperseded { get; set; }

    // Replicas that have one address append their owner to the same key.
    private string KeyWithoutSuffix => Encoding.UTF8.GetString(stored.Key.Span)
        .Replace($"{address.Authority}/{address.Owner}", address.Authority, StringComparison.Ordinal);

    public bool IsAt(Uri url) => address.Host == url.Host && address.Port == url.Port;

    /// <summary>Whether the instance can serve a request with this scheme.</summary>
    public bool Serves(string scheme) => address.Scheme is null || address.Scheme == scheme;

    /// <summary>
    /// Whether this registration shows that the application of another one at the same address is gone. A key without
    /// a lease, such as an alias that an operator wrote, does not stand for a running application. Nor does a
    /// shared address, and replicas of one service do not replace each other.
    /// </summary>
    public bool Supersedes(ServiceInstance other) => stored.ModRevision > other.Stored.ModRevision
        && address.Owner != other.Address.Owner && stored.Lease != LeaseId.None && other.Stored.Lease != LeaseId.None
        && !address.IsShared && !other.Address.IsShared && KeyWithoutSuffix != other.KeyWithoutSuffix;

    /// <summary>
    /// Returns whether to send a request here: if the condition is no worse than <paramref name="worst"/>, or as a
    /// probe, of which there is one per <see cref="ProbeInterval"/>.
    /// </summary>
    public bool TryUse(Condition worst, bool mayProbe)
    {
        lock (_gate)
        {
            var isSilent = _waitingSince is { } since && time.GetElapsedTime(since) >= SilenceMin;
            var isUsed = (_failure ?? (isSilent ? Condition.Silent : Condition.Responsive)) <= worst
                || (mayProbe && time.GetElapsedTime(_lastUsedAt) >= ProbeInterval);
            _lastUsedAt = isUsed ? time.GetTimestamp() : _lastUsedAt;
            return isUsed;
        }
    }

    /// <summary>Records a request, and returns its timestamp for <see cref="OnError"/>.</summary>
    public long OnSending()
    {
        lock (_gate)
        {
            var now = time.GetTimestamp();
            _waitingSince ??= now;
            return now;
        }
    }

    public void OnResponded(bool isServerError)
    {
        lock (_gate)
        {
            (_failure, _waitingSince, _hasServerError) = (null, null, isServerError);
        }
    }

    /// <summary>Records a request that got no response. Returns true if it failed to connect.</summary>
    public bool OnError(Exception error, long sentAt, bool isCanceled)
    {
        lock (_gate)
        {
            var isTimeout = _waitingSince <= sentAt && time.GetElapsedTime(sentAt) >= SilenceMin;
            Condition? failure = error switch
            {
                HttpRequestException { HttpRequestError: ConnectionError or NameResolutionError } =>
                    Condition.Unreachable,
                HttpRequestException when !isCanceled => Condition.Failed,

                // This is the connect timeout. A timeout in an outer handler looks like any other cancellation.
                OperationCanceledException when !isCanceled => Condition.Unreachable,
                _ => isTimeout ? Condition.Failed : null,
            };
            if (failure is null)
            {
                _waitingSince = _waitingSince == sentAt ? null : _waitingSince;
                return false;
            }

            if (_failure is null)
            {
                logger.InstanceFailed(address, service, ProbeInterval.TotalSeconds, error.Message);
            }

            (_failure, _lastUsedAt) = (failure, time.GetTimestamp());
            return failure == Condition.Unreachable;
        }
    }

    /// <summary>Warns, only the first time, that the instance is used after its removal.</summary>
    public void OnFallback()
    {
        if (!Interlocked.Exchange(ref _isFallback, true))
        {
            logger.UsingRemovedInstance(service, address);
        }
    }
}
