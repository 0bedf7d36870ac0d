using Google.Protobuf;
using Quorate.Protocol;
using Filter = Quorate.Protocol.WatchCreateRequest.Types.FilterType;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Opens the same watchers on etcd and on Quorate, over one stream each, and compares their events. The first watcher
/// covers all keys; its events determine how many events each other watcher must receive.
/// </summary>
internal sealed class Watchers(WatchLog etcd, WatchLog quorate, Seen seen, Findings findings) : IDisposable
{
    private const long OfEverything = 0;

    private readonly List<Event> _history = [];
    private readonly SortedDictionary<long, WatchCreateRequest> _open = [];
    private long _settled;

    public async Task BeginAsync()
    {
        var all = ByteString.CopyFrom(0);
        _settled = seen.Revision;
        await CreateAsync(new WatchCreateRequest { Key = all, RangeEnd = all, PrevKv = true });
    }

    /// <summary>Sends a request to both servers once they have delivered all pending events.</summary>
    public async Task AskAsync(WatchRequest request)
    {
        await SettleAsync();
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                await CreateAsync(request.CreateRequest);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest when _open.Remove(request.CancelRequest.WatchId):
                seen.Watchers.Remove(request.CancelRequest.WatchId);
                await SendAsync(request);
                await HearAsync(request);
                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                // No response is expected. If a server sent one, the next comparison of responses would fail.
                await SendAsync(request);
                break;

            // Skip progress requests while a watcher waits for a future revision, because etcd 3.4 reports progress
            // even then.
            case WatchRequest.RequestUnionOneofCase.ProgressRequest
                when _open.Values.All(watch => watch.StartRevision <= seen.Revision):
                await SendAsync(request);
                await HearAsync(request);
                break;
        }
    }

    /// <summary>Waits until every watcher has its expected events, and compares the two servers.</summary>
    public async Task SettleAsync()
    {
        var known = _history.Count;
        if (_settled < seen.Revision)
        {
            _history.AddRange(await CompareAsync(
                OfEverything, told => told.Count > 0 && told[^1].Kv.ModRevision >= seen.Revision));
            _settled = seen.Revision;
        }

        foreach (var (id, watch) in _open.Where(static open => open.Key != OfEverything))
        {
            var due = _history.Skip(known).Count(change => Wants(watch, change));
            await CompareAsync(id, told => told.Count >= due);
        }
    }

    public void Dispose()
    {
        etcd.Dispose();
        quorate.Dispose();
    }

    // Whether the watch should receive this event. An empty key in the watch request means the smallest key, "\0".
    private static bool Wants(WatchCreateRequest watch, Event change)
    {
        ReadOnlySpan<byte> key = watch.Key.IsEmpty ? [0] : watch.Key.Span;
        var end = watch.RangeEnd.Span;
        var place = change.Kv.Key.Span.SequenceCompareTo(key);
        var isInRange = end.IsEmpty
            ? place == 0
            : place >= 0 && (end is [0] || change.Kv.Key.Span.SequenceCompareTo(end) < 0);
        var unwanted = change.Type == Event.Types.EventType.Put ? Filter.Noput : Filter.Nodelete;
        return isInRange && change.Kv.ModRevision >= watch.StartRevision && !watch.Filters.Contains(unwanted);
    }

    private async Task CreateAsync(WatchCreateRequest request)
    {
        var asked = new WatchRequest { CreateRequest = request };
        await SendAsync(asked);
        if (await HearAsync(asked) is not { Canceled: false } created)
        {
            return;
        }

        if (request.StartRevision > 0 && request.StartRevision < seen.Compacted)
        {
            await HearAsync(asked);
            return;
        }

        _open[created.WatchId] = request;
        seen.Watchers.Add(created.WatchId);
        seen.Watchers.Remove(OfEverything);
        if (request.StartRevision > 0)
        {
            var due = _history.Count(change => Wants(request, change));
            await CompareAsync(created.WatchId, told => told.Count >= due);
        }
    }

    private Task SendAsync(WatchRequest request) => Task.WhenAll(etcd.SendAsync(request), quorate.SendAsync(request));

    // Compares the next response from etcd with the next one from Quorate, and returns etcd's response.
    private async Task<WatchResponse?> HearAsync(WatchRequest request)
    {
        var (theirs, ours) = (etcd.NextWordAsync(), quorate.NextWordAsync());
        findings.Judge(request, Print(await theirs), Print(await ours));
        if ((await theirs)?.CancelReason is { Length: > 0 } reason)
        {
            findings.Count(reason);
        }

        return await theirs;
    }

    private async Task<IReadOnlyList<Event>> CompareAsync(long id, Func<IReadOnlyList<Event>, bool> isEnough)
    {
        var (theirs, ours) = (etcd.TakeAsync(id, isEnough), quorate.TakeAsync(id, isEnough));
        var request = new WatchRequest { CreateRequest = _open[id] };
        Assert.True(
            isEnough(await theirs),
            $"etcd has told only {Print(await theirs)} to {request} at revision {seen.Revision}, and before that\n"
            + string.Join('\n', findings.Differences));
        findings.Compare(request, Print(await theirs), Print(await ours));
        return await theirs;
    }

    private static string Print(IEnumerable<Event> told) => $"{{ {string.Join('\n', told)} }}";

    private static string Print(WatchResponse? word) => word is null ? "{ nothing }" : AnswerText.Of(word);
}
