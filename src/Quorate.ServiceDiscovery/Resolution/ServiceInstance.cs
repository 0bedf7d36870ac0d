using System.Diagnostics;

namespace Quorate.ServiceDiscovery;

/// <summary>One version of a registration, and whether this process has recently failed to reach it.</summary>
internal sealed class ServiceInstance(ServiceAddress address)
{
    /// <summary>How long other instances are preferred after a failure.</summary>
    public static readonly TimeSpan AvoidanceTime = TimeSpan.FromSeconds(5);

    private long _failedAt;
    private bool _isFallback;

    public ServiceAddress Address => address;

    public bool IsAvoided => Volatile.Read(ref _failedAt) is not 0 and var at
        && Stopwatch.GetElapsedTime(at) < AvoidanceTime;

    public void OnFailed() => Volatile.Write(ref _failedAt, Stopwatch.GetTimestamp());

    /// <summary>Records that the instance is used after its removal. Returns true only the first time.</summary>
    public bool TryMarkAsFallback() => !Interlocked.Exchange(ref _isFallback, true);

    /// <summary>Whether the instance can serve a request with this scheme.</summary>
    public bool Serves(string scheme) => address.Scheme is null || address.Scheme == scheme;
}
