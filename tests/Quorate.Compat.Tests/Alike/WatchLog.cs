using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Protocol;

namespace Quorate.Compat.Tests.Alike;

/// <summary>
/// Records a watch stream: events by watcher, and other responses in order. A server may split events across responses
/// in any way that meets the rules checked here.
/// </summary>
internal sealed class WatchLog : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly AsyncDuplexStreamingCall<WatchRequest, WatchResponse> _call;
    private readonly Channel<WatchResponse> _words = Channel.CreateUnbounded<WatchResponse>();
    private readonly System.Threading.Lock _gate = new();
    private readonly Dictionary<long, Told> _told = [];
    private TaskCompletionSource _heard = NewSignal();

    public WatchLog(Watch.WatchClient client)
    {
        _call = client.Watch();
        _ = ReadAsync();
    }

    public Task SendAsync(WatchRequest request) => _call.RequestStream.WriteAsync(request);

    /// <summary>The next response without events, or null if none arrives.</summary>
    public async Task<WatchResponse?> NextWordAsync()
    {
        using var limit = new CancellationTokenSource(Patience);
        try
        {
            return await _words.Reader.ReadAsync(limit.Token);
        }
        catch (Exception e) when (e is OperationCanceledException or ChannelClosedException)
        {
            return null;
        }
    }

    /// <summary>Waits until a watcher's events meet a condition, and dequeues them.</summary>
    public async Task<IReadOnlyList<Event>> TakeAsync(long id, Func<IReadOnlyList<Event>, bool> isEnough)
    {
        using var limit = new CancellationTokenSource(Patience);
        while (true)
        {
            Task heard;
            lock (_gate)
            {
                var told = ToldTo(id);
                if (isEnough(told.Changes) || limit.IsCancellationRequested)
                {
                    var taken = told.Changes;
                    told.Changes = [];
                    return taken;
                }

                heard = _heard.Task;
            }

            await heard.WaitAsync(limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose() => _call.Dispose();

    private static TaskCompletionSource NewSignal() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    private async Task ReadAsync()
    {
        try
        {
            while (await _call.ResponseStream.MoveNext(CancellationToken.None))
            {
                Take(_call.ResponseStream.Current);
            }
        }
        catch (RpcException ended)
        {
            _words.Writer.TryWrite(new WatchResponse { CancelReason = ended.Status.ToString() });
        }

        _words.Writer.TryComplete();
    }

    private void Take(WatchResponse response)
    {
        if (response.Events.Count == 0)
        {
            Hear(response);
            return;
        }

        lock (_gate)
        {
            ToldTo(response.WatchId).Add(response);
            _heard.SetResult();
            _heard = NewSignal();
        }
    }

    private void Hear(WatchResponse word)
    {
        lock (_gate)
        {
            if (word.Created)
            {
                _told.Remove(word.WatchId);
            }
        }

        _words.Writer.TryWrite(word);
    }

    private Told ToldTo(long id)
    {
        if (!_told.TryGetValue(id, out var told))
        {
            _told[id] = told = new Told();
        }

        return told;
    }

    private sealed class Told
    {
        private long _last;
        private bool _isParted;

        public List<Event> Changes { get; set; } = [];

        // Records a response's events, and checks that revisions arrive in order. A revision's events may continue in
        // the next response only if this response is marked as a fragment.
        public void Add(WatchResponse response)
        {
            var first = response.Events[0].Kv.ModRevision;
            var last = response.Events[^1].Kv.ModRevision;
            if (first < _last || (first == _last && !_isParted) || response.Header.Revision < last)
            {
                Changes.Add(new Event { Kv = new KeyValue { Key = ByteString.CopyFromUtf8($"broken: {response}") } });
            }

            (_last, _isParted) = (last, response.Fragment);
            Changes.AddRange(response.Events);
        }
    }
}
