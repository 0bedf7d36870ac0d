using System.Threading.Channels;
using Quorate.Mvcc;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Lets a single caller await the events of a watch, one at a time or in batches of whole revisions. The caller must
/// dispose the reader.
/// </summary>
internal sealed class WatchReader : IWatchConsumer, IDisposable
{
    private const int WaitingBytesMax = 256 << 10;
    private readonly Channel<WatchBatch> _batches = Channel.CreateUnbounded<WatchBatch>();
    private readonly WatchRoom _bufferSpace = new(WaitingBytesMax);
    private readonly WatchSession _session;
    private readonly Watcher _watcher;
    private readonly CancellationToken _stopping;
    private readonly WatchMemory? _memory;
    private Queue<WatchEvent> _unread = new();
    private long _lastCharged;

    /// <summary>
    /// Starts a watch that lasts until the local member stops or is replaced, or the node shuts down. The reader takes
    /// ownership of the session.
    /// </summary>
    public WatchReader(
        WatchSession session, WatchQuery query, CancellationToken stopping, MemoryReservation? reservation = null)
    {
        _session = session;
        _stopping = stopping;
        _memory = reservation is null ? null : new WatchMemory(reservation, session.Resume);
        _watcher = session.Create(query, this, _memory?.RevisionBytesMax ?? long.MaxValue);
        if (!session.TryAdd(_watcher))
        {
            _batches.Writer.TryComplete();
        }
    }

    /// <summary>Counts this watch toward its user's watcher limit until the reader is disposed.</summary>
    public WatcherSlot? Slot { private get; init; }

    /// <summary>The store's revision when the watch began.</summary>
    public Revision BeganAt { get; private set; }

    /// <summary>If the watch ended because its history was compacted, the compact revision.</summary>
    public Revision? CompactedAt { get; private set; }

    /// <summary>Whether the watch ended because the events of one batch exceeded the memory budget.</summary>
    public bool HasOverflowed => _watcher.HasOverflowed;

    /// <summary>
    /// The error that ended the watch: a missing read permission, or a change that could not be read. Otherwise null.
    /// </summary>
    public Failure? Error { get; private set; }

    /// <inheritdoc/>
    public IReadOnlyList<Watcher> Watchers => _watcher is null ? [] : [_watcher];

    /// <summary>The next change; null if the watch has ended or its history has been compacted.</summary>
    public async ValueTask<WatchEvent?> NextAsync(CancellationToken cancellationToken)
    {
        while (_unread.Count == 0 && await NextBatchAsync(cancellationToken) is { } batch)
        {
            _unread = new Queue<WatchEvent>(batch.Changes);
        }

        return _unread.TryDequeue(out var change) ? change : null;
    }

    /// <summary>Like <see cref="NextAsync"/>, in batches of whole revisions.</summary>
    public async ValueTask<WatchBatch?> NextBatchAsync(CancellationToken cancellationToken)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(
            _session.Ended, _stopping, cancellationToken);
        try
        {
            // Release the memory of the previous batch, which the caller has sent by now.
            _memory?.Add(-Interlocked.Exchange(ref _lastCharged, 0));
            var batch = await _batches.Reader.ReadAsync(either.Token);
            var size = SizeOf(batch.Changes);
            _lastCharged = size * (_memory?.Weight ?? 0);
            var acceptsEventsAgain = _bufferSpace.Return(size);
            if (acceptsEventsAgain)
            {
                _session.Resume();
            }

            return batch;
        }
        catch (ChannelClosedException)
        {
            return null;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Requests an empty batch that reports progress, unless batches are queued. Thread-safe.</summary>
    public void AskForProgress()
    {
        if (_batches.Reader.Count == 0)
        {
            _session.RequestProgress([_watcher], _watcher);
        }
    }

    /// <inheritdoc/>
    public void Added(Watcher watcher, Revision at) => BeganAt = at;

    /// <inheritdoc/>
    public bool TryTake(Watcher watcher, IReadOnlyList<WatchEvent> changes, Revision upTo)
    {
        // The batch exceeded the memory budget, so its events are incomplete and the watch must end. Returning false
        // would only pause it until there is space in the buffer.
        if (watcher.HasOverflowed)
        {
            _batches.Writer.TryComplete();
            return true;
        }

        var size = SizeOf(changes);
        if (_bufferSpace.IsFull())
        {
            return false;
        }

        // Besides this reader's buffer, the server's memory budget must have space. Weight is the charge per byte,
        // which covers the queued event and its response.
        var hasMemory = _memory is null || _memory.TryQueue(size * _memory.Weight);
        if (!hasMemory)
        {
            return false;
        }

        _bufferSpace.Take(size);
        return _batches.Writer.TryWrite(new WatchBatch(changes, upTo));
    }

    /// <inheritdoc/>
    public void Reached(Watcher? watcher, Revision revision) => _batches.Writer.TryWrite(new WatchBatch([], revision));

    /// <inheritdoc/>
    public void Compacted(Watcher watcher, Revision oldest)
    {
        CompactedAt = oldest;
        _batches.Writer.TryComplete();
    }

    /// <inheritdoc/>
    public void Denied(Watcher watcher, Failure reason) => End(reason);

    /// <inheritdoc/>
    public void Unreadable(Failure reason) => End(reason);

    /// <inheritdoc/>
    public void Dispose()
    {
        Slot?.Dispose();
        _session.Remove(_watcher);
        _session.Dispose();
        _memory?.Dispose();
    }

    private void End(Failure reason)
    {
        Error = reason;
        _batches.Writer.TryComplete();
    }

    private long SizeOf(IReadOnlyList<WatchEvent> changes) => changes.Sum(change => change.SizeFor(_watcher));
}

/// <summary>A batch of watch events. With it, the watcher has all its events up to revision <c>UpTo</c>.</summary>
internal sealed record WatchBatch(IReadOnlyList<WatchEvent> Changes, Revision UpTo);
