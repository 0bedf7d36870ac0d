using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// A KeepAlive frame in which a leader reports the last committed entry that is durable on its own disk. A leader sends
/// no acknowledgements, so this is how its followers recognize an older copy of it. Older releases ignore the fields.
/// <code>| 3 u8 | term u64 | index u64 |</code>
/// </summary>
internal static class CommitReport
{
    // The first byte, which distinguishes this report from a round-trip probe and a clock report.
    private const byte Tag = 3;

    public static void Write(PeerBuffer target, in Promise promise)
    {
        target.Group = promise.Group;
        var start = PeerFrame.Begin(target, PeerFrameKind.KeepAlive);
        target.U8(Tag);
        target.Id(promise.Durable);
        Invariant.Holds(
            PeerFrame.End(target, start), $"a commit report exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    /// <summary>Parses a KeepAlive frame. Returns false if it is not a commit report.</summary>
    public static bool TryRead(ReadOnlySpan<byte> body, out Promise promise)
    {
        var reader = new PeerReader(body[PeerFrame.BodyHeadBytes..]);
        var tag = reader.U8();
        promise = new Promise(PeerFrame.GroupOf(body), reader.Id());
        return tag == Tag && !reader.Failed;
    }
}
