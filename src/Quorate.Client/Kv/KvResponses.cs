using Google.Protobuf.Collections;
using Quorate.Protocol;

namespace Quorate.Client;

/// <summary>Converts responses of the KV service to public types, without copying keys or values.</summary>
internal static class KvResponses
{
    /// <summary>Converts a key-value pair.</summary>
    public static KeyValue Of(Protocol.KeyValue kv) => new(
        new Bytes(kv.Key), new Bytes(kv.Value), kv.CreateRevision, kv.ModRevision, kv.Version, new LeaseId(kv.Lease));

    /// <summary>Converts a previous key-value pair, which may be missing.</summary>
    public static KeyValue? OfPrevious(Protocol.KeyValue? kv) => kv is null ? null : Of(kv);

    /// <summary>Converts a range response.</summary>
    public static GetAnswer Of(RangeResponse response, AnswerHeader header) =>
        new(header, Of(response.Kvs), response.Count, response.More);

    /// <summary>Converts a put response.</summary>
    public static PutAnswer Of(PutResponse response, AnswerHeader header) => new(header, OfPrevious(response.PrevKv));

    /// <summary>Converts a delete response.</summary>
    public static DeleteAnswer Of(DeleteRangeResponse response, AnswerHeader header) =>
        new(header, response.Deleted, Of(response.PrevKvs));

    /// <summary>Converts a transaction response.</summary>
    public static TxnAnswer Of(TxnResponse response, AnswerHeader header) =>
        new(header, response.Succeeded, [.. response.Responses.Select(Of)]);

    private static Answer Of(ResponseOp response) => response.ResponseCase switch
    {
        ResponseOp.ResponseOneofCase.ResponseRange =>
            Of(response.ResponseRange, HeaderOf(response.ResponseRange.Header)),
        ResponseOp.ResponseOneofCase.ResponsePut => Of(response.ResponsePut, HeaderOf(response.ResponsePut.Header)),
        ResponseOp.ResponseOneofCase.ResponseDeleteRange =>
            Of(response.ResponseDeleteRange, HeaderOf(response.ResponseDeleteRange.Header)),
        _ => Of(response.ResponseTxn, HeaderOf(response.ResponseTxn.Header)),
    };

    // The header of an operation in a transaction has only a revision.
    private static AnswerHeader HeaderOf(ResponseHeader? header) => new("", 0, 0, header?.Revision ?? 0, 0);

    private static KeyValue[] Of(RepeatedField<Protocol.KeyValue> kvs)
    {
        if (kvs.Count == 0)
        {
            return [];
        }

        var all = new KeyValue[kvs.Count];
        for (var i = 0; i < all.Length; i++)
        {
            all[i] = Of(kvs[i]);
        }

        return all;
    }
}
