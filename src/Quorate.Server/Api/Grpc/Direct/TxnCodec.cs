using Google.Protobuf;
using Quorate.Mvcc;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc.Direct;

/// <summary>
/// Handles a transaction that writes, and whose compares and operations are on single keys and have no options.
/// </summary>
internal sealed class TxnCodec : IWriteCodec<TxnResponse>
{
    /// <summary>
    /// The most compares and operations, in total, that a transaction may have to be handled inline on an I/O thread.
    /// </summary>
    public const int BriefPartsMax = 4;

    // A put reads nothing, so this many puts count as one operation toward BriefPartsMax.
    private const int PutsPerPart = 4;

    // The largest encoded result of a put: three nested tags with their lengths, and a tagged revision.
    private const int PutBytesMax = (3 * 2) + 11;
    private const byte SucceededTag = TxnResponse.SucceededFieldNumber << 3;
    private const byte ResponsesTag = (TxnResponse.ResponsesFieldNumber << 3) | 2;
    private const byte PutTag = (ResponseOp.ResponsePutFieldNumber << 3) | 2;
    private const byte HeaderTag = (PutResponse.HeaderFieldNumber << 3) | 2;
    private const byte RevisionTag = ResponseHeader.RevisionFieldNumber << 3;

    /// <inheritdoc/>
    public Command? Decode(FieldReader fields)
    {
        if (CountLists(fields) is not var (compareCount, successCount, failureCount))
        {
            return null;
        }

        TxnCompare[] compares = compareCount == 0 ? [] : new TxnCompare[compareCount];
        TxnOperation[] success = successCount == 0 ? [] : new TxnOperation[successCount];
        TxnOperation[] failure = failureCount == 0 ? [] : new TxnOperation[failureCount];
        for (int c = 0, s = 0, f = 0; fields.TryNext();)
        {
            switch (fields.Field.Number)
            {
                case TxnRequest.CompareFieldNumber when DecodeCompare(fields.Nested) is { } compare:
                    compares[c++] = compare;
                    break;
                case TxnRequest.SuccessFieldNumber when DecodeOperation(fields.Nested) is { } operation:
                    success[s++] = operation;
                    break;
                case TxnRequest.FailureFieldNumber when DecodeOperation(fields.Nested) is { } operation:
                    failure[f++] = operation;
                    break;
                default:
                    return null;
            }
        }

        return new TxnCommand(compares, success, failure) is var txn && !txn.OnlyReads() ? txn : null;
    }

    /// <inheritdoc/>
    public bool IsBrief(Command command) => command is TxnCommand txn
        && (txn.Compares.Count * PutsPerPart) + CostOf(txn.Success) + CostOf(txn.Failure)
            <= BriefPartsMax * PutsPerPart;

    /// <inheritdoc/>
    public int? BytesMaxOf(in ApplyResult result) =>
        result.Txn!.Responses is var responses && responses.All(static response => response is PutOperationResult)
            ? 2 + (responses.Count * PutBytesMax)
            : null;

    /// <inheritdoc/>
    public int Encode(in ApplyResult result, Span<byte> output)
    {
        var (succeeded, puts, revision) = (result.Txn!.Succeeded, result.Txn.Responses.Count, result.Revision.Value);
        var headerBytes = 1 + CodedOutputStream.ComputeInt64Size(revision);
        var encoder = new KvEncoder(output);
        if (succeeded)
        {
            encoder.WriteNumber(SucceededTag, 1);
        }

        for (var i = 0; i < puts; i++)
        {
            encoder.WriteNumber(ResponsesTag, headerBytes + 4);
            encoder.WriteNumber(PutTag, headerBytes + 2);
            encoder.WriteNumber(HeaderTag, headerBytes);
            encoder.WriteNumber(RevisionTag, revision);
        }

        return (succeeded ? 2 : 0) + (puts * (headerBytes + 6));
    }

    /// <inheritdoc/>
    public TxnResponse ToMessage(in ApplyResult result, ResponseHeader header) =>
        KvResponses.OfTxn(result.Txn!, result.Revision, header);

    private static int CostOf(IReadOnlyList<TxnOperation> operations)
    {
        var cost = 0;
        foreach (var operation in operations.ToSpan())
        {
            cost += operation is TxnOperation.Put ? 1 : PutsPerPart;
        }

        return cost;
    }

    // Returns the lengths of a transaction's three lists, or null if it is malformed or has any other field.
    private static (int Compares, int Success, int Failure)? CountLists(FieldReader fields)
    {
        int compares = 0, success = 0, failure = 0;
        while (fields.TryNext())
        {
            switch (fields.Field)
            {
                case (TxnRequest.CompareFieldNumber, HasBytes: true):
                    compares++;
                    break;
                case (TxnRequest.SuccessFieldNumber, HasBytes: true):
                    success++;
                    break;
                case (TxnRequest.FailureFieldNumber, HasBytes: true):
                    failure++;
                    break;
                default:
                    return null;
            }
        }

        return fields.IsAtEnd ? (compares, success, failure) : null;
    }

    private static TxnOperation? DecodeOperation(FieldReader fields) => ReadSingleField(ref fields) switch
    {
        RequestOp.RequestPutFieldNumber when PutCodec.DecodePut(fields.Nested) is { } put => new TxnOperation.Put(put),
        RequestOp.RequestRangeFieldNumber when fields.Nested is var range
            && ReadSingleField(ref range) == RangeRequest.KeyFieldNumber =>
            new TxnOperation.Range(new RangeQuery(range.Bytes)),
        RequestOp.RequestDeleteRangeFieldNumber when fields.Nested is var delete
            && ReadSingleField(ref delete) == DeleteRangeRequest.KeyFieldNumber =>
            new TxnOperation.DeleteRange(new DeleteRangeCommand(delete.Bytes, default)),
        _ => null,
    };

    // Returns the field's number if the message consists of one length-delimited field, and otherwise 0.
    private static int ReadSingleField(ref FieldReader fields) =>
        fields.TryNext() && fields.IsAtEnd && fields.Field.HasBytes ? fields.Field.Number : 0;

    private static TxnCompare? DecodeCompare(FieldReader fields)
    {
        var (key, operand) = (ReadOnlyMemory<byte>.Empty, default(FieldReader));
        var (target, relation) = (default(CompareTarget), default(CompareRelation));
        while (fields.TryNext())
        {
            switch (fields.Field)
            {
                case (Compare.ResultFieldNumber, HasBytes: false) when fields.Value is >= 0 and <= byte.MaxValue:
                    relation = (CompareRelation)fields.Value;
                    break;
                case (Compare.TargetFieldNumber, HasBytes: false) when fields.Value is >= 0 and <= byte.MaxValue:
                    target = (CompareTarget)fields.Value;
                    break;
                case (Compare.KeyFieldNumber, HasBytes: true):
                    key = fields.Bytes;
                    break;
                case { Number: >= Compare.VersionFieldNumber and <= Compare.LeaseFieldNumber } given
                    when given.HasBytes == (given.Number == Compare.ValueFieldNumber):
                    operand = fields;
                    break;
                default:
                    return null;
            }
        }

        // Check that the operand matches the compare target. The operands' protobuf field numbers have the same order
        // as the CompareTarget values.
        return !fields.IsAtEnd || operand.Field.Number != Compare.VersionFieldNumber + (int)target ? null
            : target == CompareTarget.Value ? new TxnCompare(key, default, target, relation, Value: operand.Bytes)
            : new TxnCompare(key, default, target, relation, operand.Value);
    }
}
