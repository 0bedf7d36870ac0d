using System.Diagnostics;
using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Retries that the client leaves to its caller.</summary>
internal static class Retry
{
    /// <summary>The pause between two attempts.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan UnconfirmedMax = TimeSpan.FromSeconds(15);

    /// <summary>Whether the same call can succeed once the cluster is available.</summary>
    public static bool IsTransient(QuorateException error) => error.Reason is QuorateErrorReason.NoLeader
        or QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout or QuorateErrorReason.TooManyRequests
        or QuorateErrorReason.OutcomeUnknown;

    /// <summary>Repeats an idempotent write while it is unconfirmed, as happens when the leader fails.</summary>
    public static async Task<T> UnconfirmedAsync<T>(Func<Task<T>> write, CancellationToken cancellationToken)
    {
        var startedAt = Stopwatch.GetTimestamp();
        while (true)
        {
            try
            {
                return await write().ConfigureAwait(false);
            }
            catch (QuorateException error) when (error.Reason == QuorateErrorReason.OutcomeUnknown
                && Stopwatch.GetElapsedTime(startedAt) < UnconfirmedMax)
            {
                await Task.Delay(Delay, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
