using System.Text;
using Microsoft.Extensions.Logging;
using Quorate.Client;

namespace Quorate.ServiceDiscovery;

/// <summary>One version of a registration, and whether this process can connect to it.</summary>
/// <param name="service">The host name that callers use, in lowercase.</param>
/// <param name="stored">The registration.</param>
/// <param name="address">The registered address.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The logger.</param>
internal sealed class ServiceInstance(
    string service, KeyValue stored, ServiceAddress address, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan SkipTime = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private long? _skippedSince;
    private volatile bool _isOffered;

    public string Service => service;

    public KeyValue Stored => stored;

    public ServiceAddress Address => address;

    /// <summary>Whether service discovery has asked the catalog for it, and no other provider overrode that.</summary>
    public bool IsOffered { get => _isOffered; set => _isOffered = value; }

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
    /// Returns whether to send a request here. After a failure to connect, the instance gets one request per
    /// <see cref="SkipTime"/> until it responds.
    /// </summary>
    public bool TryUse()
    {
        lock (_gate)
        {
            if (_skippedSince is not { } since)
            {
                return true;
            }

            if (time.GetElapsedTime(since) < SkipTime)
            {
                return false;
            }

            _skippedSince = time.GetTimestamp();
            return true;
        }
    }

    public void OnResponded()
    {
        lock (_gate)
        {
            _skippedSince = null;
        }
    }

    public void OnConnectFailed(Exception error)
    {
        lock (_gate)
        {
            if (_skippedSince is null)
            {
                logger.InstanceFailed(address, service, SkipTime.TotalSeconds, error.Message);
            }

            _skippedSince = time.GetTimestamp();
        }
    }
}
