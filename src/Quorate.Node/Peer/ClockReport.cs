using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A KeepAlive frame with the sender's clocks. Older releases ignore the clock fields.</summary>
/// <param name="WallMs">Its wall clock, in Unix milliseconds.</param>
/// <param name="ClusterMs">Its cluster time; 0 if it has not seen a majority agree.</param>
internal readonly record struct ClockReport(long WallMs, long ClusterMs)
{
    // The first byte, which distinguishes a clock report from a round-trip probe. A probe starts with 0 or 1.
    private const byte Tag = 2;
    private static readonly long MsMax = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Returns false for any other KeepAlive frame, and for times that no clock can show.</summary>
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
        Invariant.Holds(PeerFrame.End(buffer, start), "a clock report fits into a frame");
        return buffer.Written;
    }

    private static bool IsValid(long ms) => ms >= -MsMax && ms <= MsMax;
}
