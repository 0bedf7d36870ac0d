using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// The response to a frame whose kind or group the receiver does not know. The link stays up, and this response never
/// gets a response itself. See docs/format/peer.md.
/// </summary>
/// <param name="Kind">The kind of the frame.</param>
/// <param name="Group">The group it was for.</param>
/// <param name="Why">Whether the kind or the group is unknown.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct FrameRefusal(byte Kind, GroupId Group, FrameRefused Why)
{
    /// <summary>Describes the rejected frame, for example as <c>a frame of kind 99, UnknownKind</c>.</summary>
    public override string ToString() => Why == FrameRefused.UnknownGroup
        ? $"a frame for group {Group.Value}, {Why}"
        : $"a frame of kind {Kind}, {Why}";

    internal void Write(PeerBuffer target)
    {
        var start = PeerFrame.Begin(target, PeerFrameKind.FrameRefused);
        target.U8(Kind);
        target.U8((byte)Why);
        target.U32(Group.Value);
        Raft.Invariant.Holds(
            PeerFrame.End(target, start),
            $"a frame rejection exceeds the frame limit of {PeerFrame.BodyBytesMax} bytes");
    }

    internal static bool TryRead(ReadOnlySpan<byte> body, out FrameRefusal rejection)
    {
        var reader = new PeerReader(body);
        reader.Bytes(PeerFrame.BodyHeadBytes);
        var kind = reader.U8();
        var why = reader.U8();
        rejection = new FrameRefusal(kind, new GroupId(reader.U32()), (FrameRefused)why);
        return !reader.Failed;
    }
}

/// <summary>Why a frame was rejected. The numbers are part of the format; see docs/format/peer.md.</summary>
public enum FrameRefused : byte
{
    /// <summary>The receiver runs an older version, which does not know this kind of frame.</summary>
    UnknownKind = 1,

    /// <summary>The receiver has no such group.</summary>
    UnknownGroup = 2,
}
