namespace Quorate.Node;

/// <summary>
/// Backpressure for a watch stream's buffer. Once <c>IsFull</c> returns true, events are rejected until the buffer has
/// drained to half of its limit. Watchers then resume with batches rather than with single events.
/// </summary>
/// <param name="max">How much may be buffered before events are rejected. The last batch may exceed it.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class WatchRoom(long max)
{
    private readonly Lock _gate = new();
    private long _taken;

    // The size limit that applied when the buffer became full. Null while the buffer accepts events.
    private long? _fullAt;

    /// <summary>
    /// Whether the buffer is full, so that new events must be rejected. A later call to <see cref="Return"/> returns
    /// true once the buffer accepts events again.
    /// </summary>
    /// <param name="isScarce">Whether memory is scarce, which lowers the limit to a sixteenth.</param>
    public bool IsFull(bool isScarce = false)
    {
        lock (_gate)
        {
            var bound = isScarce ? max / 16 : max;
            _fullAt ??= _taken >= bound ? bound : null;
            return _fullAt is not null;
        }
    }

    /// <summary>Adds a response's size to the buffered total.</summary>
    public void Take(long size)
    {
        lock (_gate)
        {
            _taken += size;
        }
    }

    /// <summary>
    /// Accounts for a response that has been read. Returns true if the buffer was full and accepts events again; the
    /// caller must then call <see cref="WatchHub.Resume"/>.
    /// </summary>
    public bool Return(long size)
    {
        lock (_gate)
        {
            _taken -= size;
            var hasSpaceAgain = _taken <= _fullAt / 2;
            if (hasSpaceAgain)
            {
                _fullAt = null;
            }

            return hasSpaceAgain;
        }
    }
}
