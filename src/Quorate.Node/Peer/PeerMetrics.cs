using System.Diagnostics.Metrics;

namespace Quorate.Node;

/// <summary>Traffic metrics for all peers. Thread-safe.</summary>
public sealed class PeerMetrics
{
    private const string MeterName = "Quorate.Node";
    private const int ReasonsMax = (int)RefusedBecause.TlsRequired;
    private const int FrameReasonsMax = (int)FrameRefused.UnknownGroup;
    private readonly long[] _rejections = new long[ReasonsMax + 1];
    private readonly long[] _framesRejected = new long[FrameReasonsMax + 1];
    private readonly long[] _framesRejectedByPeers = new long[FrameReasonsMax + 1];
    private long _framesIn;
    private long _framesOut;
    private long _bytesIn;
    private long _bytesOut;
    private long _dropsIn;
    private long _dropsOut;
    private long _garbage;

    /// <summary>Creates the counters, and publishes them through a meter if a factory is given.</summary>
    public PeerMetrics(IMeterFactory? meterFactory)
    {
        if (meterFactory is null)
        {
            return;
        }

        var meter = meterFactory.Create(MeterName);
        meter.CreateObservableCounter(
            "quorate.peer.frames", () => InAndOut(FramesIn, FramesOut), "{frame}",
            "Number of peer frames received and sent.");
        meter.CreateObservableCounter(
            "quorate.peer.bytes", () => InAndOut(BytesIn, BytesOut), "By", "Bytes received from and sent to peers.");
        meter.CreateObservableCounter(
            "quorate.peer.drops", () => InAndOut(DropsIn, DropsOut), "{frame}",
            "Number of peer frames dropped: inbound when the queue was full, outbound when the peer was disconnected "
            + "or its send buffer was full.");
        meter.CreateObservableCounter(
            "quorate.peer.unknown_frames", FramesByReason, "{frame}",
            "Number of frames rejected for an unknown kind or group: inbound by this member, outbound by the peer.");
        meter.CreateObservableCounter(
            "quorate.peer.refusals", ByReason, "{handshake}", "Number of peer handshakes rejected.");
        meter.CreateObservableCounter(
            "quorate.peer.garbage", () => Garbage, "{connection}",
            "Number of peer connections closed for invalid data.");
    }

    /// <summary>Frames read.</summary>
    public long FramesIn => Interlocked.Read(ref _framesIn);

    /// <summary>Frames handed to the transport.</summary>
    public long FramesOut => Interlocked.Read(ref _framesOut);

    /// <summary>Bytes of frames read.</summary>
    public long BytesIn => Interlocked.Read(ref _bytesIn);

    /// <summary>Bytes handed to the transport.</summary>
    public long BytesOut => Interlocked.Read(ref _bytesOut);

    /// <summary>Incoming frames dropped because the inbox was full.</summary>
    public long DropsIn => Interlocked.Read(ref _dropsIn);

    /// <summary>Outgoing frames dropped because the link was down or full.</summary>
    public long DropsOut => Interlocked.Read(ref _dropsOut);

    /// <summary>Connections closed because they sent invalid data.</summary>
    public long Garbage => Interlocked.Read(ref _garbage);

    /// <summary>The number of frames that this member rejected for the given reason.</summary>
    public long FramesRefused(FrameRefused why) => Interlocked.Read(ref _framesRejected[Slot(why)]);

    /// <summary>The number of this member's frames that peers rejected for the given reason.</summary>
    public long FramesRefusedByPeers(FrameRefused why) => Interlocked.Read(ref _framesRejectedByPeers[Slot(why)]);

    /// <summary>Handshakes rejected for this reason, by us or by the other side.</summary>
    public long Refusals(RefusedBecause because) => Interlocked.Read(ref _rejections[Slot(because)]);

    internal void FrameReceived(int bytes)
    {
        Interlocked.Increment(ref _framesIn);
        Interlocked.Add(ref _bytesIn, bytes);
    }

    internal void FramesSent(int frames, int bytes)
    {
        Interlocked.Add(ref _framesOut, frames);
        Interlocked.Add(ref _bytesOut, bytes);
    }

    internal void InboundDropped() => Interlocked.Increment(ref _dropsIn);

    internal void OutboundDropped(int frames) => Interlocked.Add(ref _dropsOut, frames);

    internal void FrameWasRejected(FrameRefused why) => Interlocked.Increment(ref _framesRejected[Slot(why)]);

    internal void FrameWasRejectedByPeer(FrameRefused why) =>
        Interlocked.Increment(ref _framesRejectedByPeers[Slot(why)]);

    internal void GarbageReceived() => Interlocked.Increment(ref _garbage);

    internal void HandshakeRejected(RefusedBecause because) => Interlocked.Increment(ref _rejections[Slot(because)]);

    // Returns the counter index for a rejection reason. Reasons that only a newer release knows share index 0.
    private static int Slot(RefusedBecause because) => (int)because <= ReasonsMax ? (int)because : 0;

    private static int Slot(FrameRefused why) => (int)why <= FrameReasonsMax ? (int)why : 0;

    private static Measurement<long>[] InAndOut(long inward, long outward) =>
    [
        new(inward, Tag("direction", "in")),
        new(outward, Tag("direction", "out")),
    ];

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);

    private IEnumerable<Measurement<long>> FramesByReason()
    {
        foreach (var why in Enum.GetValues<FrameRefused>())
        {
            yield return new(FramesRefused(why), Tag("direction", "in"), Tag("reason", why.ToString()));
            yield return new(FramesRefusedByPeers(why), Tag("direction", "out"), Tag("reason", why.ToString()));
        }
    }

    private IEnumerable<Measurement<long>> ByReason() => Enum.GetValues<RefusedBecause>()
        .Select(because => new Measurement<long>(
            Refusals(because), Tag("reason", because.ToString())));
}
