using System.Diagnostics;
using Quorate.Client.Calls.Tls;

namespace Quorate.Client.Calls;

/// <summary>What the connections to one endpoint have measured: the round trip, slow handshakes and losses.</summary>
internal sealed class Traffic
{
    // TCP, TLS, a login, the call itself, and the member's own exchanges with the leader and a quorum.
    private const int RoundTripsPerOperation = 10;

    // A longer measurement indicates a stalled member rather than a distant one.
    private const long RoundTripTicksMax = 500 * TimeSpan.TicksPerMillisecond;

    private long _lostAt;
    private long _roundTripTicks;

    public HandshakeLimit HandshakeLimit { get; } = new(TimeProvider.System);

    /// <summary>
    /// Records a step of opening a connection. The slowest step is taken as the round trip, because a nearby proxy may
    /// complete the others.
    /// </summary>
    public void OnHandshake(long startedAt) => Volatile.Write(
        ref _roundTripTicks,
        Math.Clamp(Stopwatch.GetElapsedTime(startedAt).Ticks, Volatile.Read(ref _roundTripTicks), RoundTripTicksMax));

    /// <summary>Records a completed call, whose duration is an upper bound for the round trip.</summary>
    public void OnResponse(long sentAt)
    {
        var ticks = Stopwatch.GetElapsedTime(sentAt).Ticks;
        if (ticks < Volatile.Read(ref _roundTripTicks))
        {
            Volatile.Write(ref _roundTripTicks, ticks);
        }
    }

    /// <summary>Extends a time limit if it is too short to connect and complete a small operation.</summary>
    public TimeSpan AllowForDistance(TimeSpan limit) => HandshakeLimit.Extend(
        TimeSpan.FromTicks(Math.Max(limit.Ticks, RoundTripsPerOperation * Volatile.Read(ref _roundTripTicks))));

    /// <summary>Records that a long-lived connection, on which the server had responded, has closed.</summary>
    public void OnConnectionLost() => Volatile.Write(ref _lostAt, Stopwatch.GetTimestamp());

    public bool HasLostConnectionWithin(TimeSpan time)
    {
        var lostAt = Volatile.Read(ref _lostAt);
        return lostAt != 0 && Stopwatch.GetElapsedTime(lostAt) < time;
    }
}
