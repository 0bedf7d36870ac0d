namespace Quorate.Client;

/// <summary>A place in a line lasts as long as its lease, which may be far longer than one call is tried.</summary>
internal static class Outage
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    /// <summary>Repeats a call that is harmless twice until it is answered, refused for good, or cancelled.</summary>
    public static async Task<T> OutlastAsync<T>(Func<Task<T>> call, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                return await call().ConfigureAwait(false);
            }
            catch (QuorateException fault) when (fault.Reason is QuorateErrorReason.NoLeader
                or QuorateErrorReason.Unreachable or QuorateErrorReason.Timeout or QuorateErrorReason.TooManyRequests)
            {
                await Task.Delay(Pause, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
