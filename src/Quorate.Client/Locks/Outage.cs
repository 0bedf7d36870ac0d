using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>Retry helpers for locks and leases, which can survive an outage longer than the call timeout.</summary>
internal static class Outage
{
    /// <summary>The delay before a failed lock or lease call is retried.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    private static readonly TimeSpan CleanupWait = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether the same call can succeed once the cluster and the credentials are available.</summary>
    public static bool IsTransient(QuorateException error) => error.Reason is QuorateErrorReason.NoLeader
        or QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout or QuorateErrorReason.TooManyRequests
        or QuorateErrorReason.TlsHandshakeFailed || CallFault.IsCallbackFailure(error.InnerException);

    /// <summary>
    /// Waits briefly for a task that cleans up after a failed call. If the task takes longer, it continues in the
    /// background.
    /// </summary>
    public static Task WaitForCleanupAsync(Task cleanup) => IgnoreErrorsAsync(cleanup.WaitAsync(CleanupWait));

    /// <summary>Waits for a task whose failure needs no handling.</summary>
    public static async Task IgnoreErrorsAsync(Task task) =>
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
}
