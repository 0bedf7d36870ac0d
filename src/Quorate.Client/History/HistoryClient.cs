using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Protocol.V1;
using Service = Quorate.Protocol.V1.History.HistoryClient;
using WireOptions = Quorate.Protocol.V1.EditOptions;

namespace Quorate.Client;

/// <summary>Calls the History service.</summary>
internal sealed class HistoryClient(Caller caller) : IHistoryClient
{
    private const int RequestIdBytes = 16;
    private const int PreviewsMax = 5;
    private const int ClockToleranceMs = 5000;

    private delegate AsyncUnaryCall<T> Call<TPart, T>(Service service, TPart part, CallOptions call);

    public async Task<ChangesAnswer> GetChangesAsync(
        KeyRange keys, ChangesOptions? options = null, CancellationToken cancellationToken = default)
    {
        options ??= new();
        var request = new ChangesRequest
        {
            Key = keys.Key.Wire,
            RangeEnd = keys.End.Wire,
            Since = options.Since is { } since ? ToWire(since) : null,
            Until = ToWire(options.Until),
            Author = options.Author ?? "",
            KeysOnly = options.KeysOnly,
            LimitPerRevision = options.LimitPerRevision,
        };
        var ((first, from), pages) = await ReadAsync(
            (at, cursor, call) => at.ChangesAsync(new(request) { Cursor = cursor }, call),
            static page => page.Cursor, cancellationToken).ConfigureAwait(false);
        ChangesAnswer? answer = null;
        var changes = pages.SelectMany(page =>
        {
            answer!.OldestRevision = Math.Max(answer.OldestRevision, page.OldestRevision);
            return page.Changes.Select(ChangeOf);
        });
        return answer = new(caller.HeaderOf(from, first.Header), changes, first.OldestRevision)
        {
            OldestTime = first.OldestUnixMs > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(first.OldestUnixMs) : null,
        };
    }

    public async Task<GetAtAnswer> GetAtAsync(
        KeyRange keys, HistoryPoint at, bool keysOnly = false, CancellationToken cancellationToken = default)
    {
        var request = new RangeAtRequest
        {
            Key = keys.Key.Wire,
            RangeEnd = keys.End.Wire,
            At = ToWire(at),
            KeysOnly = keysOnly,
        };
        var ((first, from), pages) = await ReadAsync(
            (service, cursor, call) => service.RangeAtAsync(new(request) { Cursor = cursor }, call),
            static page => page.Cursor, cancellationToken).ConfigureAwait(false);
        var found = pages.SelectMany(static page => page.Kvs.Select(KvResponses.Of));
        return new(caller.HeaderOf(from, first.Header), found, first.Revision);
    }

    public async Task<DiffAnswer> DiffAsync(
        KeyRange keys, HistoryPoint before, HistoryPoint after = default, bool keysOnly = false,
        CancellationToken cancellationToken = default)
    {
        var request = new DiffRequest
        {
            Key = keys.Key.Wire,
            RangeEnd = keys.End.Wire,
            From = ToWire(before),
            To = ToWire(after),
            KeysOnly = keysOnly,
        };
        var ((first, from), pages) = await ReadAsync(
            (at, cursor, call) => at.DiffAsync(new(request) { Cursor = cursor }, call),
            static page => page.Cursor, cancellationToken).ConfigureAwait(false);
        var differences = pages.SelectMany(page => page.Diffs.Select(diff => DifferenceOf(diff, keysOnly)));
        return new(caller.HeaderOf(from, first.Header), differences, first.FromRevision, first.ToRevision);
    }

    public Task<EditAnswer> RevertAsync(
        KeyRange keys, HistoryPoint point, EditOptions? options = null,
        CancellationToken cancellationToken = default) =>
        RevertAsync(
            new RevertRequest { Key = keys.Key.Wire, RangeEnd = keys.End.Wire, To = ToWire(point) }, options,
            cancellationToken);

    public Task<EditAnswer> RevertRevisionAsync(
        long revision, KeyRange? keys = null, EditOptions? options = null,
        CancellationToken cancellationToken = default)
    {
        // Reject an empty key, which the server would read as all keys.
        if (keys is { Key.IsEmpty: true })
        {
            throw new ArgumentException("The key must not be empty. Pass null to undo all keys.", nameof(keys));
        }

        var (key, end) = keys.GetValueOrDefault();
        return RevertAsync(
            new RevertRequest { Key = key.Wire, RangeEnd = end.Wire, Revision = revision }, options, cancellationToken);
    }

    public Task<EditAnswer> CopyAsync(
        Bytes source, Bytes destination, CopyOptions? options = null, CancellationToken cancellationToken = default) =>
        CopyAsync(source, destination, isMove: false, options ?? new(), cancellationToken);

    public Task<EditAnswer> MoveAsync(
        Bytes source, Bytes destination, CopyOptions? options = null, CancellationToken cancellationToken = default) =>
        CopyAsync(source, destination, isMove: true, options ?? new(), cancellationToken);

    public async Task<IReadOnlyList<SkippedKey>> ClassifyAsync(
        IEnumerable<(Bytes Key, LeaseId Lease)> keys, bool includeLeased = false,
        CancellationToken cancellationToken = default)
    {
        var request = new ClassifyRequest { IncludeLeased = includeLeased };
        request.Keys.Add(keys.Select(
            static one => new Protocol.KeyValue { Key = one.Key.Wire, Lease = one.Lease.Value }));
        var (response, from) = await AskAsync(
            static (at, request, call) => at.ClassifyAsync(request, call), request, isIdempotent: true,
            cancellationToken).ConfigureAwait(false);
        return ResponseOf(caller.HeaderOf(from, response.Header), response).SkippedKeys;
    }

    public async Task<PurgeAnswer> PurgeAsync(KeyRange keys, CancellationToken cancellationToken = default)
    {
        var (response, from) = await AskAsync(
            static (at, request, call) => at.PurgeAsync(request, call),
            new PurgeRequest { Key = keys.Key.Wire, RangeEnd = keys.End.Wire }, isIdempotent: false,
            cancellationToken).ConfigureAwait(false);
        return new(caller.HeaderOf(from, response.Header), response.CompactRevision) { Matched = response.Matched };
    }

    private Task<EditAnswer> RevertAsync(
        RevertRequest request, EditOptions? options, CancellationToken cancellationToken) => EditAsync(
        new((at, edit, call) => at.RevertAsync(new(request) { Options = edit }, call),
            IsOneKey: !request.Key.IsEmpty && request.RangeEnd.IsEmpty, HasTime: request.To?.UnixMs > 0),
        options ?? new(), cancellationToken);

    private Task<EditAnswer> CopyAsync(
        Bytes source, Bytes destination, bool isMove, CopyOptions options, CancellationToken cancellationToken)
    {
        var request = new CopyRequest
        {
            Source = source.Wire,
            Destination = destination.Wire,
            Prefix = options.IsPrefix,
            Move = isMove,
            Overwrite = options.Overwrite,
        };
        return EditAsync(
            new((at, edit, call) => at.CopyAsync(new(request) { Options = edit }, call), IsOneKey: !options.IsPrefix),
            options, cancellationToken);
    }

    // Runs a revert, copy or move. The request always carries a token obtained from a dry run. Applying the edit
    // invalidates that token, so a retry cannot apply it twice, even if the cluster has forgotten the request id.
    private async Task<EditAnswer> EditAsync(Edit edit, EditOptions options, CancellationToken cancellationToken)
    {
        // An older server ignores the rules. A dry run proves that the token is bound to them, and so that such a
        // server would reject it.
        var dryRun = options with { DryRun = true };
        if (HasRules(options) && options is { DryRun: false, Preview.IsEmpty: false })
        {
            await SendAsync(edit, dryRun, cancellationToken).ConfigureAwait(false);
        }

        if (options.DryRun || !options.Preview.IsEmpty)
        {
            return await SendAsync(edit, options, cancellationToken).ConfigureAwait(false);
        }

        for (var previews = 1; ; previews++)
        {
            var plan = await SendAsync(edit, dryRun, cancellationToken).ConfigureAwait(false);
            var previewed = options with { Preview = plan.Preview };
            try
            {
                // An empty part is still sent, because the last one releases the history.
                if (plan.Differences.Count == 0 && !options.InParts)
                {
                    return plan;
                }

                return await SendAsync(edit, previewed, cancellationToken).ConfigureAwait(false);
            }
            catch (QuorateException e) when (e.Reason == QuorateErrorReason.Conflict && previews < PreviewsMax)
            {
                // The keys changed after the dry run, so start over with a new one. That is safe, because the caller
                // never saw the result of the old dry run.
            }
        }
    }

    private async Task<EditAnswer> SendAsync(Edit edit, EditOptions options, CancellationToken cancellationToken)
    {
        var wire = new WireOptions
        {
            DryRun = options.DryRun,
            Preview = options.Preview.Wire,
            RequestId = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(options.DryRun ? 0 : RequestIdBytes)),
            IncludeLeased = options.IncludeLeased,
            Part = options.InParts ? new() { Cursor = options.Cursor.Wire } : null,
        };
        wire.Exclude.Add(options.Exclude.Select(
            static keys => new Protocol.V1.KeySpan { Key = keys.Key.Wire, RangeEnd = keys.End.Wire }));
        var sentMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var (response, from) = await AskAsync(edit.Send, wire, options.DryRun, cancellationToken).ConfigureAwait(false);
        if (options.DryRun && response.Summary is null
            && (HasRules(options) || (!edit.IsOneKey && response.Diffs.Any(HasLease))))
        {
            throw new QuorateException(
                QuorateErrorReason.Unsupported,
                $"{from.Name} runs an older version of Quorate, which cannot exclude keys or protect keys with a "
                + "lease; nothing was written; upgrade it, or edit narrower prefixes or single keys")
            {
                Endpoint = from.Name,
            };
        }

        if (options is { InParts: true, DryRun: true } && response.Next is null)
        {
            throw new QuorateException(
                QuorateErrorReason.Unsupported,
                $"{from.Name} runs an older version of Quorate, which cannot work in parts; upgrade it")
            {
                Endpoint = from.Name,
            };
        }

        var answer = ResponseOf(caller.HeaderOf(from, response.Header), response);
        return edit.HasTime && response.Summary is { } summary && CompareClocks(summary.NowUnixMs, sentMs) is { } skew
            ? answer with { Warnings = [.. answer.Warnings, skew] }
            : answer;
    }

    private static bool HasRules(EditOptions options) => options.IncludeLeased || options.Exclude.Count > 0;

    private static bool HasLease(KeyDiff diff) => diff is { Before.Lease: not 0 } or { After.Lease: not 0 };

    // Returns a warning if a time that was read from the local clock means something else to the cluster.
    private static string? CompareClocks(long clusterMs, long sentMs)
    {
        var receivedMs = Math.Max(sentMs, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        var aheadMs = clusterMs - Math.Clamp(clusterMs, sentMs, receivedMs);
        return Math.Abs(aheadMs) <= ClockToleranceMs ? null
            : $"times refer to the cluster's clock, which is {Math.Abs(aheadMs) / 1000} s "
                + $"{(aheadMs > 0 ? "ahead of" : "behind")} this machine's";
    }

    private static EditAnswer ResponseOf(AnswerHeader header, EditResponse response)
    {
        // A server that sends no summary has only one reason to skip a key.
        var ended = new EditNote { Code = "lease_ended", Message = "its lease has ended" };
        KeyValue[] skipped = [.. response.Skipped.Select(KvResponses.Of)];
        var summary = response.Summary
            ?? new() { SkipReasons = { skipped.Select(_ => ended) }, SkippedCount = skipped.Length };
        return new(
            header, response.Revision, [.. response.Diffs.Select(static diff => DifferenceOf(diff, keysOnly: false))],
            skipped, new Bytes(response.Preview))
        {
            SkippedKeys = [.. skipped.Zip(
                summary.SkipReasons, (kv, why) => new SkippedKey(kv.Key, why.Code, why.Message) { Lease = kv.Lease })],
            SkippedCount = summary.SkippedCount,
            Warnings = [.. summary.Warnings.Select(static warning => warning.Message)],
            ResolvedRevision = summary.ResolvedRevision,
            ResolvedTime = TimeOf(summary.ResolvedUnixMs),
            Cursor = new Bytes(response.Next?.Cursor ?? ByteString.Empty),
        };
    }

    // Reads the first page now, and the others on demand.
    private async Task<(Answered<T> First, IAsyncEnumerable<T> Pages)> ReadAsync<T>(
        Call<ByteString, T> read, Func<T, ByteString> cursorOf, CancellationToken cancellationToken)
    {
        var first = await AskAsync(read, ByteString.Empty, isIdempotent: true, cancellationToken)
            .ConfigureAwait(false);
        return (first, PagesAsync(cancellationToken));

        async IAsyncEnumerable<T> PagesAsync([EnumeratorCancellation] CancellationToken token)
        {
            var page = first.Value;
            yield return page;
            while (cursorOf(page) is { IsEmpty: false } cursor)
            {
                (page, _) = await AskAsync(read, cursor, isIdempotent: true, token).ConfigureAwait(false);
                yield return page;
            }
        }
    }

    private async Task<Answered<T>> AskAsync<TPart, T>(
        Call<TPart, T> ask, TPart part, bool isIdempotent, CancellationToken cancellationToken)
    {
        try
        {
            return await caller.AskAsync(
                (endpoint, part, call) => ask(endpoint.History, part, call).ResponseAsync, part, isIdempotent,
                cancellationToken).ConfigureAwait(false);
        }
        catch (QuorateException e) when (Refine(e) is var (reason, message))
        {
            throw new QuorateException(reason, message, e) { Endpoint = e.Endpoint, ServerMessage = e.ServerMessage };
        }
    }

    // Maps the status codes of etcd and older members to the meanings that they have in the History service.
    private static (QuorateErrorReason Reason, string Message)? Refine(QuorateException error) =>
        (error.Reason, (error.InnerException as RpcException)?.StatusCode) switch
        {
            (QuorateErrorReason.Refused, StatusCode.AlreadyExists) => (QuorateErrorReason.KeyExists, error.Message),
            (QuorateErrorReason.Refused, StatusCode.NotFound) => (QuorateErrorReason.KeyNotFound, error.Message),
            (QuorateErrorReason.Unsupported, _) => (
                error.Reason,
                $"{error.Endpoint} does not support history, revert, copy or move: it runs etcd, or a version of "
                + "Quorate that must be upgraded first"),
            _ => null,
        };

    private static Point ToWire(HistoryPoint point) => point switch
    {
        { Revision: { } revision } => new() { Revision = revision },
        { Time: { } time } => new() { UnixMs = time.ToUnixTimeMilliseconds() },
        { Age: { } age } => new() { AgoMs = (long)age.TotalMilliseconds },
        _ => new(),
    };

    private static KeyChange ChangeOf(StampedEvent change)
    {
        var (kv, stamp) = (KvResponses.Of(change.Event.Kv), change.Stamp ?? new());
        var isPut = change.Event.Type == Protocol.Event.Types.EventType.Put;
        return new(kv.ModRevision, kv.Key, KvResponses.OfPrevious(change.Event.PrevKv), isPut ? kv : null)
        {
            Time = TimeOf(stamp.UnixMs),
            AuthorKind = (ChangeAuthorKind)stamp.Kind,
            Author = stamp.Author.Length > 0 ? stamp.Author : null,
            Omitted = change.Omitted,
        };
    }

    private static KeyDifference DifferenceOf(KeyDiff diff, bool keysOnly) => new(
        new Bytes((diff.After ?? diff.Before).Key), KvResponses.OfPrevious(diff.Before),
        KvResponses.OfPrevious(diff.After))
    {
        ValuesOmitted = keysOnly || diff.ValuesOmitted,
    };

    private static DateTimeOffset? TimeOf(long ms) => ms > 0 ? DateTimeOffset.FromUnixTimeMilliseconds(ms) : null;

    private sealed record Edit(Call<WireOptions, EditResponse> Send, bool IsOneKey, bool HasTime = false);
}
