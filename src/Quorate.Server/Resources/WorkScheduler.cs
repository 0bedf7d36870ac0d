using System.Runtime.CompilerServices;

namespace Quorate.Server;

/// <summary>The kinds of work that must not wait behind each other.</summary>
internal enum WorkKind
{
    /// <summary>Short work that never blocks.</summary>
    Brief,

    /// <summary>
    /// An expensive read of in-memory data. Use it only for requests from the network. The code that awaits the read
    /// resumes on the same worker thread, and an embedding application's code might block that thread.
    /// </summary>
    Read,

    /// <summary>A small read that may wait for the disk.</summary>
    Lookup,

    /// <summary>An expensive read that may wait for the disk.</summary>
    Scan,
}

/// <summary>Decides where and when the work of the service layer runs. A simulator can replace the threads.</summary>
internal abstract class WorkScheduler
{
    /// <summary>Queues work, which must not throw. It never runs within this call.</summary>
    public abstract void Queue(WorkKind kind, Action work);

    /// <summary>
    /// Moves the awaiting method to a thread for this kind of work, where it runs until it next has to wait.
    /// </summary>
    public Switch SwitchToAsync(WorkKind kind) => new(this, kind);

    /// <summary>
    /// Runs a function as the given kind of work, and then resumes the caller as <see cref="WorkKind.Brief"/> work.
    /// </summary>
    /// <remarks>
    /// Cancellation has no effect once the function has started, so the returned task never completes while the
    /// function is running.
    /// </remarks>
    public async Task<T> RunAsync<T>(WorkKind kind, Func<T> work, CancellationToken cancellationToken)
    {
        var done = new TaskCompletionSource<T>();
        var tryRemove = QueueRemovable(kind, () =>
        {
            try
            {
                var result = work();
                Queue(WorkKind.Brief, () => done.SetResult(result));
            }
            catch (Exception fault)
            {
                Queue(WorkKind.Brief, () => done.SetException(fault));
            }
        });
        using var cancellation = cancellationToken.Register(() =>
        {
            if (tryRemove())
            {
                Queue(WorkKind.Brief, () => done.SetCanceled(cancellationToken));
            }
        });
        return await done.Task;
    }

    /// <summary>Whether the caller is already on a thread for this kind of work.</summary>
    protected virtual bool IsCurrent(WorkKind kind) => false;

    /// <summary>Queues work, and returns a function that tries to remove it before it starts.</summary>
    protected virtual Func<bool> QueueRemovable(WorkKind kind, Action work)
    {
        Queue(kind, work);
        return static () => false;
    }

    /// <summary>The awaitable of <see cref="SwitchToAsync"/>.</summary>
    public readonly struct Switch(WorkScheduler scheduler, WorkKind kind) : INotifyCompletion
    {
        /// <summary>Whether there is no need to switch.</summary>
        public bool IsCompleted => scheduler.IsCurrent(kind);

        public Switch GetAwaiter() => this;

        /// <inheritdoc/>
        public void OnCompleted(Action continuation) => scheduler.Queue(kind, continuation);

        public void GetResult()
        {
        }
    }
}
