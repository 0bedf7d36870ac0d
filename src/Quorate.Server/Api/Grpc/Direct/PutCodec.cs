using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>Handles a put that has only a key, a value and a lease.</summary>
internal sealed class PutCodec : IWriteCodec<PutResponse>
{
    /// <inheritdoc cref="Decode"/>
    public static PutCommand? DecodePut(FieldReader fields)
    {
        ReadOnlyMemory<byte> key = default, value = default;
        var lease = 0L;
        while (fields.TryNext())
        {
            switch (fields.Field)
            {
                case (PutRequest.KeyFieldNumber, HasBytes: true):
                    key = fields.Bytes;
                    break;
                case (PutRequest.ValueFieldNumber, HasBytes: true):
                    value = fields.Bytes;
                    break;
                case (PutRequest.LeaseFieldNumber, HasBytes: false):
                    lease = fields.Value;
                    break;
                default:
                    return null;
            }
        }

        return fields.IsAtEnd ? new PutCommand(key, value, lease) : null;
    }

    /// <inheritdoc/>
    public Command? Decode(FieldReader fields) => DecodePut(fields);

    /// <inheritdoc/>
    public bool IsBrief(Command command) => true;

    /// <inheritdoc/>
    public int? BytesMaxOf(in ApplyResult result) => 0;

    /// <inheritdoc/>
    public int Encode(in ApplyResult result, Span<byte> output) => 0;

    /// <inheritdoc/>
    public PutResponse ToMessage(in ApplyResult result, ResponseHeader header) =>
        KvResponses.OfPut(result.PrevKvs, header);
}
