using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Tells the other members that a connected peer advertises URLs other than those in the configuration. The moved peer
/// dials only the members that it knows from its own log, so newer members need this hint to reach it.
/// <code>| member u64 | url count u8 | url string ... |</code>
/// </summary>
/// <param name="Member">The member that has moved.</param>
/// <param name="Urls">Its advertised peer URLs.</param>
internal readonly record struct AddressHint(NodeId Member, IReadOnlyList<string> Urls)
{
    public void Write(PeerBuffer target)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.AddressHint);
        target.U64(Member.Value);
        PeerHello.WriteUrls(target, Urls);
        Invariant.Holds(
            PeerFrame.End(target, start), $"an address hint exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out AddressHint hint)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        hint = new AddressHint(reader.Node(), PeerHello.ReadUrls(ref reader));
        return !reader.Failed;
    }
}
