using Quorate.Raft;

namespace Quorate.Node;

/// <summary>When the next snapshot of our own is due. Owned by the apply loop.</summary>
/// <remarks>
/// This bounds the log. Every checkpoint writes the small tables in full, so if those are large it waits for more log:
/// it is due after so many bytes of entries, or as many as its root takes; and after so many entries, but a root never
/// writes more than eight bytes for one of the log. See <see cref="CheckpointDriver"/> for the other reasons.
/// </remarks>
internal sealed class SnapshotSchedule(MemberOptions options, LogIndex last)
{
    private const int BytesPerLogByteMax = 8;
    private LogIndex _last = last;
    private long _logBytes;

    /// <summary>An entry of so many bytes was applied.</summary>
    public void Applied(long bytes) => _logBytes += bytes;

    /// <summary>Whether one is due.</summary>
    /// <param name="applied">The last entry applied.</param>
    /// <param name="snapshotBytes">The size of the newest root.</param>
    public bool IsDue(LogIndex applied, long snapshotBytes)
    {
        var isWorthIt = snapshotBytes <= options.SnapshotLogBytes || _logBytes * BytesPerLogByteMax >= snapshotBytes;
        return _logBytes > Math.Max(options.SnapshotLogBytes, snapshotBytes)
            || (applied - _last >= options.SnapshotCount && isWorthIt);
    }

    /// <summary>One that ends here was begun, or received.</summary>
    public void Begun(LogIndex end) => (_last, _logBytes) = (end, 0);
}
