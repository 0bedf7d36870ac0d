using Google.Protobuf;
using Quorate.Mvcc;
using Quorate.Protocol;

namespace Quorate.Server.Api.Grpc;

/// <summary>Builds the responses of the KV service.</summary>
internal static class KvResponses
{
    /// <summary>Copies a stored key-value into a message.</summary>
    public static Protocol.KeyValue Of(in StoredKeyValue kv) => new()
    {
        Key = ByteString.CopyFrom(kv.Key),
        Value = ByteString.CopyFrom(kv.Value),
        CreateRevision = kv.CreateRevision.Value,
        ModRevision = kv.ModRevision.Value,
        Version = kv.Version,
        Lease = kv.Lease,
    };

    public static PutResponse OfPut(IReadOnlyList<Mvcc.KeyValue> before, ResponseHeader header) =>
        new() { Header = header, PrevKv = before is [var kv] ? Of(kv) : null };

    public static DeleteRangeResponse OfDelete(
        long deleted, IReadOnlyList<Mvcc.KeyValue> before, ResponseHeader header) =>
        new() { Header = header, Deleted = deleted, PrevKvs = { before.Select(static kv => Of(kv)) } };

    /// <summary>
    /// Builds a transaction's response. <paramref name="revision"/> is the store's revision after it.
    /// </summary>
    public static TxnResponse OfTxn(TxnResult result, Revision revision, ResponseHeader header) =>
        Of(result, header, new TxnRevisions(Changes(result) ? revision.Value - 1 : revision.Value));

    /// <summary>Wraps a key-value without copying, which is safe because its bytes are an immutable copy.</summary>
    public static Protocol.KeyValue Of(in Mvcc.KeyValue kv) => new()
    {
        Key = UnsafeByteOperations.UnsafeWrap(kv.Key),
        Value = UnsafeByteOperations.UnsafeWrap(kv.Value),
        CreateRevision = kv.CreateRevision.Value,
        ModRevision = kv.ModRevision.Value,
        Version = kv.Version,
        Lease = kv.Lease,
    };

    private static bool Changes(OperationResult result) => result switch
    {
        PutOperationResult => true,
        DeleteRangeOperationResult delete => delete.Deleted > 0,
        TxnResult txn => txn.Responses.Any(Changes),
        _ => false,
    };

    private static TxnResponse Of(TxnResult result, ResponseHeader header, TxnRevisions revisions)
    {
        var response = new TxnResponse { Header = header, Succeeded = result.Succeeded };
        foreach (var operation in result.Responses)
        {
            response.Responses.Add(Of(operation, revisions));
        }

        return response;
    }

    private static ResponseOp Of(OperationResult result, TxnRevisions revisions)
    {
        switch (result)
        {
            case PutOperationResult put:
                return new ResponseOp { ResponsePut = OfPut(put.PrevKvs, revisions.After(changes: true)) };
            case DeleteRangeOperationResult delete:
                var header = revisions.After(changes: delete.Deleted > 0);
                return new ResponseOp { ResponseDeleteRange = OfDelete(delete.Deleted, delete.PrevKvs, header) };
            case RangeOperationResult { Range: var range }:
                return new ResponseOp { ResponseRange = OfRange(range, revisions.After(changes: false)) };
            default:
                // etcd leaves the header of a nested transaction empty.
                return new ResponseOp { ResponseTxn = Of((TxnResult)result, new ResponseHeader(), revisions) };
        }
    }

    private static RangeResponse OfRange(RangeResult range, ResponseHeader header) => new()
    {
        Header = header,
        Kvs = { range.Kvs.Select(static kv => Of(kv)) },
        More = range.More,
        Count = range.Count,
    };

    /// <summary>Creates each operation's header, which holds only the revision after that operation.</summary>
    private sealed class TxnRevisions(long before)
    {
        private bool _hasChanged;

        public ResponseHeader After(bool changes)
        {
            _hasChanged |= changes;
            return new ResponseHeader { Revision = _hasChanged ? before + 1 : before };
        }
    }
}
