using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// The fast path of a write method: decodes common requests and encodes their responses without protobuf message
/// objects. Other requests go through <see cref="KvRequests"/> and <see cref="KvResponses"/>. Both paths produce the
/// same commands and response bytes.
/// </summary>
internal interface IWriteCodec<out TResponse>
{
    /// <summary>
    /// Decodes a request into a command, without copying the request's bytes. Returns null if the request is invalid or
    /// the fast path does not support it.
    /// </summary>
    Command? Decode(FieldReader fields);

    /// <summary>Whether a decoded command is cheap enough for an I/O thread.</summary>
    bool IsBrief(Command command);

    /// <summary>
    /// The maximum encoded size of the response's fields after its header; null if the response must be built with
    /// <see cref="ToMessage"/>.
    /// </summary>
    int? BytesMaxOf(in ApplyResult result);

    /// <summary>Writes the fields that follow the response's header, and returns their length.</summary>
    int Encode(in ApplyResult result, Span<byte> output);

    /// <summary>Builds the response as a message.</summary>
    TResponse ToMessage(in ApplyResult result, ResponseHeader header);
}
