namespace Quorate.Server;

/// <summary>
/// The memory reserved for one large request body or response. Its methods take the new total size of the payload, not
/// an increment. Thread-safe. Once disposed, it charges nothing more to the memory budget.
/// </summary>
internal sealed class MemoryReservation(MemoryAccount account) : IDisposable
{
    /// <summary>
    /// A payload up to this size needs no reservation. Every call already charges a fixed amount to the memory budget,
    /// and that amount covers such a payload.
    /// </summary>
    public const int FreeBytes = 1 << 10;

    /// <summary>How long a request waits for memory before it is rejected.</summary>
    public static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(3);

    private const long Disposed = long.MaxValue;

    private long _charged;
    private volatile bool _endsWhenSent;

    /// <summary>The account of the connection that is charged.</summary>
    public MemoryAccount Account => account;

    /// <summary>The bytes charged for each payload byte. It exceeds 1 for JSON, which needs several copies.</summary>
    public int Weight { get; set; } = 1;

    /// <summary>The largest payload that fits when the budget is otherwise unused.</summary>
    public long MaxBytes => account.Budget.DataLimit / Weight;

    /// <summary>Whether anything is reserved.</summary>
    public bool IsHeld => Volatile.Read(ref _charged) is > 0 and not Disposed;

    /// <summary>The reserved size.</summary>
    public long Bytes => Volatile.Read(ref _charged) is var charged and not Disposed ? charged / Weight : 0;

    /// <summary>Grows the reservation to at least this size; false if that does not fit now.</summary>
    public bool TryReserve(long bytes)
    {
        var wanted = ChargeFor(bytes);
        while (Volatile.Read(ref _charged) is var charged && charged < wanted)
        {
            if (!account.TryAdd(MemoryUse.Data, wanted - charged, own: charged))
            {
                return false;
            }

            if (Interlocked.CompareExchange(ref _charged, wanted, charged) != charged)
            {
                account.Add(MemoryUse.Data, charged - wanted);
            }
        }

        return true;
    }

    /// <summary>
    /// Like <see cref="TryReserve"/>, but waits up to <see cref="MaxWait"/> for memory to be freed. A size that can
    /// never fit fails at once.
    /// </summary>
    /// <exception cref="OperationCanceledException">The client has cancelled or disconnected.</exception>
    public ValueTask<bool> ReserveAsync(long bytes, CancellationToken callerGone) =>
        TryReserve(bytes) ? new(true) : bytes > MaxBytes ? new(false) : new(WaitAsync(bytes, callerGone));

    /// <summary>
    /// Sets the reserved size without checking that it fits the budget. Use it to shrink the reservation, or to account
    /// for memory that is already allocated.
    /// </summary>
    public void Resize(long bytes)
    {
        var wanted = ChargeFor(bytes);
        while (Volatile.Read(ref _charged) is var charged and not Disposed && charged != wanted)
        {
            if (Interlocked.CompareExchange(ref _charged, wanted, charged) == charged)
            {
                account.Add(MemoryUse.Data, wanted - charged);
            }
        }
    }

    /// <summary>Like <see cref="Resize"/>, but never shrinks the reservation.</summary>
    public void Grow(long bytes)
    {
        if (ChargeFor(bytes) > Volatile.Read(ref _charged))
        {
            Resize(bytes);
        }
    }

    /// <summary>
    /// Makes <see cref="OnSent"/> release this reservation. From then on the transport charges the response to the
    /// memory budget, so keeping the reservation would count the bytes twice.
    /// </summary>
    public void ReleaseWhenSent() => _endsWhenSent = true;

    /// <summary>Called when the transport takes over a message and starts charging it to the memory budget.</summary>
    public void OnSent()
    {
        if (_endsWhenSent)
        {
            _endsWhenSent = false;
            Resize(0);
        }
    }

    /// <inheritdoc cref="MemoryAccount.Reject"/>
    public Failure Reject(bool wasApplied = false) => account.Reject(wasApplied);

    /// <inheritdoc/>
    public void Dispose()
    {
        if (Interlocked.Exchange(ref _charged, Disposed) is var charged and not Disposed)
        {
            account.Add(MemoryUse.Data, -charged);
        }
    }

    private long ChargeFor(long bytes) => bytes <= FreeBytes ? 0 : Math.Min(bytes, int.MaxValue * 2L) * Weight;

    private async Task<bool> WaitAsync(long bytes, CancellationToken callerGone)
    {
        var giveUpAt = Environment.TickCount64 + (long)MaxWait.TotalMilliseconds;
        var isReserved = false;
        await account.Budget.WaitUntilAsync(
            () => (isReserved = TryReserve(bytes)) || Environment.TickCount64 >= giveUpAt, callerGone);
        return isReserved;
    }
}
