namespace Quorate.Mvcc;

/// <summary>
/// Chooses the segment files that a checkpoint rewrites. A rewrite copies only the live key versions to new files.
/// </summary>
internal static class RewritePlan
{
    // Frequent checkpoints leave small segments. This many in a row are merged.
    private const int SmallRunMin = 8;

    /// <summary>Returns, for each segment, whether to rewrite it. Older segments are chosen first.</summary>
    /// <param name="segments">All segments.</param>
    /// <param name="smallBytes">The size below which a segment is small.</param>
    /// <param name="bytesMax">About how many bytes may be copied. Segments without a live version cost nothing.</param>
    /// <param name="firstCleanId">
    /// The id of the first segment written after a history purge. Older segments may still hold purged values.
    /// </param>
    public static bool[] Choose(Segment[] segments, int smallBytes, long bytesMax, ulong firstCleanId = 0)
    {
        // A segment with no live data is always chosen, because there is nothing to copy.
        var chosen = Array.ConvertAll(segments, static segment => segment.Info.LiveBytes == 0);

        // After a history purge, the purged values must be erased from disk. They can remain in any older segment that
        // has obsolete (dead) key versions, or that refers to values in a WAL file. Rewriting all those segments can
        // take a long time, so start with the likeliest: those with dead versions.
        for (var at = 0; at < segments.Length && bytesMax > 0; at++)
        {
            // A segment with a damaged value is skipped, because that value cannot be copied.
            if (segments[at] is { Info.Dead.Length: > 0, File.Damage: not SegmentDamage.Value } segment
                && segment.MayHoldPurged(firstCleanId))
            {
                Take(at);
            }
        }

        for (var first = 0; first < segments.Length && bytesMax > 0;)
        {
            var end = first;
            while (end < segments.Length && IsCandidate(segments[end], smallBytes, firstCleanId))
            {
                end++;
            }

            // The segments from first to end are each either small or due for a rewrite. If there are at least
            // SmallRunMin of them, merge them all. Otherwise, take only those that are due.
            var mergesAll = end - first >= SmallRunMin;
            for (var at = first; at < end && bytesMax > 0; at++)
            {
                if (mergesAll || NeedsRewrite(segments[at], firstCleanId))
                {
                    Take(at);
                }
            }

            first = end + 1;
        }

        return chosen;

        void Take(int at)
        {
            bytesMax -= chosen[at] ? 0 : segments[at].Info.LiveBytes;
            chosen[at] = true;
        }
    }

    // A segment with a damaged value cannot be rewritten, because that value cannot be copied.
    private static bool IsCandidate(Segment segment, int smallBytes, ulong firstCleanId) =>
        segment.File.Damage != SegmentDamage.Value
        && (NeedsRewrite(segment, firstCleanId) || segment.Info.FileBytes < smallBytes);

    // A segment is rewritten once a third of its bytes are no longer needed. This threshold keeps the files within 1.5
    // times the size of their live data, and a rewrite copies at most two bytes for each byte that it frees.
    private static bool NeedsRewrite(Segment segment, ulong firstCleanId) =>
        segment.Info.LiveBytes * 3 <= segment.DiskBytes * 2
        || segment.MayHoldPurged(firstCleanId)
        || segment.File.Damage is SegmentDamage.Index or SegmentDamage.Recovered;
}
