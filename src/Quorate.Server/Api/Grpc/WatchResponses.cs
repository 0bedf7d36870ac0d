using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;

namespace Quorate.Server.Api.Grpc;

/// <summary>Converts the requests and responses of the Watch service.</summary>
internal static class WatchResponses
{
    private static readonly byte[] FirstKey = [0];

    /// <summary>Validates a request, and returns an error message or null. Where etcd has one, it is etcd's.</summary>
    public static string? FindFault(WatchCreateRequest request)
    {
        if (request.StartRevision < 0)
        {
            return ErrorTexts.Of(ApplyError.Compacted);
        }

        var end = request.RangeEnd.Span;
        if (!request.Match.IsEmpty && !KeyPattern.TryParse(request.Match.Span, out _, out var invalid))
        {
            return invalid;
        }

        if (!request.Match.IsEmpty && KeyRange.IsSingle(end))
        {
            return "a pattern needs a range of keys, not a single key";
        }

        return !KeyRange.IsSingle(end) && !KeyRange.IsFromKey(end) && end.SequenceCompareTo(request.Key.Span) <= 0
            ? "mvcc: watcher range is empty"
            : null;
    }

    /// <summary>The query of a request. An empty key means the lowest possible key.</summary>
    public static WatchQuery ToQuery(WatchCreateRequest request) =>
        new WatchQuery(request.Key.IsEmpty ? FirstKey : request.Key.Memory, request.RangeEnd.Memory)
        {
            From = request.StartRevision,
            NoPuts = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Noput),
            NoDeletes = request.Filters.Contains(WatchCreateRequest.Types.FilterType.Nodelete),
            WithBefore = request.PrevKv,
        }.Matching(request.Match.Span);

    /// <summary>
    /// Converts a batch of events to one response of any size, or to several if the client accepts fragments.
    /// </summary>
    public static IEnumerable<EncodedEvents> Of(
        long id, WatchCreateRequest request, IReadOnlyList<WatchEvent> changes, ResponseHeader header,
        int fragmentBytes)
    {
        var response = new EncodedEvents(new WatchResponse { Header = header, WatchId = id }, changes.Count);
        for (var i = 0; i < changes.Count; i++)
        {
            var encoded = changes[i].EncodeOnce<EncodedEvent>(request.PrevKv, Encode);
            if (request.Fragment && response.Count > 0 && response.EventBytes + encoded.Length > fragmentBytes)
            {
                response.Rest.Fragment = true;
                yield return response;
                response = new EncodedEvents(new WatchResponse { Header = header, WatchId = id });
            }

            response.Add(encoded);
        }

        yield return response;
    }

    private static EncodedEvent Encode(WatchEvent change, bool withBefore) =>
        new(change.IsDelete, change.Kv, withBefore ? change.Before : null);
}
