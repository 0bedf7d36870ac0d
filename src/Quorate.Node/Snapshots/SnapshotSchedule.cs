using Quorate.Raft;

namespace Quorate.Node;

/// <summary>Decides when the next local snapshot is due. Owned by the apply loop.</summary>
/// <remarks>
/// Snapshots bound the size of the log. A snapshot is due when the log bytes applied since the last one exceed
/// <c>SnapshotLogBytes</c>, or after <c>SnapshotCount</c> entries.
/// Each snapshot rewrites the whole snapshot file, which holds the segment list and all state other than keys. If that
/// file is larger than <c>SnapshotLogBytes</c>, both triggers are delayed. The byte trigger waits until the log bytes
/// exceed the file's size. The entry trigger waits until they reach an eighth of it.
/// See <see cref="CheckpointDriver"/> for the other triggers.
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
    /// <param name="snapshotBytes">
    /// The size of the newest snapshot file, excluding the segment files that it lists.
    /// </param>
    public bool IsDue(LogIndex applied, long snapshotBytes)
    {
        var isWorthIt = snapshotBytes <= options.SnapshotLogBytes || _logBytes * BytesPerLogByteMax >= snapshotBytes;
        return _logBytes > Math.Max(options.SnapshotLogBytes, snapshotBytes)
            || (applied - _last >= options.SnapshotCount && isWorthIt);
    }

    /// <summary>Records that a snapshot ending at this index was started or received.</summary>
    public void Begun(LogIndex end) => (_last, _logBytes) = (end, 0);
}
