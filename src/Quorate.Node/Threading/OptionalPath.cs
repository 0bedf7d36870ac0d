namespace Quorate.Node;

/// <summary>Checks a path that the node can run without, and that may be on a file share that hangs.</summary>
internal static class OptionalPath
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Runs a check on a thread of its own, and rethrows its exception. Returns false if it is still running after a
    /// second.
    /// </summary>
    public static bool TryCheck(Action check)
    {
        var task = Task.Factory.StartNew(
            check, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        if (Task.WaitAny([task], Timeout) < 0)
        {
            _ = task.ContinueWith(static late => late.Exception, TaskScheduler.Default);
            return false;
        }

        task.GetAwaiter().GetResult();
        return true;
    }
}
