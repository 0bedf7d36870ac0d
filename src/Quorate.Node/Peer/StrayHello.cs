using Quorate.Raft;

namespace Quorate.Node;

/// <summary>
/// Lets a client listener recognize a member that dialed it by mistake, and reject it in the peer protocol.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class StrayHello
{
    /// <summary>Checks whether a connection starts with a peer Hello.</summary>
    /// <returns>The sender's member name, or null if the bytes are not a Hello.</returns>
    public static string? NameOf(ReadOnlySpan<byte> bytes)
    {
        var error = PeerFrame.Read(bytes, PeerFrame.HandshakeBytesMax, out var body, out _);
        if (error is not null || body.IsEmpty || PeerFrame.KindOf(body) != PeerFrameKind.Hello)
        {
            return null;
        }

        return PeerHello.TryRead(body, out var hello) ? hello.Name : null;
    }

    /// <summary>Builds the rejection to send before closing the connection.</summary>
    /// <param name="words">A message that names the peer port.</param>
    public static byte[] Refuse(string words)
    {
        ArgumentNullException.ThrowIfNull(words);
        return Reject(RefusedBecause.ClientPort, words);
    }

    /// <summary>The frame that rejects a member at a port that cannot serve it.</summary>
    internal static byte[] Reject(RefusedBecause because, string words)
    {
        var buffer = new PeerBuffer();
        new HandshakeRejection(because, words).Write(buffer);
        return buffer.Written.ToArray();
    }
}
