namespace Quorate.Client;

/// <summary>
/// Runs cancellation callbacks outside the thread pool. An action gets an idle thread or a new one, so it never waits
/// for another action that blocks.
/// </summary>
internal static class CallbackThreads
{
    private const int ThreadsMax = 1024;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(10);
    private static readonly Queue<Action> Pending = new();

    private static int _threads;
    private static int _idle;

    /// <summary>Starts an action that does not throw. Returns false if no thread is available.</summary>
    public static bool TryRun(Action action)
    {
        lock (Pending)
        {
            if (_idle > Pending.Count)
            {
                Pending.Enqueue(action);
                Monitor.Pulse(Pending);
                return true;
            }
        }

        try
        {
            if (Interlocked.Increment(ref _threads) <= ThreadsMax)
            {
                new Thread(Work) { IsBackground = true, Name = "quorate-cancel" }.UnsafeStart(action);
                return true;
            }
        }
        catch (OutOfMemoryException)
        {
            // The process has reached the operating system's thread limit.
        }

        Interlocked.Decrement(ref _threads);
        return false;
    }

    private static void Work(object? first)
    {
        for (var action = (Action?)first; action is not null; action = WaitForNext())
        {
            action();
        }

        Interlocked.Decrement(ref _threads);
    }

    private static Action? WaitForNext()
    {
        lock (Pending)
        {
            _idle++;
            Monitor.Wait(Pending, IdleTimeout);
            _idle--;
            return Pending.TryDequeue(out var next) ? next : null;
        }
    }
}
