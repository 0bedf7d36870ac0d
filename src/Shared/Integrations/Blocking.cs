namespace Shared;

/// <summary>Implements the synchronous members of framework interfaces on top of the asynchronous client.</summary>
/// <remarks>
/// The call starts on the thread pool, so that no continuation is posted to the blocked caller's synchronization
/// context or task scheduler.
/// Completing the call needs a free pool thread. If many callers block pool threads at once, their calls could time
/// out, because the pool adds only about four threads a second. To prevent that, a pool thread that waits longer than
/// usual raises the pool's minimum thread count by one until its call completes.
/// </remarks>
internal static class Blocking
{
    private const int ExtraThreadsMax = 512;

    private static readonly TimeSpan UsualDuration = TimeSpan.FromMilliseconds(20);

    private static int _extraThreads;

    /// <summary>Runs a call and waits for it.</summary>
    public static void Run(Func<Task> call) => Wait(Task.Run(call)).GetAwaiter().GetResult();

    /// <summary>Runs a call and waits for its result.</summary>
    public static T Run<T>(Func<Task<T>> call) => Wait(Task.Run(call)).GetAwaiter().GetResult();

    private static TTask Wait<TTask>(TTask task)
        where TTask : Task
    {
        if (Thread.CurrentThread.IsThreadPoolThread && Task.WaitAny([task], UsualDuration) < 0 && TryAddThreads(1))
        {
            try
            {
                Task.WaitAny(task);
            }
            finally
            {
                TryAddThreads(-1);
            }
        }

        return task;
    }

    private static bool TryAddThreads(int count)
    {
        // Lock on a framework type, because this file is compiled into two assemblies that must share the lock.
        lock (typeof(ThreadPool))
        {
            ThreadPool.GetMinThreads(out var workers, out var ports);
            var isChanged = _extraThreads + count <= ExtraThreadsMax
                && ThreadPool.SetMinThreads(workers + count, ports);
            _extraThreads += isChanged ? count : 0;
            return isChanged;
        }
    }
}
