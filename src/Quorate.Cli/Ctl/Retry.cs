using System.Diagnostics;
using Quorate.Client;

namespace Quorate.Cli.Ctl;

/// <summary>Retries a failed call with exponential backoff, up to a time limit.</summary>
internal static class Retry
{
    private static readonly TimeSpan FirstPause = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan LongestPause = TimeSpan.FromSeconds(1);

    /// <summary>Returns the first successful result, or throws the last error.</summary>
    /// <param name="ask">Makes one attempt.</param>
    /// <param name="limitOf">How long after the first attempt an error is still retried; zero for never.</param>
    /// <param name="cancellationToken">Cancels the delay between attempts.</param>
    public static async Task<T> RunAsync<T>(
        Func<Task<T>> ask, Func<QuorateException, TimeSpan> limitOf, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        var pause = FirstPause;
        while (true)
        {
            try
            {
                return await ask();
            }
            catch (QuorateException e) when (Stopwatch.GetElapsedTime(started) < limitOf(e))
            {
                await Task.Delay(pause, cancellationToken);
                pause = pause * 2 < LongestPause ? pause * 2 : LongestPause;
            }
        }
    }
}
