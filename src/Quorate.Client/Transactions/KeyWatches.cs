using Grpc.Core;
using Quorate.Client.Calls;

namespace Quorate.Client;

/// <summary>
/// Lets callers wait for the next change of a key. Each wait uses an ordinary watch. This class limits how many of
/// those watches are open, and how long each lasts.
/// </summary>
/// <param name="watches">A client whose watches end when the member installs a snapshot.</param>
/// <param name="calls">Receives the revision at which each wait ended.</param>
/// <param name="options">Supplies the limits on the number and duration of watches.</param>
internal sealed class KeyWatches(IWatchClient watches, TransactionCalls calls, QuorateClientOptions options)
{
    /// <summary>The headers that request a stream whose watches end when the member installs a snapshot.</summary>
    public static readonly Metadata UntilSnapshot = [.. Caller.LeaderNeeded, new("quorate-watch", "until-snapshot")];

    private const string SnapshotInstalled = "quorate: snapshot installed";

    private readonly Lock _gate = new();
    private readonly LinkedList<CancellationTokenSource> _byAge = new();

    /// <summary>Waits for the first change of a key after a revision.</summary>
    public async Task<KeyWatchReason> WaitAsync(Bytes key, long revision, CancellationToken cancellationToken)
    {
        var eviction = Enter();
        using var ends = CancellationTokenSource.CreateLinkedTokenSource(eviction.Value.Token, cancellationToken);
        ends.CancelAfter(options.KeyWatchLifetime);
        try
        {
            var response = await watches.WatchAsync(key, new WatchOptions { StartRevision = revision + 1 }, ends.Token)
                .FirstAsync(ends.Token).ConfigureAwait(false);
            calls.OnSeen(response.Events[^1].Revision);
            return KeyWatchReason.Changed;
        }
        catch (QuorateException e) when (e is { CompactRevision: not null } or { ServerMessage: SnapshotInstalled })
        {
            calls.OnSeen(e.CompactRevision ?? 0);
            return KeyWatchReason.HistoryLost;
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return eviction.Value.IsCancellationRequested ? KeyWatchReason.Evicted : KeyWatchReason.Expired;
        }
        finally
        {
            lock (_gate)
            {
                eviction.List?.Remove(eviction);
            }
        }
    }

    private LinkedListNode<CancellationTokenSource> Enter()
    {
        lock (_gate)
        {
            if (_byAge.Count == options.KeyWatchesMax && _byAge.First is { } oldest)
            {
                _byAge.Remove(oldest);
                _ = oldest.Value.CancelAsync();
            }

            return _byAge.AddLast(new CancellationTokenSource());
        }
    }
}
