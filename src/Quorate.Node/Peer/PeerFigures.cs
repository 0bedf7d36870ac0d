using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Traffic statistics for one peer. Sends also count toward the totals for all peers. Thread-safe.</summary>
public sealed class PeerFigures(NodeId peer, PeerMetrics all)
{
    private readonly long[] _recentTicks = new long[6];
    private uint _probes;
    private long _bytesIn;
    private long _bytesOut;
    private long _dropsOut;

    /// <summary>The peer's member id.</summary>
    public NodeId Peer => peer;

    /// <summary>Whether the link was up when the statistics were last collected.</summary>
    public bool IsUp { get; private set; }

    /// <summary>The round-trip times of probes that the peer has echoed.</summary>
    public Durations RoundTrips { get; } = new();

    /// <summary>Bytes of frames read.</summary>
    public long BytesIn => Volatile.Read(ref _bytesIn);

    /// <summary>Bytes handed to the transport.</summary>
    public long BytesOut => Volatile.Read(ref _bytesOut);

    /// <summary>Outgoing frames dropped because the link was down or full.</summary>
    public long DropsOut => Volatile.Read(ref _dropsOut);

    /// <summary>
    /// The shortest of the last few round trips, which excludes queues and pauses; null before the first probe.
    /// </summary>
    internal TimeSpan? RecentRoundTrip =>
        _recentTicks.Min(static ticks => ticks > 0 ? new TimeSpan(ticks) : (TimeSpan?)null);

    internal void ProbeEchoed(TimeSpan roundTrip)
    {
        RoundTrips.Add(roundTrip);
        _recentTicks[Interlocked.Increment(ref _probes) % _recentTicks.Length] = Math.Max(1, roundTrip.Ticks);
    }

    internal void Received(int bytes) => Interlocked.Add(ref _bytesIn, bytes);

    internal void FramesSent(int frames, int bytes)
    {
        Interlocked.Add(ref _bytesOut, bytes);
        all.FramesSent(frames, bytes);
    }

    internal void OutboundDropped(int frames)
    {
        Interlocked.Add(ref _dropsOut, frames);
        all.OutboundDropped(frames);
    }

    internal PeerFigures Measure(PeerSession? session)
    {
        IsUp = session is not null;
        return this;
    }
}
