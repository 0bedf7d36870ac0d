namespace Quorate.Client;

/// <summary>Opens a <see cref="PrefixView"/>.</summary>
public static class PrefixViewExtensions
{
    /// <summary>Reads all keys under a prefix into memory, and keeps them current until the view is disposed.</summary>
    /// <param name="client">The client.</param>
    /// <param name="prefix">The prefix. An empty one matches every key.</param>
    /// <param name="onError">
    /// Called when an update fails, for example because the cluster is unavailable or a permission was revoked. The
    /// view keeps its contents and retries. Reconnecting to another member is not an error.
    /// </param>
    /// <param name="cancellationToken">Cancels the first read. It has no effect on the view afterwards.</param>
    /// <returns>The view. Dispose it to stop its watch.</returns>
    /// <exception cref="QuorateException">The first read failed.</exception>
    public static Task<PrefixView> OpenViewAsync(
        this IQuorateClient client, Bytes prefix, Action<QuorateException>? onError = null,
        CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(client);
        return PrefixView.OpenAsync(
            client, KeyRange.Prefix(prefix.ToArray()), Timeout.InfiniteTimeSpan, OnStatus, cancellationToken);

        void OnStatus(QuorateException? error)
        {
            if (error is not null && onError is not null)
            {
                // Run the callback on another thread, so that it cannot stop the updates by blocking or throwing.
                _ = LeaseClient.SupervisorOf(client.Lease)
                    .ObserveAsync("prefix view callback", Task.Run(() => onError(error), CancellationToken.None));
            }
        }
    }
}
