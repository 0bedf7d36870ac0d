using Quorate.Mvcc;
using Quorate.Raft;

namespace Quorate.Node;

/// <content>
/// Requests for copies of damaged values, and their responses.
/// <code>
/// | head | count u32 | for each: revision i64, sub-revision u32, length u32, checksum u32 |
/// | in a response, for each: status u8, and the value if it is intact |
/// </code>
/// </content>
public static partial class PeerCodec
{
    internal static bool TryWriteValues(PeerBuffer target, NodeId from, NodeId to, ValueMessage message)
    {
        var start = PeerFrame.Begin(
            target, message.Copies is null ? PeerFrameKind.ValueRequest : PeerFrameKind.ValueResponse);
        WriteHead(target, from, to, default);
        target.U32((uint)message.Ids.Length);
        foreach (var id in message.Ids)
        {
            target.U64((ulong)id.Revision);
            target.U32(id.SubRevision);
            target.U32((uint)id.Length);
            target.U32(id.Checksum);
        }

        foreach (var copy in message.Copies ?? [])
        {
            target.U8((byte)copy.Status);
            target.Bytes(copy.Bytes);
        }

        return PeerFrame.End(target, start);
    }

    internal static bool TryReadValues(ReadOnlySpan<byte> body, out ValueMessage message)
    {
        var reader = new PeerReader(body);
        _ = ReadHead(ref reader);
        var ids = new ValueId[reader.Length(ValueMessage.ValuesMax)];
        foreach (ref var id in ids.AsSpan())
        {
            id = new ValueId((long)reader.U64(), reader.U32(), reader.Length(PeerFrame.CommandBytesMax), reader.U32());
        }

        var isResponse = !reader.Failed && PeerFrame.KindOf(body) == PeerFrameKind.ValueResponse;
        var copies = new ValueCopy[isResponse ? ids.Length : 0];
        for (var i = 0; i < copies.Length; i++)
        {
            var status = (CopyStatus)reader.U8();
            copies[i] = new ValueCopy(status, reader.Bytes(status == CopyStatus.Intact ? ids[i].Length : 0).ToArray());
        }

        message = new ValueMessage(ids, isResponse ? copies : null);

        // A single value may exceed the size limit, because it cannot be split.
        return reader.IsWhole && Array.TrueForAll(copies, static copy => Enum.IsDefined(copy.Status))
            && (ids.Length == 1 || ids.Sum(static id => (long)id.Length) <= ValueMessage.BytesMax);
    }
}
