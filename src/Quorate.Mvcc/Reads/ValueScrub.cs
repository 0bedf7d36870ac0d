namespace Quorate.Mvcc;

/// <summary>
/// Verifies the checksums of the values in a range of revisions. Its position is a revision, so unlike a
/// <see cref="RecordAudit"/> it can continue after a compaction, a restart or a failed read.
/// </summary>
/// <param name="first">The first revision.</param>
/// <param name="last">The last revision.</param>
internal sealed class ValueScrub(long first, long last)
{
    private long _nextSubRevision;

    /// <summary>The first revision that has not been verified completely.</summary>
    public long Next { get; private set; } = first;

    /// <summary>Whether all revisions have been verified.</summary>
    public bool IsComplete => Next > last;

    /// <summary>
    /// Reads about the given number of bytes. If a read throws, the next step begins after that value.
    /// </summary>
    public unsafe void Step(ReadView view, int bytesMax)
    {
        if (view.Root.IsUnloaded)
        {
            // The keys were dropped from memory while a snapshot is installed.
            return;
        }

        var scan = RecordScan.From(view.Root.Records, Next);
        using var values = ValueReader.ForScan(view.Root.Segments);
        for (var read = 0L; read < bytesMax;)
        {
            var record = scan.Next();
            if (record is null || record->ModRevision > last)
            {
                Next = last + 1;
                return;
            }

            // The scan restarts at the beginning of a revision, part of which an earlier step may have read.
            var isUnread = record->ModRevision > Next || record->SubRevision >= _nextSubRevision;
            if (isUnread)
            {
                Next = record->ModRevision;
                _nextSubRevision = record->SubRevision + 1L;
                read += Record.HeadBytes;

                // Reading a value verifies its checksum. Compacted versions are skipped.
                if (view.Root.Floors.Keeps(record))
                {
                    read += values.Read(record).Length;
                }
            }
        }
    }
}
