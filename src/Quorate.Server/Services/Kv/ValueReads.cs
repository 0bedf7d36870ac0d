using Microsoft.Extensions.Logging;
using Quorate.Mvcc;
using Quorate.Node;
using Quorate.Storage;

namespace Quorate.Server.Services;

/// <summary>
/// Runs every read of stored values. A request may be on an I/O thread or inside the node loop, so a read stays there
/// only if its values are in memory. A value that cannot be read becomes a <see cref="Failure"/>.
/// </summary>
/// <param name="time">Limits how often errors are logged.</param>
/// <param name="logger">Receives the I/O errors. The member logs damage itself.</param>
internal sealed class ValueReads(TimeProvider time, ILogger logger)
{
    /// <summary>How many small reads may wait for the disk at once: enough to keep an SSD's queue busy.</summary>
    public const int LookupThreads = 32;

    private const int ScanThreadsMin = 4, SampleKeys = 64;
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);

    // Two sets, so that a get never waits behind long ranges.
    private readonly DiskThreads _lookups = new(LookupThreads, isForScans: false);
    private readonly DiskThreads _scans = new(Math.Max(ScanThreadsMin, Environment.ProcessorCount), isForScans: true);
    private long _loggedAt;

    // In a burst, a read thread may be running the node loop.
    private static bool IsExpensiveRead => ReadThreads.IsCurrent && !Burst.IsOpen;

    /// <summary>Whether a query may wait for the disk. This call never does.</summary>
    /// <remarks>
    /// An expensive read checks only its first keys. A full check would double its cost, and a wrong guess blocks only
    /// one of the <see cref="ReadThreads"/>.
    /// </remarks>
    public static bool IsCold(ReadView view, in RangeQuery query) => query.RangeEnd.IsEmpty || !IsExpensiveRead
        ? view.IsCold(query)
        : view.IsCold(query with
        {
            Limit = query.Limit is > 0 and < SampleKeys ? query.Limit : SampleKeys,
            OrderBy = SortTarget.Key,
            KeysOnly = query.KeysOnly && query.OrderBy != SortTarget.Value,
        });

    /// <summary>Whether any value is on disk; for reads that cannot say in advance which ones they need.</summary>
    public static bool MayBeCold(ReadView view) => view.Root.Segments is { Files.Length: > 0 };

    /// <summary>Runs a read inline, or on a disk thread if it is cold. Its view must stay open until then.</summary>
    /// <param name="isCold">Whether it may wait for the disk.</param>
    /// <param name="state">Passed to <paramref name="read"/>, so that an inline read allocates nothing.</param>
    /// <param name="read">Reads the values.</param>
    /// <param name="callerGone">Cancels a read that has not started.</param>
    public ValueTask<Outcome<T>> RunAsync<TState, T>(
        bool isCold, TState state, Func<TState, Outcome<T>> read, CancellationToken callerGone) =>
        isCold ? RunColdAsync(state, read, callerGone) : new(Run(state, read));

    /// <summary>Runs one step of a scan of the whole store on a disk thread.</summary>
    /// <returns>What the step returns: whether there is more to read.</returns>
    public Task<Outcome<bool>> ScanAsync(Func<bool> step, CancellationToken callerGone) =>
        _scans.RunAsync(() => Run<Func<bool>, bool>(step, static step => step()), callerGone);

    /// <summary>Logs a failed read, and returns the error for the client, which names no file.</summary>
    public Failure Report(Exception fault)
    {
        if (fault is DamageException { MayPass: false })
        {
            return Failures.DamagedValue;
        }

        var last = Volatile.Read(ref _loggedAt);
        if ((last == 0 || time.GetElapsedTime(last) >= LogInterval)
            && Interlocked.CompareExchange(ref _loggedAt, time.GetTimestamp(), last) == last)
        {
            logger.ValueNotRead((fault.InnerException as StorageException ?? fault).Message);
        }

        return Failures.DiskError;
    }

    private Outcome<T> Run<TState, T>(TState state, Func<TState, Outcome<T>> read)
    {
        try
        {
            return read(state);
        }
        catch (StorageException fault)
        {
            return Report(fault);
        }
    }

    private async ValueTask<Outcome<T>> RunColdAsync<TState, T>(
        TState state, Func<TState, Outcome<T>> read, CancellationToken callerGone)
    {
        var isExpensive = IsExpensiveRead;
        var outcome = await (isExpensive ? _scans : _lookups).RunAsync(() => Run(state, read), callerGone);
        if (isExpensive)
        {
            // Serializing its response is expensive too.
            await ReadThreads.EnterAsync();
        }

        return outcome;
    }
}
