using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// A KeepAlive frame with a timestamp that the peer echoes, to measure the round-trip time. Unlike TCP's own estimate,
/// the result includes proxies, send queues and pauses of the peer's process. Versions that do not support probes
/// ignore the extra fields.
/// </summary>
internal readonly record struct RoundTripProbe(bool IsEcho, long Timestamp)
{
    public bool IsChallenge => Timestamp < 0;

    /// <summary>A probe that tests whether a peer still runs, now that another process claims its identity.</summary>
    public static RoundTripProbe Challenge(ulong rivalNonce) =>
        new(IsEcho: false, unchecked((long)rivalNonce) | long.MinValue);

    /// <summary>Returns false for a plain KeepAlive frame.</summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out RoundTripProbe probe)
    {
        var reader = new PeerReader(body[PeerFrame.BodyHeadBytes..]);
        probe = new RoundTripProbe(reader.Bool(), unchecked((long)reader.U64()));
        return reader.IsWhole;
    }

    public ReadOnlySpan<byte> ToFrame()
    {
        var buffer = new PeerBuffer();
        var start = PeerFrame.Begin(buffer, PeerFrameKind.KeepAlive);
        buffer.Bool(IsEcho);
        buffer.U64(unchecked((ulong)Timestamp));
        Invariant.Holds(
            PeerFrame.End(buffer, start),
            $"a round-trip probe exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
        return buffer.Written;
    }
}
