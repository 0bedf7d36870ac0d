using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>What one pass over a backup's key bucket finds. It keeps no entry.</summary>
internal sealed class KeyBucketSummary
{
    /// <summary>The revision of the last entry.</summary>
    public Revision Newest { get; private set; } = Revision.NeverCompacted;

    /// <summary>
    /// The revision of the last marker; null if there is none. Each restore with <c>--bump-revision</c> adds an empty
    /// entry to raise the revision. etcd treats these as versions of one key, so the last supersedes the others.
    /// </summary>
    public Revision? Marker { get; private set; }

    public static KeyBucketSummary Of(IEnumerable<BoltEntry> entries)
    {
        var summary = new KeyBucketSummary();
        foreach (var entry in entries)
        {
            summary.Add(entry);
        }

        return summary;
    }

    public void Add(BoltEntry entry)
    {
        Newest = BackupSchema.DecodeRevision(entry.Key.Span).Revision;
        Marker = BackupSchema.IsBumpMarker(entry) ? Newest : Marker;
    }
}
