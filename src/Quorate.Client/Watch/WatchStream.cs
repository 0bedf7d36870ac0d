using System.Threading.Channels;
using Grpc.Core;
using Quorate.Client.Calls;
using Quorate.Client.Calls.Tls;
using Quorate.Protocol;
using Lock = System.Threading.Lock;

namespace Quorate.Client;

/// <summary>
/// The stream that all watches of a client share. If it breaks, they resume on a new one at another member. A slow
/// reader does not delay other watches: its watch is removed from the stream, and is created again once the reader has
/// caught up.
/// </summary>
/// <remarks>
/// A stream keeps the auth token that it was opened with. Once the server rejects that token, new watches go to a
/// successor stream with a new token. Existing watches are not moved, because an idle watch might have to resume from a
/// revision that has been compacted.
/// </remarks>
/// <param name="caller">Provides the endpoints.</param>
/// <param name="options">The client's limits.</param>
/// <param name="headers">Must include <c>hasleader</c>: a member without a leader may miss changes.</param>
internal sealed class WatchStream(Caller caller, QuorateClientOptions options, Metadata headers) : IAsyncDisposable
{
    private const long NoWatcher = -1;

    // When the server rejects a stream's auth token, new watches go to an additional (successor) stream. This limits
    // the number of those streams. At the limit, the last stream is reopened with all its watches instead.
    private const int SuccessorsMax = 16;

    // How many watches are created per round trip.
    private const int CreatingMax = 128;

    // A watch fails before one revision fills the heap, because any thread of the process could then run out of memory.
    private const double RevisionHeapShareMax = 0.8;

    private static readonly double RevisionBytesMax =
        GC.GetGCMemoryInfo().TotalAvailableMemoryBytes * RevisionHeapShareMax;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    // Shared with the additional streams that are opened for new auth tokens, because watches move between streams.
    private Lock _gate = new();
    private int _depth;
    private WatchStream? _successor;
    private WatchStream? _parent;
    private bool _isTokenRejected;
    private Login? _login;
    private int _refreshes;

    private readonly CancellationTokenSource _ends = new();
    private readonly Dictionary<long, Watcher> _active = [];
    private readonly Queue<Watcher> _waiting = new();

    // The paused watches that must fail if the stream breaks before they resume.
    private readonly HashSet<Watcher> _parked = [];

    // The server responds to create requests in order. A rejection has no watch ID, so it is for the oldest of these.
    private readonly Queue<Watcher> _creating = new();
    private long _lastId;
    private ChannelWriter<WatchRequest>? _requests;
    private Task _running = Task.CompletedTask;
    private bool _isRunning;

    // etcd's grpc-proxy numbers watches itself, and confirms them in any order. So watches are created one at a time
    // until the server has used an ID of ours. The proxy counts from 0, so its IDs are always lower.
    private bool _serverKeepsIds;

    private event Action? ProgressRequested;

    private IEnumerable<Watcher> Watchers => _active.Values.Concat(_waiting).Concat(_creating).Concat(_parked);

    private bool HasWatchesToKeep => _active.Count > 0 && _depth < SuccessorsMax;

    /// <summary>Creates a separate stream that also sends the progress requests of this one.</summary>
    public WatchStream NewChild()
    {
        var child = new WatchStream(caller, options, headers) { _parent = this };
        ProgressRequested += child.AskForProgress;
        return child;
    }

    /// <summary>Begins a watch.</summary>
    public Watcher Add(KeyRange keys, WatchOptions wanted)
    {
        var (range, pattern) = Patterns.OfWatch(keys, wanted);
        var watcher = new Watcher(range, wanted, options.WatchAnswersMax) { Pattern = pattern };
        lock (_gate)
        {
            Enqueue(watcher);
        }

        return watcher;
    }

    /// <summary>Resumes a watch that was paused because its reader fell behind.</summary>
    public void Resume(Watcher watcher)
    {
        lock (_gate)
        {
            if (watcher.State == WatcherState.Parked)
            {
                watcher.Stream!._parked.Remove(watcher);
                Enqueue(watcher);
            }
        }
    }

    /// <summary>Ends a watch.</summary>
    public void Remove(Watcher watcher)
    {
        lock (_gate)
        {
            watcher.Stream?.Leave(watcher, WatcherState.Gone);
        }
    }

    /// <summary>Requests a progress notification for all watches.</summary>
    public void AskForProgress()
    {
        lock (_gate)
        {
            _requests?.TryWrite(new WatchRequest { ProgressRequest = new WatchProgressRequest() });
            _successor?.AskForProgress();
        }

        ProgressRequested?.Invoke();
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        _parent?.ProgressRequested -= AskForProgress;
        await _ends.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
        FailAll(static _ => true, WatchErrors.Disposed());
        if (_successor is not null)
        {
            await _successor.DisposeAsync().ConfigureAwait(false);
        }

        _ends.Dispose();
    }

    private async Task RunAsync()
    {
        // Yield first, so that the caller that adds a watch does not wait for the stream to open.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        var failures = 0;
        var tlsFaultsInRow = 0;
        while (Open() is { } requests)
        {
            var endpoint = caller.Endpoints.Current;
            try
            {
                await LogInAsync(endpoint).ConfigureAwait(false);
                await TalkAsync(endpoint, requests).ConfigureAwait(false);
                await Session.DelayAsync(_refreshes++, _ends.Token).ConfigureAwait(false);
            }
            catch (Exception error) when (CallFault.Find<OutOfMemoryException>(error) is not null)
            {
                OnOutOfMemory();
            }
            catch (RpcException cause) when (!_ends.IsCancellationRequested
                && endpoint.Session?.TryRefresh(_login, CallFault.Of(cause).Reason, _refreshes) == true)
            {
                await Session.DelayAsync(_refreshes++, _ends.Token).ConfigureAwait(false);
            }
            catch (RpcException cause) when (!_ends.IsCancellationRequested)
            {
                failures++;
                var count = caller.Endpoints.Count;
                var fault = await endpoint.ExplainAsync(CallFault.Of(cause), failures >= count, _ends.Token)
                    .ConfigureAwait(false);
                tlsFaultsInRow = fault is TlsFault ? tlsFaultsInRow + 1 : 0;
                caller.Endpoints.Logger.WatchInterrupted(endpoint.Name, fault.Reason);
                var isRoundOver = failures % count == 0;
                var patience = tlsFaultsInRow >= count ? TimeSpan.Zero
                    : fault.IsLookupPending ? options.CallTimeout + options.LeaderTimeout
                    : options.LeaderTimeout;
                GiveUp(fault, endpoint, isRoundOver, patience);
                caller.Endpoints.FailOverFrom(endpoint);
                if (isRoundOver)
                {
                    await Task.Delay(Pause, _ends.Token).ConfigureAwait(false);
                }
            }
        }
    }

    private async Task LogInAsync(Endpoint endpoint)
    {
        _login = null;
        if (endpoint.Session is { } session)
        {
            _login = await session.GetAsync(endpoint, DateTime.UtcNow + options.CallTimeout, _ends.Token)
                .ConfigureAwait(false);
        }
    }

    // Runs the stream at one endpoint. Returns normally only if the stream must be reopened with a new token.
    private async Task TalkAsync(Endpoint endpoint, ChannelReader<WatchRequest> requests)
    {
        using var call = CancellationTokenSource.CreateLinkedTokenSource(_ends.Token);
        using var stream = endpoint.Watch.Watch(headers, cancellationToken: call.Token);

        // An established watch may be idle for any length of time, but the first create request must get a response.
        using var wait = new StallWait(endpoint.Detector);
        wait.Set(IsCreating());
        var writing = WriteAllAsync(stream.RequestStream, requests, call);
        try
        {
            while (await stream.ResponseStream.MoveNext(_ends.Token).ConfigureAwait(false))
            {
                wait.Set(isWaiting: false);
                var response = stream.ResponseStream.Current;
                var header = caller.HeaderOf(endpoint, response.Header);
                if (response is { Created: true, Canceled: false })
                {
                    header = await RuleOutLagAsync(endpoint, header).ConfigureAwait(false);
                }

                if (!Take(response, header, endpoint))
                {
                    return;
                }
            }

            throw new RpcException(new Status(StatusCode.Cancelled, "the member closed the stream"));
        }
        finally
        {
            Close();
            stream.Dispose();
            await writing.ConfigureAwait(false);
        }
    }

    private bool IsCreating()
    {
        lock (_gate)
        {
            return _creating.Count > 0;
        }
    }

    // A member that is behind a resumed watch either lags or was restored under the same cluster ID. In that case this
    // returns the header of a linearizable read, which cannot lag.
    private async ValueTask<AnswerHeader> RuleOutLagAsync(Endpoint endpoint, AnswerHeader header)
    {
        Watcher watcher;
        lock (_gate)
        {
            watcher = _creating.Peek();
        }

        if (!watcher.IsAheadOf(header))
        {
            return header;
        }

        var read = new RangeRequest { Key = watcher.FirstKey.Wire, CountOnly = true };
        var limits = new CallOptions(Caller.LeaderNeeded, DateTime.UtcNow + options.CallTimeout, _ends.Token);
        var response = await endpoint.Kv.RangeAsync(read, limits).ResponseAsync.ConfigureAwait(false);
        return caller.HeaderOf(endpoint, response.Header);
    }

    private static async Task WriteAllAsync(
        IClientStreamWriter<WatchRequest> stream, ChannelReader<WatchRequest> requests, CancellationTokenSource call)
    {
        try
        {
            await foreach (var request in requests.ReadAllAsync().ConfigureAwait(false))
            {
                await stream.WriteAsync(request).ConfigureAwait(false);
            }
        }
        catch (RpcException)
        {
            // The stream has ended. The reader gets its status, after any responses that preceded it.
        }
        finally
        {
            // If the reader does not fail by itself, it would wait forever for the response to an unsent request.
            call.CancelAfter(Pause);
        }
    }

    // Queues all watches for creation on a new stream, and returns the requests to send. Returns null if there are no
    // watches.
    private ChannelReader<WatchRequest>? Open()
    {
        lock (_gate)
        {
            foreach (var watcher in _active.Values.Concat(_creating))
            {
                if (watcher.State != WatcherState.Gone)
                {
                    watcher.State = WatcherState.Waiting;
                    _waiting.Enqueue(watcher);
                }
            }

            _active.Clear();
            _creating.Clear();
            _isTokenRejected = false;
            _serverKeepsIds = false;
            _requests = null;
            _isRunning = _waiting.Count > 0;
            if (!_isRunning)
            {
                return null;
            }

            var requests = Channel.CreateUnbounded<WatchRequest>(new UnboundedChannelOptions { SingleReader = true });
            _requests = requests.Writer;
            CreateNext();
            return requests.Reader;
        }
    }

    private void Close()
    {
        lock (_gate)
        {
            _requests?.Complete();
            _requests = null;
        }
    }

    private void Enqueue(Watcher watcher)
    {
        if (_ends.IsCancellationRequested)
        {
            watcher.Fail(WatchErrors.Disposed());
            return;
        }

        if (_isTokenRejected && HasWatchesToKeep)
        {
            _successor ??= new WatchStream(caller, options, headers) { _gate = _gate, _depth = _depth + 1 };
            _successor.Enqueue(watcher);
            return;
        }

        watcher.Stream = this;
        watcher.Id = NoWatcher;
        watcher.State = WatcherState.Waiting;
        _waiting.Enqueue(watcher);
        CreateNext();
        if (!_isRunning)
        {
            _isRunning = true;
            _running = caller.Endpoints.Supervisor.RunAsync("watch stream", RunAsync, _ends.Token);
        }
    }

    private void CreateNext()
    {
        var creatingMax = _serverKeepsIds ? CreatingMax : 1;
        while (_creating.Count < creatingMax && _requests is not null && _waiting.TryDequeue(out var next))
        {
            if (next.State == WatcherState.Waiting)
            {
                next.Id = ++_lastId;
                _creating.Enqueue(next);
                _requests.TryWrite(new WatchRequest { CreateRequest = next.ToRequest() });
            }
        }
    }

    private void Leave(Watcher watcher, WatcherState state)
    {
        watcher.State = state;
        _ = state == WatcherState.Parked && watcher.DetectsRollback ? _parked.Add(watcher) : _parked.Remove(watcher);
        if (_active.GetValueOrDefault(watcher.Id) == watcher)
        {
            _active.Remove(watcher.Id);
            Cancel(watcher.Id);
        }
    }

    private void Cancel(long id) => _requests?.TryWrite(
        new WatchRequest { CancelRequest = new WatchCancelRequest { WatchId = id } });

    // Handles a response. Returns false if the stream must be reopened with a new token.
    private bool Take(WatchResponse response, AnswerHeader header, Endpoint endpoint)
    {
        lock (_gate)
        {
            if (response.Canceled)
            {
                return TakeCanceled(response, endpoint);
            }

            if (response.Created)
            {
                TakeCreated(response, header);
            }
            else if (response.WatchId == NoWatcher)
            {
                foreach (var watcher in _active.Values.ToArray())
                {
                    watcher.Reached(header);
                    RecreateIfCaughtUp(watcher);
                }
            }
            else if (_active.TryGetValue(response.WatchId, out var watcher))
            {
                TakeFor(watcher, response, header);
            }

            return true;
        }
    }

    private bool TakeCanceled(WatchResponse response, Endpoint endpoint)
    {
        Watcher? watcher;
        if (response.Created)
        {
            _creating.TryDequeue(out watcher);
        }
        else
        {
            _active.Remove(response.WatchId, out watcher);
        }

        var error = WatchErrors.Canceled(response, endpoint);
        if (watcher is { State: not WatcherState.Gone }
            && endpoint.Session?.TryRefresh(_login, error.Reason, watcher.Refreshes++) == true)
        {
            _isTokenRejected = true;
            watcher.State = WatcherState.Waiting;
            _waiting.Enqueue(watcher);
            if (!HasWatchesToKeep)
            {
                return false;
            }

            Watcher[] moving = [.. _waiting.Where(static next => next.State == WatcherState.Waiting)];
            _waiting.Clear();
            Array.ForEach(moving, Enqueue);
            return true;
        }

        watcher?.Fail(error);
        CreateNext();
        return true;
    }

    private void TakeCreated(WatchResponse response, AnswerHeader header)
    {
        var watcher = _creating.Dequeue();
        _refreshes = 0;
        _serverKeepsIds = response.WatchId == watcher.Id;
        watcher.Id = response.WatchId;
        if (watcher.CheckHistory(header) is { } replaced)
        {
            Fail(watcher, replaced);
        }

        if (watcher.State == WatcherState.Gone)
        {
            Cancel(watcher.Id);
        }
        else
        {
            watcher.State = WatcherState.Active;
            _active.Add(watcher.Id, watcher);
            watcher.OnCreated(header);
            RecreateIfCaughtUp(watcher);
        }

        CreateNext();
    }

    private void TakeFor(Watcher watcher, WatchResponse response, AnswerHeader header)
    {
        if (response.Events.Count == 0)
        {
            watcher.Reached(header);
        }
        else if (!watcher.TryTake(response, header))
        {
            Leave(watcher, WatcherState.Parked);
        }
        else if (watcher.IncompleteBytes > RevisionBytesMax)
        {
            Fail(watcher, WatchErrors.TooLarge());
        }

        RecreateIfCaughtUp(watcher);
    }

    private void RecreateIfCaughtUp(Watcher watcher)
    {
        if (watcher.HasCaughtUp)
        {
            Leave(watcher, WatcherState.Waiting);
            Enqueue(watcher);
        }
    }

    private void Fail(Watcher watcher, QuorateException error)
    {
        watcher.Fail(error);
        Leave(watcher, WatcherState.Gone);
    }

    // Resuming would download the same revision again. Without fragments, it is unknown which watch it was for.
    private void OnOutOfMemory()
    {
        lock (_gate)
        {
            var largest = _active.Values.Select(static watcher => watcher.IncompleteBytes).DefaultIfEmpty().Max();
            FailAll(watcher => watcher.IncompleteBytes == largest, WatchErrors.TooLarge());
            FailAll(static watcher => watcher.DetectsRollback, WatchErrors.Interrupted());
        }
    }

    // Fails the watches that should not be retried. A watch that was once created successfully is retried indefinitely.
    // A watch that was never created times out, because the configured endpoints may be wrong.
    private void GiveUp(ICallFault fault, Endpoint endpoint, bool isRoundOver, TimeSpan patience)
    {
        if (fault.Reason == QuorateErrorReason.TooLarge && FindLargestNew() is { } oversized)
        {
            // One request has ended the stream. The other watches resume.
            FailAll(watcher => watcher == oversized, fault.ToException(endpoint));
        }
        else if (fault is { IsTransient: false, IsNotDone: true })
        {
            FailAll(static _ => true, fault.ToException(endpoint));
        }
        else if (isRoundOver)
        {
            FailAll(watcher => !watcher.WasCreated && watcher.Age >= patience, fault.ToException(endpoint));
        }

        FailAll(static watcher => watcher.DetectsRollback, WatchErrors.Interrupted());
        lock (_gate)
        {
            var error = fault.ToException(endpoint);
            foreach (var watcher in Watchers.Where(static watcher => watcher.State != WatcherState.Gone))
            {
                watcher.OnStreamFailed(error, caller.Endpoints.Count);
            }
        }
    }

    private Watcher? FindLargestNew()
    {
        lock (_gate)
        {
            return _creating.MaxBy(static watcher => watcher.KeyBytes);
        }
    }

    private void FailAll(Func<Watcher, bool> condition, Exception why)
    {
        lock (_gate)
        {
            foreach (var watcher in Watchers)
            {
                if (condition(watcher))
                {
                    watcher.State = WatcherState.Gone;
                    watcher.Fail(why);
                }
            }
        }
    }
}
