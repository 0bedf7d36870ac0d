using System.Buffers;
using Grpc.Core;
using Microsoft.Extensions.Logging;
using Quorate.Server.Services;
using Quorate.Server.Transport.Http2;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>The context of a call that bypasses Grpc.AspNetCore. It also writes the response.</summary>
internal sealed class DirectContext(Http2Client client, Http2Stream stream) : OwnContext
{
    private static readonly byte[] Headers =
        HeaderEncoder.Encode(new(":status", "200"), new("content-type", "application/grpc"));

    private static readonly byte[] Ok = HeaderEncoder.Encode(new HeaderField("grpc-status", "0"));
    private static readonly SearchValues<char> InKeys = SearchValues.Create("abcdefghijklmnopqrstuvwxyz0123456789_-.");

    private readonly ParsedHeaders _headers = (ParsedHeaders)(stream.Head.Parsed ??= Parse(client, stream.Head));

    /// <summary>Whether the stream is closed, so that no response can be sent.</summary>
    public bool IsGivenUp => stream.IsClosed;

    /// <summary>Whether the call's deadline has passed.</summary>
    public bool IsExpired => Deadline != DateTime.MaxValue && DateTime.UtcNow >= Deadline;

    /// <inheritdoc/>
    public override Credentials Credentials => _headers.Credentials;

    /// <inheritdoc/>
    public override SendBacklog Unsent => client.Unsent;

    /// <inheritdoc/>
    public override MemoryReservation Memory => stream.Response;

    /// <inheritdoc/>
    protected override string MethodCore => stream.Head.Target;

    /// <inheritdoc/>
    protected override DateTime DeadlineCore => stream.Deadline;

    /// <inheritdoc/>
    protected override Metadata RequestHeadersCore => _headers.Metadata;

    /// <inheritdoc/>
    protected override CancellationToken CancellationTokenCore => stream.Aborted;

    private byte[]? UnsentHeaders => stream.HasResponded ? null : Headers;

    /// <summary>Sends messages of a stream. Completes when more may be sent.</summary>
    public Task SendAsync(ByteChain messages) => client.Sender.SendAsync(stream, UnsentHeaders, messages, null);

    /// <summary>Ends the call with a message.</summary>
    public void Respond(ByteChain message) => client.Sender.Finish(stream, UnsentHeaders, message, Ok);

    /// <summary>Ends a call that has sent nothing yet with a small message.</summary>
    public void Respond(ReadOnlySpan<byte> message) => client.Sender.FinishWhole(stream, Headers, message, Ok);

    /// <summary>Aborts the stream. The handler must still end the call.</summary>
    public void Reset(Http2Error error) => client.Sender.Reset(stream, error);

    /// <summary>Ends the call with what its handler threw. An unexpected exception is logged, and not sent.</summary>
    public void Fail(Exception fault, ILogger logger)
    {
        if (fault is not RpcException && !IsGivenUp)
        {
            logger.RequestFailed(fault, "POST", Method);
        }

        Reject(fault as RpcException ?? new(new Status(StatusCode.Unknown, "internal server error")));
    }

    /// <summary>Ends the call with an error status.</summary>
    public void Reject(RpcException rejection)
    {
        var status = IsExpired ? TooLate : rejection.Status;
        if (stream.HasResponded)
        {
            client.Sender.Finish(stream, null, new(), GrpcStatusHeaders.EncodeTrailers(status, rejection.Trailers));
        }
        else
        {
            client.Sender.Finish(stream, GrpcStatusHeaders.Encode(status, rejection.Trailers), new(), trailers: []);
        }
    }

    private static ParsedHeaders Parse(Http2Client client, RequestHead head)
    {
        var credentials = Credentials.Of(
            client.Remote.Address, client.Certificate,
            head.Find(GrpcCallers.Token) ?? head.Find(GrpcCallers.Authorization),
            head.Find(Credentials.ForwardedHeader));
        return new ParsedHeaders(credentials with { IsEtcdClient = true }, MetadataOf(head));
    }

    // Converts request headers to gRPC metadata. Transport headers, credentials and binary headers are omitted, because
    // no handler reads them from the metadata.
    private static Metadata MetadataOf(RequestHead head)
    {
        Metadata? metadata = null;
        foreach (var field in head.Fields)
        {
            if (field.Name is not ("content-type" or "te" or "user-agent" or "grpc-timeout" or "grpc-accept-encoding"
                    or GrpcCallers.Token or GrpcCallers.Authorization)
                && !field.Name.EndsWith(Metadata.BinaryHeaderSuffix, StringComparison.Ordinal)
                && !field.Name.AsSpan().ContainsAnyExcept(InKeys))
            {
                (metadata ??= []).Add(field.Name, field.Text);
            }
        }

        return metadata ?? Metadata.Empty;
    }

    // The credentials are only parsed here. Every call checks them again.
    private sealed record ParsedHeaders(Credentials Credentials, Metadata Metadata);
}
