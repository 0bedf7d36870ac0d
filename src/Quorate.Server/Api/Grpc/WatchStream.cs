using System.Threading.Channels;
using Google.Protobuf;
using Grpc.Core;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Protocol;
using Quorate.Server.Api.Grpc.Marshalling;
using Quorate.Server.Services;
using Lock = System.Threading.Lock;

namespace Quorate.Server.Api.Grpc;

/// <summary>
/// One gRPC watch stream. The responses of all its watchers share one queue. While the queue is full, further events
/// stay in the store and are delivered later. No client request is read during that time either, because each request
/// would add a response.
/// </summary>
/// <param name="session">The source of events.</param>
/// <param name="calls">Creates response headers.</param>
/// <param name="fragmentBytes">The size at which a response is split for clients that accept fragments.</param>
/// <param name="unsent">The unsent responses of the whole connection, including this queue.</param>
/// <param name="reservation">Supplies the memory budget for watchers and queued events.</param>
internal sealed class WatchStream(
    WatchSession session, GrpcCalls calls, int fragmentBytes, SendBacklog? unsent = null,
    MemoryReservation? reservation = null) : IWatchConsumer
{
    // The queue limit is small, because thousands of clients may stall at once. A single batch may exceed it.
    private const long QueuedBytesMax = 256 << 10;

    // The size of a response without events.
    private const long SmallBytes = 128;
    private const long AllWatchers = -1;

    // Queued responses are flushed together, up to this many bytes. The limit is needed because a client that has
    // stopped reading is noticed only during a flush.
    private const long UnflushedBytesMax = 32 << 10;
    private static readonly WriteOptions MoreFollows = new(WriteFlags.BufferHint);

    // Keeps CancelAtSnapshotsAsync from cancelling a watcher that is still being created. Event delivery never waits
    // for this lock.
    private readonly Lock _creating = new();
    private readonly Lock _gate = new();
    private readonly SortedDictionary<long, Entry> _entries = [];
    private readonly Dictionary<Watcher, Entry> _byWatcher = [];
    private readonly Channel<EncodedEvents> _queue =
        Channel.CreateUnbounded<EncodedEvents>(new UnboundedChannelOptions { SingleReader = true });

    private readonly WatchRoom _space = new(QueuedBytesMax);
    private WatchMemory? _memory;
    private long _nextId;
    private bool _waitsForConnection;
    private LinkedListNode<Action>? _place;
    private TaskCompletionSource? _waiting;

    /// <summary>Called once for each watcher that is cancelled because its user has lost the permission.</summary>
    public Action<WatchQuery, Status>? OnDenied { get; init; }

    /// <inheritdoc/>
    public IReadOnlyList<Watcher> Watchers
    {
        get
        {
            lock (_creating)
            {
                return Entries().ConvertAll(static entry => entry.Watcher);
            }
        }
    }

    /// <summary>Whether the stream has failed because an event could not be read from the store.</summary>
    public bool IsUnreadable { get; private set; }

    private bool IsScarce => unsent is { IsScarce: true } || reservation is { Account.Budget.IsTight: true };

    /// <summary>Sends the queued responses until the stream fails. Returns normally once it is cancelled.</summary>
    public async Task WriteAllAsync<T>(
        IServerStreamWriter<T> responses, Func<EncodedEvents, T> toMessage, CancellationToken cancellationToken)
    {
        var unflushed = 0L;
        await using var ending = cancellationToken.UnsafeRegister(
            static queue => ((Channel<EncodedEvents>)queue!).Writer.TryComplete(), _queue);
        while (await _queue.Reader.WaitToReadAsync(CancellationToken.None)
            && !cancellationToken.IsCancellationRequested && _queue.Reader.TryRead(out var answer))
        {
            var bytes = SmallBytes + answer.EventBytes;
            unflushed = unflushed + bytes < UnflushedBytesMax && _queue.Reader.TryPeek(out _) ? unflushed + bytes : 0;
            responses.WriteOptions = unflushed > 0 ? MoreFollows : null;
            OnLeftQueue(answer);

            // If `unsent` is set, writing the events makes the connection count them against the memory budget. Release
            // this stream's reservation for them first, so that they are not counted twice.
            var handedOver = unsent is null ? 0 : answer.EventBytes;
            _memory?.Add(-handedOver);
            await responses.WriteAsync(toMessage(answer), cancellationToken);
            _memory?.Add(handedOver - ChargeFor(answer));
            if (_space.Return(bytes))
            {
                Volatile.Read(ref _waiting)?.TrySetResult();
                session.Resume();
            }
        }
    }

    /// <summary>Waits until the queue is not full.</summary>
    public Task HasSpaceAsync(CancellationToken cancellationToken)
    {
        if (!_space.IsFull(IsScarce))
        {
            return Task.CompletedTask;
        }

        var waiting = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref _waiting, waiting);

        // Check again, because the writer may have drained the queue before _waiting was set.
        return _space.IsFull() ? waiting.Task.WaitAsync(cancellationToken) : Task.CompletedTask;
    }

    /// <summary>
    /// Delays a request to watch from a start revision while the connection has many unsent responses. Such a watch
    /// reads history, so it gets the same backpressure as a read. Other requests are not delayed.
    /// </summary>
    public Task TurnAsync(WatchRequest request, CancellationToken cancellationToken) =>
        unsent is { AreMany: true } && request.CreateRequest is { StartRevision: > 0 }
            ? unsent.TurnAsync(cancellationToken)
            : Task.CompletedTask;

    /// <summary>Authorizes a request. If it is denied, this queues the response and returns the error.</summary>
    public async ValueTask<Failure?> AuthorizeAsync(WatchRequest request, CancellationToken cancellationToken)
    {
        if (request.CreateRequest is not { StartRevision: >= 0 } create
            || await session.AuthorizeAsync(WatchResponses.ToQuery(create), cancellationToken) is not { } denial)
        {
            return null;
        }

        OpenMemory();
        Reject(GrpcErrors.ToCancelReason(denial));
        return denial;
    }

    /// <summary>Handles one request.</summary>
    public void Take(WatchRequest request)
    {
        OpenMemory();
        switch (request.RequestUnionCase)
        {
            case WatchRequest.RequestUnionOneofCase.CreateRequest:
                lock (_creating)
                {
                    Create(request.CreateRequest);
                }

                break;
            case WatchRequest.RequestUnionOneofCase.CancelRequest:
                Cancel(request.CancelRequest.WatchId);
                break;
            case WatchRequest.RequestUnionOneofCase.ProgressRequest:
                session.RequestProgress(Watchers, about: null);
                break;
        }
    }

    /// <summary>Requests progress notifications for idle watchers that set <c>progress_notify</c>.</summary>
    public void AskForNotes()
    {
        foreach (var entry in Entries())
        {
            if (entry.Request.ProgressNotify && !entry.HadEvents)
            {
                session.RequestProgress([entry.Watcher], entry.Watcher);
            }

            entry.HadEvents = false;
        }
    }

    /// <summary>
    /// Cancels all watchers whenever this member installs a snapshot. A client asks for this with the header
    /// <c>quorate-watch: until-snapshot</c>.
    /// </summary>
    public async Task CancelAtSnapshotsAsync(CancellationToken cancellationToken)
    {
        var installed = session.NextSnapshot;
        while (true)
        {
            await installed.WaitAsync(cancellationToken);
            installed = session.NextSnapshot;
            lock (_creating)
            {
                Entries().ForEach(entry => Cancel(entry.Id, "quorate: snapshot installed"));
            }
        }
    }

    /// <summary>Ends the stream with an error, after the responses that are queued.</summary>
    public void Fail(Exception error) => _queue.Writer.TryComplete(error);

    /// <summary>Ends all watchers.</summary>
    public void End()
    {
        foreach (var entry in Entries())
        {
            entry.Slot.Dispose();
            session.Remove(entry.Watcher);
        }

        _memory?.Dispose();
        unsent?.Watchers.Remove(_place);
        while (_queue.Reader.TryRead(out var answer))
        {
            OnLeftQueue(answer);
        }
    }

    /// <inheritdoc/>
    public void Added(Watcher watcher, Revision at) =>
        Send(new WatchResponse { Header = calls.HeaderAt(at), WatchId = IdOf(watcher), Created = true });

    /// <inheritdoc/>
    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        if (watcher.HasOverflowed)
        {
            CancelRemoved(watcher, OverBudgetReason());
            return true;
        }

        if (_space.IsFull(IsScarce) || WaitsForConnection())
        {
            return false;
        }

        if (Find(watcher) is { } entry)
        {
            EncodedEvents[] answers =
                [.. WatchResponses.Of(entry.Id, entry.Request, changes, calls.HeaderAt(upTo), fragmentBytes)];
            var charge = 0L;
            foreach (var answer in answers)
            {
                charge += ChargeFor(answer);
            }

            if (_memory?.TryQueue(charge) == false)
            {
                return false;
            }

            entry.HadEvents = true;
            foreach (var answer in answers)
            {
                Enqueue(answer);
            }
        }

        return true;
    }

    /// <inheritdoc/>
    public void Reached(Watcher? watcher, Revision revision)
    {
        // A null watcher means that this progress notification is for all watchers. A watcher that is not found has
        // been cancelled. Its notification must be dropped, not sent to all watchers.
        if ((watcher is null ? AllWatchers : Find(watcher)?.Id) is { } id)
        {
            Send(new WatchResponse { Header = calls.HeaderAt(revision), WatchId = id });
        }
    }

    /// <inheritdoc/>
    public void Compacted(Watcher watcher, Revision oldest)
    {
        if (Find(watcher) is { Id: var id })
        {
            Forget(id);
            Send(new WatchResponse
            {
                Header = calls.HeaderAt(Revision.None),
                WatchId = id,
                Canceled = true,
                CompactRevision = oldest.Value,
            });
        }
    }

    /// <inheritdoc/>
    public void Denied(Watcher watcher, Failure reason)
    {
        if (CancelRemoved(watcher, GrpcErrors.ToCancelReason(reason)))
        {
            OnDenied?.Invoke(watcher.Query, GrpcErrors.Of(reason).Status);
        }
    }

    /// <inheritdoc/>
    /// <remarks>
    /// Fails the whole stream instead of cancelling one watcher, because clients give up a cancelled watcher but resume
    /// the watchers of a failed stream.
    /// </remarks>
    public void Unreadable(Failure reason)
    {
        IsUnreadable = true;
        Fail(GrpcErrors.Of(reason));
    }

    // Starts tracking this stream's memory. Not called until the first request, so that an idle stream uses none of the
    // memory budget.
    private void OpenMemory() => _memory ??= reservation is null ? null : new WatchMemory(reservation, session.Resume);

    private void Create(WatchCreateRequest request)
    {
        if (WatchResponses.FindFault(request) is { } fault)
        {
            Reject(fault);
            return;
        }

        if (!session.Reserve().TryGet(out var slot, out var tooMany))
        {
            Reject(GrpcErrors.ToCancelReason(tooMany));
            return;
        }

        if (_memory?.TryAddWatcher(ChargeFor(request)) == false)
        {
            slot.Dispose();
            Reject(OverBudgetReason());
            return;
        }

        var watcher = session.Create(
            WatchResponses.ToQuery(request), this, _memory?.RevisionBytesMax ?? long.MaxValue);
        if (!TryEnter(request, watcher, slot))
        {
            slot.Dispose();
            _memory?.RemoveWatcher(ChargeFor(request));
            Reject("mvcc: duplicate watch ID provided on the WatchStream");
            return;
        }

        // TryAdd fails only if the member has stopped, and then the whole stream is about to end with an error.
        _ = session.TryAdd(watcher);
    }

    private void Cancel(long id, string reason = "")
    {
        if (Forget(id) is { } entry)
        {
            session.Remove(entry.Watcher);
            var header = calls.HeaderNow();
            Send(new WatchResponse { Header = header, WatchId = id, Canceled = true, CancelReason = reason });
        }
    }

    // Tells the client that a watcher is cancelled. The watcher must already be unsubscribed from events.
    private bool CancelRemoved(Watcher watcher, string reason)
    {
        if (Find(watcher) is not { Id: var id } || Forget(id) is null)
        {
            return false;
        }

        var header = calls.HeaderAt(Revision.None);
        Send(new WatchResponse { Header = header, WatchId = id, Canceled = true, CancelReason = reason });
        return true;
    }

    private string OverBudgetReason() => GrpcErrors.ToCancelReason(reservation!.Reject());

    // The memory to reserve for one watcher. The request's size is doubled, because the watched key is stored twice.
    private static long ChargeFor(WatchCreateRequest request) =>
        WatchMemory.WatcherBytes + (2L * request.CalculateSize()) + (WatchMemory.PatternWeight * request.Match.Length);

    private long ChargeFor(EncodedEvents answer) => (SmallBytes + answer.EventBytes) * (_memory?.Weight ?? 0);

    private void Reject(string reason) => Send(new WatchResponse
    {
        Header = calls.HeaderNow(),
        WatchId = AllWatchers,
        Created = true,
        Canceled = true,
        CancelReason = reason,
    });

    private bool TryEnter(WatchCreateRequest request, Watcher watcher, WatcherSlot slot)
    {
        lock (_gate)
        {
            var id = request.WatchId;
            if (id == 0)
            {
                while (_entries.ContainsKey(_nextId))
                {
                    _nextId++;
                }

                id = _nextId++;
            }

            var entry = new Entry(id, request, watcher, slot);
            return _entries.TryAdd(id, entry) && _byWatcher.TryAdd(watcher, entry);
        }
    }

    private Entry? Forget(long id)
    {
        lock (_gate)
        {
            if (_entries.Remove(id, out var entry))
            {
                entry.Slot.Dispose();
                _byWatcher.Remove(entry.Watcher);
                _memory?.RemoveWatcher(ChargeFor(entry.Request));
            }

            return entry;
        }
    }

    private long IdOf(Watcher watcher) => Find(watcher)?.Id ?? AllWatchers;

    private Entry? Find(Watcher watcher)
    {
        lock (_gate)
        {
            return _byWatcher.GetValueOrDefault(watcher);
        }
    }

    private List<Entry> Entries()
    {
        lock (_gate)
        {
            return [.. _entries.Values];
        }
    }

    private void Send(WatchResponse response)
    {
        var answer = new EncodedEvents(response);
        _memory?.Add(ChargeFor(answer));
        Enqueue(answer);
    }

    private void Enqueue(EncodedEvents answer)
    {
        _space.Take(SmallBytes + answer.EventBytes);
        unsent?.Queue(answer.EventBytes);
        calls.Monitor.EventsQueued(answer.Count);
        if (!_queue.Writer.TryWrite(answer))
        {
            OnLeftQueue(answer);
        }
    }

    private void OnLeftQueue(EncodedEvents answer)
    {
        unsent?.Queue(-answer.EventBytes);
        calls.Monitor.EventsGone(answer.Count);
    }

    private bool WaitsForConnection()
    {
        if (unsent is not { IsFull: true })
        {
            return false;
        }

        if (!Interlocked.Exchange(ref _waitsForConnection, true))
        {
            _place = unsent.Watchers.Add(() =>
            {
                Volatile.Write(ref _waitsForConnection, false);
                session.Resume();
            });
        }

        return true;
    }

    /// <summary>A watcher with its client-visible id and the request that created it.</summary>
    private sealed class Entry(long id, WatchCreateRequest request, Watcher watcher, WatcherSlot slot)
    {
        public long Id => id;

        public WatchCreateRequest Request => request;

        public Watcher Watcher => watcher;

        public WatcherSlot Slot => slot;

        /// <summary>Whether the watcher has received events in this progress interval.</summary>
        public volatile bool HadEvents;
    }
}
