using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>One request and one answer, by gRPC's "PROTOCOL-HTTP2".</summary>
/// <param name="parser">Reads requests.</param>
/// <param name="isBrief">Whether one costs so little, whatever the store holds, that any thread may serve it.</param>
/// <param name="handler">Answers them.</param>
/// <param name="marshaller">Writes answers, each behind its length.</param>
/// <param name="logger">Where faults of the handler are logged.</param>
internal sealed class DirectMethod<TRequest, TResponse>(
    MessageParser<TRequest> parser, Func<TRequest, bool> isBrief, UnaryServerMethod<TRequest, TResponse> handler,
    Marshaller<TResponse> marshaller, ILogger logger) : IDirectMethod
    where TRequest : class, IMessage<TRequest>
    where TResponse : class
{
    // Whether a message is compressed, and its length.
    private const int HeadBytes = 5;

    /// <inheritdoc/>
    public byte[] ExpiredHeaders { get; } = GrpcStatusHeaders.Encode(OwnContext.TooLate, []);

    /// <inheritdoc/>
    public DateTime? DeadlineOf(RequestHead head) => GrpcTimeout.DeadlineOf(head.Find("grpc-timeout"));

    /// <inheritdoc/>
    public long AnnouncedLength(ReadOnlySpan<byte> start) =>
        start.Length < HeadBytes ? 0 : HeadBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(start[1..]);

    /// <inheritdoc/>
    public bool TryAnswer(Http2Client client, Http2Stream stream, ReadOnlySpan<byte> body)
    {
        if (Parse(body) is not { } request)
        {
            return false;
        }

        var call = new DirectContext(client, stream);
        if (isBrief(request))
        {
            _ = AnswerAsync(request, call);
        }
        else
        {
            AnswerInTurn(client, request, call);
        }

        return true;
    }

    private void AnswerInTurn(Http2Client client, TRequest request, DirectContext call) =>
        client.Work.Add(() => _ = AnswerAsync(request, call));

    private TRequest? Parse(ReadOnlySpan<byte> body)
    {
        try
        {
            return body is [0, _, _, _, _, .. var message]
                && BinaryPrimitives.ReadInt32BigEndian(body[1..]) == message.Length
                ? parser.ParseFrom(message)
                : null;
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private async Task AnswerAsync(TRequest request, DirectContext call)
    {
        if (call.IsExpired)
        {
            call.Refuse(new RpcException(OwnContext.TooLate));
            return;
        }

        var answer = new Answer();
        try
        {
            if (!call.IsGivenUp)
            {
                marshaller.ContextualSerializer(await handler(request, call), answer);
            }
        }
        catch (Exception fault)
        {
            call.Fail(fault, logger);
            return;
        }

        call.Answer(answer.Bytes);
    }

    private sealed class Answer : SerializationContext
    {
        public ByteChain Bytes { get; } = new();

        public override void SetPayloadLength(int payloadLength)
        {
            var head = Bytes.GetSpan(HeadBytes);
            head[0] = 0;
            BinaryPrimitives.WriteInt32BigEndian(head[1..], payloadLength);
            Bytes.Advance(HeadBytes);
        }

        public override IBufferWriter<byte> GetBufferWriter() => Bytes;

        public override void Complete()
        {
        }
    }
}
