using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>Implements watches on a shared stream.</summary>
internal sealed class WatchClient(WatchStream stream) : IWatchClient
{
    /// <inheritdoc/>
    public async IAsyncEnumerable<WatchAnswer> WatchAsync(
        KeyRange keys, WatchOptions? options = null,
        [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        var watcher = stream.Add(keys, options ?? new WatchOptions());
        try
        {
            do
            {
                while (watcher.Responses.TryRead(out var response))
                {
                    watcher.OnRead(response);
                    yield return response;
                    cancellationToken.ThrowIfCancellationRequested();
                }

                stream.Resume(watcher);
            }
            while (await watcher.Responses.WaitToReadAsync(cancellationToken).ConfigureAwait(false));
        }
        finally
        {
            stream.Remove(watcher);
        }
    }

    /// <inheritdoc/>
    public Task RequestProgressAsync(CancellationToken cancellationToken = default)
    {
        stream.AskForProgress();
        return Task.CompletedTask;
    }
}
