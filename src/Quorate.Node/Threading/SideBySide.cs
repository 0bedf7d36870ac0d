using System.Runtime.ExceptionServices;

namespace Quorate.Node;

/// <summary>Does two long pieces of work on two threads.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class SideBySide
{
    /// <summary>Runs both actions and waits for both. If both fail, it throws the first one's exception.</summary>
    /// <remarks>
    /// The second runs on the calling thread. Pass the work that allocates more native memory there: for any thread but
    /// the main one, glibc grows the heap with one system call per page.
    /// </remarks>
    public static void Run(Action first, Action second)
    {
        ArgumentNullException.ThrowIfNull(first);
        ExceptionDispatchInfo? ofFirst = null;
        var thread = new Thread(() => ofFirst = Try(first)) { Name = "quorate-start", IsBackground = true };
        thread.Start();
        var ofSecond = Try(second);
        thread.Join();
        (ofFirst ?? ofSecond)?.Throw();
    }

    private static ExceptionDispatchInfo? Try(Action work)
    {
        try
        {
            work();
            return null;
        }
        catch (Exception fault)
        {
            return ExceptionDispatchInfo.Capture(fault);
        }
    }
}
