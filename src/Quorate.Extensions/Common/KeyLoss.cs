using Quorate.Client;

namespace Quorate.Extensions;

/// <summary>Detects that a holder's key was deleted, which lease renewals report late or not at all.</summary>
internal static class KeyLoss
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Cancels <paramref name="lost"/> when the key is deleted or the client is disposed.</summary>
    /// <param name="client">The client.</param>
    /// <param name="key">The holder's key.</param>
    /// <param name="createRevision">The revision at which the holder created the key.</param>
    /// <param name="lost">The source to cancel.</param>
    /// <param name="cancellationToken">Stops monitoring.</param>
    public static async Task MonitorAsync(
        IQuorateClient client, Bytes key, long createRevision, CancellationTokenSource lost,
        CancellationToken cancellationToken)
    {
        await WaitAsync(client, key, createRevision, cancellationToken)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!cancellationToken.IsCancellationRequested)
        {
            await lost.CancelAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private static async Task WaitAsync(
        IQuorateClient client, Bytes key, long createRevision, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var read = await client.Kv.GetAsync(key, null, cancellationToken).ConfigureAwait(false);
                if (read.First?.CreateRevision != createRevision)
                {
                    return;
                }

                var options = new WatchOptions { StartRevision = read.Header.Revision + 1, IgnorePuts = true };
                await client.Watch.WatchAsync(key, options, cancellationToken)
                    .AnyAsync(static answer => answer.Events.Count > 0, cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (QuorateException)
            {
                // During an outage, the lease decides whether the key is lost.
                await Task.Delay(RetryDelay, cancellationToken).ConfigureAwait(false);
            }
        }
    }
}
