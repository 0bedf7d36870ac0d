using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>
/// Chooses the large values that a checkpoint leaves in their WAL files instead of writing them again; see
/// docs/adr/0044-large-values-written-once.md.
/// </summary>
internal sealed class ValueLinker(CheckpointStore store, Wal wal, LogStore log, bool hasWalDisk)
{
    // When most data is in large values, prefer to start a checkpoint while the last applied entry is in the first
    // eighth of its WAL file. That minimizes copying: a checkpoint must copy the large values in the current WAL file,
    // but can just refer to those in finished files.
    private const int StartShare = 8;

    // A hard link cannot lead to another disk.
    private bool CanLink => !hasWalDisk && store.Segments.CanLink;

    /// <summary>
    /// Whether enough data has accumulated in memory to start a checkpoint. Only the apply loop may call this.
    /// </summary>
    public bool IsCheckpointDue(StateMachine machine)
    {
        var unflushed = machine.Stats.UnflushedBytes;
        var usual = (long)machine.Options.SegmentBytes;
        var isMostlyLargeValues = IsMostOf(machine.Table.Segments?.Logged.Bytes ?? 0, Math.Max(unflushed, usual));
        if (!isMostlyLargeValues || !CanLink)
        {
            return unflushed >= usual;
        }

        // Wait for the start of a WAL file, where the fewest values must be copied, but for at most half a segment
        // more.
        var (file, offset) = log.Locate(new LogIndex(machine.Applied.Index));
        var isOverdue = unflushed >= usual * 3 / 2;
        return isOverdue || offset <= file?.Length / StartShare;
    }

    /// <summary>
    /// Chooses which values a checkpoint refers to in their WAL files instead of copying them. The result keeps the
    /// order of the input. Only the background loop may call this.
    /// </summary>
    public Queue<ValueLink> Choose(LoggedValue[] values)
    {
        var links = new Queue<ValueLink>();
        var byFile = (CanLink ? values : [])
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

    // Leaving values in a WAL file keeps the whole file on disk, so it is worthwhile only if they fill at least three
    // quarters of the file.
    private static bool IsMostOf(long part, long whole) => part * 4 >= whole * 3;
}
