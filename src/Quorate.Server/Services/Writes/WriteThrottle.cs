using Quorate.Node;

namespace Quorate.Server.Services;

/// <summary>
/// Makes a burst of puts wait before they enter the log, so that their values stay within the <see cref="MemoryPlan"/>.
/// Waiting there, and not in apply, leaves the log free for deletes and lease renewals. Thread-safe.
/// </summary>
/// <param name="hasMemory">Whether another write may start, given the bytes that are in flight.</param>
/// <param name="attempts">Pauses between checks.</param>
/// <param name="time">The member's clock.</param>
internal sealed class WriteThrottle(Func<long, bool> hasMemory, Attempts attempts, TimeProvider time)
{
    private long _inFlightBytes;
    private int _waiting;

    // Completes when the write that began to wait last has stopped waiting.
    private Task _last = Task.CompletedTask;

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
            return true;
        }

        Exit(bytes);
        return false;
    }
}
