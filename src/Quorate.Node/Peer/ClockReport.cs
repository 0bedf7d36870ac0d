using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A KeepAlive frame with the sender's clocks. Older releases ignore the clock fields.</summary>
/// <param name="WallMs">The sender's wall clock, in Unix milliseconds.</param>
/// <param name="ClusterMs">
/// The time on which a majority of members agree, as the sender sees it; 0 if it has seen no such agreement.
/// </param>
internal readonly record struct ClockReport(long WallMs, long ClusterMs)
{
    // The first byte, which distinguishes a clock report from a round-trip probe. A probe starts with 0 or 1.
    private const byte Tag = 2;
    private static readonly long MsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>
    /// Parses a KeepAlive frame. Returns false if it is not a clock report, or a time is out of range.
    /// </summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out ClockReport report)
    {
        var reader = new PeerReader(body[PeerFrame.BodyHeadBytes..]);
        var tag = reader.U8();
        report = unchecked(new ClockReport((long)reader.U64(), (long)reader.U64()));
        return tag == Tag && !reader.Failed && IsValid(report.WallMs) && IsValid(report.ClusterMs);
    }

    public ReadOnlySpan<byte> ToFrame()
    {
        var buffer = new PeerBuffer();
        var start = PeerFrame.Begin(buffer, PeerFrameKind.KeepAlive);
        buffer.U8(Tag);
        buffer.U64(unchecked((ulong)WallMs));
        buffer.U64(unchecked((ulong)ClusterMs));
        Invariant.Holds(
            PeerFrame.End(buffer, start), $"a clock report exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
        return buffer.Written;
    }

    private static bool IsValid(long ms) => ms >= -MsMax && ms <= MsMax;
}
