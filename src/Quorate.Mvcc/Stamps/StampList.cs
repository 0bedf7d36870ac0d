namespace Quorate.Mvcc;

/// <summary>Lists stamps by revision, as a backup holds them.</summary>
internal static class StampList
{
    /// <summary>The encoded, corrected stamp of each kept revision, oldest first; empty where there is none.</summary>
    public static IEnumerable<(long Revision, ReadOnlyMemory<byte> Stamp)> Read(ReadView view)
    {
        StoreInvariant.Holds(view.Scope is null, "only an unrestricted view reads all stamps");
        var (scan, revision) = (new RecordScan(view.Root.Records), 0L);
        while (Next(view.Root, ref scan, ref revision) is { } stamp)
        {
            yield return (revision, stamp);
        }
    }

    private static unsafe byte[]? Next(StoreRoot root, ref RecordScan scan, ref long revision)
    {
        while (scan.Next() is var record && record is not null)
        {
            if (record->ModRevision > revision && root.Floors.Keeps(record))
            {
                revision = record->ModRevision;
                return root.StampOf(record).ToBytes();
            }
        }

        return null;
    }
}
