using System.Diagnostics;
using System.Runtime.CompilerServices;

namespace Quorate.Client;

/// <summary>
/// Reads a range at one revision, and then watches it from the next. Neither the cluster ID nor the revision always
/// reveals a restore, so the watch fails instead of resuming by itself, and its user reads the keys again.
/// </summary>
internal sealed class RangeFollower(IKvClient kv, IWatchClient watch, KeyRange keys, KeyPattern? pattern = null)
{
    private static readonly TimeSpan DelayMin = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan DelayMax = TimeSpan.FromSeconds(2);

    private TimeSpan _delay = DelayMin;

    /// <summary>Reads the keys at a revision, or at the current one for 0.</summary>
    public IAsyncEnumerable<RangePages.Page> ReadAsync(long revision, CancellationToken cancellationToken) =>
        RangePages.ReadAsync(kv, keys, new GetOptions { Revision = revision, Pattern = pattern }, cancellationToken);

    /// <summary>Returns the changes after a revision, and progress notifications, until the watch fails.</summary>
    public async IAsyncEnumerable<WatchUpdate> WatchAfterAsync(
        long revision, WatchOptions options, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        options = options with
        {
            StartRevision = revision + 1,
            TellProgress = true,
            TellCreated = false,
            DetectsRollback = true,
            OnConnectionChanged = null,
        };
        var startedAt = Stopwatch.GetTimestamp();
        try
        {
            var responses = watch.WatchAsync(keys, options, cancellationToken);
            await foreach (var (header, events) in responses.ConfigureAwait(false))
            {
                _delay = DelayMin;
                revision = events.Count > 0 ? events[^1].Revision : Math.Max(revision, header.Revision);
                yield return new WatchUpdate(WatchUpdateKind.Changes, header, revision, events);
            }
        }
        finally
        {
            // A watch that has outlasted the delay was working, even if nothing changed.
            if (Stopwatch.GetElapsedTime(startedAt) > _delay)
            {
                _delay = DelayMin;
            }
        }
    }

    /// <summary>Waits before the keys are read again, and doubles the next delay.</summary>
    public async Task BackOffAsync(CancellationToken cancellationToken)
    {
        await Task.Delay(_delay, cancellationToken).ConfigureAwait(false);
        _delay = _delay < DelayMax / 2 ? 2 * _delay : DelayMax;
    }
}
