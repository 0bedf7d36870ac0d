using Microsoft.Extensions.Logging;

namespace Quorate.Server;

/// <summary>Logs that a limit has rejected clients, at most once a minute for each cause. Thread-safe.</summary>
internal sealed class RejectionLogger(ILogger logger, TimeProvider time)
{
    private const long Never = long.MinValue;

    private static readonly TimeSpan Interval = TimeSpan.FromMinutes(1);

    private long _requestAt = Never;
    private long _countAt = Never;
    private long _memoryAt = Never;
    private long _closedAt = Never;

    /// <summary>A request or watcher did not fit in the budget.</summary>
    public void OnRequestRejected(MemoryBudget budget)
    {
        if (IsDue(ref _requestAt))
        {
            logger.RequestOverBudget(budget.Used >> 20, budget.Limit >> 20);
        }
    }

    /// <summary>A connection exceeded the maximum number.</summary>
    public void OnTooManyConnections(int max)
    {
        if (IsDue(ref _countAt))
        {
            logger.TooManyConnections(max);
        }
    }

    /// <summary>A connection did not fit in the memory for connections.</summary>
    public void OnConnectionRejected(MemoryBudget budget)
    {
        if (IsDue(ref _memoryAt))
        {
            logger.ConnectionOverBudget(budget.Connections.Count, budget.Connections.Used >> 20, budget.Limit >> 20);
        }
    }

    /// <summary>A connection was closed because its buffers did not fit.</summary>
    public void OnConnectionClosed(MemoryBudget budget)
    {
        if (IsDue(ref _closedAt))
        {
            logger.BuffersOverBudget(budget.Connections.Count, budget.Connections.Used >> 20, budget.Limit >> 20);
        }
    }

    private bool IsDue(ref long loggedAt) =>
        Volatile.Read(ref loggedAt) is var last && (last == Never || time.GetElapsedTime(last) >= Interval)
        && Interlocked.CompareExchange(ref loggedAt, time.GetTimestamp(), last) == last;
}
