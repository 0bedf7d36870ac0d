using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Decides when the next local snapshot is due. Owned by the apply loop.</summary>
/// <remarks>
/// This bounds the log. Every checkpoint rewrites the small tables in its root, so a large root makes checkpoints less
/// frequent. One is due when the applied bytes exceed both the configured size and the root's size. It is also due
/// after the configured number of entries, unless a large root would write more than eight bytes per byte of log. See
/// <see cref="CheckpointDriver"/> for the other triggers.
/// </remarks>
internal sealed class SnapshotSchedule(MemberOptions options, LogIndex last)
{
    private const int BytesPerLogByteMax = 8;
    private LogIndex _last = last;
    private long _logBytes;

    /// <summary>Counts the bytes of an applied entry.</summary>
    public void Applied(long bytes) => _logBytes += bytes;

    /// <summary>Whether a snapshot is due.</summary>
    /// <param name="applied">The last entry applied.</param>
    /// <param name="snapshotBytes">The size of the newest root.</param>
    public bool IsDue(LogIndex applied, long snapshotBytes)
    {
        var isWorthIt = snapshotBytes <= options.SnapshotLogBytes || _logBytes * BytesPerLogByteMax >= snapshotBytes;
        return _logBytes > Math.Max(options.SnapshotLogBytes, snapshotBytes)
            || (applied - _last >= options.SnapshotCount && isWorthIt);
    }

    /// <summary>Records that a snapshot ending at this index was started or received.</summary>
    public void Begun(LogIndex end) => (_last, _logBytes) = (end, 0);
}
