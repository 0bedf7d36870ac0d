using Quorate.Mvcc;
using Quorate.Raft;
using Quorate.Storage;

namespace Quorate.Node;

/// <summary>Reads ranges of durable entries from the WAL. It blocks, so the node loop never calls it.</summary>
internal sealed class LogRanges(LogStore store)
{
    // This limit keeps the read buffer off the large object heap, where each allocation needs fresh memory. It leaves
    // space for the padding between WAL frames.
    private const int ReadBytesMax = 48 * 1024;

    /// <summary>Whether a newer snapshot is needed before a damaged WAL file can be deleted.</summary>
    public bool HoldsUpDamaged => store.HoldsUpDamaged;

    /// <summary>
    /// Reads a whole committed range. Returns false if a received snapshot has replaced it in the log.
    /// </summary>
    public bool TryReadAll(EntryRange range, List<ReadOnlyMemory<byte>> records)
    {
        while (records.Count < range.Count)
        {
            var rest = new EntryRange(range.First + records.Count, range.Last);
            if (!store.TryRead(rest, ReadBytesMax, records))
            {
                Invariant.Holds(
                    store.Before.Index >= range.Last,
                    $"committed entries {rest} are not in the WAL, which starts after {store.Before}");
                return false;
            }
        }

        return true;
    }

    /// <summary>
    /// Reads one batch of entries after the given applied entry, including uncommitted ones. Returns none if the log
    /// does not match that entry's index and term.
    /// </summary>
    public CommittedEntry[] ReadAfter(AppliedId applied, int bytesMax)
    {
        var index = new LogIndex(applied.Index);
        var last = store.Last.Index;
        var records = new List<ReadOnlyMemory<byte>>();
        if (last <= index || !store.TryGetTerm(index, out var term) || term.Value != applied.Term)
        {
            return [];
        }

        if (!store.TryRead(new EntryRange(index.Next, last), bytesMax, records))
        {
            return [];
        }

        return [.. records.Select(CommittedEntries.Of)];
    }

    /// <summary>Reads the first entries of a range. Returns false if they are no longer in the log.</summary>
    public bool TryRead(EntryRange range, int bytesMax, List<ReadOnlyMemory<byte>> records) =>
        store.TryRead(range, bytesMax, records);
}
