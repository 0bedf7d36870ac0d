using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Chooses the large values that a checkpoint leaves in their WAL files instead of writing them again; see
/// docs/adr/0044-large-values-written-once.md.
/// </summary>
internal sealed class ValueLinker(CheckpointStore store, Wal wal, LogStore log, MemoryPlan memory, bool hasWalDisk)
{
    // When most data is in large values, prefer to start a checkpoint while the last applied entry is in the first
    // eighth of its WAL file. That minimizes copying: a checkpoint must copy the large values in the current WAL file,
    // but can just refer to those in finished files.
    private const int StartShare = 8;

    // The end of a WAL file stays unused for up to two entries, so fewer values than this rarely fill most of it.
    private const int ValuesPerFileMin = 6;

    // Leaving values in a WAL file keeps the whole file on disk, so they must fill most of it. Values of up to a sixth
    // of a file can always fill five sevenths, and at two thirds the segment would be rewritten.
    private const int LinkedPercentMin = 70;

    private long _walBytesAtCheckpoint;

    // A hard link cannot lead to another disk.
    private bool CanLink => !hasWalDisk && store.Segments.CanLink;

    /// <summary>
    /// Whether enough data has accumulated in memory to start a checkpoint. Only the apply loop may call this.
    /// </summary>
    public bool IsCheckpointDue(StateMachine machine)
    {
        var stats = machine.Stats;
        var largeBytes = LargeBytesOf(machine);
        var isMostlyLargeValues = largeBytes > 0 && IsMostOf(largeBytes, stats.UnflushedBytes);
        var (file, offset) = isMostlyLargeValues && CanLink ? log.Locate(new LogIndex(machine.Applied.Index)) : default;
        if (file is null || file.Length > memory.CheckpointBytes)
        {
            return stats.UnflushedBytes >= machine.Options.SegmentBytes || stats.PendingBytes >= memory.CheckpointBytes;
        }

        // Wait for the start of a WAL file, where the fewest values must be copied, but for at most half a file more,
        // and only while puts can continue.
        var usual = (long)(memory.LinkedWalFileBytes ?? machine.Options.SegmentBytes);
        var isOverdue = stats.UnflushedBytes >= usual * 3 / 2 || stats.PendingBytes >= memory.BurstBytes;
        return isOverdue || (IsMostOf(largeBytes, usual) && offset <= file.Length / StartShare);
    }

    /// <summary>
    /// Whether a small WAL file of large values ends with the last applied entry. A checkpoint should then start before
    /// the next batch, which could be a large part of the next file. Only the apply loop may call this.
    /// </summary>
    public bool IsAtEndOfSmallFile(StateMachine machine)
    {
        // Half a file is too little to link. But waiting would put the next checkpoint inside a file again, for good.
        if (memory.LinkedWalFileBytes is not { } fileBytes || LargeBytesOf(machine) < fileBytes / 2 || !CanLink)
        {
            return false;
        }

        var applied = new LogIndex(machine.Applied.Index);
        return log.Locate(applied).Segment != log.Locate(applied.Next).Segment;
    }

    /// <summary>
    /// Chooses which values a checkpoint refers to in their WAL files instead of copying them. The result keeps the
    /// order of the input. Only the background loop may call this.
    /// </summary>
    public Queue<ValueLink> Choose(LoggedValue[] values)
    {
        var linkable = CanLink ? values : [];
        RequestSmallFilesFor(linkable);
        var links = new Queue<ValueLink>();
        var byFile = linkable
            .Select(value => (Value: value, Entry: log.Locate(new LogIndex(value.Entry))))
            .GroupBy(static located => located.Entry.Segment);
        foreach (var group in byFile)
        {
            if (group.Key is not { } file)
            {
                // These entries have been trimmed from the log, so their values must be copied.
                continue;
            }

            // LinksAllValues is for tests: a size of 0 makes every file worth linking.
            var fileBytes = store.StateOptions.LinksAllValues ? 0 : file.Length;
            var isWorthLinking = IsMostOf(group.Sum(static located => located.Value.Length), fileBytes);
            if (isWorthLinking && wal.TryReserveForLink(file))
            {
                Action<long, string> report = (offset, what) => log.ReportDamage(file, offset, what);
                foreach (var (value, entry) in group)
                {
                    var start = entry.PayloadOffset + value.Offset;
                    links.Enqueue(new ValueLink(value.Row, file.File.Path, fileBytes, start, report));
                }
            }
        }

        return links;
    }

    private static long LargeBytesOf(StateMachine machine) => machine.Table.Segments?.Logged.Bytes ?? 0;

    private static bool IsMostOf(long part, long whole) => part * 100 >= whole * LinkedPercentMin;

    // With little memory, a checkpoint never has the values of a whole WAL file of the usual size. Other loads keep
    // that size, because their files are recycled, and small ones would only cost more fsyncs.
    private void RequestSmallFilesFor(LoggedValue[] values)
    {
        if (memory.LinkedWalFileBytes is not { } fileBytes)
        {
            return;
        }

        var walBytes = wal.WrittenBytes - _walBytesAtCheckpoint;
        _walBytesAtCheckpoint += walBytes;
        var valueBytes = values.Sum(value => value.Length <= fileBytes / ValuesPerFileMin ? (long)value.Length : 0);
        if (IsMostOf(valueBytes, Math.Max(walBytes, fileBytes / 2)))
        {
            wal.RequestLinkable(fileBytes);
        }
    }
}
