using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Quorate.Protocol;
using Quorate.Server.Tests.Grpc;

namespace Quorate.Checks;

/// <summary>
/// A lease keep-alive stream on a blocking socket. It avoids this process's thread pool, which the check's many readers
/// keep busy. Waiting for the pool would inflate the measured latency.
/// </summary>
internal sealed class BlockingKeepAlive : IDisposable
{
    private const int FrameHeaderBytes = 9, MessageHeaderBytes = 5;
    private readonly TcpClient _socket;
    private readonly NetworkStream _stream;

    public BlockingKeepAlive(ClusterNode node)
    {
        _socket = new TcpClient("127.0.0.1", node.ClientPort) { NoDelay = true, ReceiveTimeout = 60_000 };
        _stream = _socket.GetStream();
        _stream.Write(
        [
            .. "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8, .. Http2Wire.Frame(Http2Wire.Settings, 0, 0, []),
            .. Http2Wire.Frame(
                Http2Wire.Headers, Http2Wire.EndHeaders, 1, Http2Wire.HeadersOf("/etcdserverpb.Lease/LeaseKeepAlive")),
        ]);
    }

    /// <summary>
    /// Renews a lease and waits for the response. It ignores HTTP/2 flow control, because the initial window is large
    /// enough for 1,000 renewals.
    /// </summary>
    public void Renew(long id)
    {
        var request = Http2Wire.Message(new LeaseKeepAliveRequest { ID = id }.ToByteArray());
        _stream.Write(Http2Wire.Frame(Http2Wire.Data, 0, 1, request));
        var header = new byte[FrameHeaderBytes];
        byte[] payload;
        do
        {
            _stream.ReadExactly(header);
            payload = new byte[BinaryPrimitives.ReadInt32BigEndian(header) >> 8];
            _stream.ReadExactly(payload);
        }
        while (header[3] != Http2Wire.Data);

        if (LeaseKeepAliveResponse.Parser.ParseFrom(payload.AsSpan(MessageHeaderBytes)).TTL <= 0)
        {
            throw new InvalidOperationException("a lease that was renewed in time has expired");
        }
    }

    public void Dispose()
    {
        _stream.Dispose();
        _socket.Dispose();
    }
}
