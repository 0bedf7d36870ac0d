using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Warns a member that a second process, running on a copy of its data directory, was rejected.
/// <code>| boot nonce u64 | remote string |</code>
/// </summary>
/// <param name="BootNonce">The second process's boot nonce.</param>
/// <param name="Remote">The second process's address.</param>
internal readonly record struct TwinSeen(ulong BootNonce, string Remote)
{
    private const int RemoteBytesMax = 1024;

    public void Write(PeerBuffer target)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.TwinSeen);
        target.U64(BootNonce);
        target.String(Remote);
        Invariant.Holds(
            PeerFrame.End(target, start), $"a twin notice exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out TwinSeen seen)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        seen = new TwinSeen(reader.U64(), reader.String(0, RemoteBytesMax));
        return !reader.Failed;
    }
}
