using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Protocol.V1;
using Quorate.Server.Services;
using static Google.Protobuf.UnsafeByteOperations;
using CallOptions = Quorate.Server.Services.CallOptions;
using EventType = Quorate.Protocol.Event.Types.EventType;
using KeySpan = Quorate.Mvcc.KeySpan;

namespace Quorate.Server.Api.Grpc;

/// <summary>Our own service <c>quorate.v1.History</c>.</summary>
internal sealed class HistoryService(ServiceLayer services, GrpcCalls calls) : History.HistoryBase
{
    /// <summary>
    /// Converts a revert request. Returns null if it names neither a point to revert to nor a revision to undo.
    /// </summary>
    public static KeyEdit? ToEdit(RevertRequest request) => request.TargetCase switch
    {
        RevertRequest.TargetOneofCase.To =>
            new KeyEdit.Revert(ToKeys(request.Key, request.RangeEnd), ToPoint(request.To)),
        RevertRequest.TargetOneofCase.Revision => new KeyEdit.Undo(
            request.Revision,
            request.Key.IsEmpty && request.RangeEnd.IsEmpty ? null : ToKeys(request.Key, request.RangeEnd)),
        _ => null,
    };

    public static KeyEdit ToEdit(CopyRequest request) => new KeyEdit.Copy(
        request.Source.Memory, request.Destination.Memory, request.Prefix, request.Move, request.Overwrite);

    /// <inheritdoc/>
    public override async Task<ChangesResponse> Changes(ChangesRequest request, ServerCallContext context)
    {
        var query = new HistoryQuery(ToKeys(request.Key, request.RangeEnd))
        {
            From = request.Since is null ? null : ToPoint(request.Since),
            To = ToPoint(request.Until),
            Author = request.Author,
            Limit = request.Limit,
            LimitPerRevision = request.LimitPerRevision,
            Cursor = request.Cursor.Memory,
            KeysOnly = request.KeysOnly,
        };
        var page = calls.Settle(await services.History.ChangesAsync(query, OptionsOf(context)));
        return new ChangesResponse
        {
            Header = calls.HeaderAt(page.At.Revision),
            Changes = { page.Items.Select(EventOf) },
            Cursor = UnsafeWrap(page.Cursor),
            OldestRevision = page.From,
            OldestUnixMs = page.FromMs,
        };
    }

    /// <inheritdoc/>
    public override async Task<RangeAtResponse> RangeAt(RangeAtRequest request, ServerCallContext context)
    {
        var query = new HistoryQuery(ToKeys(request.Key, request.RangeEnd))
        {
            To = ToPoint(request.At),
            Limit = request.Limit,
            Cursor = request.Cursor.Memory,
            KeysOnly = request.KeysOnly,
        };
        var page = calls.Settle(await services.History.DiffAsync(query, OptionsOf(context)));
        return new RangeAtResponse
        {
            Header = calls.HeaderAt(page.At.Revision),
            Kvs = { page.Items.Select(static item => KvOf(item.After)!) },
            Cursor = UnsafeWrap(page.Cursor),
            Revision = page.To,
        };
    }

    /// <inheritdoc/>
    public override async Task<DiffResponse> Diff(DiffRequest request, ServerCallContext context)
    {
        var query = new HistoryQuery(ToKeys(request.Key, request.RangeEnd))
        {
            From = ToPoint(request.From),
            To = ToPoint(request.To),
            Limit = request.Limit,
            Cursor = request.Cursor.Memory,
            KeysOnly = request.KeysOnly,
        };
        var page = calls.Settle(await services.History.DiffAsync(query, OptionsOf(context)));
        return new DiffResponse
        {
            Header = calls.HeaderAt(page.At.Revision),
            Diffs = { page.Items.Select(static item => DiffOf(item, valuesOmitted: false)) },
            Cursor = UnsafeWrap(page.Cursor),
            FromRevision = page.From,
            ToRevision = page.To,
        };
    }

    /// <inheritdoc/>
    public override Task<EditResponse> Revert(RevertRequest request, ServerCallContext context) => EditAsync(
        ToEdit(request) ?? throw GrpcErrors.Of(Failure.Invalid("a revert needs either \"to\" or \"revision\"")),
        request.Options ?? new(), context);

    /// <inheritdoc/>
    public override Task<EditResponse> Copy(CopyRequest request, ServerCallContext context) =>
        EditAsync(ToEdit(request), request.Options ?? new(), context);

    /// <inheritdoc/>
    public override async Task<EditResponse> Classify(ClassifyRequest request, ServerCallContext context) =>
        ResponseOf(calls.Settle(await services.Edits.ClassifyAsync(
            [.. request.Keys.Select(static kv => new PlannedKey(kv.Key.Memory, kv.Lease))], request.IncludeLeased,
            OptionsOf(context))));

    /// <inheritdoc/>
    public override async Task<PurgeResponse> Purge(PurgeRequest request, ServerCallContext context)
    {
        var (at, compacted, matched) = calls.Settle(
            await services.History.PurgeAsync(ToKeys(request.Key, request.RangeEnd), calls.OptionsOf(context)));
        return new PurgeResponse { Header = calls.HeaderAt(at), CompactRevision = compacted.Value, Matched = matched };
    }

    private static KeySpan ToKeys(ByteString key, ByteString rangeEnd) => new(key.Memory, rangeEnd.Memory);

    private static StorePoint ToPoint(Point? point) => point?.AtCase switch
    {
        Point.AtOneofCase.Revision => StorePoint.AtRevision(point.Revision),
        Point.AtOneofCase.UnixMs => StorePoint.AtTime(point.UnixMs),
        Point.AtOneofCase.AgoMs => StorePoint.Ago(point.AgoMs),
        _ => default,
    };

    private static Protocol.KeyValue? KvOf(KeyValue? version) => version is { } kv ? KvResponses.Of(kv) : null;

    private static Protocol.KeyValue KvOf(EditSkip skip) =>
        KvOf(skip.Version) ?? new() { Key = UnsafeWrap(skip.Key), Lease = skip.Lease };

    private static KeyDiff DiffOf(KeyTransition item, bool valuesOmitted) =>
        new() { Before = KvOf(item.Before), After = KvOf(item.After), ValuesOmitted = valuesOmitted };

    private static EditNote NoteOf((string Code, string Text) note) => new() { Code = note.Code, Message = note.Text };

    private static StampedEvent EventOf(KeyTransition change) => new()
    {
        Event = new()
        {
            Type = change.After is null ? EventType.Delete : EventType.Put,
            Kv = KvOf(change.After) ?? new() { Key = UnsafeWrap(change.Key), ModRevision = change.Revision },
            PrevKv = KvOf(change.Before),
        },
        Stamp = change.Stamp is { IsKnown: true } stamp
            ? new() { UnixMs = stamp.UnixMs, Kind = (Protocol.V1.Stamp.Types.Kind)stamp.Kind, Author = stamp.Author }
            : null,
        Omitted = change.Omitted,
    };

    private CallOptions OptionsOf(ServerCallContext context) =>
        calls.OptionsOf(context, behind: GrpcCalls.UnsentOf(context));

    private async Task<EditResponse> EditAsync(KeyEdit edit, EditOptions how, ServerCallContext context)
    {
        var options = OptionsOf(context) with { RequestId = how.RequestId.Memory };
        KeySpan[] excluded = [.. how.Exclude.Select(static span => ToKeys(span.Key, span.RangeEnd))];
        edit = edit with { Rules = new(excluded, how.IncludeLeased), Cursor = how.Part?.Cursor.Memory };
        return ResponseOf(calls.Settle(await services.Edits.RunAsync(edit, how.DryRun, how.Preview.Memory, options)));
    }

    private EditResponse ResponseOf(EditResult result)
    {
        return new EditResponse
        {
            Header = calls.HeaderAt(result.At),
            Diffs = { result.Changes.Select(static item => DiffOf(item, valuesOmitted: !item.HasValues)) },
            Skipped = { result.Skipped.Select(KvOf) },
            Preview = UnsafeWrap(result.Preview),
            Revision = result.Revision,
            Next = result.Cursor is { } cursor ? new() { Cursor = UnsafeWrap(cursor) } : null,
            Summary = new()
            {
                ResolvedRevision = result.Resolved.Revision,
                ResolvedUnixMs = result.Resolved.UnixMs,
                SkipReasons = { result.Skipped.Select(static skip => NoteOf(skip.Text)) },
                SkippedCount = result.SkippedCount,
                Warnings = { result.Warnings.Select(NoteOf) },
                NowUnixMs = services.History.NowMs,
            },
        };
    }
}
