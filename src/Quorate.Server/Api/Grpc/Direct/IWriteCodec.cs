using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Decodes the usual requests of a write method and encodes their responses, without message objects. It gives the same
/// commands and bytes as protobuf with <see cref="KvRequests"/> and <see cref="KvResponses"/>, which handle the rest.
/// </summary>
internal interface IWriteCodec<out TResponse>
{
    /// <summary>Decodes a request into a command that refers to its bytes; null if it is unusual or invalid.</summary>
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
