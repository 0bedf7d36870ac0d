using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Runs every read of stored values. The caller may be on an I/O thread or in the node loop, which must not block, so a
/// read runs inline only if its values are in memory. An unreadable value is returned as a <see cref="Failure"/>.
/// </summary>
/// <param name="scheduler">Runs the reads that cannot run inline.</param>
/// <param name="time">The clock for rate-limiting error logs.</param>
/// <param name="logger">Logs I/O errors. Damaged data is logged by the member instead.</param>
internal sealed class ValueReads(WorkScheduler scheduler, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    private long _errorLoggedAt;
    private long _sizeLoggedAt;

    /// <summary>Decides where reads run.</summary>
    public WorkScheduler Scheduler => scheduler;

    /// <summary>Whether a query may wait for the disk. The check itself never waits for it.</summary>
    /// <remarks>
    /// An expensive read is not checked, because that would double its cost. It starts inline, and moves to a disk
    /// thread at the first value that is not in memory.
    /// </remarks>
    public static bool IsCold(ReadView view, in RangeQuery query, CallOptions options) =>
        !options.IsExpensive && view.IsCold(query);

    /// <summary>
    /// Whether the view has any segment files, so that a read may have to wait for the disk. Used for reads that do not
    /// know in advance which values they need.
    /// </summary>
    public static bool MayBeCold(ReadView view) => view.Root.Segments is { Files.Length: > 0 };

    /// <summary>
    /// Reserves memory for a response, waiting briefly if too little is free. Returns null on success, and otherwise
    /// the error for the client.
    /// </summary>
    /// <param name="bytes">The size of the response.</param>
    /// <param name="options">The options of the call.</param>
    /// <param name="wasApplied">Whether it is the response to a write that took effect.</param>
    public async ValueTask<Failure?> ReserveAsync(long bytes, CallOptions options, bool wasApplied = false)
    {
        if (options.Memory is not { } memory || await memory.ReserveAsync(bytes, options.CallerGone))
        {
            return null;
        }

        var rejection = memory.Reject(wasApplied);
        var budget = memory.Account.Budget.Limit;
        var couldFitLater = bytes <= memory.MaxBytes;
        if (couldFitLater)
        {
            return rejection;
        }

        if (TryTakeLogPermit(ref _sizeLoggedAt))
        {
            logger.ResponseTooLarge(options.Caller.ToString(), budget);
        }

        // The advice to read in pages does not apply to a write that has taken effect.
        if (wasApplied)
        {
            return rejection;
        }

        return rejection with
        {
            Message = $"the response is too large for the memory budget of this member ({budget} bytes, "
                + "--memory-budget-bytes) or for one message; read it in pages with a limit, or use RangeStream",
        };
    }

    /// <summary>
    /// Runs a read inline, or on a disk thread if it may wait for the disk. Keep its view open until the read
    /// completes.
    /// </summary>
    /// <param name="isCold">Whether it is expected to wait for the disk.</param>
    /// <param name="state">Passed to <paramref name="read"/>, so that an inline read allocates nothing.</param>
    /// <param name="read">Reads the values. It must be safe to call again after it has thrown.</param>
    /// <param name="options">The options of the call. A read that has not started can be cancelled.</param>
    public ValueTask<Outcome<T>> RunAsync<TState, T>(
        bool isCold, TState state, Func<TState, Outcome<T>> read, CallOptions options)
    {
        try
        {
            if (!isCold)
            {
                return new(RunWithoutBlocking(state, read));
            }
        }
        catch (Exception fault) when (fault is BlockingReadException or StorageException)
        {
            // The inline read found a value that is not in memory, or is unreadable. Retry on a disk thread.
        }

        return RunColdAsync(state, read, options);
    }

    /// <summary>Runs one step of a scan of the whole store on a disk thread.</summary>
    /// <returns>What the step returns: whether there is more to read.</returns>
    public async Task<Outcome<bool>> ScanAsync(Func<bool> step, CancellationToken callerGone)
    {
        try
        {
            return await scheduler.RunAsync(WorkKind.Scan, step, callerGone);
        }
        catch (StorageException fault)
        {
            return Report(fault);
        }
        catch (BackupAbortedException)
        {
            return Failures.BackupAborted;
        }
    }

    /// <summary>Logs a failed read, and returns the error for the client, which names no file.</summary>
    public Failure Report(Exception fault)
    {
        // MayPass marks an I/O error, which may be transient. The member logs lasting damage itself.
        if (fault is DamageException { MayPass: false })
        {
            return Failures.DamagedValue;
        }

        if (TryTakeLogPermit(ref _errorLoggedAt))
        {
            logger.ValueNotRead((fault.InnerException as StorageException ?? fault).Message);
        }

        return Failures.DiskError;
    }

    private static Outcome<T> RunWithoutBlocking<TState, T>(TState state, Func<TState, Outcome<T>> read)
    {
        using var scope = BlockingReads.Forbid();
        return read(state);
    }

    // Runs a read on a disk thread, and converts a storage error to a Failure. Inline reads that hit a storage error
    // are retried here too.
    private async ValueTask<Outcome<T>> RunColdAsync<TState, T>(
        TState state, Func<TState, Outcome<T>> read, CallOptions options)
    {
        // Add the expected response size to the connection's send backlog before reading. Otherwise backpressure would
        // begin only when the first read ends, and all of the connection's reads could have started by then.
        var expected = options.Memory?.Bytes ?? 0;
        options.Unsent?.CountDiskRead(1, options.MayBuildLargeResponse, expected);
        try
        {
            var kind = options.IsExpensive ? WorkKind.Scan : WorkKind.Lookup;
            var outcome = await scheduler.RunAsync(kind, () => read(state), options.CallerGone);
            if (options.IsExpensive)
            {
                // Switch to a thread for expensive reads. The caller serializes the response next, which is expensive
                // too.
                await scheduler.SwitchToAsync(WorkKind.Read);
            }

            return outcome;
        }
        catch (StorageException fault)
        {
            return Report(fault);
        }
        finally
        {
            options.Unsent?.CountDiskRead(-1, options.MayBuildLargeResponse, expected);
        }
    }

    // Returns true for at most one caller per LogInterval. A timestamp of 0 means that nothing was logged yet.
    private bool TryTakeLogPermit(ref long loggedAt)
    {
        var last = Volatile.Read(ref loggedAt);
        if (last != 0 && time.GetElapsedTime(last) < LogInterval)
        {
            return false;
        }

        return Interlocked.CompareExchange(ref loggedAt, time.GetTimestamp(), last) == last;
    }
}
