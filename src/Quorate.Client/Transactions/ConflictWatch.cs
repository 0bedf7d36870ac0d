using Quorate.Protocol.V1;

namespace Quorate.Client;

/// <summary>
/// Watches what one transaction has read, and reports the first change. This is only an optimization: the commit
/// detects any conflict that the watch misses.
/// </summary>
internal sealed class ConflictWatch(
    TransactionCalls calls, IWatchClient watches, TransactionOptions options, Action<TransactionConflict> report)
{
    private const int WatchesMax = 1024;

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private IntervalSet _watched = IntervalSet.Empty;
    private int _count;
    private bool _hasFired;

    /// <summary>Starts watching a key range for changes after the revision at which the transaction read it.</summary>
    public void Add(Interval keys, long revision)
    {
        lock (_gate)
        {
            if (_count == WatchesMax || _watched.Covers(keys) || _stop.IsCancellationRequested)
            {
                return;
            }

            (_watched, _count) = (_watched.Add(keys), _count + 1);
        }

        _ = calls.Supervisor.ObserveAsync("early conflict detection", WatchAsync(keys, revision));
    }

    /// <summary>Stops all watches. Call it before the commit, whose writes would look like a conflict.</summary>
    public void Stop() => _ = _stop.CancelAsync();

    private async Task WatchAsync(Interval keys, long revision)
    {
        try
        {
            var from = new WatchOptions { StartRevision = revision + 1 };
            await watches.WatchAsync(keys.ToRange(), from).FirstAsync(_stop.Token).ConfigureAwait(false);
            if (_stop.IsCancellationRequested || Interlocked.Exchange(ref _hasFired, true))
            {
                return;
            }

            // Ask a member for the conflict's details. Members normally count a conflict in their statistics at commit.
            // With EarlyConflict.Fail no commit is sent, so ask the member to count it now.
            var check = new CheckRequest
            {
                BaseRevision = revision,
                Local = true,
                Counted = options.EarlyConflict == EarlyConflict.Fail,
                Label = options.Label,
            };
            var conflict = await calls.CheckAsync(check, [keys], _stop.Token).ConfigureAwait(false)

                // The watch saw a change, so a member that finds no conflict is lagging. Check again with a quorum.
                ?? await calls.CheckAsync(new CheckRequest(check) { Local = false }, [], _stop.Token)
                    .ConfigureAwait(false);
            if (conflict is not null)
            {
                report(conflict);
            }
        }
        catch (Exception e) when (e is QuorateException or OperationCanceledException or ObjectDisposedException)
        {
            // Early detection is best effort. The commit still finds any conflict.
        }
    }
}
