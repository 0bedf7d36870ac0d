using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Server.Services;
using static Google.Protobuf.UnsafeByteOperations;
using Wire = Quorate.Protocol.V1;

namespace Quorate.Server.Api.Grpc;

/// <summary>Converts between the messages of the Transactions service and the types of the service layer.</summary>
internal static class TransactionMessages
{
    public static CommitCommand ToCommand(Wire.CommitRequest request) => new()
    {
        FirstTriedAfter = new Revision(request.FirstTriedAfter),
        Base = new Revision(request.BaseRevision),
        TransactionId = request.TransactionId,
        Label = request.Label,
        Reads = ToSpans(request.Reads),
        Conditions = [.. request.Conditions.Select(KvRequests.ToCompare)],
        Removes = ToSpans(request.Removes),
        Puts = [.. request.Puts.Select(static put => new PutCommand(put.Key.Memory, put.Value.Memory, put.Lease))],
        Adjusts = [.. request.Adjusts.Select(static adjust => new Adjustment(adjust.Key.Memory, adjust.Delta))],
    };

    public static KeySpan[] ToSpans(IEnumerable<Wire.KeySpan> spans) =>
        [.. spans.Select(static span => new KeySpan(span.Key.Memory, span.RangeEnd.Memory))];

    public static Basis ToBasis(Wire.Basis? basis) => basis is null
        ? default
        : new Basis(new Revision(basis.Revision), new AppliedId(basis.TailTerm, basis.TailIndex));

    public static RangeQuery ToQuery(Wire.ReadRequest request) =>
        new(request.Span?.Key.Memory ?? default, request.Span?.RangeEnd.Memory ?? default)
        {
            Order = request.Reverse ? SortOrder.Descend : SortOrder.Ascend,
            Limit = request.Limit,
            KeysOnly = request.KeysOnly,
        };

    public static Wire.Basis Of(Basis basis) =>
        new() { Revision = basis.Revision.Value, TailTerm = basis.Tail.Term, TailIndex = basis.Tail.Index };

    public static Wire.Conflict Of(LabelledConflict labelled) => new()
    {
        Span = Of(labelled.Conflict.Span),
        Key = UnsafeWrap(labelled.Conflict.Key),
        Deleted = labelled.Conflict.IsDeleted,
        BaseRevision = labelled.Conflict.Base.Value,
        Revision = labelled.Conflict.Revision.Value,
        Label = labelled.Label,
        WinnerLabel = labelled.WinnerLabel,
    };

    public static Wire.Claim Of(ClaimCommand claim) => new()
    {
        TransactionId = claim.TransactionId,
        Label = claim.Label,
        Revision = claim.Revision.Value,
        Spans = { claim.Spans.Select(Of) },
        TtlMs = claim.TimeToLiveMs,
    };

    public static Wire.ConflictsResponse Of(ConflictReport report, Protocol.ResponseHeader header) => new()
    {
        Header = header,
        Commits = report.Commits,
        Conflicts = report.Conflicts,
        Prefixes =
        {
            report.Prefixes.Select(
                static pair => new Wire.PrefixCount { Prefix = UnsafeWrap(pair.Key), Conflicts = pair.Value }),
        },
        Recent = { report.Recent.Select(Of) },
    };

    public static Wire.Limits LimitsOf(int commitBytesMax) => new()
    {
        CommitBytes = commitBytesMax,
        ItemBytes = TransactionLimits.ItemBytes,
        LabelBytes = TransactionLimits.LabelBytesMax,
        ReservationMs = TransactionLimits.ReservationMsMax,
        ReservationSpans = TransactionLimits.ReservationSpansMax,
        PinMs = TransactionLimits.PinMsMax,
        RequestIdMs = TransactionLimits.RequestIdMs,
        RequestIds = TransactionLimits.RequestIdsMax,
    };

    private static Wire.KeySpan Of(KeySpan span) =>
        new() { Key = UnsafeWrap(span.Key), RangeEnd = UnsafeWrap(span.RangeEnd) };
}
