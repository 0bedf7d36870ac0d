using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>A bidirectional stream of small messages, whose handler is fast enough for the I/O threads.</summary>
/// <param name="parser">Reads requests.</param>
/// <param name="handler">Serves the stream.</param>
/// <param name="logger">Where failures of the handler are logged.</param>
internal sealed class DirectStreamMethod<TRequest, TResponse>(
    MessageParser<TRequest> parser, DuplexStreamingServerMethod<TRequest, TResponse> handler, ILogger logger)
    : IDirectMethod
    where TRequest : class, IMessage<TRequest>
    where TResponse : class, IMessage<TResponse>
{
    // The message prefix: a compression flag and the length.
    private const int HeadBytes = 5;

    // Kept small, because a partially received message is not charged to the memory budget.
    private const int RequestBytesMax = 4 << 10;

    /// <inheritdoc/>
    public byte[] ExpiredHeaders { get; } = GrpcStatusHeaders.Encode(OwnContext.TooLate, []);

    /// <inheritdoc/>
    public bool IsStreaming => true;

    /// <inheritdoc/>
    public TimeSpan? TimeoutOf(RequestHead head) => GrpcTimeout.Read(head.Find("grpc-timeout"));

    /// <inheritdoc/>
    public bool TryRespond(Http2Client client, Http2Stream stream, ReadOnlySpan<byte> body)
    {
        stream.Inline = new InlineBody(client.Sender, stream);
        stream.Inline.Write(body, stream.IsRequestWhole);
        _ = ServeAsync(stream.Inline, new DirectContext(client, stream));
        return true;
    }

    private async Task ServeAsync(InlineBody body, DirectContext call)
    {
        try
        {
            await handler(new Requests(parser, body, call), new Responses(call), call);
        }
        catch (Exception fault)
        {
            call.Fail(fault, logger);
            return;
        }

        call.Respond(new ByteChain());
    }

    private sealed class Requests(MessageParser<TRequest> parser, InlineBody body, DirectContext call)
        : IAsyncStreamReader<TRequest>
    {
        private ReadOnlyMemory<byte> _rest;

        public TRequest Current { get; private set; } = null!;

        // Returns false instead of throwing if the client cancels, because cancellation is the normal way for a lease
        // keep-alive stream to end.
        public async Task<bool> MoveNext(CancellationToken cancellationToken)
        {
            while (!call.IsGivenUp && !TryParse())
            {
                var more = await body.ReadAsync(cancellationToken);
                if (more.Length == 0)
                {
                    return _rest.IsEmpty ? false : throw Error(StatusCode.Internal, "the last message is incomplete");
                }

                _rest = _rest.IsEmpty ? more : (byte[])[.. _rest.Span, .. more];
            }

            return !call.IsGivenUp;
        }

        private static RpcException Error(StatusCode code, string message) => new(new Status(code, message));

        private bool TryParse()
        {
            if (_rest.Length < HeadBytes)
            {
                return false;
            }

            var length = BinaryPrimitives.ReadUInt32BigEndian(_rest.Span[1..]);
            if (_rest.Span[0] != 0 || length > RequestBytesMax)
            {
                throw _rest.Span[0] != 0
                    ? Error(StatusCode.Internal, "a message is compressed, but the call has no grpc-encoding")
                    : Error(StatusCode.ResourceExhausted, $"a message is larger than {RequestBytesMax} bytes");
            }

            var end = HeadBytes + (int)length;
            if (_rest.Length < end)
            {
                return false;
            }

            try
            {
                Current = parser.ParseFrom(_rest.Span[HeadBytes..end]);
            }
            catch (InvalidProtocolBufferException malformed)
            {
                throw Error(StatusCode.Internal, $"a message is not valid protobuf: {malformed.Message}");
            }

            _rest = end == _rest.Length ? default : _rest[end..];
            return true;
        }
    }

    private sealed class Responses(DirectContext call) : IServerStreamWriter<TResponse>
    {
        private readonly ByteChain _bytes = new();

        public WriteOptions? WriteOptions { get; set; }

        public Task WriteAsync(TResponse message) => WriteAsync(message, CancellationToken.None);

        public Task WriteAsync(TResponse message, CancellationToken cancellationToken)
        {
            var length = message.CalculateSize();
            var frame = _bytes.GetSpan(HeadBytes + length)[..(HeadBytes + length)];
            frame[0] = 0;
            BinaryPrimitives.WriteInt32BigEndian(frame[1..], length);
            message.WriteTo(frame[HeadBytes..]);
            _bytes.Advance(frame.Length);
            return call.SendAsync(_bytes).WaitAsync(cancellationToken);
        }
    }
}
