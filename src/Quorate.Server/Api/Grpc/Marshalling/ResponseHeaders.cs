using Google.Protobuf;
using Quorate.Protocol;
using Quorate.Raft;

namespace Quorate.Server.Api.Grpc.Marshalling;

/// <summary>Builds the response headers of one member. Its ids are encoded only once.</summary>
internal sealed class ResponseHeaders(ulong clusterId, NodeId member)
{
    /// <summary>The largest encoded header: four tagged numbers of up to 11 bytes.</summary>
    public const int BytesMax = 4 * 11;

    private const byte RevisionTag = ResponseHeader.RevisionFieldNumber << 3;
    private const byte TermTag = ResponseHeader.RaftTermFieldNumber << 3;

    private readonly byte[] _ids = new ResponseHeader { ClusterId = clusterId, MemberId = member.Value }.ToByteArray();

    public NodeId Member => member;

    public ResponseHeader Create(long revision, ulong term) =>
        new() { ClusterId = clusterId, MemberId = member.Value, Revision = revision, RaftTerm = term };

    /// <summary>Writes the encoding of <see cref="Create"/> to the end of a buffer, and returns its length.</summary>
    public int WriteToEnd(long revision, ulong term, Span<byte> output)
    {
        var length = _ids.Length + KvEncoder.LengthOf(revision) + KvEncoder.LengthOf((long)term);
        output = output[^length..];
        _ids.CopyTo(output);
        var at = KvEncoder.WriteUnlessZero(output, _ids.Length, RevisionTag, revision);
        return KvEncoder.WriteUnlessZero(output, at, TermTag, (long)term);
    }
}
