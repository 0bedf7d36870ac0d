namespace Quorate.Extensions;

/// <summary>Implements the synchronous members of framework interfaces on top of the asynchronous client.</summary>
/// <remarks>
/// The call starts on the thread pool, so that no continuation is posted to the blocked caller's synchronization
/// context or task scheduler.
/// </remarks>
internal static class Blocking
{
    /// <summary>Runs a call and waits for it.</summary>
    public static void Run(Func<Task> call) => Task.Run(call).GetAwaiter().GetResult();

    /// <summary>Runs a call and waits for its result.</summary>
    public static T Run<T>(Func<Task<T>> call) => Task.Run(call).GetAwaiter().GetResult();
}
