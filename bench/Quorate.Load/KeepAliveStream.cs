using System.Buffers.Binary;

namespace Quorate.Load;

/// <summary>A keep-alive stream that stays open between renewals. It has at most one renewal in flight.</summary>
internal sealed class KeepAliveStream(int id)
{
    // Large enough for any keep-alive response, which consists of only six varints.
    private readonly byte[] _response = new byte[256];
    private int _filled;

    public int Id => id;

    /// <summary>
    /// The stream's HTTP/2 send window, relative to its initial size: the bytes that the server has granted in window
    /// updates, minus the bytes sent.
    /// </summary>
    public long Credit { get; set; }

    /// <summary>Adds the data of a frame. Returns the outcome once the response is complete.</summary>
    public AnswerKind OnData(ReadOnlySpan<byte> data)
    {
        if (!data.TryCopyTo(_response.AsSpan(_filled)))
        {
            throw new InvalidDataException("the keep-alive response is too long");
        }

        _filled += data.Length;
        var length = _filled - GrpcRequests.HeadBytes;
        if (length < 0 || length < BinaryPrimitives.ReadInt32BigEndian(_response.AsSpan(1)))
        {
            return AnswerKind.None;
        }

        _filled = 0;
        return GrpcRequests.Read(OperationKind.Renew, _response.AsSpan(GrpcRequests.HeadBytes, length)).Kind;
    }
}
