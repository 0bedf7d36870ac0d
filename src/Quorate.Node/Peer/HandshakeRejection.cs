using Quorate.Raft;

namespace Quorate.Node;

/// <summary>A rejected handshake: the reason, and a message that names both sides.</summary>
internal readonly record struct HandshakeRejection(RefusedBecause Because, string Words)
{
    public const int WordsBytesMax = 1024;

    /// <summary>Whether the dialer reached the wrong node, which means that the address is out of date.</summary>
    public bool IsFromWrongNode => Because is RefusedBecause.Misdirected or RefusedBecause.SelfSent;

    /// <summary>
    /// Whether the rejection is usually temporary, as while a node is joining. It is then treated like an unreachable
    /// peer: the dialer logs it only if it persists.
    /// </summary>
    public bool IsTransient => IsFromWrongNode
        || Because is RefusedBecause.Joining or RefusedBecause.Unconfigured or RefusedBecause.EarlierProcess;

    /// <summary>
    /// Whether the member would be rejected on any connection, because it has lost acknowledged state or another
    /// process is running as the same member.
    /// </summary>
    public bool IsOfMember => Because is RefusedBecause.WentBack or RefusedBecause.Twin;

    public void Write(PeerBuffer target)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.Refuse);
        target.U8((byte)Because);
        target.String(PeerText.Fit(Words, WordsBytesMax));
        Invariant.Holds(
            PeerFrame.End(target, start),
            $"a handshake rejection exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    public static bool TryRead(ReadOnlySpan<byte> body, out HandshakeRejection rejection)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        rejection = new HandshakeRejection((RefusedBecause)reader.U8(), reader.String(0, WordsBytesMax));
        return !reader.Failed;
    }
}
