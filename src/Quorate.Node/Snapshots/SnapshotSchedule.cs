using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Decides when the next local snapshot is due. Owned by the apply loop.</summary>
/// <remarks>
/// Snapshots bound the size of the log. One is normally due after <c>SnapshotLogBytes</c> bytes or <c>SnapshotCount</c>
/// entries have been applied. Each snapshot rewrites the whole snapshot file, which holds the list of segment files and
/// all state other than keys. So if that file exceeds <c>SnapshotLogBytes</c>, snapshots are taken less often. The log
/// must then grow by more than the file's size, or by both <c>SnapshotCount</c> entries and an eighth of that size. See
/// <see cref="CheckpointDriver"/> for the other triggers.
/// </remarks>
internal sealed class SnapshotSchedule(MemberOptions options, LogIndex last)
{
    private const int BytesPerLogByteMax = 8;
    private LogIndex _last = last;
    private long _logBytes;

    /// <summary>Adds an applied entry's size to the log bytes that trigger the next snapshot.</summary>
    public void Applied(long bytes) => _logBytes += bytes;

    /// <summary>Whether a snapshot is due.</summary>
    /// <param name="applied">The last entry applied.</param>
    /// <param name="snapshotBytes">
    /// The size of the newest snapshot file alone, without the segment files that hold its values.
    /// </param>
    public bool IsDue(LogIndex applied, long snapshotBytes)
    {
        // The number of entries alone does not justify rewriting a large snapshot to trim a small log.
        var isWorthIt = snapshotBytes <= options.SnapshotLogBytes || _logBytes * BytesPerLogByteMax >= snapshotBytes;
        return _logBytes > Math.Max(options.SnapshotLogBytes, snapshotBytes)
            || (applied - _last >= options.SnapshotCount && isWorthIt);
    }

    /// <summary>Records that a snapshot ending at this index was started or received.</summary>
    public void Begun(LogIndex end)
    {
        _last = end;
        _logBytes = 0;
    }
}
