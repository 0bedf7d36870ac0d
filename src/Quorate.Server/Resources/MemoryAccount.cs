namespace Quorate.Server;

/// <summary>
/// What one connection has charged to the <see cref="MemoryBudget"/>. Disposing it releases everything, and later
/// charges are ignored. Thread-safe.
/// </summary>
/// <remarks>
/// The budget has a ceiling for each kind of use. A connection may charge more only if it holds no more than would
/// remain free below that ceiling, so no connection can take the whole budget. Network switches share their buffers by
/// the same "dynamic threshold" rule. Once total usage is above the ceiling, each connection gets only a small share.
/// </remarks>
internal sealed class MemoryAccount(MemoryBudget budget) : IDisposable
{
    // Each connection gets this much even if the budget is full, so that it can always put, get and renew leases.
    private const long GuaranteedBytes = 24 << 10;

    // A connection may always hold 1/64 of the unused budget, even if total usage exceeds MemoryBudget.CeilingOf.
    private const int SmallShareDivisor = 64;

    // The value of a disposed account's counters. It is so negative that later charges cannot bring it near zero.
    private const long Closed = long.MinValue / 2;

    private readonly long[] _used = new long[(int)MemoryUse.Data + 1];

    /// <summary>The memory budget that this account charges.</summary>
    public MemoryBudget Budget => budget;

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
        // The check and the charge are not atomic, so concurrent threads can each exceed the limit by one charge.
        var (held, total) = (Volatile.Read(ref _used[(int)use]), budget.Used + bytes);
        var guaranteed = use == MemoryUse.Watches ? 0 : GuaranteedBytes;
        if (held + bytes > Math.Max(guaranteed, (budget.Limit - total) / SmallShareDivisor)
            && held - own > budget.CeilingOf(use) - total)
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
}
