using Quorate.Mvcc;
using Quorate.Storage;

namespace Quorate.Server;

/// <summary>An entry of the newest revision in a file. All members of a cluster save the same bytes for it.</summary>
internal sealed record LastWrite(byte[] Key, byte[] Value)
{
    private Revision Revision => BackupSchema.DecodeRevision(Key).Revision;

    /// <summary>Returns null if the file has no entry of its own revision.</summary>
    public static LastWrite? Of(BackupState state) => state.VersionEntries
        .Where(entry => BackupSchema.DecodeRevision(entry.Key.Span).Revision == state.Revision)
        .Select(static entry => new LastWrite(entry.Key.ToArray(), entry.Value.ToArray())).FirstOrDefault();

    /// <summary>Whether a file that reaches this revision continues the write; null if that is compacted.</summary>
    public bool? IsContinuedBy(BackupState state)
    {
        // A cluster that was restored with a bump never had a revision below that, even if it has inherited the write.
        if (Revision < state.BumpMarker)
        {
            return false;
        }

        return state.VersionEntries.Any(IsSame) ? true : Revision > state.OldestRevision ? false : null;
    }

    private bool IsSame(BoltEntry entry) => entry.Key.Span.SequenceEqual(Key) && entry.Value.Span.SequenceEqual(Value);
}
