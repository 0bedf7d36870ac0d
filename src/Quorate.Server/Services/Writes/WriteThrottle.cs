using Microsoft.Extensions.Logging;
using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Makes a burst of puts wait before they enter the log, so that their values stay within the <see cref="MemoryPlan"/>.
/// Waiting there, and not in apply, leaves the log free for deletes and lease renewals. Thread-safe.
/// </summary>
/// <param name="hasMemory">Whether another write may start, given the bytes that are in flight.</param>
/// <param name="attempts">Pauses between checks.</param>
/// <param name="time">The member's clock.</param>
/// <param name="logger">Logs a stall.</param>
internal sealed partial class WriteThrottle(
    Func<long, bool> hasMemory, Attempts attempts, TimeProvider time, ILogger logger)
{
    public const string StallWarning = "Puts are waiting for memory, because a checkpoint is not finishing. Check the "
        + "disk of the data directory.";

    private static readonly TimeSpan StalledAfter = TimeSpan.FromSeconds(3);

    // The waiting writes in the order of their arrival. Each source completes when its write becomes the first.
    private readonly LinkedList<TaskCompletionSource> _queue = [];
    private readonly Lock _gate = new();

    // When a write had to wait, if none has started since; otherwise 0.
    private long _blockedAt;
    private long _loggedBlockedAt;
    private long _inFlightBytes;
    private int _waiting;

    /// <summary>Whether puts have been waiting for a checkpoint for seconds.</summary>
    public bool IsStalled
    {
        get
        {
            var blockedAt = Volatile.Read(ref _blockedAt);
            return blockedAt != 0 && time.GetElapsedTime(blockedAt) >= StalledAfter && !hasMemory(0);
        }
    }

    /// <summary>Whether puts are waiting and not stalled, so that their requests will soon free memory.</summary>
    public bool IsDraining => Volatile.Read(ref _waiting) > 0 && !IsStalled;

    /// <summary>Counts a write as in flight, unless it must wait. Call <see cref="Exit"/> once it has ended.</summary>
    public bool TryEnter(long bytes) => Volatile.Read(ref _waiting) == 0 && TryAdd(bytes);

    /// <summary>
    /// Like <see cref="TryEnter"/>, but waits behind the earlier writes. Returns false at the deadline or at shutdown.
    /// </summary>
    public async Task<bool> EnterAsync(long bytes, CallOptions options)
    {
        var place = Enqueue();
        try
        {
            await place.Value.Task.WaitAsync(options.Deadline.Left, time, options.CallerGone);
            while (!options.Deadline.IsOver && !attempts.Stopping.IsCancellationRequested)
            {
                if (TryAdd(bytes))
                {
                    return true;
                }

                OnBlocked();
                await attempts.WaitToPollAsync(options);
            }

            return false;
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            Remove(place);
        }
    }

    /// <summary>Reports that a write is no longer in flight.</summary>
    public void Exit(long bytes) => Interlocked.Add(ref _inFlightBytes, -bytes);

    private LinkedListNode<TaskCompletionSource> Enqueue()
    {
        lock (_gate)
        {
            var place = _queue.AddLast(new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
            OnQueueChanged();
            return place;
        }
    }

    private void Remove(LinkedListNode<TaskCompletionSource> place)
    {
        lock (_gate)
        {
            _queue.Remove(place);
            OnQueueChanged();
        }
    }

    private void OnQueueChanged()
    {
        Volatile.Write(ref _waiting, _queue.Count);
        _queue.First?.Value.TrySetResult();
    }

    // A write's own size is ignored, so that a large one neither starves nor is too large to ever start.
    private bool TryAdd(long bytes)
    {
        if (hasMemory(Interlocked.Add(ref _inFlightBytes, bytes) - bytes))
        {
            if (Volatile.Read(ref _blockedAt) != 0)
            {
                Volatile.Write(ref _blockedAt, 0);
            }

            return true;
        }

        Exit(bytes);
        return false;
    }

    private void OnBlocked()
    {
        Interlocked.CompareExchange(ref _blockedAt, time.GetTimestamp(), 0);
        var blockedAt = Volatile.Read(ref _blockedAt);
        if (IsStalled && Interlocked.Exchange(ref _loggedBlockedAt, blockedAt) != blockedAt)
        {
            LogStalled(logger);
        }
    }

    [LoggerMessage(2267, LogLevel.Warning, StallWarning)]
    private static partial void LogStalled(ILogger logger);
}
