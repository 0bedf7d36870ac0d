namespace Quorate.Server;

/// <summary>
/// Tracks one connection's use of the shared <see cref="MemoryBudget"/>. Disposing the account returns all its bytes to
/// the budget, and later charges are ignored. Thread-safe.
/// </summary>
/// <remarks>
/// The budget has a ceiling for each <c>MemoryUse</c>. A connection's share is the memory that is still free below that
/// ceiling. The share shrinks as the budget fills, so no connection can take it all. This is the "dynamic threshold"
/// rule of network switches. Above the ceiling, each connection gets only a small share.
/// </remarks>
internal sealed class MemoryAccount(MemoryBudget budget, RejectionLogger? log = null) : IDisposable
{
    // Each connection gets this much even if the budget is full, so that it can always put, get and renew leases.
    // With many connections it gets less, so that together they exceed the budget by little.
    private const long GuaranteedBytesMax = 24 << 10;
    private const long GuaranteedBytesMin = 7 << 10;

    // A connection may always hold 1/64 of the budget's free memory, even when memory is too scarce for its normal
    // share.
    private const int SmallShareDivisor = 64;

    // Dispose sets the usage counters to this value to mark the account as closed. They stay far below zero even if
    // more bytes are added afterwards.
    private const long Closed = long.MinValue / 2;

    private readonly long[] _used = new long[(int)MemoryUse.Data + 1];

    /// <summary>The memory budget that this account charges.</summary>
    public MemoryBudget Budget => budget;

    /// <summary>What a connection may hold for one use, however scarce memory is.</summary>
    public long SmallShare
    {
        get
        {
            // Every response reads this several times, so skip the guarantee's division when it cannot matter.
            var share = (budget.Limit - budget.Used) / SmallShareDivisor;
            return share >= GuaranteedBytesMax ? share : Math.Max(GuaranteeFor(MemoryUse.Buffers), share);
        }
    }

    /// <summary>The bytes charged for one kind of use.</summary>
    public long HeldFor(MemoryUse use) => Math.Max(0, Volatile.Read(ref _used[(int)use]));

    /// <summary>Charges bytes unless that exceeds the connection's share.</summary>
    /// <param name="use">What the memory is used for.</param>
    /// <param name="bytes">The number of bytes to charge.</param>
    /// <param name="own">
    /// The bytes that the same request already holds. They do not count toward the connection's share, so a single
    /// request may grow beyond that share.
    /// </param>
    public bool TryAdd(MemoryUse use, long bytes, long own = 0)
    {
        // Checking the limit and adding the bytes are not one atomic step. Concurrent calls may therefore all pass the
        // check, and together exceed the limit.
        var (held, total) = (Volatile.Read(ref _used[(int)use]), budget.Used + bytes);
        if (held - own > budget.CeilingOf(use) - total
            && held + bytes > Math.Max(GuaranteeFor(use), (budget.Limit - total) / SmallShareDivisor))
        {
            return false;
        }

        Add(use, bytes);
        return true;
    }

    /// <summary>Charges bytes that are already allocated, or releases them if negative.</summary>
    public void Add(MemoryUse use, long bytes)
    {
        if (bytes != 0 && Interlocked.Add(ref _used[(int)use], bytes) > Closed / 2)
        {
            budget.Add(bytes);
        }
    }

    /// <summary>Counts and logs a rejection, and returns its error.</summary>
    /// <param name="wasApplied">Whether the request was a write that took effect and only its response is lost.</param>
    public Failure Reject(bool wasApplied = false)
    {
        log?.OnRequestRejected(budget);
        return budget.Reject(wasApplied);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        for (var use = 0; use < _used.Length; use++)
        {
            if (Interlocked.Exchange(ref _used[use], Closed) is var held and > Closed / 2)
            {
                budget.Add(-held);
            }
        }
    }

    private long GuaranteeFor(MemoryUse use) => use == MemoryUse.Watches
        ? 0
        : Math.Clamp(budget.Limit / 4 / Math.Max(1, budget.Connections.Count), GuaranteedBytesMin, GuaranteedBytesMax);
}
