using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>Serves a unary call directly on an HTTP/2 stream, following gRPC's PROTOCOL-HTTP2 specification.</summary>
/// <param name="parser">Reads requests.</param>
/// <param name="isBrief">Whether a request is cheap enough for an I/O thread, regardless of the stored data.</param>
/// <param name="handler">Handles requests.</param>
/// <param name="marshaller">Serializes responses, each of which is sent with a length prefix.</param>
/// <param name="logger">Logs the handler's exceptions.</param>
internal class DirectMethod<TRequest, TResponse>(
    MessageParser<TRequest> parser, Func<TRequest, bool> isBrief, UnaryServerMethod<TRequest, TResponse> handler,
    Marshaller<TResponse> marshaller, ILogger logger) : IDirectMethod
    where TRequest : class, IMessage<TRequest>
    where TResponse : class
{
    private const int HeadBytes = SmallResponse.PrefixBytes;

    /// <inheritdoc/>
    public byte[] ExpiredHeaders { get; } = GrpcStatusHeaders.Encode(OwnContext.TooLate, []);

    /// <inheritdoc/>
    public TimeSpan? TimeoutOf(RequestHead head) => GrpcTimeout.Read(head.Find("grpc-timeout"));

    /// <inheritdoc/>
    public long AnnouncedLength(ReadOnlySpan<byte> start) =>
        start.Length < HeadBytes ? 0 : HeadBytes + (long)BinaryPrimitives.ReadUInt32BigEndian(start[1..]);

    /// <inheritdoc/>
    public bool TryRespond(Http2Client client, Http2Stream stream, ReadOnlySpan<byte> body) =>
        body is [0, _, _, _, _, .. var message] && BinaryPrimitives.ReadInt32BigEndian(body[1..]) == message.Length
        && TryStart(client, new DirectContext(client, stream), message);

    /// <summary>Starts to serve a request, unless it is malformed. Its bytes are valid only during this call.</summary>
    protected virtual bool TryStart(Http2Client client, DirectContext call, ReadOnlySpan<byte> message)
    {
        if (Parse(message) is not { } request)
        {
            return false;
        }

        if (isBrief(request))
        {
            Start(request, call);
        }
        else
        {
            StartInTurn(client, request, call);
        }

        return true;
    }

    /// <summary>Ends the call if the client is no longer waiting for it, and then returns true.</summary>
    protected static bool RejectIfLate(DirectContext call)
    {
        var isLate = call.IsExpired || call.IsGivenUp;
        if (isLate)
        {
            call.Reject(new RpcException(OwnContext.TooLate));
        }

        return isLate;
    }

    /// <summary>Records the success of a call, and sends its response.</summary>
    protected static void Succeed(GrpcEdge edge, GrpcEdge.Call call, ReadOnlySpan<byte> response)
    {
        edge.Succeed(call, response.Length - HeadBytes);
        ((DirectContext)call.Context).Respond(response);
    }

    /// <summary>Serves a call that the client still waits for, and sends the response or the error.</summary>
    protected virtual Task ServeAsync(TRequest request, DirectContext call) => ServeAsync(request, call, handler);

    /// <summary>Serves a call with the given handler.</summary>
    protected async Task ServeAsync(TRequest request, DirectContext call, UnaryServerMethod<TRequest, TResponse> serve)
    {
        var response = new Handler();
        try
        {
            marshaller.ContextualSerializer(await serve(request, call), response);
        }
        catch (Exception fault)
        {
            Fail(call, fault);
            return;
        }

        call.Respond(response.Bytes);
    }

    /// <summary>Ends a call with an error.</summary>
    protected void Fail(DirectContext call, Exception fault) => call.Fail(fault, logger);

    /// <summary>Begins a call, or ends it with an error if the host's trace listener throws.</summary>
    protected GrpcEdge.Call? TryBegin(GrpcEdge edge, GrpcEdge.Rpc rpc, DirectContext context, object request)
    {
        try
        {
            return edge.Begin(context, rpc, request);
        }
        catch (Exception fault)
        {
            Fail(context, fault);
            return null;
        }
    }

    /// <summary>Parses a request. Returns null if it is malformed.</summary>
    protected virtual TRequest? Parse(ReadOnlySpan<byte> message)
    {
        try
        {
            return parser.ParseFrom(message);
        }
        catch (InvalidProtocolBufferException)
        {
            return null;
        }
    }

    private void StartInTurn(Http2Client client, TRequest request, DirectContext call) =>
        client.Work.Add(() => Start(request, call));

    private void Start(TRequest request, DirectContext call)
    {
        if (!RejectIfLate(call))
        {
            _ = ServeAsync(request, call);
        }
    }

    private sealed class Handler : SerializationContext
    {
        public ByteChain Bytes { get; } = new();

        public override void SetPayloadLength(int payloadLength)
        {
            SmallResponse.WritePrefix(Bytes.GetSpan(HeadBytes), payloadLength);
            Bytes.Advance(HeadBytes);
        }

        public override IBufferWriter<byte> GetBufferWriter() => Bytes;

        public override void Complete()
        {
        }
    }
}
