namespace Quorate.Server;

/// <summary>Tracks background tasks, so that they can be awaited together and no failure goes unnoticed.</summary>
internal sealed class RunningTasks
{
    private readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _count = 1;

    /// <summary>Faults when the first task fails. It never completes otherwise.</summary>
    public Task Failed => _failed.Task;

    public void Add(Task task)
    {
        Interlocked.Increment(ref _count);
        task.ContinueWith(
            static (task, self) => ((RunningTasks)self!).OnEnded(task), this, CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
    }

    /// <summary>Completes when all tasks have completed. Call it only once.</summary>
    public Task WhenAllEnded()
    {
        CountDown();
        return _ended.Task;
    }

    private void OnEnded(Task task)
    {
        if (task.Exception is { } exception)
        {
            _failed.TrySetException(exception.InnerExceptions);
        }

        CountDown();
    }

    private void CountDown()
    {
        if (Interlocked.Decrement(ref _count) == 0)
        {
            _ended.TrySetResult();
        }
    }
}
