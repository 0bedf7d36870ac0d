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

    // When a write had to wait, if none has started since; otherwise 0.
    private long _blockedAt;
    private long _loggedBlockedAt;
    private long _inFlightBytes;
    private int _waiting;

    // Completes when the write that began to wait last has stopped waiting.
    private Task _last = Task.CompletedTask;

    /// <summary>Whether puts have been waiting for a checkpoint for seconds.</summary>
    public bool IsStalled
    {
        get
        {
            var blockedAt = Volatile.Read(ref _blockedAt);
            return blockedAt != 0 && time.GetElapsedTime(blockedAt) >= StalledAfter && !hasMemory(0);
        }
    }

    /// <summary>Counts a write as in flight, unless it must wait. Call <see cref="Exit"/> once it has ended.</summary>
    public bool TryEnter(long bytes) => Volatile.Read(ref _waiting) == 0 && TryAdd(bytes);

    /// <summary>
    /// Like <see cref="TryEnter"/>, but waits behind the earlier writes. Returns false at the deadline or at shutdown.
    /// </summary>
    public async Task<bool> EnterAsync(long bytes, CallOptions options)
    {
        var left = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Interlocked.Increment(ref _waiting);
        try
        {
            await Interlocked.Exchange(ref _last, left.Task).WaitAsync(options.Deadline.Left, time, options.CallerGone);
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
            Interlocked.Decrement(ref _waiting);
            left.SetResult();
        }
    }

    /// <summary>Reports that a write is no longer in flight.</summary>
    public void Exit(long bytes) => Interlocked.Add(ref _inFlightBytes, -bytes);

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
