using Quorate.Node;

namespace Quorate.Server;

/// <summary>
/// Limits the total memory that the process holds for client requests. Each connection charges its usage through its
/// own <see cref="MemoryAccount"/>; docs/reference/connections.md describes the rules. Thread-safe.
/// </summary>
internal sealed class MemoryBudget(long limit, Func<long>? measureHeadroom = null)
{
    /// <summary>The smallest budget: it fits a few requests of the default maximum size.</summary>
    public const long MinBytes = MemoryPlan.RequestBudgetBytesMin;

    // Waiters are polled instead of notified, so that releasing memory costs only one atomic addition.
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(20);

    // The nodes that have no memory limit of their own share this.
    private static readonly MemoryBudget ProcessDefault =
        new(MemoryPlan.RequestBudgetOf(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes));

    private readonly Lock _gate = new();
    private List<Func<bool>> _waiters = [];
    private long _used;
    private long _rejections;
    private int _waiting;

    /// <summary>The size of the budget in bytes.</summary>
    public long Limit => limit;

    /// <summary>The memory of the connections themselves, which is in addition to <see cref="Limit"/>.</summary>
    public ConnectionMemory Connections { get; } = new(limit, measureHeadroom ?? ProcessMemory.MeasureHeadroomBytes);

    /// <summary>The bytes currently charged to the budget.</summary>
    public long Used => Volatile.Read(ref _used);

    /// <summary>How many requests and connections were rejected because they did not fit.</summary>
    public long Rejections => Volatile.Read(ref _rejections);

    /// <summary>How many requests and watch streams are waiting for memory.</summary>
    public int Waiting => Volatile.Read(ref _waiting);

    /// <summary>The most that one request or response can be charged.</summary>
    public long DataLimit => CeilingOf(MemoryUse.Data);

    /// <summary>
    /// Whether at least half of the budget is in use, in which case streams should keep their queues short.
    /// </summary>
    public bool IsTight => Used >= limit / 2;

    /// <summary>A budget of the given size; for null, the default one that all nodes of this process share.</summary>
    public static MemoryBudget Of(long? bytes) => bytes is { } given ? new MemoryBudget(given) : ProcessDefault;

    /// <summary>The budget of a node with its own memory limit, which depends on nothing else in the process.</summary>
    /// <param name="bytes">The configured size, or null for that of the plan.</param>
    /// <param name="plan">The division of the node's limit.</param>
    /// <param name="measureStore">Returns the lasting memory of the node's store.</param>
    public static MemoryBudget Of(long? bytes, MemoryPlan plan, Func<long> measureStore)
    {
        MemoryBudget? budget = null;
        budget = new MemoryBudget(bytes ?? plan.RequestBudgetBytes, MeasureHeadroom);
        return budget;

        // The resident memory would include the host's, so this adds up what the node itself holds.
        long MeasureHeadroom() => ProcessMemory.HeadroomOf(
            plan.LimitBytes!.Value, plan.FixedBytes + plan.ValueCacheBytes + measureStore() + budget!.Connections.Used);
    }

    /// <summary>
    /// Returns the memory pressure threshold for <c>use</c>. Once the budget's total usage exceeds it, each connection
    /// gets only a small share of memory for that purpose.
    /// </summary>
    public long CeilingOf(MemoryUse use) => use == MemoryUse.Data ? limit / 4 * 3 : limit / 2;

    /// <summary>Charges bytes, or releases them if negative, and returns the new total.</summary>
    public long Add(long bytes) => Interlocked.Add(ref _used, bytes);

    /// <summary>Counts a rejection and returns its error.</summary>
    /// <param name="wasApplied">Whether the request was a write that took effect and only its response is lost.</param>
    public Failure Reject(bool wasApplied = false)
    {
        Interlocked.Increment(ref _rejections);
        var advice = $"the memory budget of this member ({limit} bytes, --memory-budget-bytes)";
        return new Failure(
            FailureCode.MemoryExhausted,
            wasApplied
                ? $"the write was applied, but its response does not fit in {advice}; read the keys before retrying"
                : $"the request does not fit in {advice}; retry later, read pending responses, or request less data at "
                    + "once")
        {
            Reason = "memory_budget",
            IsPartlyDone = wasApplied,
        };
    }

    /// <summary>
    /// Calls a function every few milliseconds until it returns true. Waiting functions are called in the order in
    /// which they were added.
    /// </summary>
    /// <param name="isDone">Runs on the thread pool. It must be brief and must not throw.</param>
    public void Poll(Func<bool> isDone)
    {
        lock (_gate)
        {
            _waiters.Add(isDone);
            if (_waiting++ == 0)
            {
                ThreadPool.UnsafeQueueUserWorkItem(static budget => _ = budget.PollAsync(), this, preferLocal: false);
            }
        }
    }

    /// <summary>Polls a condition until it holds.</summary>
    /// <exception cref="OperationCanceledException">The token was cancelled first.</exception>
    public Task WaitUntilAsync(Func<bool> holds, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Poll(() => cancellationToken.IsCancellationRequested
            ? done.TrySetCanceled(cancellationToken)
            : holds() && done.TrySetResult());
        return done.Task;
    }

    /// <summary>Waits for one round of polling, for a caller that tries to charge its bytes itself.</summary>
    public Task WaitForNextPollAsync(CancellationToken cancellationToken) =>
        WaitUntilAsync(static () => true, cancellationToken);

    private static bool IsDoneOrFailed(Func<bool> isDone)
    {
        try
        {
            return isDone();
        }
        catch (Exception fault)
        {
            Supervisor.ReportShared("memory budget", fault);
            return true;
        }
    }

    private async Task PollAsync()
    {
        List<Func<bool>> remaining = [];
        using var timer = new PeriodicTimer(PollInterval);
        while (await timer.WaitForNextTickAsync())
        {
            lock (_gate)
            {
                remaining.AddRange(_waiters);
                _waiters = [];
            }

            var done = remaining.RemoveAll(IsDoneOrFailed);
            lock (_gate)
            {
                if ((_waiting -= done) == 0)
                {
                    return;
                }
            }
        }
    }
}
